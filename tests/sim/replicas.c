#include "tests/sim/replicas.h"

#include "base/arena.h"
#include "base/hlc.h"
#include "node/store/row/activity.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"
#include "proto/device_keys.h"
#include "ring/placement.h"
#include "ring/token.h"
#include "tests/sim/host/host.h"
#include "tests/sim/model/model.h"
#include "tests/sim/workload/turncoat.h"

/* Which rows are compared: those that the audit has read, of them those of conversations, or all.
 */
enum extent { EXTENT_READ, EXTENT_CONVERSATIONS, EXTENT_MESSAGES, EXTENT_ALL };

/* The host whose rows are gone through. */
struct comparison {
    struct world *world;
    struct host *host;
    struct arena arena;
    enum extent extent;
};

/* A marker that no message has followed is on no page; when one does, the row is read back. */
static bool inbox_row_is_listed(const struct row_key *key, struct slice value)
{
    struct activity_place place;
    const struct packed_row row = {.table = key->table,
                                   .clustering = slice_of(key->clustering, key->clustering_size),
                                   .row = value};
    return activity_place_of_row(&row, ACTIVITY_ALL, &place);
}

static bool is_read_back(const struct world *world, const struct row_key *key, struct slice value)
{
    struct id partition = key->partition;
    id_keyspace_set(&partition, 0); /* as the model has it */
    if (key->table == TABLE_INBOX) {
        return model_user_by_id(world->model, &partition) != UINT32_MAX &&
               inbox_row_is_listed(key, value);
    }
    if (key->table == TABLE_NEWEST) {
        return model_user_by_id(world->model, &partition) != UINT32_MAX;
    }
    if (key->table == TABLE_CHANGE || key->table == TABLE_PIN) {
        return false; /* read by retries and take-overs alone, and by who asks for pins */
    }
    if (key->table == TABLE_WIDE) {
        if (slice_equal(slice_of(key->clustering, key->clustering_size),
                        device_keys_suspension())) {
            return false; /* only a real node's connections read it */
        }
        return !world->plan.has_circle && !turncoat_owns(&partition);
    }
    if (key->table == TABLE_FOLLOWED) {
        return model_user_by_id(world->model, &partition) != UINT32_MAX;
    }
    uint32_t index = model_conversation_by_id(world->model, &partition);
    return index != UINT32_MAX && world->model->conversations[index].known_at_us != NEVER;
}

static void report(const struct comparison *comparison, const struct row_key *key, uint16_t other,
                   const char *what)
{
    char partition[ID_TEXT_BYTES];
    id_to_text(&key->partition, partition);
    findings_add(&comparison->world->findings, "host %u and host %u: %s, table %u of %s",
                 comparison->host->index, other, what, key->table, partition);
}

/* Each forgets what is over at its own time: where clocks were minutes apart, whatever has one. */
static bool is_over_for_both(const struct comparison *comparison, struct slice key, struct slice a,
                             struct slice b)
{
    const struct world *world = comparison->world;
    uint64_t unix_ms =
        world->has_wild_clocks ? UINT64_MAX : UNIX_EPOCH_MS + world_now_us(world) / 1000;
    return stored_row_is_over(key, a, unix_ms) && stored_row_is_over(key, b, unix_ms);
}

static void compare_with(struct comparison *comparison, const struct row_key *key, uint16_t other,
                         struct slice bytes, struct slice value)
{
    struct engine *engine = comparison->world->hosts[other]->engine;
    struct slice found;
    arena_reset(&comparison->arena);
    enum columba_error error =
        engine->table->get(engine, SPACE_ROWS, TIER_ALL, bytes, &comparison->arena, &found);
    if (error != COLUMBA_OK && is_over_for_both(comparison, bytes, value, value)) {
        return; /* it may be on its way out, here too */
    }
    if (error != COLUMBA_OK) {
        report(comparison, key, other, "the second lacks a row");
    } else if (!slice_equal(found, value) && !is_over_for_both(comparison, bytes, found, value)) {
        report(comparison, key, other, "a row differs");
    }
}

static bool visit(void *context, struct slice bytes, struct slice value)
{
    struct comparison *comparison = context;
    struct row_key key;
    if (!row_key_decode(bytes, &key)) {
        findings_add(&comparison->world->findings, "host %u has a key that does not decode",
                     comparison->host->index);
        return true;
    }
    const struct replica_set set = rings_replicas(comparison->world, key.token);
    const struct replica_set *replicas = &set;
    if (replica_set_position(replicas, comparison->host->index) < 0) {
        report(comparison, &key, comparison->host->index, "a row that is not theirs");
        return true;
    }
    bool is_compared = comparison->extent == EXTENT_ALL ||
                       (is_read_back(comparison->world, &key, value) &&
                        (comparison->extent == EXTENT_READ || key.table < TABLE_USER));
    if (comparison->extent == EXTENT_MESSAGES) {
        is_compared = key.table == TABLE_MESSAGE;
    }
    for (unsigned i = 0; i < replicas->count && is_compared; i++) {
        if (replicas->node[i] != comparison->host->index) {
            compare_with(comparison, &key, replicas->node[i], bytes, value);
        }
    }
    return true;
}

static void compare(struct world *world, enum extent extent)
{
    static const uint8_t begin[1] = {0};
    static const uint8_t end[KEY_MAX_BYTES] = {[0 ... KEY_MAX_BYTES - 1] = 0xff};
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        struct comparison comparison = {.world = world, .host = world->hosts[i], .extent = extent};
        if (world_is_lost(world, i)) {
            continue;
        }
        struct engine *engine = comparison.host->engine;
        struct engine_scan scan = {.space = SPACE_ROWS,
                                   .tier = TIER_ALL,
                                   .begin = slice_of(begin, sizeof begin),
                                   .end = slice_of(end, sizeof end),
                                   .visit = visit,
                                   .context = &comparison};
        arena_init(&comparison.arena, memory_system(), DECODE_ARENA_MAX_BYTES);
        if (engine->table->scan(engine, &scan) != COLUMBA_OK) {
            findings_add(&world->findings, "host %u: its rows cannot be read", i);
        }
        arena_clear(&comparison.arena);
    }
}

void replicas_compare(struct world *world)
{
    compare(world, EXTENT_READ);
}

void replicas_compare_unread(struct world *world)
{
    compare(world, EXTENT_CONVERSATIONS);
}

void replicas_compare_messages(struct world *world)
{
    compare(world, EXTENT_MESSAGES);
}

void replicas_compare_all(struct world *world)
{
    compare(world, EXTENT_ALL);
}

/* What is asked of one row of a conversation, on each of its replicas. */
typedef uint64_t row_question(const struct row_key *key, struct slice row, uint64_t number);

struct answers {
    uint64_t least;
    uint64_t most;
};

/* A replica without the row says 0. */
static struct answers replicas_ask(const struct world *world, struct row_key *key,
                                   row_question *question, uint64_t number)
{
    key->token = token_of_partition(PARTITION_CONVERSATION, &key->partition);
    const struct replica_set replicas = rings_replicas(world, key->token);
    const struct key_bytes bytes = row_key_encode(key);
    struct answers answers = {.least = UINT64_MAX};
    struct arena arena;
    arena_init(&arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    for (unsigned i = 0; i < replicas.count; i++) {
        struct engine *engine = world->hosts[replicas.node[i]]->engine;
        struct slice row;
        arena_reset(&arena);
        bool is_there = engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&bytes), &arena,
                                           &row) == COLUMBA_OK;
        uint64_t answer = is_there ? question(key, row, number) : 0;
        answers.least = answer < answers.least ? answer : answers.least;
        answers.most = answer > answers.most ? answer : answers.most;
    }
    arena_clear(&arena);
    return answers;
}

static uint64_t retention_version(const struct row_key *key, struct slice row, uint64_t number)
{
    (void)key;
    (void)number;
    struct cell cell;
    return row_find(row, COLUMN_CONVERSATION_RETENTION, &cell) ? cell.timestamp : 0;
}

bool replicas_agree_on_retention(const struct world *world, const struct id *conversation)
{
    struct row_key key = {.partition = world_id(world, conversation), .table = TABLE_CONVERSATION};
    const struct answers versions = replicas_ask(world, &key, retention_version, 0);
    return versions.least == versions.most;
}

static uint64_t has_it_over(const struct row_key *key, struct slice row, uint64_t unix_ms)
{
    struct id message = clustering_to_id(TABLE_MESSAGE, key->clustering);
    return message_end_of(&message, row, unix_ms) == MESSAGE_IS_OVER;
}

static struct row_key message_key(const struct world *world, const struct id *conversation,
                                  const struct id *message)
{
    struct row_key key = {.partition = world_id(world, conversation),
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, message, key.clustering);
    return key;
}

bool replicas_have_it_over(const struct world *world, const struct id *conversation,
                           const struct id *message, uint64_t unix_ms)
{
    struct row_key key = message_key(world, conversation, message);
    return replicas_ask(world, &key, has_it_over, unix_ms).most > 0;
}

static uint64_t has_it_settled(const struct row_key *key, struct slice row, uint64_t number)
{
    (void)key;
    (void)number;
    struct cell cell;
    return row_find(row, COLUMN_MESSAGE_CONTENT, &cell) && cell.timestamp == CONTENT_SETTLED;
}

bool replicas_have_it_settled(const struct world *world, const struct id *conversation,
                              const struct id *message)
{
    struct row_key key = message_key(world, conversation, message);
    return replicas_ask(world, &key, has_it_settled, 0).most > 0;
}

static uint64_t content_stamp(const struct row_key *key, struct slice row, uint64_t number)
{
    (void)key;
    (void)number;
    struct cell cell;
    bool is_told =
        row_find(row, COLUMN_MESSAGE_CONTENT, &cell) && cell.timestamp != CONTENT_SETTLED;
    return is_told ? cell.timestamp : 0;
}

/* Turned around, so that the earliest is the most. */
static uint64_t reading_begin(const struct row_key *key, struct slice row, uint64_t number)
{
    (void)key;
    (void)number;
    struct cell cell;
    return row_find(row, COLUMN_MEMBER_READS, &cell) ? ~bytes_get_u64_be(cell.value.data) : 0;
}

uint64_t replicas_reading_ms(const struct world *world, const struct id *conversation,
                             const struct id *user)
{
    const struct id member = world_id(world, user);
    struct row_key key = message_key(world, conversation, &member);
    key.table = TABLE_MEMBER;
    clustering_of_id(TABLE_MEMBER, &member, key.clustering);
    return hlc_unix_ms(~replicas_ask(world, &key, reading_begin, 0).most);
}

uint64_t replicas_stamp_ms(const struct world *world, const struct id *conversation,
                           const struct id *message)
{
    struct row_key key = message_key(world, conversation, message);
    return hlc_unix_ms(replicas_ask(world, &key, content_stamp, 0).most);
}
