/*
 * Writes the surveyed data into the new cluster. Each step goes through all conversations and ends
 * before the next begins.
 */
#include "base/arena.h"
#include "base/bytes.h"
#include "node/upgrade/convert/convert.h"
#include "proto/pair.h"

/* Rows of a call share a commit; past a few hundred nothing is gained. */
#define BATCH_ROWS 250u
#define BATCH_BYTES (256u * KIB)
/* What COLUMBA_IMPORT_MAX_BYTES counts for a message beside its texts. */
#define MESSAGE_OVERHEAD_BYTES 160u
#define BATCH_ARENA_BYTES (4u * MIB)

struct conversation {
    struct convert *convert;
    struct columba_client *client; /* without a key */
    struct id id;
    const char *name;
    enum columba_kind kind;
    uint64_t created_at_ms;
    struct arena arena; /* the texts of one batch */
};

static const char *text_keep(struct conversation *conversation, struct slice text)
{
    char *copy = arena_allocate(&conversation->arena, text.size + 1);
    if (copy == NULL) {
        convert_fail("out of memory");
    }
    if (text.size > 0) {
        memcpy(copy, text.data, text.size);
    }
    copy[text.size] = '\0';
    return copy;
}

/* --- conversations and members ---------------------------------------------------------------- */

static void create_call(struct conversation *conversation, const char *const *members, size_t count)
{
    const struct columba_conversation_new create = {.name = conversation->name,
                                                    .members = count > 0 ? members : NULL,
                                                    .member_count = count,
                                                    .kind = conversation->kind,
                                                    .created_at_ms = conversation->created_at_ms,
                                                    .may_join = true};
    calls_add(conversation->convert,
              columba_conversation_create(conversation->client, &create, NULL), conversation->name);
    arena_reset(&conversation->arena);
}

static bool is_pair(const struct conversation *conversation)
{
    return pair_is_named(slice_of_text(conversation->name));
}

/* Without members, because the first would become the owner, and format 1 had no owners. */
static void conversation_create(struct conversation *conversation)
{
    if (!is_pair(conversation)) {
        create_call(conversation, NULL, 0);
    }
}

/* Those who join after that message (empty: from the start). A pair can only be made whole. */
static void members_add(struct conversation *conversation, struct slice joins_after)
{
    const char *members[BATCH_ROWS];
    size_t count = 0;
    sqlite3_stmt *rows = scratch_query(
        conversation->convert->scratch,
        "SELECT new FROM member JOIN name ON kind = 1 AND id = user"
        " WHERE conversation = ?1 AND joins_after BETWEEN ?2 AND iif(?3, x'ff', ?2)",
        "dbi", &conversation->id, is_pair(conversation) ? slice_of(NULL, 0) : joins_after,
        (int)is_pair(conversation));
    while (scratch_next(rows)) {
        members[count++] = text_keep(conversation, scratch_bytes(rows, 0));
        if (count == BATCH_ROWS) {
            create_call(conversation, members, count);
            calls_finish(conversation->convert); /* membership changes are made one at a time */
            count = 0;
        }
    }
    if (count > 0) {
        create_call(conversation, members, count);
    }
}

static void first_members_add(struct conversation *conversation)
{
    members_add(conversation, slice_of(NULL, 0));
}

/* --- messages --------------------------------------------------------------------------------- */

#define MESSAGES_OF(table)                                                                         \
    "SELECT m.id, cell(row, 1), new FROM " table " AS m"                                           \
    " JOIN stored ON stored.kind = 3 AND stored.conversation = m.conversation AND stored.id = "    \
    "m.id"                                                                                         \
    " JOIN name ON name.kind = 1 AND name.id = sender WHERE m.conversation = ? ORDER BY m.id"

/* The current row of a MESSAGES_OF query, its texts in the arena. Returns its writer. */
static size_t message_take(struct conversation *conversation, sqlite3_stmt *rows,
                           struct columba_import_message *out)
{
    struct old_message old;
    struct id id = scratch_id(rows, 0);
    const char *problem =
        message_open(conversation->convert, &conversation->id, &id, scratch_bytes(rows, 1), &old);
    if (problem != NULL) {
        convert_fail("a message changed in the scratch file: %s", problem);
    }
    uint64_t created_at_ms = old.content.created_at_ms;
    *out = (struct columba_import_message){
        .id = message_id_new(&id, scratch_text(rows, 2)),
        .from = text_keep(conversation, scratch_bytes(rows, 2)),
        .body = text_keep(conversation, old.content.body),
        .body_bytes = old.content.body.size,
        .created_at_ms = created_at_ms <= (uint64_t)COLUMBA_TIME_MAX_MS ? created_at_ms : 0,
        .type = old.content.type,
        .media_url = text_keep(conversation, old.content.media_url)};
    return old.writer;
}

/* The newest message that the new cluster has; zero: none. */
static struct columba_id newest_stored(struct conversation *conversation)
{
    const struct columba_history_read read = {.conversation = conversation->name, .limit = 1};
    struct columba_future *future =
        call_wait(columba_history(conversation->client, &read, NULL), conversation->name);
    const struct columba_history_page *page = columba_future_history(future);
    struct columba_id newest = page->count > 0 ? page->messages[0].id : (struct columba_id){{0}};
    columba_future_destroy(future);
    return newest;
}

/* Of a stored message its new id; any other id (a read marker may be one) stays as it is. */
static struct columba_id id_new(struct conversation *conversation, struct id old)
{
    sqlite3_stmt *sender =
        scratch_query(conversation->convert->scratch,
                      "SELECT new FROM message JOIN name ON kind = 1 AND name.id = sender"
                      " WHERE conversation = ? AND message.id = ?",
                      "dd", &conversation->id, &old);
    struct columba_id id;
    memcpy(id.bytes, old.bytes, ID_BYTES);
    return scratch_next(sender) ? message_id_new(&old, scratch_text(sender, 0)) : id;
}

/*
 * Up to which message an earlier run has resent for certain. These must not be sent again, for
 * members who joined after them would count them. A message after which somebody joins is sent
 * alone, so if it is stored, or anything newer, then so is everything before it.
 */
static struct id resent_already(struct conversation *conversation)
{
    struct id done = {{0}};
    sqlite3_stmt *joins = scratch_query(conversation->convert->scratch,
                                        "SELECT DISTINCT joins_after FROM member"
                                        " WHERE conversation = ? AND joins_after > x'' ORDER BY 1",
                                        "d", &conversation->id);
    if (!scratch_next(joins)) {
        return done;
    }
    struct columba_id newest = newest_stored(conversation);
    do {
        struct columba_id id = id_new(conversation, scratch_id(joins, 0));
        if (memcmp(id.bytes, newest.bytes, ID_BYTES) <= 0) {
            done = scratch_id(joins, 0);
        }
    } while (scratch_next(joins));
    return done;
}

static void message_send(struct conversation *conversation, sqlite3_stmt *rows)
{
    struct convert *convert = conversation->convert;
    struct columba_import_message message;
    size_t writer = message_take(conversation, rows, &message);
    const struct columba_message_send send = {.from = message.from,
                                              .to = conversation->name,
                                              .body = message.body,
                                              .body_bytes = message.body_bytes,
                                              .type = message.type,
                                              .media_url = message.media_url,
                                              .message = &message.id,
                                              .created_at_ms = message.created_at_ms,
                                              .move_after_ms = COLUMBA_MOVE_NEVER};
    calls_add(convert, columba_send(convert->writers[writer].client, &send, NULL),
              conversation->name);
    arena_reset(&conversation->arena);
}

static void unread_resend(struct conversation *conversation)
{
    struct convert *convert = conversation->convert;
    const struct id done = resent_already(conversation);
    sqlite3_stmt *rows =
        scratch_query(convert->scratch, MESSAGES_OF("resent"), "d", &conversation->id);
    while (scratch_next(rows)) {
        struct id id = scratch_id(rows, 0);
        bool has_joins =
            scratch_number(scratch_query(
                convert->scratch, "SELECT 1 FROM member WHERE conversation = ? AND joins_after = ?",
                "dd", &conversation->id, &id)) != 0;
        if (has_joins) {
            calls_finish(convert);
        }
        if (id_compare(&id, &done) > 0) {
            message_send(conversation, rows);
        }
        if (has_joins) {
            calls_finish(convert);
            members_add(conversation, slice_of(id.bytes, ID_BYTES));
            calls_finish(convert);
        }
    }
}

struct message_batch {
    struct columba_import_message rows[BATCH_ROWS];
    size_t count;
    size_t writer;
};

static void batch_import(struct conversation *conversation, struct message_batch *batch)
{
    struct convert *convert = conversation->convert;
    if (batch->count > 0) {
        calls_add(convert,
                  columba_history_import(convert->writers[batch->writer].client, conversation->name,
                                         batch->rows, batch->count, NULL),
                  conversation->name);
    }
    batch->count = 0;
}

static void messages_import(struct conversation *conversation)
{
    struct message_batch batch = {.count = 0};
    sqlite3_stmt *rows = scratch_query(conversation->convert->scratch, MESSAGES_OF("message"), "d",
                                       &conversation->id);
    for (size_t kept = 0, kept_bytes = 0; scratch_next(rows);) {
        struct columba_import_message message;
        size_t writer = message_take(conversation, rows, &message);
        if (writer != batch.writer) {
            batch_import(conversation, &batch);
            batch.writer = writer;
        }
        batch.rows[batch.count++] = message;
        /* Counted across changes of the writer, which do not free the arena. */
        kept_bytes += MESSAGE_OVERHEAD_BYTES + message.body_bytes + strlen(message.from) +
                      strlen(message.media_url);
        if (++kept == BATCH_ROWS || kept_bytes >= BATCH_BYTES) {
            batch_import(conversation, &batch);
            arena_reset(&conversation->arena);
            kept = 0;
            kept_bytes = 0;
        }
    }
    batch_import(conversation, &batch);
}

/* --- inboxes ---------------------------------------------------------------------------------- */

static bool is_channel(struct conversation *conversation)
{
    struct columba_future *future =
        call_wait(columba_conversation_get(conversation->client, conversation->name, NULL),
                  conversation->name);
    bool result = columba_future_conversation(future)->is_channel;
    columba_future_destroy(future);
    return result;
}

/* A member who has read something but has no inbox entry: an import would make one. */
static void marker_set(struct conversation *conversation, const char *user, struct id marker)
{
    sqlite3_stmt *read = scratch_query(conversation->convert->scratch,
                                       "SELECT id FROM message WHERE conversation = ? AND id <= ?"
                                       " ORDER BY id DESC LIMIT 1",
                                       "dd", &conversation->id, &marker);
    if (scratch_next(read)) {
        struct columba_id up_to = id_new(conversation, scratch_id(read, 0));
        calls_add(conversation->convert,
                  columba_mark_read(conversation->client, user, conversation->name, &up_to, NULL),
                  conversation->name);
    }
}

static void inbox_call(struct conversation *conversation, struct columba_import_inbox *entries,
                       size_t count)
{
    calls_add(conversation->convert,
              columba_inbox_import(conversation->client, entries, count, NULL), conversation->name);
    arena_reset(&conversation->arena);
}

static void inboxes_import(struct conversation *conversation)
{
    struct columba_import_inbox entries[BATCH_ROWS];
    size_t count = 0;
    const bool channel = is_channel(conversation);
    sqlite3_stmt *rows =
        scratch_query(conversation->convert->scratch,
                      "SELECT new, last, marker FROM inbox"
                      " JOIN name ON kind = 1 AND id = user WHERE conversation = ?",
                      "d", &conversation->id);
    while (scratch_next(rows)) {
        if (scratch_bytes(rows, 1).size == 0) {
            marker_set(conversation, scratch_text(rows, 0), scratch_id(rows, 2));
            continue;
        }
        entries[count++] =
            (struct columba_import_inbox){.user = text_keep(conversation, scratch_bytes(rows, 0)),
                                          .conversation = conversation->name,
                                          .last = id_new(conversation, scratch_id(rows, 1)),
                                          .marker = id_new(conversation, scratch_id(rows, 2)),
                                          .is_channel = channel};
        if (count == BATCH_ROWS) {
            inbox_call(conversation, entries, count);
            count = 0;
        }
    }
    if (count > 0) {
        inbox_call(conversation, entries, count);
    }
}

/* --- the steps -------------------------------------------------------------------------------- */

static void step(struct convert *convert, const char *what,
                 void (*write)(struct conversation *conversation))
{
    struct conversation conversation = {.convert = convert, .client = convert->writers[0].client};
    arena_init(&conversation.arena, memory_system(), BATCH_ARENA_BYTES);
    convert_say("writing %s", what);
    sqlite3_stmt *rows = scratch_query(
        convert->scratch,
        "SELECT conversation, new, cell(row, 1), cell(row, 3) FROM stored"
        " JOIN name ON name.kind = 2 AND name.id = conversation WHERE stored.kind = 1",
        "");
    while (scratch_next(rows)) {
        struct slice kind = scratch_bytes(rows, 2);
        struct slice time = scratch_bytes(rows, 3);
        uint64_t created_at_ms = time.size > 0 ? bytes_get_u64_be(time.data) : 0;
        conversation.id = scratch_id(rows, 0);
        conversation.name = scratch_text(rows, 1);
        conversation.kind = kind.size > 0 ? (enum columba_kind)kind.data[0] : COLUMBA_KIND_GROUP;
        conversation.created_at_ms = created_at_ms <= (uint64_t)COLUMBA_TIME_MAX_MS
                                         ? created_at_ms
                                         : (uint64_t)COLUMBA_TIME_MAX_MS;
        write(&conversation);
        arena_reset(&conversation.arena);
    }
    calls_finish(convert);
    arena_clear(&conversation.arena);
}

void load(struct convert *convert)
{
    step(convert, "conversations", conversation_create);
    step(convert, "members", first_members_add);
    step(convert, "unread messages", unread_resend);
    step(convert, "messages", messages_import);
    step(convert, "inboxes", inboxes_import);
}
