/*
 * The rules that hold for every public function. entrance_cases reads the public headers and writes
 * the calls, so a new function or field is tested without a change here. A new struct may need a
 * VALID_ macro.
 */
#include "tests/unit/client/support/library_canned.h"

#include "columba_erase.h"
#include "columba_files.h"
#include "columba_gateway.h"
#include "columba_moderation.h"
#include "columba_profile.h"
#include "columba_report.h"
#include "columba_secure.h"
#include "columba_store.h"
#include "tests/unit/support/directory.h"

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))
#define HEX_16 "0123456789abcdef0123456789abcdef"
#define FILE_URL                                                                                   \
    "columba-file:nodes/" HEX_16 "?key=" HEX_16 HEX_16 "&hash=" HEX_16 HEX_16                      \
    "&bytes=1&owner=alice&name=a&type=b"

struct span_case {
    const char *path;
    const char *length; /* its name, as an error quotes it */
    struct columba_error_info (*run)(const void *pointer, size_t length);
};

struct user_case {
    const char *function;
    struct columba_error_info (*run)(void);
};

/* A device has a node of its own, because it makes requests of its own accord. */
static struct fake_node *device_node;
static struct columba_client *device_client;
static struct columba_secure *secure;
static struct columba_store *store;
static struct columba_session *session;
static struct columba_catalog *catalog;
static const struct columba_call *call;
static struct columba_error_info handle_error;
static char *folder;

static struct columba_error_info future_outcome(struct columba_future *future)
{
    columba_future_wait(future);
    const struct columba_error_info error = *columba_future_error(future);
    columba_future_destroy(future);
    return error;
}

static struct columba_error_info store_call_outcome(enum columba_error_code code)
{
    struct columba_error_info error = {.code = code};
    snprintf(error.text, sizeof(error.text), "%s", columba_store_error(store));
    return error;
}

static struct columba_error_info jwt_outcome(enum columba_error_code code)
{
    assert_int_equal(code, handle_error.code);
    return handle_error;
}

static struct columba_error_info session_outcome(struct columba_session *opened)
{
    columba_session_destroy(opened);
    return handle_error;
}

static struct columba_error_info upload_outcome(struct columba_transfer *transfer)
{
    const struct columba_error_info error =
        transfer != NULL ? future_outcome(columba_upload_begin(transfer)) : handle_error;
    columba_transfer_close(transfer);
    return error;
}

static struct columba_error_info download_outcome(struct columba_transfer *transfer)
{
    const struct columba_error_info error =
        transfer != NULL ? future_outcome(columba_download_read(transfer, 0)) : handle_error;
    columba_transfer_close(transfer);
    return error;
}

static const char *text_for(const char *parameter)
{
    if (strcmp(parameter, "node") == 0 || strcmp(parameter, "cursor") == 0) {
        return NULL;
    }
    if (strcmp(parameter, "url") == 0) {
        return FILE_URL;
    }
    return strcmp(parameter, "other") == 0 ? "bob" : "alice";
}

#define MESSAGE_ID columba_message_id_make(1700000000000, 5, "alice")
#define CHANGE .from = "alice", .conversation = "garden", .message = MESSAGE_ID
#define PARTITION .table = "t", .partition = "p", .partition_bytes = 1
#define ROW .row = "r", .row_bytes = 1
#define COLUMNS .columns = &(struct columba_row_column){.name = "c"}, .column_count = 1
/* NOLINTBEGIN(readability-identifier-naming): these end with the names of their structs */
#define VALID_cas_change .name = "lock"
#define VALID_contacts_read .user = "alice"
#define VALID_conversation_change .conversation = "garden", .title = "g"
#define VALID_conversation_new .name = "garden", .by = "alice"
#define VALID_erase_order .user = "alice"
#define VALID_file_deletion .user = "alice", .id = MESSAGE_ID
#define VALID_history_read .conversation = "garden"
#define VALID_id .bytes = {1, [6] = 0x70, [8] = 0x80}
#define VALID_import_inbox .user = "alice", .conversation = "garden", .last = MESSAGE_ID
#define VALID_import_message .id = MESSAGE_ID, .from = "alice"
#define VALID_inbox_choice .user = "alice", .conversation = "garden", .set = COLUMBA_INBOX_SET_MUTED
#define VALID_inbox_read .user = "alice"
#define VALID_login .user = "alice"
#define VALID_members_change                                                                       \
    .conversation = "garden", .members = (const char *[]){"bob"}, .member_count = 1,               \
    .role = COLUMBA_ROLE_MEMBER
#define VALID_members_read .conversation = "garden"
#define VALID_message_column CHANGE, .name = "note"
#define VALID_message_delete CHANGE
#define VALID_message_edit CHANGE
#define VALID_message_pin CHANGE
#define VALID_message_react CHANGE
#define VALID_message_send .from = "alice", .to = "garden"
#define VALID_profile_change .user = "alice", .display_name = "Alice"
#define VALID_record                                                                               \
    .type = COLUMBA_RECORD_PROFILE, .fields = &(struct columba_field){.name = "display_name"},     \
    .field_count = 1
#define VALID_report_new CHANGE, .reason = "spam"
#define VALID_row_changes                                                                          \
    PARTITION, .changes = &(struct columba_row_change){ROW, COLUMNS}, .change_count = 1
#define VALID_row_condition .presence = COLUMBA_ROW_PRESENT
#define VALID_row_range PARTITION
#define VALID_row_read PARTITION, ROW
#define VALID_row_write PARTITION, ROW, COLUMNS
#define VALID_upload_new .from = "alice", .to = "garden", .name = "a", .bytes = 1
/* NOLINTEND(readability-identifier-naming) */

#include "entrance_cases.h"

static int setup(void **state)
{
    (void)state;
    char keys[PATH_MAX];
    char path[PATH_MAX];
    folder = directory_create();
    snprintf(keys, sizeof(keys), "%s/keys", folder);
    snprintf(path, sizeof(path), "%s/store", folder);
    begin(FAKE_WELL, NULL);
    device_node = fake_start(FAKE_WELL);
    device_client = client_to(device_node->port, NULL);
    const struct columba_secure_new device = {
        .path = keys, .user = "alice", .device = "phone", .store_key = key_one};
    secure = columba_secure_open(device_client, &device, NULL);
    store = columba_store_open(
        device_client,
        &(struct columba_store_new){.path = path,
                                    .user = "alice",
                                    .device = "pad",
                                    .flags = COLUMBA_STORE_WITHOUT_KEYS | COLUMBA_STORE_PLAIN_FILE},
        NULL);
    session = columba_session_open(
        client, &(struct columba_session_new){.user = "alice", .device = "phone"}, NULL);
    catalog = columba_catalog_create(COLUMBA_CATALOG_USERS);
    return secure != NULL && store != NULL && session != NULL && catalog != NULL ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    columba_catalog_destroy(catalog);
    columba_session_destroy(session);
    columba_store_close(store);
    columba_secure_close(secure);
    columba_client_destroy(device_client);
    fake_stop(device_node);
    end();
    directory_destroy(folder);
    return 0;
}

static bool is_rejected(const struct span_case *span, const void *pointer, size_t length)
{
    const struct columba_error_info error = span->run(pointer, length);
    return error.code == COLUMBA_ERROR_INVALID && strstr(error.text, span->length) != NULL;
}

/* The calls reject an empty key of a row or partition later, with a text of their own. */
static bool admits_empty_text(const struct span_case *span)
{
    static const char *const lengths[] = {"`body_bytes`", "`value_bytes`", "`key_bytes`",
                                          "`row_bytes`", "`partition_bytes`"};
    for (size_t i = 0; i < COUNT_OF(lengths); i++) {
        if (strcmp(span->length, lengths[i]) == 0) {
            return true;
        }
    }
    return false;
}

static void a_pointer_and_its_length_come_together(void **state)
{
    (void)state;
    alignas(max_align_t) static const char text[] = "text";
    alignas(max_align_t) static const char empty[] = "";
    unsigned failures = 0;
    call = NULL;
    assert_true(COUNT_OF(span_cases) > 60);
    for (const struct span_case *span = span_cases; span < span_cases + COUNT_OF(span_cases);
         span++) {
        if (!is_rejected(span, text, 0) || !is_rejected(span, NULL, 1) ||
            is_rejected(span, NULL, 0) || is_rejected(span, empty, 0) == admits_empty_text(span)) {
            print_error("%s is not checked as client/runtime/arguments.h says\n", span->path);
            failures++;
        }
    }
    assert_int_equal(failures, 0);
}

static unsigned requests_of_the_service(void)
{
    unsigned count = 0;
    for (unsigned type = 0; type < COUNT_OF(node->asked); type++) {
        count += type == MESSAGE_HELLO || type == MESSAGE_PING ? 0 : node->asked[type];
    }
    return count;
}

/* The first two need no permission. The others lack a page, a message, an issuer or a token here.
 */
static bool makes_no_request(const char *function)
{
    static const char *const functions[] = {"columba_connect",       "columba_ping",
                                            "columba_session_close", "columba_store_report",
                                            "columba_token",         "columba_token_use"};
    for (size_t i = 0; i < COUNT_OF(functions); i++) {
        if (strcmp(function, functions[i]) == 0) {
            return true;
        }
    }
    return false;
}

static void a_call_that_names_a_user_runs_as_that_user_or_not_at_all(void **state)
{
    (void)state;
    const struct columba_call as_eve = {.as_user = "eve"};
    unsigned failures = 0;
    call = &as_eve;
    assert_true(COUNT_OF(user_cases) > 90);
    for (const struct user_case *each = user_cases; each < user_cases + COUNT_OF(user_cases);
         each++) {
        const unsigned own = requests_of_the_service();
        const unsigned delegated = node->delegated;
        const struct columba_error_info error = each->run();
        const bool is_denied = node->delegated > delegated ? error.code == COLUMBA_ERROR_FORBIDDEN
                                                           : strstr(error.text, "as_user") != NULL;
        if (requests_of_the_service() != own || !(is_denied || makes_no_request(each->function))) {
            print_error("%s made %u requests as the service, and ended with %s: %s\n",
                        each->function, requests_of_the_service() - own,
                        columba_error_name(error.code), error.text);
            failures++;
        }
    }
    assert_int_equal(failures, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_pointer_and_its_length_come_together, setup, teardown),
        cmocka_unit_test_setup_teardown(a_call_that_names_a_user_runs_as_that_user_or_not_at_all,
                                        setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
