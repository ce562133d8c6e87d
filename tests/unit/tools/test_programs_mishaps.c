/*
 * Part of test_programs: what holds for every command, with each request refused and each
 * allocation failing in turn.
 */
#include "commands_world.h"

#define OF_MESSAGE " --from alice --to garden --message " SOME_ID

static const struct {
    const char *words;
    bool takes_more; /* arguments */
} commands[] = {
    {"import log", false},
    {"verify log", false},
    {"export garden --user alice -o copy", true},
    {"conversation create garden --by alice --member bob --member cid dan", true},
    {"conversation show garden", false},
    {"conversation members garden --as bob", false},
    {"conversation list alice", false},
    {"conversation title garden Yard", false},
    {"conversation set garden --history start --may-send all --may-add all --retention 1d", false},
    {"conversation leave garden --by bob", false},
    {"members add garden bob --by alice", true},
    {"send --from alice --to b --mention bob --mention cid --reply-to " SOME_ID
     " --expires 1h --type file "
     "--media-url u x",
     false},
    {"edit x" OF_MESSAGE, false},
    {"delete --unsigned" OF_MESSAGE, false},
    {"react x" OF_MESSAGE, false},
    {"pin" OF_MESSAGE, false},
    {"column set a b" OF_MESSAGE, false},
    {"history garden -n 9 --before " SOME_ID " --sender alice --type text --as bob", false},
    {"inbox alice --limit 9", false},
    {"inbox-set --user alice --conversation garden --muted 1h --archived no --pinned no "
     "--marked-unread no --draft x",
     false},
    {"contacts alice block bob", false},
    {"contacts alice", false},
    {"mark-read --user alice --conversation garden --up-to " SOME_ID, false},
    {"receipts garden", false},
    {"sync alice -d phone", false},
    {"devices alice", false},
    {"devices alice unlink phone", false},
    {"presence alice", false},
    {"typing --from alice --to garden", false},
    {"send --from alice --to-user bob x", false},
    {"push-token alice phone token", false},
    {"cas leader", false},
    {"row put t p r a=1 --first b=2 --greatest c=3 --set d=4 --set d=5 --stdin e", false},
    {"row put t p r a=1 --if a=1 --if-no b --expires 1h", false},
    {"row get t p r", true},
    {"row scan t p --from a --to z --cursor b --limit 9", true},
    {"row delete t q --from a --to z", false},
    {"ping node1", false},
};

static _Atomic unsigned asked, refused;

static bool one_refuse(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    static const struct message_history_row previews[2];
    if (++asked == refused) {
        return refuse(answer, ERR_NOT_ALLOWED);
    }
    switch (request->type) {
    case MESSAGE_HISTORY_IMPORT:
    case MESSAGE_SEND:
    case MESSAGE_CHANGE:
        *answer = (struct message){.type = MESSAGE_STATUS};
        return true;
    case MESSAGE_DEVICES_READ:
        *answer = (struct message){.type = MESSAGE_DEVICES};
        return true;
    case MESSAGE_PRESENCE_READ:
        *answer = (struct message){.type = MESSAGE_PRESENCE};
        return true;
    case MESSAGE_WIDE_CHANGE:
        *answer = (struct message){.type = MESSAGE_WIDE_PAGE, .wide_page = {.was_changed = true}};
        return true;
    case MESSAGE_INBOX_READ:
        *answer = fake_inbox(fake, &request->inbox_read);
        answer->inbox.previews = previews;
        answer->inbox.preview_count = request->inbox_read.with_previews ? 2 : 0;
        return true;
    default:
        return request->type != MESSAGE_SYNC && group_answer(fake, request, answer);
    }
}

static void scene_set(void)
{
    conversation_name("b");
    log_add("garden", "alice", 1, "x");
    log_add("garden", "alice", 2, "y");
    log_add("b", "bob", 3, "z");
    ended(command("import log"), 0, "");
    LOCKED(node->told[node->told_count++] = node->rows[0].message);
    refused = 0;
    node->script = one_refuse;
}

/* It has failed if and only if it says what was refused; else it has done without that. */
static void requests_are_refused(const char *format)
{
    scene_set();
    for (size_t i = 0; i < COUNT_OF(commands); i++) {
        unsigned failures = 0;
        refused = 0;
        do {
            node_settle();
            refused++;
            asked = 0;
            const int code = command("%s --format %s", commands[i].words, format);
            const size_t said =
                times_in(inside.err, "not now") + times_in(inside.err, "cannot look up");
            ended(code, (int)(2 * said), "");
            failures += code != 0;
            const bool is_json = format[0] == 'j', has_sum = i < 2 || strstr(inside.line, "ping");
            if (!strstr(inside.line, "sync")) {
                assert_true(!is_json || (times_in(inside.out, "\n") == 1 && inside.out[0] == '{'));
                assert_true(has_sum || times_in(inside.out, "{`error`") == (is_json && said));
                assert_true(has_sum || is_json || !said || inside.out[0] == '\0');
            }
        } while (asked >= refused);
        assert_true(failures > 0);
    }
}

static void a_command_that_is_refused_says_so_once_and_has_no_result(void **state)
{
    (void)state;
    requests_are_refused("text");
}

static void programs_get_one_object_whatever_is_refused(void **state)
{
    (void)state;
    requests_are_refused("json");
}

/* In a table a ? may stand for what cannot be shown. */
static void a_command_without_memory_fails_and_says_so(void **state)
{
    (void)state;
    scene_set();
    for (size_t i = 0; i < COUNT_OF(commands); i++) {
        for (unsigned k = 1;; k++) {
            fault_set(ALLOCATIONS, k, ENOMEM);
            const int code = command("%s", commands[i].words);
            const char *call = fault_end();
            if (call == NULL) {
                break;
            }
            const bool is_cell = strcmp(call, "open_memstream") == 0;
            ended(code, is_cell ? 0 : 2, is_cell ? "?" : "out of memory");
        }
    }
}

static void nothing_is_done_with_a_word_too_many_a_wrong_option_or_the_wish_for_help(void **state)
{
    (void)state;
    static const char *const others[] = {
        "fetch " SOME_ID " " SOME_ID, "listen alice",          "chat alice",
        "search alice word",          "archive share alice b", "secure reset alice",
        "token alice --issuer log",   "cas leader x -r 1",     "enrol new --token columba-token-"};
    scene_set();
    asked = 0;
    for (size_t i = 0; i < COUNT_OF(commands) + COUNT_OF(others); i++) {
        const bool is_other = i >= COUNT_OF(commands);
        const char *words = is_other ? others[i - COUNT_OF(commands)] : commands[i].words;
        ended(command("%s --help", words), 0, "lists the global options");
        ended(command("%s --nonsense", words), 1, "unknown option");
        ended(command("%s --consistency SOME", words), 1, "no level");
        ended(command("%s --key-file nothing", words), 2, "--key-file: IO");
        assert_int_equal(times_in(inside.err, "\n"), 1);
        if (is_other || !commands[i].takes_more) {
            ended(command("%s more", words), 1, "usage: ");
        }
    }
    static const char *const short_ones[] = {
        "verify",       "conversation", "members",       "send",
        "secure reset", "react",        "column remove", "history",
        "inbox",        "receipts",     "chat",          "seal",
        "archive key",  "listen",       "devices",       "push-token alice",
        "search alice", "cas",          "row",           "enrol",
        "token"};
    for (size_t i = 0; i < COUNT_OF(short_ones); i++) {
        ended(command("%s", short_ones[i]), 1, "an argument is missing");
    }
    ended(command("seal alice more"), 1, "unexpected argument");
    ended(command("chat alice more"), 1, "unexpected argument");
    ended(command("enrol a b more"), 1, "unexpected argument");
    ended(command("ping -n x"), 1, "must be a number from");
    ended(command("row put t p r a=1 --stamp 18446744073709551616"), 1, "must be a number from");
    ended(command("search alice word --limit 10001"), 1, "must be a number from");
    assert_int_equal(asked, 0);
}

int commands_mishaps_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(a_command_that_is_refused_says_so_once_and_has_no_result),
        COMMANDS_TEST(programs_get_one_object_whatever_is_refused),
        COMMANDS_TEST(a_command_without_memory_fails_and_says_so),
        COMMANDS_TEST(nothing_is_done_with_a_word_too_many_a_wrong_option_or_the_wish_for_help),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
