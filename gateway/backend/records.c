/* Listing, scanning and following a keyspace. Lists are scans too, because a catalog has state. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "cli/record_json.h"
#include "gateway/backend/methods.h"
#include "proto/record.h"

static char *next_output(const struct call *call)
{
    const struct columba_record_page *page = columba_future_records(call->future);
    return page->more ? (char *)page->position : "";
}

static struct columba_future *names_start(struct call *call, enum columba_record_type type,
                                          const char *cursor)
{
    const struct columba_records_read read = {.position = input_optional(cursor),
                                              .types = UINT64_C(1) << type};
    return columba_scan(call->client, &read, &call->options.call);
}

/* "": it was erased, or is not a membership. */
static char *name_output(struct call *call, const struct columba_record *record)
{
    for (size_t i = 0; i < record->field_count; i++) {
        const struct columba_field *field = &record->fields[i];
        if (strcmp(field->name, "name") == 0) {
            return output_text(call, output_copy(call, slice_of(field->value, field->value_bytes)));
        }
    }
    return "";
}

static int name_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static char **names_output(struct call *call, size_t *out_count)
{
    const struct columba_record_page *page = columba_future_records(call->future);
    char **names = output_allocate(call, page->count * sizeof(char *));
    if (names == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < page->count; i++) {
        names[i] = name_output(call, &page->records[i]);
    }
    qsort(names, page->count, sizeof(char *), name_compare);
    size_t count = 0;
    for (size_t i = 0; i < page->count; i++) {
        if (strcmp(names[i], count == 0 ? "" : names[count - 1]) != 0) {
            names[count] = names[i];
            count++;
        }
    }
    *out_count = count;
    return names;
}

static struct columba_future *conversations_start(struct call *call, const void *input)
{
    const Columba__V1__ListConversationsRequest *request = input;
    return names_start(call, COLUMBA_RECORD_CONVERSATION, request->cursor);
}

static void conversations_fill(struct call *call, void *output)
{
    Columba__V1__ListConversationsResponse *response = output;
    response->conversations = names_output(call, &response->n_conversations);
    response->next = next_output(call);
}

/* A cursor is LISTING.PAGE.POSITION, and empty for the first page. Returns the position, or NULL if
 * this is no cursor. */
static const char *cursor_read(const char *cursor, struct listing_page *out_page)
{
    struct listing_page page = {.number = 0};
    if (*cursor == '\0') {
        randombytes_buf(&page.listing, sizeof(page.listing));
        *out_page = page;
        return cursor;
    }
    char *end = NULL;
    page.listing = strtoull(cursor, &end, 16);
    if (*end == '.') {
        page.number = (uint32_t)strtoul(end + 1, &end, 16);
    }
    if (*end != '.' || page.number == 0) {
        return NULL;
    }
    *out_page = page;
    return end + 1;
}

static char *cursor_output(struct call *call, struct listing_page page)
{
    const char *position = next_output(call);
    const size_t size = sizeof("0123456789abcdef.01234567.") + strlen(position);
    char *cursor = position[0] == '\0' ? NULL : output_allocate(call, size);
    if (cursor == NULL) {
        return "";
    }
    (void)snprintf(cursor, size, "%" PRIx64 ".%" PRIx32 ".%s", page.listing, page.number + 1,
                   position);
    return cursor;
}

static struct columba_future *users_start(struct call *call, const void *input)
{
    const Columba__V1__ListUsersRequest *request = input;
    struct listing_page page;
    const char *position = cursor_read(request->cursor, &page);
    input_require(call, position != NULL, "cursor: pass the `next` of the previous page");
    if (position == NULL || call_keep(call, &page, sizeof(page)) == NULL) {
        return NULL;
    }
    return names_start(call, COLUMBA_RECORD_MEMBER, position);
}

static void users_fill(struct call *call, void *output)
{
    Columba__V1__ListUsersResponse *response = output;
    const struct listing_page *page = call->state;
    struct user_listing *listing = user_listings_begin_page(&call->gateway->user_listings, *page,
                                                            uv_now(&call->gateway->loop));
    size_t count = 0;
    response->users = names_output(call, &count);
    for (size_t i = 0; i < count; i++) {
        if (user_listing_admit(listing, response->users[i])) {
            response->users[response->n_users] = response->users[i];
            response->n_users++;
        }
    }
    response->next = cursor_output(call, *page);
}

static uint64_t types_read(struct call *call, char *const *names, size_t count)
{
    uint64_t types = 0;
    for (size_t i = 0; i < count; i++) {
        const struct record_type *type = record_type_named(names[i]);
        if (type == NULL) {
            status_fail(&call->status, STATUS_INVALID_ARGUMENT,
                        "types: expected a record type such as \"message\", not \"%.64s\"",
                        names[i]);
            return 0;
        }
        types |= UINT64_C(1) << type->number;
    }
    return types;
}

static char *json_output(struct call *call, const struct columba_record *record)
{
    json_t *json = record_to_json(record);
    char *text = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    if (text == NULL) {
        status_no_memory(&call->status);
        return "";
    }
    char *copy = output_copy(call, slice_of_text(text));
    free(text);
    return copy;
}

static Columba__V1__StoredRecord **records_output(struct call *call, size_t *out_count)
{
    const struct columba_record_page *page = columba_future_records(call->future);
    COLUMBA_ASSERT(page->count <= COLUMBA_RECORDS_MAX);
    Columba__V1__StoredRecord **out =
        output_list(call, &columba__v1__stored_record__descriptor, page->count, out_count);
    for (size_t i = 0; out != NULL && i < page->count; i++) {
        const struct columba_record *record = &page->records[i];
        const struct record_type *type = record_type_find(record->type);
        if (type == NULL) {
            status_fail(&call->status, STATUS_UNIMPLEMENTED,
                        "the cluster has a newer record type; set types, or upgrade the gateway");
            break;
        }
        out[i]->type = (char *)type->name;
        out[i]->owner_id = output_id(call, record->owner);
        out[i]->key = (ProtobufCBinaryData){record->key_bytes, (uint8_t *)record->key};
        out[i]->conversation =
            record->conversation == NULL ? "" : output_text(call, record->conversation);
        out[i]->message = output_message(call, record->message);
        out[i]->json = json_output(call, record);
    }
    return out;
}

static struct columba_future *scan_start(struct call *call, const void *input)
{
    const Columba__V1__ScanRecordsRequest *request = input;
    const struct columba_records_read read = {
        .position = input_optional(request->cursor),
        .types = types_read(call, request->types, request->n_types),
        .limit = request->limit};
    return input_is_valid(call) ? columba_scan(call->client, &read, &call->options.call) : NULL;
}

static void scan_fill(struct call *call, void *output)
{
    Columba__V1__ScanRecordsResponse *response = output;
    response->records = records_output(call, &response->n_records);
    response->next = next_output(call);
}

static struct columba_future *changes_start(struct call *call, const void *input)
{
    const Columba__V1__ReadChangesRequest *request = input;
    const struct columba_records_read read = {
        .position = input_optional(request->position),
        .types = types_read(call, request->types, request->n_types),
        .limit = request->limit};
    return input_is_valid(call) ? columba_changes(call->client, &read, &call->options.call) : NULL;
}

static void changes_fill(struct call *call, void *output)
{
    Columba__V1__ReadChangesResponse *response = output;
    const struct columba_record_page *page = columba_future_records(call->future);
    response->records = records_output(call, &response->n_records);
    response->position = (char *)page->position;
    response->more = page->more;
    response->nodes_unread = page->nodes_unread;
}

const struct method record_methods[] = {
    {.name = "ListConversations",
     .repeat = REPEAT_READ,
     .start = conversations_start,
     .fill = conversations_fill},
    {.name = "ListUsers", .repeat = REPEAT_READ, .start = users_start, .fill = users_fill},
    {.name = "ScanRecords", .repeat = REPEAT_READ, .start = scan_start, .fill = scan_fill},
    {.name = "ReadChanges", .repeat = REPEAT_READ, .start = changes_start, .fill = changes_fill},
    {.name = NULL},
};
