#include "tools/columba/import_export/import_states.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"

#define UNREAD_FIELDS_MAX 3

static void unread_landed(struct flight *flight, struct columba_future *future, void *members)
{
    (void)flight;
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        member_states_fail(members, "importing unread messages", future);
    }
}

/* The user may have been erased meanwhile, and the message may have expired. */
static void delivery_landed(struct flight *flight, struct columba_future *future, void *members)
{
    const enum columba_error_code code = columba_future_code(future);
    (void)flight;
    if (code != COLUMBA_ERROR_OK && code != COLUMBA_ERROR_NOT_A_MEMBER &&
        code != COLUMBA_ERROR_UNKNOWN_MESSAGE) {
        member_states_fail(members, "importing receipts", future);
    }
}

/* Without its TTL, a message would stay unread after it has expired. The record has each as the
 * message's id, with the seconds in place of the last four bytes. NULL: no memory. */
static struct columba_id *ttls_create(const struct chat_unread *unread, uint32_t ttl_s)
{
    struct columba_id *ttls = calloc(unread->count, sizeof(*ttls));
    for (size_t i = 0; ttls != NULL && i < unread->count; i++) {
        ttls[i] = unread->ids[i];
        bytes_put_u32_be(ttls[i].bytes + sizeof(ttls[i].bytes) - sizeof(ttl_s), ttl_s);
    }
    return ttls;
}

static struct columba_field ids_field(const char *name, const struct columba_id *ids, size_t count)
{
    return (struct columba_field){.name = name, .value = ids, .value_bytes = count * sizeof(*ids)};
}

/* NULL: no memory. */
static struct columba_future *unread_merge(struct columba_client *client,
                                           const struct member_state *member)
{
    const struct chat_unread *unread = member->unread;
    COLUMBA_ASSERT(unread->count > 0);
    const struct columba_id conversation = columba_conversation_id(member->conversation->name);
    struct columba_field fields[UNREAD_FIELDS_MAX] = {
        ids_field("unread", unread->ids, unread->count)};
    struct columba_record record = {.type = COLUMBA_RECORD_INBOX,
                                    .owner = columba_user_id(member->stored->name),
                                    .key = &conversation,
                                    .key_bytes = sizeof(conversation),
                                    .fields = fields,
                                    .field_count = 1};
    if (!columba_id_is_zero(&unread->uncounted_up_to)) {
        fields[record.field_count] = ids_field("uncounted_up_to", &unread->uncounted_up_to, 1);
        record.field_count++;
    }
    struct columba_id *ttls = NULL;
    if (member->conversation->retention_s > 0) {
        ttls = ttls_create(unread, member->conversation->retention_s);
        if (ttls == NULL) {
            return NULL;
        }
        fields[record.field_count] = ids_field("unread_ttls", ttls, unread->count);
        record.field_count++;
    }
    struct columba_future *future = columba_merge(client, &record, 1, NULL);
    free(ttls);
    return future;
}

static bool is_after(const struct columba_id *id, const struct columba_id *other)
{
    return memcmp(id->bytes, other->bytes, sizeof(id->bytes)) > 0;
}

static void member_write(void *user, const struct member_state *member)
{
    struct import_states *states = user;
    struct member_states *members = &states->members;
    struct columba_client *client = members->tool->client;
    const struct chat_state *expected = &member->expected;
    states->skipping += member->unread->skips_read;
    if (expected->has_unread) {
        member_states_submit(members, unread_merge(client, member),
                             member->unread->count * sizeof(struct columba_id), unread_landed,
                             members);
    }
    if (is_after(&expected->delivered_up_to, &expected->read_up_to) &&
        is_after(&expected->delivered_up_to, &member->stored->delivered_up_to)) {
        member_states_submit(members,
                             columba_mark_delivered(client, member->stored->name,
                                                    member->conversation->name,
                                                    &expected->delivered_up_to, NULL),
                             0, delivery_landed, members);
    }
}

void import_states_write(struct import_states *states, const struct chat_conversation *conversation)
{
    member_states_visit(&states->members, conversation, member_write, states);
}

void import_states_report(const struct import_states *states)
{
    if (states->skipping > 0) {
        tool_warn(states->members.tool,
                  "%" PRIu64 " members have read a message after one that they have not read; "
                  "their counts are exact, but their receipts end before the unread message",
                  states->skipping);
    }
}
