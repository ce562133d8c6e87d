/*
 * What the files of the club share. The first calls the second:
 *
 *   club.c        what its people do
 *   club_check.c  what they may and must be shown
 */
#ifndef COLUMBA_SIM_CLUB_PARTS_H
#define COLUMBA_SIM_CLUB_PARTS_H

#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"
#include "tests/sim/workload/club.h"
#include "tests/sim/workload/retention.h"

#define GUESTS 4u
#define OWNER GUESTS /* the last of the people */
#define PEOPLE (GUESTS + 1u)
#define MESSAGES_MAX 2000u
#define REVISIONS_MAX 1000u
/* Around a change nobody can tell by a message's stamp what came first: twice what a clock may be
 * off before its node stands aside. */
#define CLOCKS_US (2u * (uint64_t)CLOCK_WRONG_MS * 1000u)

struct span {
    struct span *before;
    uint64_t from_us;
    uint64_t until_us; /* NEVER: it lasts */
    bool is_in;
};

struct person {
    char name[16];
    struct id id;
    struct span *span; /* the newest; of the past ones the rest */
    bool is_changing;
};

struct club_message {
    struct id id;
    uint64_t asked_at_us;
    uint64_t known_at_us; /* NEVER: not acknowledged */
    uint64_t ended_at_us; /* its only attempt; NEVER: under way */
    bool is_refused;
    /* A replica had missed the newest retention when it was sent, and may have taken it by an older
     * one before it was judged anew. The shortest that it met stays
     * (docs/internals/design/messages.md). */
    bool may_meet_older;
    bool was_over_by_older; /* what says so on the replicas is collected one day */
    uint32_t sender;
    uint32_t edits; /* that were tried */
    bool may_be_deleted;
    uint64_t deleted_at_us; /* acknowledged; NEVER: not */
};

/* An edit, whose text is its place in the list, or a deletion. It has one attempt. */
struct revision {
    struct id id;
    uint32_t message;
    bool is_deletion;
    uint64_t asked_at_us;
    uint64_t ended_at_us; /* NEVER: under way */
    enum model_outcome outcome;
};

struct errand {
    struct club *club;
    struct caller caller;
    bool is_busy;
    uint32_t person;
    bool adds;
    uint32_t retention_s;
    uint32_t message;
    uint32_t revision;
    uint32_t refusals; /* in the audit */
    uint64_t start_us;
};

struct club {
    struct world *world;
    struct random random;
    struct id conversation;
    bool is_made;
    bool is_auditing;
    struct person people[PEOPLE];
    struct retention retention;
    struct club_message messages[MESSAGES_MAX];
    uint32_t message_count;
    struct revision revisions[REVISIONS_MAX];
    uint32_t revision_count;
    struct errand errands[CLUB_CALLERS];
};

/* The span that holds all of this time; NULL: none does. */
const struct span *club_span_of(const struct person *person, uint64_t from_us, uint64_t until_us);
/* In all of this time. */
bool club_is_out(const struct person *person, uint64_t from_us, uint64_t until_us);
/* Of what the errand's person has read. */
void club_page_check(struct errand *errand, const struct message_history *page);
void club_inbox_check(struct errand *errand, const struct message_inbox_row *row);

#endif
