/*
 * Three cores of the stage (tests/golden/stage.h), as their clients see them: requests are made of
 * names, answers are kept whole, and what goes between the nodes is counted and can be meddled
 * with.
 */
#ifndef COLUMBA_TESTS_UNIT_COORDINATOR_WORLD_H
#define COLUMBA_TESTS_UNIT_COORDINATOR_WORLD_H

#include "tests/unit/support/rows.h"

#include "base/hlc.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "ring/consistency.h"
#include "ring/token.h"
#include "tests/golden/script.h"

#define SECOND UINT64_C(1000)
/* Time-outs, take-overs and hints have had their turn by then. */
#define CALM_MS (30 * SECOND)
#define NOTES_MAX 16u

#define REQUEST(TYPE, ...) ((struct message){.type = MESSAGE_##TYPE, __VA_ARGS__})
#define TEXT(text) slice_of_text(text)

enum { N1, N2, N3 };

struct world {
    struct stage *stage;
    struct arena arena; /* of requests and answers */
    /* Disks end each page after so many rows, as they do where rows are large; 0: they do not. */
    uint32_t page_rows;
    uint64_t clock;                                       /* on the frames of clients */
    bool (*meddle)(uint16_t node, struct effect *effect); /* as stage_limits.watch */
    /* As stage_limits.shape, if it is set before the world begins. */
    void (*shape)(struct topology_node_spec *nodes, struct topology_factor_spec *factor);
    enum consistency write_level; /* of the last coordinated write */
    /* Requests between nodes: by type, reads by their first table, writes by their partition. */
    unsigned sent[256], reads_of[256], writes_to[8];
    struct act_note notes[NOTES_MAX]; /* without what their records point to */
    unsigned note_count;
};

extern struct world world;
/* What the nodes go by when they start next; it is reset when the world ends. */
extern struct core_config settings;

#define WORLD_TEST(test) cmocka_unit_test_setup_teardown(test, world_prepare, world_end)

int world_prepare(void **state);
void world_begin(void);
/* When everything is mended and time has passed, no node has anything left to do. */
int world_end(void **state);
/* Ends it, and prepares another. */
void world_renew(void);
void world_mend(void);
void world_restart(void);
/* The other two hear nothing of the node, nor does it of them. */
void isolate(uint16_t node, bool is_isolated);
/* As world.meddle. */
bool loses_fanouts(uint16_t node, struct effect *effect);
bool refuses_writes(uint16_t node, struct effect *effect);
/* Of world.meddle: the request of that type, if the effect sends one to a peer; else NULL. */
const struct message *request_in(const struct effect *effect, enum message_type type);
/* … who never gets it, and says this. Returns false. */
bool peer_says(uint16_t node, const struct effect *effect, struct message answer);
/* Sets world.meddle: peers answer reads of this table with IO. */
void reads_refuse(enum table table);
/* … or say of so many writes that their members are stale. */
void members_change_meanwhile(unsigned times);
void counts_reset(void);
struct core_counters counted(uint16_t node);
struct slice text_kept(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* "u7" */
const char *name_of(unsigned number);
/* "u0 u1 …" */
const char *crowd(unsigned count);
struct slice filler(size_t size);

/* ---- requests; `by` is "" for an administrator, and `members` are apart by spaces ---- */

struct message creating(const char *name, const char *by, const char *members);
struct message acting(enum act_kind kind, const char *name, const char *by, const char *members);
struct message giving(enum member_role role, const char *name, const char *members);
struct message setting(const char *name, const char *by, struct message_conversation_set set);
struct message sending_content(const char *name, const char *sender, struct content content);
struct message sending(const char *name, const char *sender, const char *text);
struct message changing(enum change_kind kind, const struct message *send, const char *actor);
struct message mentioning(const char *name, const char *sender, const char *mentioned);
struct message marking(const char *name, const struct message *send);
struct message ruling(enum contact_rule rule, const char *name, const char *other);
struct message history_of(const char *name);
struct message inbox_of(const char *name);
struct message at_level(enum consistency level, struct message request);

/* It is taken when the stage plays next: after a wait of 1 ms, say. */
uint64_t post(uint16_t node, struct message request);
/* NULL: there is none yet. */
const struct message *answer_to(uint64_t request);
/* Waits as long as a client would. NULL: in vain. */
const struct message *await(uint64_t request);
const struct message *ask(uint16_t node, struct message request);
/* OK for what is no status; TIMEOUT for no answer. */
enum columba_error error_of(const struct message *answer);

#define assert_answered(expected, node, request)                                                   \
    assert_string_equal(error_name(error_of(ask(node, request))), error_name(expected))
#define assert_done(node, request) assert_answered(COLUMBA_OK, node, request)
#define assert_text(slice, text) assert_bytes_equal(slice, slice_of_text(text))

/* The answer, which is no refusal. */
const struct message *told(uint16_t node, struct message request);
/* The request, which was carried out. */
struct message done(uint16_t node, struct message request);
/* Written to this node's replica alone. There must be no hints. */
struct message done_alone(uint16_t node, struct message request);
/* … as a peer's repair. */
void cell_put(uint16_t node, enum partition_kind kind, struct id partition, enum table table,
              struct id key, struct cell cell);
/* … and on all replicas. */
void rows_put(enum partition_kind kind, struct id partition, struct slice packed);
struct slice packed_of(enum table table, struct slice clustering, struct cell cell);
/* The conversation's row; NULL: the page has none. */
const struct message_inbox_row *row_in(const struct message_inbox *inbox, const char *name);
const struct message_conversation *conversation_get(const char *name, bool only_row);
uint32_t unread_of(const char *user_name, const char *name);
/* 0: no member. */
uint32_t role_of(const char *user_name, const char *name);

/* ---- a device, which confirms all that it is told ---- */

#define HEARD_MAX 400u

struct device {
    const char *user;
    uint16_t node;
    uint32_t limit;
    uint64_t session; /* from 0 */
    uint64_t asked;   /* not answered yet; 0: nothing */
    const struct message_sync_events *last;
    enum columba_error error; /* of the last question */
    struct heard {
        struct message_sync_event event;
        const struct message_history_row *row;
    } heard[HEARD_MAX];
    unsigned count;
};

struct message asking(const struct device *device);
/* Takes the answer to its question, which it asks if there is none under way. False: none came. */
bool device_step(struct device *device);
/* Until it waits for what comes next, or is refused. */
void device_listen(struct device *device);
/* NULL: it has not. */
const struct heard *device_heard(const struct device *device, uint32_t kind,
                                 const struct id *message);

/* ---- trouble ---- */

/* Plays the story in a new world for each thing that can go wrong between its trouble_begin and
 * trouble_end: an allocation or a read fails, a frame is lost (tests/golden/mishap.h), or all peers
 * refuse one step of an operation, or never hear of it. */
void trouble_sweep(void (*story)(void));
void trouble_begin(void);
void trouble_end(void);
/* What has gone wrong in this story was an allocation. */
bool trouble_is_of_memory(void);
/* Answers and requests, for want of memory. */
uint64_t dropped_by_all(void);
/* Whoever is told of a failure, or nothing, asks again. Trouble ends with the answer … */
const struct message *told_despite_trouble(uint16_t node, struct message request);
/* … or when all that follows from the request has had its time. */
void done_despite_trouble(uint16_t node, struct message request);

/* ---- what holds for every request between nodes, in all tests (test_coordinator_manners.c) ----
 */

void manners_begin(void);
void manners_check(uint16_t node, const struct effect *send);
void manners_check_answer(const struct message *question, const struct message *answer);
void manners_check_read(const struct id *partition, const struct message_read *query);
void manners_check_write(const struct core *core, const struct id *partition,
                         const struct message_write *write);

/* The other files of the program; each returns how many of its tests have failed. */
int test_coordinator_acts(void);
int test_coordinator_channels(void);
int test_coordinator_devices(void);
int test_coordinator_excess(void);
int test_coordinator_inbox(void);
int test_coordinator_absences(void);
int test_coordinator_idle(void);
int test_coordinator_node(void);
int test_coordinator_purges(void);
int test_coordinator_reads(void);
int test_coordinator_rights(void);
int test_coordinator_rows(void);
int test_coordinator_sessions(void);
int test_coordinator_following(void);
int test_coordinator_steps(void);
int test_coordinator_owners(void);
int test_coordinator_messages(void);
int test_coordinator_replicas(void);
int test_coordinator_races(void);
int test_coordinator_refusals(void);
int test_coordinator_places(void);
int test_coordinator_edges(void);
int test_coordinator_clocks(void);
int test_coordinator_rings(void);

#endif
