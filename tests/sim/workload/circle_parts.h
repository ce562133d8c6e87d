/*
 * What the files of the circle share. Each calls those below it:
 *
 *   circle.c        how it begins, and what happens in bad weather
 *   circle_end.c    when all is calm
 *   circle_audit.c  texts: who wrote which, and who may and must have read it
 */
#ifndef COLUMBA_SIM_CIRCLE_PARTS_H
#define COLUMBA_SIM_CIRCLE_PARTS_H

#include "tests/sim/workload/circle.h"
#include "tests/sim/faults/deceit.h"
#include "tests/sim/workload/member.h"

#define CIRCLE_NAME "circle"
#define CIRCLE_TEXTS_MAX 2048u
/* A store that is put back sends some texts again, under other ids. */
#define CIRCLE_SENTS_MAX (4u * CIRCLE_TEXTS_MAX)

enum circle_place { ANN, ANNS_LAPTOP, BOB, CARL, DAVE, EMMA };
#define FIRST_GUEST DAVE

struct circle_device {
    struct member member;
    struct circle *circle;
    struct circle_device *guest; /* whom its call lets in or puts out; NULL: nobody */
    bool is_adding;
    uint64_t adds_before;  /* the guest's, when the call began */
    bool ends_behind_text; /* its program ends when the next text has left … */
    bool is_cut_off;       /* … and that was now */
    /* Of a guest: */
    uint64_t adds; /* begun and ended */
    uint32_t adds_under_way;
    uint64_t doubt_until_us; /* one that has failed may still come through */
    bool is_out;             /* for certain … */
    uint32_t out_from_text;  /* … since before this one was written */
};

struct circle_text {
    enum circle_place by;
    bool is_stored;       /* its writer was told so */
    struct columba_id id; /* as its writer shows it */
};

struct circle_sent {
    struct columba_id id;
    uint64_t epoch;               /* in which it was sealed first */
    bool is_late[CIRCLE_DEVICES]; /* it came to them behind more epochs than keys are kept of */
};

struct circle {
    struct world *world;
    struct random random;
    struct deceit deceit;
    char folder[64];
    struct circle_device devices[CIRCLE_DEVICES];
    struct circle_text texts[CIRCLE_TEXTS_MAX];
    uint32_t text_count;
    struct circle_sent sents[CIRCLE_SENTS_MAX];
    uint32_t sent_count;
    uint32_t step;     /* of the beginning */
    bool has_withheld; /* a commit, from Bob: what he sends may be of any epoch */
    bool is_done;
    struct circle_end {
        uint64_t since_us;
        uint32_t step;
        uint32_t rounds;
        uint32_t first_text; /* of the round */
        uint64_t round_us;
    } end;
};

static inline enum circle_place circle_place_of(const struct circle_device *device)
{
    return (enum circle_place)(device - device->circle->devices);
}

/* ---- circle_end.c ---- */

/* Called again and again, with every program running, until circle->is_done. */
void circle_end_step(struct circle *circle);
/* All programs end. */
void circle_close(struct circle *circle);

/* ---- circle_audit.c ---- */

void circle_write(struct circle_device *device);
/* The nodes hand it to the guests who are out, too. */
void circle_note_sent(struct circle_device *sender, const struct message_send *send);
/* The device has no keys any more for the message whose id is in this line. */
void circle_note_late(struct circle_device *reader, const char *line);
/* Which of its texts it was told are stored. */
void circle_note_stored(struct circle_device *device);
/* Whether all devices show all texts from this one on. */
bool circle_all_have_read(struct circle *circle, uint32_t first_text, bool reports);
/* What must be on the devices, and what must not. False: something is amiss, or not there yet. */
bool circle_audit(struct circle *circle, bool reports);

#endif
