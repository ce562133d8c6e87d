/*
 * The programs against a node that answers as it is told to: what no real node would do.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/stat.h>
#include <sys/wait.h>

#include "base/bytes.h"
#include "base/hlc.h"
#include "columba.h"
#include "columba_store.h"
#include "directory.h"
#include "fake_node.h"
#include "proto/content.h"
#include "ring/consistency.h"

#define OUTPUT_BYTES 16384

#define RED "\"\\u001b[31m\""
/* An answer to every question of columbactl, with what steers a terminal in each of its texts. */
static const char hostile_json[] =
    "{\"cluster\":" RED ",\"version\":" RED ",\"nodes\":[{\"name\":" RED ",\"address\":" RED
    ",\"datacenter\":" RED ",\"rack\":" RED ",\"values\":{" RED ":" RED "}}],\"ranges\":[{"
    "\"token\":" RED ",\"node\":" RED "}],\"directories\":[{\"name\":" RED "}],\"versions\":{" RED
    ":[" RED "]},\"datacenters\":[{\"name\":" RED "}],\"keyspace\":{\"name\":" RED "}}";

static struct fake_node *node;
static char file[64];
static char output[OUTPUT_BYTES];

/* The node's thread works only while a program runs, which no thread sanitizer can know: passing
 * through its lock puts what either thread did before in order. */
static void node_meet(void)
{
    pthread_mutex_lock(&node->lock);
    pthread_mutex_unlock(&node->lock);
}

/* Runs `columba ARGUMENTS`, or with "ctl" `columbactl`, against the node; both streams are in
 * `output`. The exit code. */
static int run(const char *which, const char *arguments)
{
    char command[2048];
    snprintf(command, sizeof(command), "%s%s --contact 127.0.0.1:%u %s 2>&1",
             getenv("COLUMBA_PROGRAM"), which, node->port, arguments);
    node_meet();
    FILE *pipe = popen(command, "r");
    assert_non_null(pipe);
    output[fread(output, 1, sizeof(output) - 1, pipe)] = '\0';
    int status = pclose(pipe);
    node_meet();
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

__attribute__((format(printf, 1, 2))) static int columba(const char *format, ...)
{
    char arguments[1024];
    va_list list;
    va_start(list, format);
    vsnprintf(arguments, sizeof(arguments), format, list);
    va_end(list);
    return run("", arguments);
}

static void said(const char *text)
{
    if (!strstr(output, text)) {
        fail_msg("'%s' is not in: %s", text, output);
    }
}

static void write_lines(const char *const *conversations, size_t count)
{
    FILE *out = fopen(file, "w");
    assert_non_null(out);
    for (size_t i = 0; i < count; i++) {
        fprintf(out, "{\"conversation\":\"%s\",\"sender\":\"ann\",\"ts_ms\":%zu,\"text\":\"x\"}\n",
                conversations[i], i + 1);
    }
    assert_int_equal(fclose(out), 0);
}

static void a_conversation_that_is_refused_is_counted_and_the_rest_goes_on(void **state)
{
    (void)state;
    static const char *const conversations[] = {"a", "b", "c"};
    static const int steps[] = {MESSAGE_CONVERSATION_CREATE, MESSAGE_HISTORY_IMPORT,
                                MESSAGE_INBOX_IMPORT};
    write_lines(conversations, 3);
    fake_refuse(node, (struct message_status){.error = ERR_INVALID, .text = slice_of_text("no")});
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        node->refused_type = steps[i];
        assert_int_equal(columba("--format json import %s", file), 2);
        said("\"failed\":3");
        said("importing a: INVALID: no");
    }
    node->fault = FAKE_WELL;
    assert_int_equal(columba("--format json import %s", file), 0);
    said("\"failed\":0");
}

/* Not those by which a log is aligned, which have an end. */
static bool refuse_verifying(struct fake_node *fake, const struct message *request,
                             struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = fake->refusal};
    return request->type == MESSAGE_HISTORY_READ && id_is_zero(&request->history_read.before);
}

static void what_is_wrong_with_the_cluster_ends_the_work_on_a_log_and_is_said_once(void **state)
{
    (void)state;
    enum { COUNT = 40, VERIFYING = 255 };
    static const struct {
        const char *command;
        int refused;
        enum columba_error error;
        const char *doing;
        size_t times; /* that it is said; 0: any */
        const char *end;
        int next; /* is not asked */
    } rows[] = {
        {"import", MESSAGE_HISTORY_READ, ERR_INVALID, "looking for what is stored already: ", 1, "",
         MESSAGE_CONVERSATION_CREATE},
        {"verify", MESSAGE_HISTORY_READ, ERR_INVALID, "looking for what is stored already: ", 1, "",
         0},
        {"import", MESSAGE_CONVERSATION_CREATE, ERR_INVALID, "importing c", 20,
         "… 20 more failures", MESSAGE_CONVERSATION_GET},
        {"import", MESSAGE_CONVERSATION_GET, ERR_INVALID, "importing c", 20,
         "40 conversations failed", MESSAGE_HISTORY_IMPORT},
        {"import", MESSAGE_HISTORY_IMPORT, ERR_INVALID, "importing c", 20,
         "40 conversations failed", MESSAGE_INBOX_IMPORT},
        {"import", MESSAGE_CONVERSATION_CREATE, ERR_MALFORMED, "importing c", 1,
         "the import broke off", MESSAGE_CONVERSATION_GET},
        {"import", MESSAGE_HISTORY_IMPORT, ERR_UNAVAILABLE, "importing c", 1, "it may be run again",
         MESSAGE_INBOX_IMPORT},
        {"verify", VERIFYING, ERR_INVALID, "reading c", COUNT, "", 0},
        {"verify", VERIFYING, ERR_MALFORMED, "reading c", 1, "", 0},
        {"verify", VERIFYING, ERR_UNAVAILABLE, "reading c", 1, "", 0},
        {"export c0 c1 -o", MESSAGE_HISTORY_READ, ERR_INVALID, "reading c", 1, "left as it was", 0},
        {"export c0 -o", MESSAGE_MEMBERS_READ, ERR_INVALID, "INVALID", 1, "", MESSAGE_HISTORY_READ},
        {"import --live", MESSAGE_CONVERSATION_CREATE, ERR_INVALID, "making a conversation: ", 0,
         "", MESSAGE_MARK_READ},
        {"import --live", MESSAGE_MARK_READ, ERR_INVALID, "marking as read: ", 0, "", MESSAGE_SYNC},
        {"import --live", MESSAGE_SYNC, ERR_UNLINKED, "ann: UNLINKED", 1, "", MESSAGE_SEND},
        {"import --live", MESSAGE_SEND, ERR_INVALID, "sending: ", 0, "", MESSAGE_DEVICE_UNLINK},
    };
    const char *conversations[COUNT];
    for (size_t i = 0; i < COUNT; i++) {
        snprintf(node->inbox_names[i], sizeof(node->inbox_names[i]), "c%zu", i);
        conversations[i] = node->inbox_names[i];
    }
    node->inbox_count = COUNT;
    write_lines(conversations, COUNT);
    assert_int_equal(columba("import %s", file), 0);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        fake_refuse(node, (struct message_status){.error = rows[i].error});
        node->refused_type = rows[i].refused;
        node->script = rows[i].refused == VERIFYING ? refuse_verifying : NULL;
        node->asked[rows[i].next] = 0;
        assert_int_equal(columba("%s %s", rows[i].command, file), 2);
        size_t times = 0;
        for (const char *at = output; (at = strstr(at, rows[i].doing)) != NULL; at++) {
            times++;
        }
        assert_true(rows[i].times == 0 ? times > 0 : times == rows[i].times);
        assert_int_equal(node->asked[rows[i].next], 0);
        said(rows[i].end);
    }
    /* An inbox may not have got the message yet. */
    write_lines(conversations, 1);
    fake_refuse(node, (struct message_status){.error = ERR_UNKNOWN_MESSAGE});
    node->refused_type = MESSAGE_MARK_READ;
    node->asked[MESSAGE_MARK_READ] = 0;
    assert_int_equal(columba("import --live %s", file), 2);
    assert_int_equal(node->asked[MESSAGE_MARK_READ], 10);
}

static void messages_that_are_stored_otherwise_are_counted_and_fail_the_import(void **state)
{
    (void)state;
    static const char *const conversations[] = {"a", "b"};
    write_lines(conversations, 2);
    node->differing = 2;
    assert_int_equal(columba("--format json import %s", file), 2);
    said("importing a: 2 messages differ from what is stored; kept");
    said("\"failed\":0,\"differing\":4");
    node->differing = 0;
    assert_int_equal(columba("--format json import %s", file), 0);
    said("\"differing\":0");
}

/* Who runs the nodes has put other words, or another name, under an id. */
static void what_is_stored_is_not_what_was_imported(void **state)
{
    (void)state;
    static const char *const conversations[] = {"a"};
    static const struct content altered[] = {
        {.type = 1,
         .created_at_ms = 1,
         .sender = {(const uint8_t *)"bob", 3},
         .body = {(const uint8_t *)"x", 1}},
        {.type = 1,
         .created_at_ms = 2,
         .sender = {(const uint8_t *)"ann", 3},
         .body = {(const uint8_t *)"x", 1}},
        {.type = 1,
         .created_at_ms = 1,
         .sender = {(const uint8_t *)"ann", 3},
         .body = {(const uint8_t *)"y", 1}},
        {.type = 1,
         .created_at_ms = 1,
         .is_encrypted = true,
         .sender = {(const uint8_t *)"ann", 3},
         .body = {(const uint8_t *)"x", 1}},
    };
    write_lines(conversations, 1);
    assert_int_equal(columba("import %s", file), 0);
    assert_int_equal(columba("verify %s", file), 0);
    assert_int_equal(fake_row_count(node), 1);
    for (size_t i = 0; i < sizeof(altered) / sizeof(altered[0]); i++) {
        fake_alter(node, 0, &altered[i]);
        assert_int_equal(columba("verify %s", file), 2);
        said("0 missing, 0 extra, 1 different");
    }
}

static void file_put(const char *path, const char *mode, const char *text)
{
    FILE *out = fopen(path, mode);
    assert_true(out != NULL && fputs(text, out) >= 0 && fclose(out) == 0);
}

static void a_file_is_verified_only_if_it_has_all_that_is_there_and_no_bad_line(void **state)
{
    (void)state;
    static const char *const conversations[] = {"a", "a"};
    write_lines(conversations, 2);
    assert_int_equal(columba("import %s", file), 0);
    file_put(file, "a", "{\"conversation\":\"a\"}\n");
    assert_int_equal(columba("verify %s", file), 2);
    said("0 missing, 0 extra, 0 different");
    write_lines(conversations, 1);
    assert_int_equal(columba("verify %s", file), 2);
    said("0 missing, 1 extra, 0 different");
    strcpy(node->rows[1].deleted_sender, "ann"); /* no export has that */
    assert_int_equal(columba("verify %s", file), 0);
}

static void an_export_has_each_conversation_once_and_keeps_who_may_read_the_file(void **state)
{
    (void)state;
    static const char *const conversations[] = {"a", "b"};
    static const mode_t modes[] = {0600, 0640};
    struct stat about;
    write_lines(conversations, 2);
    assert_int_equal(columba("import %s", file), 0);
    for (uint32_t i = 0; i < node->inbox_count; i++) {
        node->inbox[i].conversation =
            id_of_name(ID_CONVERSATION, slice_of_text(node->inbox_names[i]));
        node->inbox[i].last.bytes[0] = (uint8_t)(9 - i); /* the newest first */
    }
    for (size_t i = 0; i < sizeof(modes) / sizeof(modes[0]); i++) {
        assert_int_equal(chmod(file, modes[i]), 0);
        assert_int_equal(columba("export a a --user ann --output %s", file), 0);
        said("2 messages in 3 conversations");
        assert_int_equal(stat(file, &about), 0);
        assert_int_equal(about.st_mode & 0777, modes[i]);
    }
    fake_refuse(node, (struct message_status){.error = ERR_INVALID});
    assert_int_equal(columba("export a --output %s", file), 2);
    said("is left as it was");
    node->fault = FAKE_WELL;
    assert_int_equal(columba("verify %s", file), 0);
    said("2 messages, 0 missing");
}

static void a_number_is_digits_only_and_within_its_bounds(void **state)
{
    (void)state;
    static const char *const wrong[] = {"0", "86400001", "5000s", "+5000", "''"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_int_equal(columba("--timeout %s ping", wrong[i]), 1);
        said("--timeout is a number from 1 to 86400000");
    }
    assert_int_equal(columba("--timeout 86400000 ping"), 0);
}

static bool second_ping_refuse(struct fake_node *fake, const struct message *request,
                               struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_INVALID}};
    return request->type == MESSAGE_PING && fake->asked[MESSAGE_PING] == 2;
}

static void one_ping_that_is_lost_is_a_failure(void **state)
{
    (void)state;
    node->script = second_ping_refuse;
    assert_int_equal(columba("ping --count 3"), 2);
    said("2 of 3 answered");
}

static bool revision_7_keep(struct fake_node *fake, const struct message *request,
                            struct message *answer)
{
    (void)fake;
    bool is_change = request->type == MESSAGE_REGISTER_CHANGE;
    bool fits = is_change && request->register_change.revision == 7;
    *answer = (struct message){.type = MESSAGE_REGISTER_STATE,
                               .register_state = {.revision = fits ? 8 : 7, .was_changed = fits}};
    return is_change || request->type == MESSAGE_REGISTER_READ;
}

static void a_change_of_a_value_at_another_revision_is_a_failure(void **state)
{
    (void)state;
    static const char *const changes[] = {"mine", "--remove"};
    node->script = revision_7_keep;
    assert_int_equal(columba("cas leader"), 0);
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        assert_int_equal(columba("cas leader %s --revision 7", changes[i]), 0);
        assert_int_equal(columba("cas leader %s --revision 6", changes[i]), 2);
        said("it has revision 7, not 6");
    }
}

static uint64_t gap_since_ms;

/* An inbox of one row a page. */
static bool gap_tell(struct fake_node *fake, const struct message *request, struct message *answer)
{
    if (request->type == MESSAGE_INBOX_READ) {
        struct message_inbox_read read = request->inbox_read;
        read.limit = 1;
        *answer = fake_inbox(fake, &read);
    } else if (request->type == MESSAGE_SYNC) {
        *answer = fake_sync(fake, &request->sync);
        answer->sync_events.has_gap = true;
        answer->sync_events.gap_since_ms = gap_since_ms;
    }
    return request->type == MESSAGE_INBOX_READ || request->type == MESSAGE_SYNC;
}

static void a_gap_is_told_with_the_conversations_where_something_came_since(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < 3; i++) {
        node->inbox[i].conversation =
            id_of_name(ID_CONVERSATION, slice_of_text(node->inbox_names[i]));
        bytes_put_u64_be(node->inbox[i].last.bytes, hlc_of_unix_ms(61001 - i));
    }
    node->script = gap_tell;
    gap_since_ms = 61000;
    assert_int_equal(columba("sync ann"), 0);
    assert_string_equal(output, "[gap] what came since 1970-01-01 00:01:01Z may be missing here: "
                                "see the histories of a, b\n");
    assert_int_equal(columba("sync ann --format json"), 0);
    assert_string_equal(
        output, "{\"event\":\"gap\",\"conversation\":null,\"conversation_id\":null,"
                "\"id\":null,\"own\":false,\"at_ms\":61000,\"conversations\":[\"a\",\"b\"]}\n");
    gap_since_ms = COLUMBA_TIME_MAX_MS;
    assert_int_equal(columba("sync ann"), 0);
    said("since 9999-12-31 23:59:59Z may");
    gap_since_ms++;
    assert_int_equal(columba("sync ann"), 0);
    said("since 253402300800000 ms may");
    gap_since_ms = 0;
    node->has_unfollowed = true;
    assert_int_equal(columba("sync ann"), 0);
    said("since some time may be missing here: see the histories of a, b, c\n"
         "[more channels than are followed] see the inbox for the others\n");
    fake_refuse(node, (struct message_status){.error = ERR_INVALID});
    node->refused_type = MESSAGE_INBOX_READ;
    assert_int_equal(columba("sync ann"), 0);
    said("looking for what may be missing: INVALID");
    said("see the histories\n");
}

static bool last_question_refuse(struct fake_node *fake, const struct message *request,
                                 struct message *answer)
{
    (void)fake;
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_INVALID}};
    return request->type == MESSAGE_SYNC && request->sync.is_last;
}

/* What it has printed will come again. */
static void a_sync_whose_end_the_nodes_do_not_take_is_a_failure(void **state)
{
    (void)state;
    node->script = last_question_refuse;
    assert_int_equal(columba("sync ann"), 2);
    said("ending the session of ann: INVALID");
}

/* It is the same one whether it is typed, or written by any editor. */
static void the_end_of_its_line_is_no_part_of_a_passphrase(void **state)
{
    (void)state;
    static const struct {
        const char *text, *refusal;
    } phrases[] = {{"open sesame\r\n", NULL}, {"open sesame\nand more\n", "one line of text"}};
    char *folder = directory_create(), path[4096], contact[32];
    snprintf(path, sizeof(path), "%s/store", folder);
    snprintf(contact, sizeof(contact), "127.0.0.1:%u", node->port);
    const struct columba_store_new sealed = {
        .path = path, .user = "ann", .device = "phone", .passphrase = "open sesame"};
    struct columba_options *options = columba_options_create();
    assert_int_equal(columba_options_set_contacts(options, contact), COLUMBA_ERROR_OK);
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    struct columba_store *store = columba_store_open(client, &sealed, NULL);
    assert_non_null(store);
    columba_store_close(store);
    columba_client_destroy(client);
    for (size_t i = 0; i < sizeof(phrases) / sizeof(phrases[0]); i++) {
        file_put(file, "w", phrases[i].text);
        assert_int_equal(columba("search ann word --store %s --passphrase-file %s", path, file),
                         phrases[i].refusal ? 2 : 0);
        said(phrases[i].refusal ? phrases[i].refusal : "");
    }
    directory_destroy(folder);
}

/* Whoever writes to a conversation can say any time. */
static void a_time_that_cannot_be_is_shown_as_a_number(void **state)
{
    (void)state;
    static const char *const conversations[] = {"a"};
    const struct content late = {
        .type = 1, .created_at_ms = UINT64_MAX, .sender = {(const uint8_t *)"ann", 3}};
    write_lines(conversations, 1);
    assert_int_equal(columba("import %s", file), 0);
    fake_alter(node, 0, &late);
    assert_int_equal(columba("history a"), 0);
    said("18446744073709551615 ms");
    assert_int_equal(columba("--format json history a"), 0);
    said("\"ts_ms\":1.8446744073709552e19");
}

static void a_send_of_unknown_outcome_tells_the_id_it_had(void **state)
{
    (void)state;
    fake_refuse(node, (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true});
    node->refused_type = MESSAGE_SEND;
    assert_int_equal(columba("--timeout 300 send --from ann --to a hello"), 2);
    said("it may have been sent all the same");
    const char *id = strstr(output, "--id ");
    assert_non_null(id);
    char text[COLUMBA_ID_TEXT_BYTES];
    snprintf(text, sizeof(text), "%s", id + 5);
    node->fault = FAKE_WELL;
    assert_int_equal(columba("send --from ann --to a hello --id %s", text), 0);
    said(text);
    assert_int_equal(fake_row_count(node), 1);
    fake_refuse(node, (struct message_status){.error = ERR_NOT_A_MEMBER});
    assert_int_equal(columba("send --from ann --to a hello"), 2);
    assert_null(strstr(output, "--id"));
}

static struct {
    uint64_t stamp;
    uint32_t consistency, limit;
} row_asked;

static bool outcome_hide(struct fake_node *fake, const struct message *request,
                         struct message *answer)
{
    (void)fake;
    if (request->type == MESSAGE_WIDE_WRITE) {
        row_asked.stamp = request->wide_write.stamp;
    } else if (request->type == MESSAGE_WIDE_READ) {
        row_asked.consistency = request->wide_read.consistency;
        row_asked.limit = request->wide_read.limit;
    }
    *answer = (struct message){.type = MESSAGE_STATUS,
                               .status = {.error = ERR_INVALID, .outcome_unknown = true}};
    return request->type != MESSAGE_CHANGE || fake_change(fake, &request->change) != COLUMBA_OK;
}

static void a_change_of_unknown_outcome_tells_how_to_make_sure(void **state)
{
    (void)state;
    char id[COLUMBA_ID_TEXT_BYTES], advice[128];
    struct columba_id change;
    node->script = outcome_hide;
    assert_int_equal(columba("--format json pin --from ann --to a --message "
                             "018bcfe5-6800-7000-8000-000000000001"),
                     2);
    memcpy(&change, &node->last_change, sizeof(change));
    columba_id_to_text(&change, id);
    snprintf(advice, sizeof(advice), "all the same; the same command with --change %s makes", id);
    said(advice);
    said("{\"error\":{\"code\":\"INVALID\"");
    said("\"retryable\":false,\"outcome_unknown\":true");
    assert_int_equal(columba("row put t p r a=1"), 2);
    snprintf(advice, sizeof(advice), "the same command with --stamp %ju makes sure",
             (uintmax_t)row_asked.stamp);
    said(advice);
    assert_int_equal(columba("row put t p r a=1 --if-absent"), 2);
    said("or be done yet: see row get --serial");
    assert_int_equal(columba("row get t p r --serial"), 2);
    assert_int_equal(row_asked.consistency, CONSISTENCY_SERIAL);
    assert_int_equal(columba("row get t p r"), 2);
    assert_int_not_equal(row_asked.consistency, CONSISTENCY_SERIAL);
}

static void a_scan_asks_for_a_hundred_rows_and_never_for_more_than_a_page(void **state)
{
    (void)state;
    node->script = outcome_hide;
    assert_int_equal(columba("row scan t p"), 2);
    assert_int_equal(row_asked.limit, 100);
    assert_int_equal(columba("row scan t p --limit 1001"), 2);
    assert_int_equal(row_asked.limit, 1000);
}

static void an_error_is_told_with_the_replicas_that_were_lacking_and_what_helps(void **state)
{
    (void)state;
    static const struct {
        enum columba_error error;
        const char *text, *told;
    } cases[] = {
        {ERR_UNAVAILABLE, "no", "UNAVAILABLE: no (3 replicas needed, 2 alive)\n"},
        {ERR_CORRUPT, "no", "CORRUPT: no (3 replicas needed, 2 answered)\n"},
        {ERR_CORRUPT, "3 are needed", "CORRUPT: 3 are needed\n"},
        {ERR_TOO_LARGE, "no", "TOO_LARGE: no\n"},
        {ERR_FORBIDDEN, "needed", "FORBIDDEN: needed; name this user with --by, --from or --user"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        fake_refuse(node, (struct message_status){.error = cases[i].error,
                                                  .text = slice_of_text(cases[i].text),
                                                  .needed = 3,
                                                  .received = 2});
        assert_int_equal(columba("history a"), 2);
        said(cases[i].told);
    }
    fake_refuse(
        node, (struct message_status){
                  .error = ERR_RATE_LIMITED, .needed = 3, .received = 2, .retry_after_ms = 60000});
    assert_int_equal(columba("--format json history a"), 2);
    said("\"doing\":\"reading a\",\"retryable\":true,\"outcome_unknown\":false,\"needed\":3,"
         "\"received\":2,\"retry_after_ms\":60000}}\n");
}

static bool previews_add(struct fake_node *fake, const struct message *request,
                         struct message *answer)
{
    static const struct message_history_row none[2];
    if (request->type != MESSAGE_INBOX_READ || !request->inbox_read.with_previews) {
        return false;
    }
    *answer = fake_inbox(fake, &request->inbox_read);
    answer->inbox.previews = none;
    answer->inbox.preview_count = answer->inbox.row_count;
    return true;
}

static void an_inbox_says_where_it_does_not_know_the_count_or_the_name(void **state)
{
    (void)state;
    node->script = previews_add;
    node->inbox_count = 2;
    node->inbox[0] =
        (struct message_inbox_row){.conversation = id_of_name(ID_CONVERSATION, slice_of_text("a")),
                                   .last = {{2}},
                                   .unread = 10000,
                                   .unread_is_at_least = true,
                                   .has_unread = true,
                                   .mentions = 200};
    node->inbox[1] = (struct message_inbox_row){.conversation = {{7}}, .last = {{1}}};
    fake_refuse(node, (struct message_status){.error = ERR_UNKNOWN_CONVERSATION});
    node->refused_type = MESSAGE_CONVERSATION_GET;
    assert_int_equal(columba("inbox ann"), 0);
    said(" 10000+ @200 ");
    said("\n07000000-0000-0000-0000-000000000000     channel ");
    assert_int_equal(columba("--format json inbox ann"), 0);
    said("\"unread\":10000,\"unread_is_at_least\":true,\"has_left\":false");
    said("\"unread\":null,\"unread_is_at_least\":false,\"has_left\":false");
    assert_int_equal(columba("conversation list ann"), 2);
    said("columba: the name of conversation 60b9bb1f-0000-0b06-cba8-922449e3ed44 cannot be found");
    assert_int_equal(columba("conversation create a ann"), 2);
}

static bool novelties_tell(struct fake_node *fake, const struct message *request,
                           struct message *answer)
{
    static struct message_member_row member = {.name = {(const uint8_t *)"ann", 3}, .role = 4};
    (void)fake;
    member.user = id_of_name(ID_USER, member.name);
    if (request->type == MESSAGE_CONVERSATION_GET) {
        *answer = (struct message){
            .type = MESSAGE_CONVERSATION,
            .conversation = {.conversation = request->conversation_get.conversation,
                             .name = slice_of_text("a"),
                             .kind = 4,
                             .history = 3,
                             .may_send = 3}};
        return true;
    }
    *answer =
        (struct message){.type = MESSAGE_MEMBERS, .members = {.rows = &member, .row_count = 1}};
    return request->type == MESSAGE_MEMBERS_READ;
}

static void what_only_a_newer_node_knows_of_a_conversation_is_called_other(void **state)
{
    (void)state;
    node->script = novelties_tell;
    assert_int_equal(columba("conversation show a"), 0);
    said("\nkind     other\n");
    said("\nhistory  from other\nsend     other\n");
    assert_int_equal(columba("--format json conversation members a"), 0);
    said("\"role\":\"other\"");
}

static bool contacts_page(struct fake_node *fake, const struct message *request,
                          struct message *answer)
{
    static const struct message_contact_row rows[] = {
        {{(const uint8_t *)"ben", 3}, CONTACT_ASKS},
        {{(const uint8_t *)"eve", 3}, CONTACT_BLOCKED}};
    (void)fake;
    if (request->type != MESSAGE_CONTACTS_READ) {
        return false;
    }
    uint8_t page = request->contacts_read.after.bytes[0];
    *answer = (struct message){.type = MESSAGE_CONTACTS,
                               .contacts = {.rows = &rows[page / 2],
                                            .row_count = page != 1,
                                            .more = page < 2,
                                            .next = {{(uint8_t)(page + 1)}}}};
    return true;
}

static void contacts_are_listed_also_behind_a_page_without_any(void **state)
{
    (void)state;
    node->script = contacts_page;
    assert_int_equal(columba("contacts ann"), 0);
    assert_string_equal(output, "ask    ben\nblock  eve\nstrangers: allow\n");
}

#define SLOW_MS 100

static bool third_ping_delay(struct fake_node *fake, const struct message *request,
                             struct message *answer)
{
    (void)answer;
    if (request->type == MESSAGE_PING && fake->asked[MESSAGE_PING] == 3) {
        usleep(SLOW_MS * 1000);
    }
    return false;
}

static double monotonic_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec * 1000 + (double)now.tv_nsec / 1000000;
}

static void pings_are_timed_each_by_itself_and_without_the_connecting(void **state)
{
    (void)state;
    char command[2048];
    double least, mean, most;
    snprintf(command, sizeof(command), "%s --contact 127.0.0.1:%u ping --count 3",
             getenv("COLUMBA_PROGRAM"), node->port);
    node->script = third_ping_delay;
    pthread_mutex_lock(&node->lock); /* nobody is welcomed meanwhile */
    FILE *pipe = popen(command, "r");
    usleep(SLOW_MS * 1000);
    double welcome_ms = monotonic_ms();
    pthread_mutex_unlock(&node->lock);
    assert_non_null(pipe);
    output[fread(output, 1, sizeof(output) - 1, pipe)] = '\0';
    assert_int_equal(pclose(pipe), 0);
    double all_ms = monotonic_ms() - welcome_ms;
    assert_int_equal(sscanf(output,
                            "any node: 3 of 3 answered; %lf ms at least, %lf on average, %lf",
                            &least, &mean, &most),
                     3);
    const double rounding = 0.03, middle = 3 * mean - least - most;
    assert_true(most >= SLOW_MS && 3 * mean <= all_ms + rounding);
    assert_true(least > 0 && least <= middle + rounding && middle <= most + rounding);
}

/* Gossip carries them from whoever can send a packet: keys, versions, whole texts. */
static void what_nodes_tell_of_each_other_steers_no_terminal(void **state)
{
    (void)state;
    static const char *const commands[] = {"status",     "ring",        "info",
                                           "gossipinfo", "directories", "describecluster"};
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        assert_int_equal(run("ctl", commands[i]), 0);
        said("[31m");
        assert_null(strchr(output, '\x1b'));
    }
    assert_int_equal(run("ctl", "--format json status"), 0);
    said("[31m");
    assert_null(strchr(output, '\x1b'));
}

/* As nodetool does: a node that is merely stopped is not leaving. */
static void status_says_who_joins_and_who_leaves(void **state)
{
    (void)state;
    static const struct {
        const char *json;
        const char *shown;
    } nodes[] = {
        {"'state':'up'", "\nUN "},
        {"'state':'left'", "\nDN "},
        {"'state':'up','joining':true", "\nUJ "},
        {"'state':'up','leaving':true", "\nUL "},
        {"'state':'down','leaving':true", "\nDL "},
        {"'state':'up','joining':true,'clock_wrong':true", "\nUA "},
    };
    for (size_t i = 0; i < sizeof(nodes) / sizeof(nodes[0]); i++) {
        char json[256];
        snprintf(json, sizeof(json), "{'nodes':[{'datacenter':'dc1',%s}]}", nodes[i].json);
        for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;) {
            *quote = '"';
        }
        node->admin_json = json;
        assert_int_equal(run("ctl", "status"), 0);
        said(nodes[i].shown);
    }
}

static void tasks_are_told_in_the_units_of_people(void **state)
{
    (void)state;
    node->admin_json =
        "{\"tasks\":[{\"id\":\"1.1\",\"state\":\"running\",\"unit\":\"bytes\",\"done\":1572864,"
        "\"total\":3145728,\"per_s\":524288.0,\"left_s\":3},"
        "{\"id\":\"1.2\",\"state\":\"done\",\"unit\":\"thousandths\",\"done\":1000,\"total\":1000},"
        "{\"id\":\"1.3\",\"state\":\"running\",\"unit\":\"pieces\",\"done\":812,\"total\":4096,"
        "\"per_s\":120.4}]}";
    assert_int_equal(run("ctl", "tasks list"), 0);
    said("1.5 MiB of 3.0 MiB, 512.0 KiB/s, 3 s left");
    said("100.0%");
    said("812 of 4096 pieces, 120/s");
    assert_null(strstr(output, "thousandths"));
}

static bool task_go_on(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    static const char *const before[] = {"{\"state\":\"running\"}", "{\"state\":\"aborting\"}"};
    unsigned asked = fake->asked[MESSAGE_ADMIN];
    if (request->type != MESSAGE_ADMIN || asked > 2) {
        return false;
    }
    *answer = (struct message){.type = MESSAGE_ADMIN_REPLY,
                               .admin_reply = {.json = slice_of_text(before[asked - 1])}};
    return true;
}

static void a_task_is_waited_for_to_its_end_and_only_done_is_good(void **state)
{
    (void)state;
    static const char *const ends[] = {"done", "failed", "aborted"};
    static char json[64];
    node->script = task_go_on;
    node->admin_json = json;
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        snprintf(json, sizeof(json), "{\"id\":\"1.1\",\"state\":\"%s\"}", ends[i]);
        node->asked[MESSAGE_ADMIN] = 0;
        assert_int_equal(run("ctl", "tasks wait 1.1"), i == 0 ? 0 : 2);
        said(ends[i]);
    }
}

static void metrics_are_those_of_prometheus(void **state)
{
    (void)state;
    node->admin_json =
        "{\"node\":{\"name\":\"a\\\"b\"},\"nodes\":{\"live\":2,\"down\":1},"
        "\"counters\":{\"sends\":9007199254740991,\"hints\":5},"
        "\"texts\":{\"sends\":\"messages\",\"hints\":\"kept (now)\"},"
        "\"latencies\":{\"send\":{\"count\":3,\"sum_us\":2500000,\"up_to_us\":{\"2500\":1}}}}";
    assert_int_equal(run("ctl", "metrics"), 0);
    said("\ncolumba_nodes_down{node=\"a\\\"b\"} 1\n");
    said("\n# TYPE columba_sends_total counter\ncolumba_sends_total{node=\"a\\\"b\"} "
         "9007199254740991\n");
    said("\n# TYPE columba_hints gauge\ncolumba_hints{node=\"a\\\"b\"} 5\n");
    said("columba_latency_seconds_bucket{node=\"a\\\"b\",of=\"send\",le=\"0.0025\"} 1\n");
    said("columba_latency_seconds_bucket{node=\"a\\\"b\",of=\"send\",le=\"+Inf\"} 3\n");
    said("columba_latency_seconds_sum{node=\"a\\\"b\",of=\"send\"} 2.5\n");
}

/* Adds the question to `file`; which one it is. */
static unsigned question_note(const struct message_admin *admin)
{
    unsigned count = 0;
    FILE *asked = fopen(file, "a+");
    fwrite(admin->command.data, 1, admin->command.size, asked);
    for (uint32_t i = 0; i < admin->argument_count; i++) {
        const struct slice word = admin->arguments[i];
        fprintf(asked, " %.*s", word.size ? (int)word.size : 2,
                word.size ? (const char *)word.data : "''");
    }
    fputc('\n', asked);
    rewind(asked);
    for (int byte; (byte = getc(asked)) != EOF;) {
        count += byte == '\n';
    }
    fclose(asked);
    return count;
}

/* By the line of that number in `file`.answers, or the last: JSON, or an error's name and text. */
static bool transcript_answer(struct fake_node *fake, const struct message *request,
                              struct message *answer)
{
    static const enum columba_error errors[] = {ERR_INVALID, ERR_NOT_FOUND, ERR_IN_USE,
                                                ERR_UNAVAILABLE, ERR_UNKNOWN_KEYSPACE};
    static char line[OUTPUT_BYTES];
    char path[sizeof(file) + 16];
    (void)fake;
    if (request->type != MESSAGE_ADMIN) {
        return false;
    }
    snprintf(path, sizeof(path), "%s.answers", file);
    FILE *answers = fopen(path, "r");
    for (unsigned n = question_note(&request->admin);
         n > 0 && fgets(line, sizeof(line), answers);) {
        n--;
    }
    fclose(answers);
    line[strcspn(line, "\n")] = '\0';
    *answer = (struct message){.type = MESSAGE_ADMIN_REPLY, .admin_reply = {slice_of_text(line)}};
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        const size_t size = strlen(error_name(errors[i]));
        if (strncmp(line, error_name(errors[i]), size) == 0) {
            *answer = (struct message){
                .type = MESSAGE_STATUS,
                .status = {.error = errors[i], .text = slice_of_text(line + size + 1)}};
        }
    }
    return true;
}

/* Of tests/transcripts/scripted. With COLUMBA_UPDATE=--update it is written anew. */
static void transcript_play(const char *name)
{
    char command[512];
    snprintf(command, sizeof(command),
             "export SCRIPT=%s SCRIPTED_NODE=127.0.0.1:%u; trap 'rm -f $SCRIPT.answers' EXIT; "
             "cd \"$COLUMBA_TRANSCRIPTS\" && ./run $COLUMBA_UPDATE scripted/%s.t",
             file, node->port, name);
    node->script = transcript_answer;
    node_meet();
    int status = system(command);
    node_meet();
    assert_int_equal(status, 0);
}

static void all_that_nodes_tell_is_shown(void **state)
{
    (void)state;
    transcript_play("nodes");
}

static void tasks_are_begun_and_their_ends_told(void **state)
{
    (void)state;
    transcript_play("tasks");
}

static void changes_of_the_ring_wait_for_their_turn(void **state)
{
    (void)state;
    transcript_play("topology");
}

static void a_change_that_cannot_be_is_given_up(void **state)
{
    (void)state;
    transcript_play("patience");
}

static int begin(void **state)
{
    (void)state;
    snprintf(file, sizeof(file), "/tmp/columba-programs-XXXXXX");
    int fd = mkstemp(file);
    node = fake_prepare(FAKE_WELL);
    for (uint32_t i = 0; i < 3; i++) {
        snprintf(node->inbox_names[i], sizeof(node->inbox_names[i]), "%c", "abc"[i]);
    }
    node->inbox_count = 3; /* whose names it knows */
    node->admin_json = hostile_json;
    fake_begin(node);
    return fd < 0 ? -1 : close(fd);
}

static int end(void **state)
{
    (void)state;
    fake_stop(node);
    return unlink(file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_conversation_that_is_refused_is_counted_and_the_rest_goes_on, begin, end),
        cmocka_unit_test_setup_teardown(
            what_is_wrong_with_the_cluster_ends_the_work_on_a_log_and_is_said_once, begin, end),
        cmocka_unit_test_setup_teardown(
            messages_that_are_stored_otherwise_are_counted_and_fail_the_import, begin, end),
        cmocka_unit_test_setup_teardown(what_is_stored_is_not_what_was_imported, begin, end),
        cmocka_unit_test_setup_teardown(what_nodes_tell_of_each_other_steers_no_terminal, begin,
                                        end),
        cmocka_unit_test_setup_teardown(status_says_who_joins_and_who_leaves, begin, end),
        cmocka_unit_test_setup_teardown(all_that_nodes_tell_is_shown, begin, end),
        cmocka_unit_test_setup_teardown(tasks_are_begun_and_their_ends_told, begin, end),
        cmocka_unit_test_setup_teardown(changes_of_the_ring_wait_for_their_turn, begin, end),
        cmocka_unit_test_setup_teardown(a_change_that_cannot_be_is_given_up, begin, end),
        cmocka_unit_test_setup_teardown(metrics_are_those_of_prometheus, begin, end),
        cmocka_unit_test_setup_teardown(tasks_are_told_in_the_units_of_people, begin, end),
        cmocka_unit_test_setup_teardown(a_time_that_cannot_be_is_shown_as_a_number, begin, end),
        cmocka_unit_test_setup_teardown(a_send_of_unknown_outcome_tells_the_id_it_had, begin, end),
        cmocka_unit_test_setup_teardown(a_change_of_unknown_outcome_tells_how_to_make_sure, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            an_error_is_told_with_the_replicas_that_were_lacking_and_what_helps, begin, end),
        cmocka_unit_test_setup_teardown(an_inbox_says_where_it_does_not_know_the_count_or_the_name,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            a_scan_asks_for_a_hundred_rows_and_never_for_more_than_a_page, begin, end),
        cmocka_unit_test_setup_teardown(
            what_only_a_newer_node_knows_of_a_conversation_is_called_other, begin, end),
        cmocka_unit_test_setup_teardown(contacts_are_listed_also_behind_a_page_without_any, begin,
                                        end),
        cmocka_unit_test_setup_teardown(pings_are_timed_each_by_itself_and_without_the_connecting,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            a_file_is_verified_only_if_it_has_all_that_is_there_and_no_bad_line, begin, end),
        cmocka_unit_test_setup_teardown(
            an_export_has_each_conversation_once_and_keeps_who_may_read_the_file, begin, end),
        cmocka_unit_test_setup_teardown(a_number_is_digits_only_and_within_its_bounds, begin, end),
        cmocka_unit_test_setup_teardown(one_ping_that_is_lost_is_a_failure, begin, end),
        cmocka_unit_test_setup_teardown(a_change_of_a_value_at_another_revision_is_a_failure, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            a_gap_is_told_with_the_conversations_where_something_came_since, begin, end),
        cmocka_unit_test_setup_teardown(a_sync_whose_end_the_nodes_do_not_take_is_a_failure, begin,
                                        end),
        cmocka_unit_test_setup_teardown(the_end_of_its_line_is_no_part_of_a_passphrase, begin, end),
        cmocka_unit_test_setup_teardown(a_task_is_waited_for_to_its_end_and_only_done_is_good,
                                        begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
