/*
 * columba_catalog: the names in a scan of conversations or members. Nodes store a user's name only
 * with each membership, so a catalog of users remembers the ids that it has returned.
 */
#include <stdlib.h>

#include "base/slots.h"
#include "client/runtime/library.h"
#include "proto/record.h"

struct columba_catalog {
    uint8_t type; /* of the records that have the names */
    uint8_t position[RECORD_SCAN_POSITION_MAX_BYTES];
    size_t position_bytes;
    struct id *users;
    uint32_t user_count;
    struct slots slots;
};

struct columba_catalog *columba_catalog_create(enum columba_catalog_kind kind)
{
    if (kind != COLUMBA_CATALOG_CONVERSATIONS && kind != COLUMBA_CATALOG_USERS) {
        return NULL;
    }
    struct columba_catalog *catalog = calloc(1, sizeof(*catalog));
    if (catalog != NULL) {
        catalog->type = kind == COLUMBA_CATALOG_USERS ? RECORD_MEMBER : RECORD_CONVERSATION;
    }
    return catalog;
}

void columba_catalog_destroy(struct columba_catalog *catalog)
{
    if (catalog != NULL) {
        free(catalog->users);
        free(catalog->slots.all);
        free(catalog);
    }
}

static bool is_user(const void *entry, const void *user)
{
    return id_equal(entry, user);
}

static uint32_t *user_slot(const struct columba_catalog *catalog, const struct id *user)
{
    return slots_find(&catalog->slots, catalog->users, sizeof(*user), is_user, user,
                      bytes_get_u32_be(user->bytes));
}

/* Makes space for one more page. */
static bool users_reserve(struct columba_catalog *catalog)
{
    const size_t needed = (size_t)catalog->user_count + RECORDS_MAX;
    if (needed <= catalog->slots.count / 2) {
        return true;
    }
    if (needed > SLOTS_ENTRIES_MAX) {
        return false;
    }
    const uint32_t count = slots_needed(needed);
    uint32_t *slots = calloc(count, sizeof(*slots));
    struct id *users = slots == NULL ? NULL : realloc(catalog->users, count / 2 * sizeof(*users));
    if (users == NULL) {
        free(slots);
        return false;
    }
    free(catalog->slots.all);
    catalog->users = users;
    catalog->slots = (struct slots){slots, count};
    for (uint32_t i = 0; i < catalog->user_count; i++) {
        *user_slot(catalog, &users[i]) = i + 1;
    }
    return true;
}

/* False: the catalog has returned this name before. */
static bool name_claim(struct columba_catalog *catalog, struct slice name)
{
    if (catalog->type != RECORD_MEMBER) {
        return true;
    }
    const struct id user = id_of_name(ID_USER, name);
    uint32_t *slot = user_slot(catalog, &user);
    if (*slot != 0) {
        return false;
    }
    catalog->users[catalog->user_count] = user;
    *slot = ++catalog->user_count;
    return true;
}

/* Allocates first, so a failed call leaves the catalog where it was. */
static void names_received(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct columba_catalog *catalog = future->state;
    const char **names =
        call_part_ok(part) ? call_allocate(future, RECORDS_MAX, sizeof(*names)) : NULL;
    char *text = names == NULL ? NULL : call_allocate(future, answer->records.packed.size + 1, 1);
    if (text == NULL) {
        return;
    }
    if (!users_reserve(catalog)) {
        future_refuse(future, ERR_NO_MEMORY, "no memory for the users that were listed");
        return;
    }
    struct columba_name_page page = {.names = names, .more = answer->records.more};
    struct record record;
    for (struct reader reader = reader_of(answer->records.packed); record_next(&reader, &record);) {
        const struct slice name = record_name(&record);
        if (!record.is_context && name.size > 0 && name_claim(catalog, name)) {
            names[page.count++] = memcpy(text, name.data, name.size);
            text[name.size] = '\0';
            text += name.size + 1;
        }
    }
    catalog->position_bytes = answer->records.position.size;
    memcpy(catalog->position, answer->records.position.data, catalog->position_bytes);
    future->result_kind = RESULT_NAMES;
    future->result.names = page;
    future_done(future);
}

struct columba_future *columba_catalog_next(struct columba_client *client,
                                            struct columba_catalog *catalog,
                                            const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, names_received);
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    if (catalog == NULL) {
        future_refuse(future, ERR_INVALID, "the catalog is NULL");
        return call_end(future);
    }
    future->state = catalog;
    future->first.request = (struct client_request){
        .node = CLIENT_NODE_ANY,
        .message = {
            .type = MESSAGE_RECORDS_READ,
            .records_read = {.position = slice_of(catalog->position, catalog->position_bytes),
                             .types = UINT64_C(1) << catalog->type,
                             .consistency = future->consistency}}};
    call_submit(future, &future->first);
    return call_end(future);
}
