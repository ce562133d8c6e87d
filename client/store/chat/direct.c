#include <stdio.h>

#include "client/store/internal.h"
#include "client/store/names.h"
#include "client/store/row.h"
#include "proto/pair.h"

/*
 * Direct conversations: who the other user is, and how one begins. Mostly the name tells who it is;
 * else the file does, where somebody has written. The conversation is made before its first message
 * leaves, unless the nodes have told of it.
 */

void direct_know(struct database *database, const struct id *conversation, const char *other)
{
    database_do(database, "UPDATE conversation SET other = ?2 WHERE id = ?1 AND other = ''",
                VALUES(of_id(conversation), of_text(other)));
}

void direct_heard(struct columba_store *store, const struct id *conversation, const char *name,
                  const char *from)
{
    struct slice direct = slice_of_text(name);
    if (pair_is_named(direct) && pair_other(direct, slice_of_text(store->user)).size == 0) {
        direct_know(&store->database, conversation, from);
    }
}

struct slice direct_other(const struct columba_store *store, struct slice name, struct slice known)
{
    return known.size > 0 ? known : pair_other(name, slice_of_text(store->user));
}

static void name_copy(struct slice name, char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    snprintf(out_name, COLUMBA_NAME_MAX_BYTES + 1, "%.*s", (int)name.size, (const char *)name.data);
}

bool direct_is_new(struct columba_store *store, const struct id *conversation,
                   struct direct *out_direct)
{
    struct slice other = {NULL, 0};
    database_begin(&store->database, DATABASE_READ);
    sqlite3_stmt *found = database_ask(
        &store->database, "SELECT name, other FROM conversation WHERE id = ?1 AND last = x''",
        VALUES(of_id(conversation)));
    if (database_row(&store->database, found)) {
        other = direct_other(store, column_bytes(found, 0), column_bytes(found, 1));
        name_copy(column_bytes(found, 0), out_direct->name);
        name_copy(other, out_direct->other);
    }
    database_enough(found);
    return database_end(&store->database) == COLUMBA_OK && other.size > 0;
}

struct columba_future *direct_make(struct columba_store *store, const struct direct *direct)
{
    const char *const members[] = {direct->other};
    const struct columba_conversation_new create = {.name = direct->name,
                                                    .members = members,
                                                    .member_count = 1,
                                                    .kind = COLUMBA_KIND_DIRECT,
                                                    .by = store->user};
    return columba_conversation_create(store->client, &create, NULL);
}

static bool is_known(struct columba_store *store, struct slice name)
{
    const struct id id = id_of_name(ID_CONVERSATION, name);
    sqlite3_stmt *found = database_ask(&store->database, "SELECT 1 FROM conversation WHERE id = ?1",
                                       VALUES(of_id(&id)));
    const bool is_found = database_row(&store->database, found);
    database_enough(found);
    return is_found;
}

/* A new device may know a successor without the erased conversations before it. */
#define GENERATIONS_SKIPPED_MAX 4U

void store_direct_name(struct columba_store *store, const char *other,
                       char name[COLUMBA_NAME_MAX_BYTES + 1])
{
    uint8_t bytes[NAME_MAX_BYTES];
    uint32_t newest = 0;
    database_begin(&store->database, DATABASE_READ);
    for (uint32_t next = 1; next < PAIR_GENERATIONS_MAX && next <= newest + GENERATIONS_SKIPPED_MAX;
         next++) {
        const struct slice successor =
            slice_of(bytes, pair_generation_name(slice_of_text(store->user), slice_of_text(other),
                                                 next, bytes));
        if (is_known(store, successor)) {
            newest = next;
            name_copy(successor, name);
        }
    }
    (void)database_end(&store->database); /* the send that follows reports a failing file */
}

/* Only the first message can have left, and with that it was sealed for its conversation. A reply
 * whose parent stays behind keeps the parent's id. */
static void queue_transfer(struct columba_store *store, const struct id *from, const struct id *to,
                           const char *to_name)
{
    struct database *database = &store->database;
    struct post post;
    arena_reset(&store->scratch);
    sqlite3_stmt *first = database_ask(database,
                                       "SELECT" POST_COLUMNS "FROM message WHERE conversation = ?1"
                                       " AND state IN (1, 2) ORDER BY number LIMIT 1",
                                       VALUES(of_id(from)));
    if (post_take(database, first, &store->scratch, &post) && !post_is_waiting(&post.id)) {
        queue_renew(store, &post);
    }
    database_do(database,
                "UPDATE change SET conversation = ?2 WHERE post IN"
                " (SELECT number FROM message WHERE conversation = ?1 AND state IN (1, 2))",
                VALUES(of_id(from), of_id(to)));
    database_do(database,
                "UPDATE file SET conversation = ?2"
                " WHERE conversation = (SELECT name FROM conversation WHERE id = ?1)",
                VALUES(of_id(from), of_text(to_name)));
    if (database_do(database,
                    "UPDATE message SET conversation = ?2, version = version + 1"
                    " WHERE conversation = ?1 AND state IN (1, 2)",
                    VALUES(of_id(from), of_id(to))) > 0) {
        conversation_touch(database, from);
        conversation_touch(database, to);
    }
}

bool direct_erased(struct columba_store *store, const struct id *conversation)
{
    const struct slice user = slice_of_text(store->user);
    struct direct next = {.name = ""};
    sqlite3_stmt *found =
        database_ask(&store->database, "SELECT name, other FROM conversation WHERE id = ?1",
                     VALUES(of_id(conversation)));
    if (database_row(&store->database, found) && pair_is_named(column_bytes(found, 0))) {
        const struct slice other =
            direct_other(store, column_bytes(found, 0), column_bytes(found, 1));
        const uint32_t generation = other.size > 0 && !slice_equal(other, user)
                                        ? pair_generation_of(user, other, column_bytes(found, 0))
                                        : PAIR_GENERATIONS_MAX;
        if (generation + 1 < PAIR_GENERATIONS_MAX) {
            pair_generation_name(user, other, generation + 1, (uint8_t *)next.name);
            name_copy(other, next.other);
        }
    }
    database_enough(found);
    if (next.name[0] != '\0') {
        const struct id id = id_of_name(ID_CONVERSATION, slice_of_text(next.name));
        conversation_know(&store->database, &id, next.name);
        direct_know(&store->database, &id, next.other);
        if (conversation_encrypts(store, conversation)) {
            conversation_heard(store, &id, SECRECY_ENCRYPTED);
        }
        queue_transfer(store, conversation, &id, next.name);
    }
    return next.name[0] != '\0';
}
