/*
 * guarded CONTACT FOLDER, compiled against the headers of 3381cf42: every struct and array that the
 * library reads or fills in a program's memory ends here at a page that cannot be touched. Argument
 * structs are given once with size 0 and once with their sizeof. One byte too far is a SIGSEGV.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <columba.h>
#include <columba_secure.h>
#include <columba_store.h>

#define CHECK(condition) check(condition, #condition)
/* A copy of the struct at the very end of readable memory. */
#define EDGE(tag, ...)                                                                             \
    ((struct columba_##tag *)edge(&(struct columba_##tag){__VA_ARGS__},                            \
                                  sizeof(struct columba_##tag)))
#define ARGUMENTS(tag, ...)                                                                        \
    EDGE(tag, .size = says_size ? sizeof(struct columba_##tag) : 0, __VA_ARGS__)
#define CALL ARGUMENTS(call, .timeout_ms = 60000)
/* The call succeeds. */
#define DONE(call) columba_future_destroy(ended(call, COLUMBA_ERROR_OK, #call))
/* The arguments lack something, which the library finds after it has copied them. */
#define REJECTED(call) columba_future_destroy(ended(call, COLUMBA_ERROR_INVALID, #call))

static struct columba_client *client;
static bool says_size;

static void check(bool holds, const char *what)
{
    if (!holds) {
        fprintf(stderr, "guarded: %s\n", what);
        exit(1);
    }
}

static void *edge(const void *bytes, size_t size)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    char *pages = mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(size <= page && pages != MAP_FAILED && mprotect(pages + page, page, PROT_NONE) == 0);
    return memcpy(pages + page - size, bytes, size);
}

static struct columba_future *ended(struct columba_future *future, enum columba_error_code expected,
                                    const char *what)
{
    if (columba_future_wait(future) != expected) {
        fprintf(stderr, "%s\n", columba_future_error(future)->text);
        check(false, what);
    }
    return future;
}

static void messaging(void)
{
    static const char *const members[] = {"ann", "ben"};
    DONE(columba_conversation_create(
        client, ARGUMENTS(conversation_new, .name = "edge", .members = members, .member_count = 2),
        CALL));
    DONE(columba_send(client,
                      ARGUMENTS(message_send, .from = "ann", .to_user = "ben",
                                .envelope = EDGE(envelope, .mentions_everybody = true)),
                      CALL));
    DONE(columba_conversation_set(
        client, ARGUMENTS(conversation_change, .conversation = "edge", .title = "Edge"), CALL));
    DONE(columba_members(client, ARGUMENTS(members_read, .conversation = "edge"), CALL));
    DONE(columba_contacts(client, ARGUMENTS(contacts_read, .user = "ann"), CALL));
    REJECTED(columba_edit(client, ARGUMENTS(message_edit, .from = NULL), CALL));
    REJECTED(columba_delete(client, ARGUMENTS(message_delete, .from = NULL), CALL));
    REJECTED(columba_react(client, ARGUMENTS(message_react, .from = NULL), CALL));
    REJECTED(columba_set_column(client, ARGUMENTS(message_column, .from = NULL), CALL));
    REJECTED(columba_pin(client, ARGUMENTS(message_pin, .from = NULL), CALL));
    REJECTED(columba_members_add(client, ARGUMENTS(members_change, .by = NULL), CALL));
    REJECTED(columba_inbox_set(client, ARGUMENTS(inbox_choice, .user = NULL), CALL));
}

/* The second element of an array is found only if both sides agree on its stride. */
static void arrays(void)
{
    const struct columba_import_message messages[] = {
        {.id = columba_message_id_make(1, 1, "ann"), .from = "ann"},
        {.id = columba_message_id_make(2, 2, "ben"), .from = "ben"}};
    const struct columba_import_inbox entries[] = {
        {.user = "ann", .conversation = "edge", .last = messages[1].id},
        {.user = "ben", .conversation = "edge", .last = messages[1].id}};
    DONE(columba_history_import(client, "edge", edge(messages, sizeof(messages)), 2, CALL));
    DONE(columba_inbox_import(client, edge(entries, sizeof(entries)), 2, CALL));

    struct columba_future *future =
        ended(columba_history(client, ARGUMENTS(history_read, .conversation = "edge"), CALL),
              COLUMBA_ERROR_OK, "history");
    const struct columba_history_page *history = columba_future_history(future);
    CHECK(history->count == 2 && strcmp(history->messages[1].from, "ann") == 0);
    columba_future_destroy(future);

    /* This struct has grown since; its last field of then must still arrive. */
    future = ended(
        columba_inbox(client, ARGUMENTS(inbox_read, .user = "ben", .with_titles = true), CALL),
        COLUMBA_ERROR_OK, "inbox");
    const struct columba_inbox_page *inbox = columba_future_inbox(future);
    CHECK(inbox->count == 2);
    CHECK(strcmp(inbox->entries[0].title, "Edge") == 0 ||
          strcmp(inbox->entries[1].title, "Edge") == 0);
    columba_future_destroy(future);
}

static void rows_and_identities(void)
{
    static char text[COLUMBA_IDENTITY_TEXT_BYTES];
    REJECTED(columba_cas(client, ARGUMENTS(cas_change, .value_bytes = 0), CALL));
    REJECTED(columba_row_put_if(client, ARGUMENTS(row_write, .stamp = 0),
                                ARGUMENTS(row_condition, .lacks_count = 0), CALL));
    REJECTED(columba_row_get(client, ARGUMENTS(row_read, .is_serial = false), CALL));
    REJECTED(columba_row_scan(client, ARGUMENTS(row_range, .column_count = 0), CALL));
    REJECTED(columba_token(client, ARGUMENTS(token_wish, .days = 1), CALL));
    CHECK(columba_identity_certify(ARGUMENTS(identity_wish, .days = 1), text) != COLUMBA_ERROR_OK);
}

static void device(const char *folder)
{
    char keys[4096], kept[4096];
    snprintf(keys, sizeof(keys), "%s/ann.keys", folder);
    snprintf(kept, sizeof(kept), "%s/ann.store", folder);
    struct columba_error_info *error = EDGE(error_info, .code = COLUMBA_ERROR_OK);
    CHECK(columba_session_open(client, ARGUMENTS(session_new, .user = NULL), error) == NULL);
    CHECK(error->code == COLUMBA_ERROR_INVALID);
    CHECK(columba_reseal(ARGUMENTS(file_reseal, .path = NULL), error) == COLUMBA_ERROR_INVALID);

    struct columba_secure *secure = columba_secure_open(
        client, ARGUMENTS(secure_new, .path = keys, .user = "ann", .device = "phone"), error);
    CHECK(secure != NULL);
    REJECTED(columba_secure_attach(secure, ARGUMENTS(secure_upload, .path = NULL), CALL));
    REJECTED(columba_secure_save(secure, ARGUMENTS(secure_download, .path = NULL), CALL));
    CHECK(columba_secure_refused(secure, EDGE(secure_refusals, .reserved = {0})) ==
          COLUMBA_ERROR_OK);
    columba_secure_close(secure);

    struct columba_store *store = columba_store_open(
        client, ARGUMENTS(store_new, .path = kept, .user = "ann", .device = "laptop"), error);
    CHECK(store != NULL);
    columba_store_status_get(store, EDGE(store_status, .reserved = {0}));
    columba_archive_status_get(store, EDGE(archive_status, .reserved = {0}));
    columba_store_close(store);
}

int main(int argc, char **argv)
{
    struct columba_options *options = columba_options_create();
    CHECK(argc == 3 && columba_options_set_contacts(options, argv[1]) == COLUMBA_ERROR_OK);
    client = columba_client_create(options, EDGE(error_info, .code = COLUMBA_ERROR_OK));
    columba_options_destroy(options);
    for (int round = 0; round < 2; round++) {
        says_size = round == 1;
        messaging();
        arrays();
        rows_and_identities();
        device(argv[2]);
    }
    struct columba_future *ping = columba_ping(client, NULL, CALL);
    struct columba_event *event = EDGE(event, .future = NULL);
    while (event->future != ping) {
        if (!columba_event_next(client, event)) {
            columba_dispatch(client, -1);
        }
    }
    columba_future_destroy(ping);
    columba_client_destroy(client);
    return 0;
}
