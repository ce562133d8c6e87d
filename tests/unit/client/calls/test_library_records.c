/* What programs get from a page of records, and which pages and positions the library rejects. */
#include "tests/unit/client/support/library_canned.h"

#include "proto/content.h"
#include "proto/record.h"

#define SENT_MS UINT64_C(1700000000000)

static uint8_t page_bytes[1024];
static struct writer packed;
static atomic_uint limited_requests;

static void record_add(struct record record, const struct record_field *fields, size_t count)
{
    uint8_t bytes[512];
    struct writer writer = writer_of(bytes, sizeof bytes);
    for (size_t i = 0; i < count; i++) {
        record_field_encode(&writer, &fields[i]);
    }
    record.owner = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    record.fields = writer_done(&writer);
    record_encode(&packed, &record);
}

static void page_make(void)
{
    const struct content content = {
        .type = CONTENT_TYPE_TEXT, .sender = slice_of_text("ann"), .body = slice_of_text("hello")};
    const struct id ann = id_of_name(ID_USER, content.sender);
    const struct id message = message_id_make(SENT_MS, 1, &ann);
    uint8_t bytes[128];
    content_encode(&content, bytes);
    const struct slice encoded = slice_of(bytes, content_size(&content));
    const struct id hash = id_of_bytes(encoded);
    const struct record_field name = {.column = RECORD_CONVERSATION_NAME,
                                      .value = slice_of_text("garden")};
    const struct record_field fields[] = {
        {.column = RECORD_MESSAGE_CONTENT, .stamp = 7, .value = encoded},
        {.column = RECORD_MESSAGE_REACTION,
         .key = slice_of(ann.bytes, ID_BYTES),
         .value = slice_of("\0+1", 3)},
        {.column = RECORD_MESSAGE_KEPT,
         .key = slice_of(hash.bytes, 8),
         .value = slice_of("\0\0\0\5", 4)},
    };
    packed = writer_of(page_bytes, sizeof page_bytes);
    record_add((struct record){.type = RECORD_CONVERSATION, .is_context = true}, &name, 1);
    record_add((struct record){.type = RECORD_MESSAGE, .key = slice_of(message.bytes, ID_BYTES)},
               fields, 3);
}

/* The first request with a limit gets a truncated page. */
static bool respond(struct fake_node *whose, const struct message *request, struct message *answer)
{
    (void)whose;
    *answer = (struct message){.type = MESSAGE_RECORDS,
                               .records = {.packed = writer_done(&packed),
                                           .position = slice_of_text("here"),
                                           .more = true}};
    if (request->type == MESSAGE_RECORDS_READ) {
        answer->records.packed.size -= request->records_read.limit == 1 && limited_requests++ == 0;
        answer->records.nodes_unread =
            slice_equal(request->records_read.position, slice_of_text("here"));
    }
    return request->type == MESSAGE_RECORDS_READ;
}

static int setup(void **state)
{
    (void)state;
    page_make();
    begin(FAKE_WELL, NULL);
    node->script = respond;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    end();
    return 0;
}

static void assert_rejected(struct columba_future *future, const char *reason)
{
    assert_int_not_equal(columba_future_wait(future), COLUMBA_ERROR_OK);
    assert_non_null(strstr(columba_future_error(future)->text, reason));
    assert_null(columba_future_records(future));
    columba_future_destroy(future);
}

static void a_message_comes_with_its_conversation_reactions_and_expiry(void **state)
{
    (void)state;
    struct columba_future *future = columba_scan(client, &(struct columba_records_read){0}, NULL);
    done(future);
    const struct columba_record_page *page = columba_future_records(future);
    const struct columba_record *record = page->records;
    assert_int_equal(page->count, 1);
    assert_string_equal(record->conversation, "garden");
    assert_int_equal(record->field_count, 3);
    assert_string_equal(record->fields[0].name, "content");
    assert_int_equal(record->fields[0].stamp, 7);
    assert_memory_equal(record->message->body, "hello", 5);
    assert_int_equal(record->message->reaction_count, 1);
    assert_int_equal(record->message->expires_at_ms, SENT_MS + 5000);
    columba_future_destroy(future);
}

static void a_position_resumes_only_the_call_that_made_it(void **state)
{
    (void)state;
    struct columba_records_read read = {0};
    struct columba_future *first = columba_changes(client, &read, NULL);
    done(first);
    read.position = columba_future_records(first)->position;
    struct columba_future *second = columba_changes(client, &read, NULL);
    done(second);
    assert_int_equal(columba_future_records(second)->nodes_unread, 1);
    assert_rejected(columba_scan(client, &read, NULL), "position");
    read.position = "";
    assert_rejected(columba_changes(client, &read, NULL), "position");
    columba_future_destroy(first);
    columba_future_destroy(second);
}

static void malformed_records_are_rejected_in_both_directions(void **state)
{
    (void)state;
    const struct columba_field field = {.name = "colour"};
    const struct columba_record record = {
        .type = COLUMBA_RECORD_CONVERSATION, .fields = &field, .field_count = 1};
    assert_rejected(columba_merge(client, &record, 1, NULL), "unknown name");
    assert_rejected(columba_merge(client, NULL, 1, NULL), "`records` is NULL");
    struct columba_future *retried =
        columba_scan(client, &(struct columba_records_read){.limit = 1}, NULL);
    done(retried);
    assert_true(limited_requests >= 2);
    assert_int_equal(columba_future_records(retried)->count, 1);
    columba_future_destroy(retried);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_message_comes_with_its_conversation_reactions_and_expiry,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_position_resumes_only_the_call_that_made_it, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(malformed_records_are_rejected_in_both_directions, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
