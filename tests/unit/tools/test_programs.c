/*
 * The programs against a node that answers as it is told to: what no real node would do.
 */
#include "programs_world.h"

#include "commands_inside.h"

#include <sys/stat.h>

#include "base/bytes.h"
#include "base/hlc.h"
#include "columba.h"
#include "columba_store.h"
#include "tests/unit/support/directory.h"
#include "proto/content.h"
#include "ring/consistency.h"

__attribute__((format(printf, 1, 2))) static int columba(const char *format, ...)
{
    char arguments[1024];
    va_list list;
    va_start(list, format);
    vsnprintf(arguments, sizeof(arguments), format, list);
    va_end(list);
    return run("", arguments);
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

static bool first_is_worse(struct fake_node *fake, const struct message *request,
                           struct message *answer)
{
    const bool is_first = fake->asked[request->type] == 1;
    *answer = (struct message){.type = MESSAGE_STATUS,
                               .status = {.error = is_first ? ERR_MALFORMED : ERR_INVALID}};
    return request->type == MESSAGE_CONVERSATION_CREATE;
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
        {"import", MESSAGE_HISTORY_READ, ERR_INVALID,
         "checking for messages that are already stored: ", 1, "", MESSAGE_CONVERSATION_CREATE},
        {"verify", MESSAGE_HISTORY_READ, ERR_INVALID,
         "checking for messages that are already stored: ", 1, "", 0},
        {"import", MESSAGE_CONVERSATION_CREATE, ERR_INVALID, "importing c", 20,
         "… 20 more failures", MESSAGE_CONVERSATION_GET},
        {"import", MESSAGE_CONVERSATION_GET, ERR_INVALID, "importing c", 20,
         "40 conversations failed", MESSAGE_HISTORY_IMPORT},
        {"import", MESSAGE_HISTORY_IMPORT, ERR_INVALID, "importing c", 20,
         "40 conversations failed", MESSAGE_INBOX_IMPORT},
        {"import", MESSAGE_CONVERSATION_CREATE, ERR_MALFORMED, "importing c", 1,
         "the import stopped early", MESSAGE_CONVERSATION_GET},
        {"import", MESSAGE_HISTORY_IMPORT, ERR_UNAVAILABLE, "importing c", 1,
         "it is safe to run again", MESSAGE_INBOX_IMPORT},
        {"verify", VERIFYING, ERR_INVALID, "reading c", COUNT, "0 different, 40 unchecked", 0},
        {"verify", VERIFYING, ERR_MALFORMED, "reading c", 1, " 0 missing", 0},
        {"verify", VERIFYING, ERR_UNAVAILABLE, "reading c", 1,
         " 0 missing, 0 extra, 0 different, 40 unchecked", 0},
        {"export c0 c1 -o", MESSAGE_HISTORY_READ, ERR_INVALID, "reading c", 1, "unchanged", 0},
        {"export c0 -o", MESSAGE_MEMBERS_READ, ERR_INVALID, "INVALID", 1, "", MESSAGE_HISTORY_READ},
        {"import --live", MESSAGE_CONVERSATION_CREATE, ERR_INVALID, "creating a conversation: ", 0,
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
    const uint32_t stored = (uint32_t)fake_row_count(node);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        /* What is stored would not be sent again. */
        pthread_mutex_lock(&node->lock);
        node->row_count = rows[i].refused == MESSAGE_HISTORY_IMPORT ? 0 : stored;
        pthread_mutex_unlock(&node->lock);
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
    /* Lesser refusals that come after it change nothing. */
    node->script = first_is_worse;
    node->asked[MESSAGE_CONVERSATION_CREATE] = 0;
    assert_int_equal(columba("import %s", file), 2);
    said("the import stopped early");
    assert_true(node->asked[MESSAGE_CONVERSATION_CREATE] < COUNT);
    node->script = NULL;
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
    said("importing a: 2 messages differ from the stored ones, which were kept");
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

static struct id sent;
static unsigned channel_rows, sent_ids;

/* Histories begin with an empty page, "b" is a channel, and nothing can be sent. */
static bool oddities_play(struct fake_node *fake, const struct message *request,
                          struct message *answer)
{
    const struct id first = {{[5] = 1}}, b = id_of_name(ID_CONVERSATION, slice_of_text("b"));
    *answer = (struct message){.type = MESSAGE_HISTORY, .history = {.more = true, .next = first}};
    if (request->type == MESSAGE_CONVERSATION_GET) {
        const struct id *id = &request->conversation_get.conversation;
        *answer = (struct message){.type = MESSAGE_CONVERSATION,
                                   .conversation = {.conversation = *id,
                                                    .name = fake_name(fake, id),
                                                    .is_channel = id_equal(id, &b)}};
    } else if (request->type == MESSAGE_SEND) {
        sent_ids += !id_equal(&sent, &request->send.message);
        sent = request->send.message;
        *answer = (struct message){.type = MESSAGE_STATUS,
                                   .status = {.error = ERR_RATE_LIMITED, .retry_after_ms = 60000}};
    }
    const struct message_inbox_import *inbox = &request->inbox_import;
    for (uint32_t i = 0; request->type == MESSAGE_INBOX_IMPORT && i < inbox->row_count; i++) {
        channel_rows += inbox->rows[i].is_channel;
    }
    return answer->type != MESSAGE_HISTORY ||
           (request->type == MESSAGE_HISTORY_READ &&
            !id_equal(&request->history_read.before, &first) &&
            id_compare(&request->history_read.after, &first) < 0);
}

static void a_log_is_met_behind_an_empty_page_and_sent_again_under_its_ids(void **state)
{
    (void)state;
    node->script = oddities_play;
    write_lines((const char *[]){"a", "b"}, 2);
    assert_int_equal(columba("import %s", file), 0);
    assert_int_equal(channel_rows, 1);
    file_put(file, "w", "{\"conversation\":\"a\",\"sender\":\"ann\",\"ts_ms\":1,\"text\":\"w\"}\n");
    file_put(file, "a", "{\"conversation\":\"a\",\"sender\":\"ann\",\"ts_ms\":1,\"text\":\"x\"}\n");
    assert_int_equal(columba("verify %s", file), 2);
    said("1 missing, 0 extra");
    write_lines((const char *[]){"a"}, 1);
    assert_int_equal(columba("import --live %s", file), 2);
    assert_true(node->asked[MESSAGE_SEND] == 10 && sent_ids == 1);
    file_put(file, "w", "{\"conversation\":\"a\",\"members\":[\"ann\"]}\n");
    fake_refuse(node, (struct message_status){.error = ERR_INVALID});
    assert_int_equal(columba("verify %s", file), 2); /* who knows what is there */
}

static void an_export_has_each_conversation_once_and_keeps_who_may_read_the_file(void **state)
{
    (void)state;
    static const char *const conversations[] = {"a", "b"};
    static const mode_t modes[] = {0600, 0664};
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
    said("is unchanged");
    node->fault = FAKE_WELL;
    assert_int_equal(columba("verify %s", file), 0);
    said("2 messages, 0 missing");
}

static void a_number_is_digits_only_and_within_its_bounds(void **state)
{
    (void)state;
    static const char *const wrong[] = {"0", "86400001", "5000s", "+5000"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_int_equal(columba("--timeout %s ping", wrong[i]), 1);
        said("--timeout must be a number from 1 to 86400000");
    }
    assert_int_equal(columba("--timeout 86400000 ping"), 0);
}

static bool second_ping_refuse(struct fake_node *fake, const struct message *request,
                               struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_INVALID}};
    usleep(fake->asked[MESSAGE_PING] == 3 ? 5000 : 0); /* the two that count differ */
    return request->type == MESSAGE_PING && fake->asked[MESSAGE_PING] == 2;
}

static void one_ping_that_is_lost_is_a_failure(void **state)
{
    (void)state;
    node->script = second_ping_refuse;
    assert_int_equal(columba("ping --count 3"), 2);
    said("2 of 3 answered");
    double least, mean, most;
    node->asked[MESSAGE_PING] = 0;
    assert_int_equal(columba("ping --count 3 --format json"), 2);
    said("\"min_ms\"");
    assert_int_equal(sscanf(strstr(output, "\"min_ms\""),
                            "\"min_ms\":%lf,\"mean_ms\":%lf,\"max_ms\":%lf", &least, &mean, &most),
                     3);
    assert_true(least <= most && most >= 5);
    assert_true(2 * mean > (least + most) * 0.999 && 2 * mean < (least + most) * 1.001);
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
    strcpy(node->inbox_names[2], "c\U000e0041");
    for (uint32_t i = 0; i < 3; i++) {
        node->inbox[i].conversation =
            id_of_name(ID_CONVERSATION, slice_of_text(node->inbox_names[i]));
        bytes_put_u64_be(node->inbox[i].last.bytes, hlc_of_unix_ms(61001 - i));
    }
    node->script = gap_tell;
    gap_since_ms = 61000;
    assert_int_equal(columba("sync ann"), 0);
    assert_string_equal(output, "[gap] events since 1970-01-01 00:01:01Z may be missing: read the "
                                "conversations' histories of a, b\n");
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
    said("since an unknown time may be missing: read the conversations' histories of a, b, "
         "c\\u{e0041}\n"
         "[more channels than are followed] see the inbox for the others\n");
    fake_refuse(node, (struct message_status){.error = ERR_UNKNOWN_CONVERSATION});
    node->refused_type = MESSAGE_CONVERSATION_GET; /* their names */
    assert_int_equal(columba("sync ann"), 0);
    said("read the conversations' histories\n");
    fake_refuse(node, (struct message_status){.error = ERR_INVALID});
    node->refused_type = MESSAGE_INBOX_READ;
    assert_int_equal(columba("sync ann"), 0);
    said("checking for missed events: INVALID");
    said("read the conversations' histories\n");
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
    const struct columba_store_new sealed = {.path = path,
                                             .user = "ann",
                                             .device = "phone",
                                             .passphrase = "open sesame",
                                             .flags = COLUMBA_STORE_WITHOUT_KEYS};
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

/* A node can say any time. */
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

static void a_read_marker_of_unknown_outcome_may_have_moved(void **state)
{
    (void)state;
    assert_int_equal(columba("send --from ann --to a hello"), 0);
    fake_refuse(node, (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true});
    node->refused_type = MESSAGE_MARK_READ;
    assert_int_equal(columba("--timeout 1000 mark-read --user ann --conversation a"), 2);
    said("the marker may have moved");
}

static void a_send_of_unknown_outcome_tells_the_id_it_had(void **state)
{
    (void)state;
    fake_refuse(node, (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true});
    node->refused_type = MESSAGE_SEND;
    assert_int_equal(columba("--timeout 300 send --from ann --to a hello"), 2);
    said("the message may have been sent");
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
    snprintf(advice, sizeof(advice), "been applied; repeat the command with --change %s to apply",
             id);
    said(advice);
    said("{\"error\":{\"code\":\"INVALID\"");
    said("\"retryable\":false,\"outcome_unknown\":true");
    assert_int_equal(columba("row put t p r a=1"), 2);
    snprintf(advice, sizeof(advice), "repeat the command with --stamp %ju to make sure",
             (uintmax_t)row_asked.stamp);
    said(advice);
    assert_int_equal(columba("row delete t p r --stamp 4294967297"), 2);
    assert_int_equal(row_asked.stamp, 4294967297);
    assert_int_equal(columba("row put t p r a=1 --if-absent"), 2);
    said("or may still be: check with row get --serial");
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
        {ERR_FORBIDDEN, "needed", "FORBIDDEN: needed\n"},
        {ERR_FORBIDDEN, "it speaks for this user", "answered); name this user with --by, --from"},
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
    node->inbox[1] =
        (struct message_inbox_row){.conversation = {{7}}, .last = {{1}}, .has_left = true};
    fake_refuse(node, (struct message_status){.error = ERR_UNKNOWN_CONVERSATION});
    node->refused_type = MESSAGE_CONVERSATION_GET;
    assert_int_equal(columba("inbox ann"), 0);
    said(" 10000+ @200 ");
    said("\n07000000-0000-0000-0000-000000000000 channel, left ");
    assert_int_equal(columba("--format json inbox ann"), 0);
    said("\"unread\":10000,\"unread_is_at_least\":true,\"has_left\":false");
    said("\"unread\":null,\"unread_is_at_least\":false,\"has_left\":true");
    assert_int_equal(columba("conversation list ann"), 2);
    said("columba: cannot look up the name of conversation 60b9bb1f-0000-0b06-cba8-922449e3ed44 "
         "now");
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
    assert_int_equal(sscanf(output, "any node: 3 of 3 answered; min %lf ms, mean %lf ms, max %lf",
                            &least, &mean, &most),
                     3);
    const double rounding = 0.03, middle = 3 * mean - least - most;
    assert_true(most >= SLOW_MS && 3 * mean <= all_ms + rounding);
    assert_true(least > 0 && least <= middle + rounding && middle <= most + rounding);
}

/* `main` is that of columbactl. */
int __wrap_main(void);
int __wrap_main(void)
{
    const struct CMUnitTest tests[] = {
        PROGRAM_TEST(a_conversation_that_is_refused_is_counted_and_the_rest_goes_on),
        PROGRAM_TEST(what_is_wrong_with_the_cluster_ends_the_work_on_a_log_and_is_said_once),
        PROGRAM_TEST(messages_that_are_stored_otherwise_are_counted_and_fail_the_import),
        PROGRAM_TEST(what_is_stored_is_not_what_was_imported),
        PROGRAM_TEST(a_file_is_verified_only_if_it_has_all_that_is_there_and_no_bad_line),
        PROGRAM_TEST(a_log_is_met_behind_an_empty_page_and_sent_again_under_its_ids),
        PROGRAM_TEST(an_export_has_each_conversation_once_and_keeps_who_may_read_the_file),
        PROGRAM_TEST(a_number_is_digits_only_and_within_its_bounds),
        PROGRAM_TEST(one_ping_that_is_lost_is_a_failure),
        PROGRAM_TEST(a_change_of_a_value_at_another_revision_is_a_failure),
        PROGRAM_TEST(a_gap_is_told_with_the_conversations_where_something_came_since),
        PROGRAM_TEST(a_sync_whose_end_the_nodes_do_not_take_is_a_failure),
        PROGRAM_TEST(the_end_of_its_line_is_no_part_of_a_passphrase),
        PROGRAM_TEST(a_time_that_cannot_be_is_shown_as_a_number),
        PROGRAM_TEST(a_send_of_unknown_outcome_tells_the_id_it_had),
        PROGRAM_TEST(a_read_marker_of_unknown_outcome_may_have_moved),
        PROGRAM_TEST(a_change_of_unknown_outcome_tells_how_to_make_sure),
        PROGRAM_TEST(a_scan_asks_for_a_hundred_rows_and_never_for_more_than_a_page),
        PROGRAM_TEST(an_error_is_told_with_the_replicas_that_were_lacking_and_what_helps),
        PROGRAM_TEST(an_inbox_says_where_it_does_not_know_the_count_or_the_name),
        PROGRAM_TEST(what_only_a_newer_node_knows_of_a_conversation_is_called_other),
        PROGRAM_TEST(contacts_are_listed_also_behind_a_page_without_any),
        PROGRAM_TEST(pings_are_timed_each_by_itself_and_without_the_connecting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + programs_ctl_tests() +
           programs_pages_tests() + commands_tests() + commands_reading_tests() +
           commands_parts_tests();
}
