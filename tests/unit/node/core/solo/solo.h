/*
 * One core with its store, for the files of test_solo: the test is its clients, its peers, its disk
 * and its clock. What it is asked and what it says passes through the codec. When a test ends,
 * nothing may be under way, and all memory is given back.
 */
#ifndef COLUMBA_TESTS_UNIT_SOLO_H
#define COLUMBA_TESTS_UNIT_SOLO_H

#include "tests/unit/support/rows.h"

#include "base/hlc.h"
#include "base/limits.h"
#include "node/core/core.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "proto/content.h"
#include "proto/message.h"
#include "ring/token.h"

#define SELF 0u
#define PEER 1u
#define SECOND_MS UINT64_C(1000)
#define DAY_MS (24u * 3600u * SECOND_MS)

#define MESSAGE(kind, ...) (&(struct message){.type = MESSAGE_##kind, __VA_ARGS__})
#define NOTHING slice_of(NULL, 0)
#define TEXT(text) slice_of_text(text)

struct said {
    uint16_t to; /* NODE_NONE: a client */
    bool is_answer;
    uint64_t request_id;
    struct slice bytes;
    struct message message;
};

struct solo {
    struct core_config config; /* of the next start */
    struct topology *topology;
    struct engine *engine;
    struct core *core;
    struct arena arena; /* the test's */
    uint64_t now_ms, unix_ms;
    /* Of the client. */
    struct id user;
    uint16_t keyspace;
    uint64_t clock;
    /* The disk. */
    bool holds_commits, holds_reads, commits_fail, reads_fail;
    enum columba_error read_error; /* of those that fail */
    uint64_t read_takes_ms;
    void (*before_read)(const struct read_query *query);
    void (*while_committing)(void); /* once */
    unsigned reads, rows_read, rows_looked, commits, puts;
    /* Counted down; the one at which it gets to 0 fails. */
    unsigned failing_read, failing_allocation;
    /* What it has said, and the devices that it has woken. */
    struct said **said;
    unsigned said_count;
    const struct message *(*peers)(const struct said *asked); /* their answer; NULL: silence */
    unsigned woken;
    void (*on_push)(const struct push_target *push);
};

extern struct solo solo;

/* Of so many nodes with equal shares; 0: it has one peer, and all rows itself. Not started yet. */
void solo_open(unsigned nodes, unsigned factor);
/* Again: what was committed is there. */
void solo_start(void);
void solo_close(void);
/* All rows are its own, and it is started. */
int solo_set_up(void **state);
int solo_tear_down(void **state);
#define TEST(name) cmocka_unit_test_setup_teardown(name, solo_set_up, solo_tear_down)
/* The test's node is given up for one of another ring, which is not started yet. */
void solo_reopen(unsigned nodes, unsigned factor);
/* Tests name nodes by handle, as events and effects do. */
uint16_t solo_position(uint16_t node);
struct id solo_host(uint16_t node);

void solo_step(const struct event *event);
/* Reads and commits, until none is left that is not held. */
void solo_play(void);
void solo_wait(uint64_t ms);
/* The request's id. A peer's request is given the topology's version unless it has one. */
uint64_t solo_post(uint16_t from, const struct message *request);
/* NULL: none yet. */
const struct message *solo_answer(uint64_t request_id);
/* For solo.peers: they have just what this node has. */
const struct message *peers_alike(const struct said *asked);
void solo_peer_is(uint16_t node, bool is_up);
/* The last request of this type that went to a peer, and how many did. */
const struct said *solo_sent(enum message_type type);
unsigned solo_sent_count(enum message_type type);
/* Where there is one replica nothing can be done at TWO. */
void levels_set(uint16_t keyspace, enum consistency reads, enum consistency writes);
struct core_counters solo_counters(void);
/* Commits are held, and as many wait for them as may. */
void solo_batch_fill(void);
/* All that may be coordinated at once are under way, and end again. */
void solo_operations_fill(void);
void solo_operations_free(void);

/* Answered at once, without time passing. */
const struct message *ask(const struct message *request);
const struct message *peer_asks(const struct message *request);
enum columba_error error_of(const struct message *answer);
#define assert_asked(request, error) assert_int_equal(error_of(ask(request)), error)
#define assert_peer_asked(request, error) assert_int_equal(error_of(peer_asks(request)), error)
#define assert_text(bytes, text) assert_bytes_equal(bytes, TEXT(text))
#define assert_id_equal(a, b) assert_memory_equal((a).bytes, (b).bytes, ID_BYTES)

/* ---- what clients say ---- */

/* A copy that lasts as long as the test. */
struct message *message_kept(const struct message *message);
struct id user_of(const char *name);
struct id conversation_of(const char *name);
/* So many letters, with a zero behind them. */
struct slice letters(size_t count);
/* A new one. */
struct id id_at(uint64_t unix_ms, const char *sender);
struct slice content_of(struct content content);
struct slice text_of(const char *sender, const char *text);
/* The names end with NULL. */
struct id conversation_make(const char *name, ...);
void members_change(struct id conversation, uint32_t kind, const char *member);
struct id send_content(struct id conversation, struct content content);
struct id send_text(struct id conversation, const char *sender, const char *text);
struct message *change_of(struct id conversation, struct id message, const char *actor,
                          uint32_t kind, struct slice content);
/* One of an application's row, by LAST. */
struct slice column_of(const char *name, struct slice value, uint64_t lives_ms);

/* ---- what peers say, and what is stored ---- */

struct slice packed_of(enum table table, struct slice clustering, struct cell cell);
struct writer writer_with(size_t bytes);
struct slice id_bytes(struct id id);
struct slice u64_bytes(uint64_t number);
struct message *write_of(enum partition_kind kind, struct id partition, struct slice packed);
struct message *fanout_of(struct id user, uint32_t kind, struct id conversation, struct id message);
/* A message of ann's, as its coordinator hands it to a replica. */
struct message *message_write_of(struct id conversation, struct id message, const char *text);
struct slice message_key(struct id message);
void local_put(struct key_bytes key, struct slice value);
/* Column 0: there is none. */
struct cell stored_cell(enum partition_kind kind, struct id partition, enum table table,
                        struct slice clustering, uint8_t column);
/* The `nth` id whose partition has this node as a replica, or has not. */
struct id id_placed(enum partition_kind kind, bool is_here, unsigned nth);

/* The other files of the program: each runs its tests, and says how many have failed. */
int test_solo_answers(void);
int test_solo_requests(void);
int test_solo_members(void);
int test_solo_told(void);
int test_solo_threads(void);
int test_solo_moderation(void);
int test_solo_counts(void);
int test_solo_order(void);
int test_solo_peers(void);
int test_solo_pages(void);
int test_solo_rows(void);
int test_solo_replica(void);
int test_solo_logs(void);
int test_solo_pace(void);
int test_solo_background(void);
int test_solo_folds(void);
int test_solo_sessions(void);
int test_solo_outbox(void);
int test_solo_runs(void);
int test_solo_machine(void);
int test_solo_served(void);
int test_solo_moves(void);
int test_solo_pushes(void);
int test_solo_rechecks(void);
int test_solo_repair(void);
int test_solo_mending(void);
int test_solo_trim(void);
int test_solo_upkeep(void);
int test_solo_hints(void);
int test_solo_tasks(void);
int test_solo_mishaps(void);

#endif
