#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "client/include/columba_store.h"
#include "client/runtime/library.h"
#include "client/runtime/tracing.h"

static struct columba_future *future_kept(struct columba_client *client)
{
    if (list_is_empty(&client->kept)) {
        return NULL;
    }
    struct list *link = client->kept.next;
    list_remove(link);
    client->kept_count--;
    return container_of(link, struct columba_future, link);
}

static void future_reset(struct columba_future *future, struct columba_client *client)
{
    future->client = client;
    future->is_done = false;
    future->callback = NULL;
    future->user = NULL;
    future->error.code = COLUMBA_ERROR_OK;
    future->error.needed = 0;
    future->error.received = 0;
    future->error.retryable = false;
    future->error.outcome_unknown = false;
    future->error.retry_after_ms = 0;
    future->error.text[0] = '\0';
    future->delegation = (struct delegation){.user = {{0}}};
    future->bytes = 0;
    future->more = NULL;
    future->more_count = 0;
    future->state = NULL;
    future->session = NULL;
    future->left = NULL;
    future->plain.user = slice_of(NULL, 0);
    future->digests = NULL;
    future->secret = NULL;
    future->public_key = NULL;
    future->conversation_name = NULL;
    future->message = (struct columba_id){{0}};
    future->stamp = 0;
    future->retention_s = 0;
    future->result_kind = RESULT_NONE;
    future->first.future = future;
    future->first.index = 0;
    future->first.is_under_way = false;
    future->first.request.state = 0;
    future->first.request.message.type = 0; /* that of its last use points into nothing */
    list_init(&future->done_link);
    if (client != NULL) {
        list_append(&client->futures, &future->link);
    }
}

struct columba_future *future_create(struct columba_client *client)
{
    struct columba_future *future = client != NULL ? future_kept(client) : NULL;
    if (future == NULL) {
        future = calloc(1, sizeof(*future));
        if (future == NULL) {
            return NULL;
        }
        list_init(&future->link);
        arena_init(&future->arena, memory_system(), FUTURE_ARENA_MAX_BYTES);
    }
    future_reset(future, client);
    return future;
}

void future_free(struct columba_future *future)
{
    arena_clear(&future->arena);
    list_remove(&future->link);
    free(future);
}

void future_cancel_parts(struct columba_future *future)
{
    struct client *core = future->client->core;
    if (tracing_is_on(future->client)) {
        tracing_forget(future->client, future);
    }
    if (future->first.is_under_way) {
        if (future->first.request.lane != 0) {
            library_wake(future->client); /* the next call of its lane becomes due */
        }
        client_cancel(core, &future->first.request);
        future->first.is_under_way = false;
    }
    for (uint32_t i = 0; i < future->more_count; i++) {
        if (future->more[i].is_under_way) {
            client_cancel(core, &future->more[i].request);
            future->more[i].is_under_way = false;
        }
    }
}

static void session_leave(struct columba_future *future)
{
    if (future->session != NULL) {
        session_forget(future->session);
        future->session = NULL;
    }
}

void future_done(struct columba_future *future)
{
    struct columba_client *client = future->client;
    COLUMBA_ASSERT(!future->is_done);
    session_leave(future);
    if (future->left != NULL) {
        future->left(future);
    }
    if (client == NULL) {
        future->is_done = true;
        return;
    }
    future_cancel_parts(future);
    future->is_done = true;
    client->call_bytes -= future->bytes;
    future->bytes = 0;
    client->done_count++;
    list_append(future->callback != NULL ? &client->callbacks : &client->events,
                &future->done_link);
}

void future_fail(struct columba_future *future, const struct client_error *error)
{
    error_fill(&future->error, error->code, "%s", error->text);
    future->error.needed = error->needed;
    future->error.received = error->received;
    future->error.outcome_unknown = error->outcome_unknown;
    future->error.retry_after_ms = error->retry_after_ms;
    future->error.moved_to_ms = error->moved_to_ms;
    future_done(future);
}

void future_refuse(struct columba_future *future, enum columba_error code, const char *format, ...)
{
    char text[COLUMBA_ERROR_TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    error_fill(&future->error, code, "%s", text);
    future_done(future);
}

/* --- the interface --------------------------------------------------------------------------- */

void columba_future_destroy(struct columba_future *future)
{
    if (future == NULL) {
        return;
    }
    struct columba_client *client = future->client;
    if (future->secret != NULL) {
        sodium_memzero(future->secret, strlen(future->secret));
    }
    session_leave(future);
    list_remove(&future->done_link);
    if (client == NULL) {
        future_free(future);
        return;
    }
    if (!future->is_done) {
        if (future->left != NULL) {
            future->left(future);
        }
        future_cancel_parts(future);
        client->call_bytes -= future->bytes;
    }
    list_remove(&future->link);
    if (client->kept_count >= FUTURES_KEPT_MAX) {
        future_free(future);
        return;
    }
    arena_reset(&future->arena);
    list_prepend(&client->kept, &future->link);
    client->kept_count++;
}

void columba_future_set_callback(struct columba_future *future, columba_callback callback,
                                 void *user)
{
    if (future == NULL) {
        return;
    }
    future->callback = callback;
    future->user = user;
    if (future->is_done && future->client != NULL) {
        list_remove(&future->done_link);
        list_append(callback != NULL ? &future->client->callbacks : &future->client->events,
                    &future->done_link);
        library_wake(future->client);
    }
}

void columba_future_set_user(struct columba_future *future, void *user)
{
    if (future != NULL) {
        future->user = user;
    }
}

void *columba_future_user(const struct columba_future *future)
{
    return future != NULL ? future->user : NULL;
}

bool columba_future_is_done(const struct columba_future *future)
{
    return future == NULL || future->is_done;
}

enum columba_error_code columba_future_code(const struct columba_future *future)
{
    if (future == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    return future->is_done ? future->error.code : COLUMBA_ERROR_INTERNAL;
}

enum columba_error_code columba_future_wait(struct columba_future *future)
{
    if (future == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    while (!future->is_done) {
        if (!library_is_own(future->client)) {
            future_refuse(future, ERR_INVALID, FORKED_TEXT);
            break;
        }
        if (future->client->is_dispatching) {
            return COLUMBA_ERROR_INVALID;
        }
        columba_dispatch(future->client, -1);
    }
    if (future->callback == NULL) {
        list_remove(&future->done_link);
    }
    return future->error.code;
}

const struct columba_error_info *columba_future_error(const struct columba_future *future)
{
    static const struct columba_error_info none = {
        .code = COLUMBA_ERROR_INVALID,
        .text = "the future is NULL: out of memory, or it was never created"};
    return future != NULL ? &future->error : &none;
}

struct columba_id columba_future_message(const struct columba_future *future)
{
    return future != NULL ? future->message : (struct columba_id){{0}};
}

static bool has_result(const struct columba_future *future, enum result_kind kind)
{
    return future != NULL && future->is_done && future->error.code == COLUMBA_ERROR_OK &&
           future->result_kind == kind;
}

uint32_t columba_future_differing(const struct columba_future *future)
{
    return has_result(future, RESULT_DIFFERING) ? future->result.differing : 0;
}

uint32_t columba_future_shared(const struct columba_future *future)
{
    return has_result(future, RESULT_SHARED) ? future->result.shared : 0;
}

const struct columba_conversation *columba_future_conversation(const struct columba_future *future)
{
    return has_result(future, RESULT_CONVERSATION) ? &future->result.conversation : NULL;
}

const struct columba_member_page *columba_future_members(const struct columba_future *future)
{
    return has_result(future, RESULT_MEMBERS) ? &future->result.members : NULL;
}

const struct columba_history_page *columba_future_history(const struct columba_future *future)
{
    return has_result(future, RESULT_HISTORY) ? &future->result.history : NULL;
}

const struct columba_inbox_page *columba_future_inbox(const struct columba_future *future)
{
    return has_result(future, RESULT_INBOX) ? &future->result.inbox : NULL;
}

const struct columba_receipt_list *columba_future_receipts(const struct columba_future *future)
{
    return has_result(future, RESULT_RECEIPTS) ? &future->result.receipts : NULL;
}

const char *columba_future_json(const struct columba_future *future)
{
    return has_result(future, RESULT_JSON) ? future->result.json : NULL;
}

const struct columba_presence *columba_future_presence(const struct columba_future *future)
{
    return has_result(future, RESULT_PRESENCE) ? &future->result.presence : NULL;
}

const struct columba_device_list *columba_future_devices(const struct columba_future *future)
{
    return has_result(future, RESULT_DEVICES) ? &future->result.devices : NULL;
}

const struct columba_session_page *columba_future_session(const struct columba_future *future)
{
    return has_result(future, RESULT_SESSION) ? &future->result.session : NULL;
}

const struct columba_contact_page *columba_future_contacts(const struct columba_future *future)
{
    return has_result(future, RESULT_CONTACTS) ? &future->result.contacts : NULL;
}

const struct columba_profile_list *columba_future_profiles(const struct columba_future *future)
{
    return has_result(future, RESULT_PROFILES) ? &future->result.profiles : NULL;
}

const struct columba_conversation_list *columba_future_conversations(
    const struct columba_future *future)
{
    return has_result(future, RESULT_CONVERSATIONS) ? &future->result.conversations : NULL;
}

const struct columba_ban_page *columba_future_bans(const struct columba_future *future)
{
    return has_result(future, RESULT_BANS) ? &future->result.bans : NULL;
}

const struct columba_record_page *columba_future_records(const struct columba_future *future)
{
    return has_result(future, RESULT_RECORDS) ? &future->result.records : NULL;
}

const struct columba_name_page *columba_future_names(const struct columba_future *future)
{
    return has_result(future, RESULT_NAMES) ? &future->result.names : NULL;
}

const struct columba_table_page *columba_future_tables(const struct columba_future *future)
{
    return has_result(future, RESULT_TABLES) ? &future->result.tables : NULL;
}

const struct columba_partition_page *columba_future_partitions(const struct columba_future *future)
{
    return has_result(future, RESULT_PARTITIONS) ? &future->result.partitions : NULL;
}

const struct columba_table_summary *columba_future_table_summary(
    const struct columba_future *future)
{
    return has_result(future, RESULT_TABLE_SUMMARY) ? &future->result.table_summary : NULL;
}

const struct columba_cas_value *columba_future_cas(const struct columba_future *future)
{
    return has_result(future, RESULT_CAS) ? &future->result.cas : NULL;
}

const struct columba_secure_user *columba_future_secure_person(const struct columba_future *future)
{
    return has_result(future, RESULT_PERSON) ? &future->result.person : NULL;
}

const struct columba_secure_group *columba_future_secure_group(const struct columba_future *future)
{
    return has_result(future, RESULT_GROUP) ? &future->result.group : NULL;
}

const struct columba_secure_file *columba_future_secure_file(const struct columba_future *future)
{
    return has_result(future, RESULT_FILE) ? &future->result.file : NULL;
}

const struct columba_row_page *columba_future_rows(const struct columba_future *future)
{
    return has_result(future, RESULT_ROWS) ? &future->result.rows : NULL;
}

uint64_t columba_future_stamp(const struct columba_future *future)
{
    return future != NULL ? future->stamp : 0;
}
