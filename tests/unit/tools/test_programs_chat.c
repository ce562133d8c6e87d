/*
 * Part of test_programs: the loop of the chat, with the test as its terminal and its clock.
 */
#include "commands_world.h"

#include <fcntl.h>

#include "tools/chat/chat.h"
#include "tools/chat/terminal.h"

/* Is called with each look at the keyboard. True: on to the next step. */
typedef bool person(struct screen *screen, unsigned step);

static struct {
    person *does;
    unsigned step, looks;
    bool is_open;
    uint64_t now_ms;
    struct columba_store *store;                    /* known from the first second on */
    const struct columba_error_info *archive_error; /* in the place of the store's */
    const struct columba_secure_notice *notice;     /* likewise, once */
} terminal;

#define WRAP(name) __typeof__(name) __real_##name, __wrap_##name;
WRAP(terminal_open)
WRAP(terminal_close)
WRAP(terminal_show)
WRAP(terminal_read)
WRAP(chat_now_ms)
WRAP(columba_archive_status_get)
WRAP(columba_secure_next_notice)

bool __wrap_terminal_open(struct screen *screen, bool has_mouse)
{
    (void)has_mouse;
    screen_resize(screen, 24, 100);
    return terminal.is_open = terminal.does != NULL;
}

void __wrap_terminal_close(void)
{
    terminal.is_open = false;
}

void __wrap_terminal_show(const struct picture *picture)
{
    (void)picture;
}

void __wrap_terminal_read(struct screen *screen)
{
    if (terminal.does(screen, terminal.step)) {
        terminal.step++;
    } else if (usleep(1000) == 0 && ++terminal.looks > 30000) {
        screen_press(screen, SCREEN_QUIT);
    }
}

/* It stands while the terminal is open, and runs fast when that is closed. */
uint64_t __wrap_chat_now_ms(void)
{
    return terminal.now_ms += terminal.is_open ? 0 : 2500;
}

void __wrap_columba_archive_status_get(struct columba_store *store,
                                       struct columba_archive_status *out_status)
{
    __real_columba_archive_status_get(store, out_status);
    terminal.store = store;
    if (terminal.is_open && terminal.archive_error) {
        out_status->error = *terminal.archive_error;
    }
}

const struct columba_secure_notice *__wrap_columba_secure_next_notice(struct columba_secure *secure)
{
    const struct columba_secure_notice *notice = terminal.notice;
    terminal.notice = NULL;
    return notice ? notice : __real_columba_secure_next_notice(secure);
}

static int chat_with(person *does, const char *options)
{
    const int kept = dup(STDIN_FILENO), ready = open("/dev/null", O_RDONLY);
    dup2(ready, STDIN_FILENO);
    memset(&terminal, 0, sizeof(terminal));
    terminal.does = does;
    terminal.now_ms = fake_unix_ms();
    inside.is_terminal = true;
    const int code = command("chat alice %s", options);
    terminal.does = NULL;
    dup2(kept, STDIN_FILENO);
    close(kept);
    close(ready);
    if (terminal.looks > 30000 || terminal.is_open) {
        fail_msg("it has come to step %u", terminal.step);
    }
    return code;
}

static bool types(struct screen *screen, const char *text, enum screen_key key)
{
    screen_type(screen, slice_of_text(text));
    if (key != 0) {
        screen_press(screen, key);
    }
    return true;
}

static bool garden_opens(struct screen *screen)
{
    if (screen->talk_count > 0 && screen->open == NULL) {
        screen_open(screen, screen->talks[0]);
    }
    return screen->open != NULL && screen->open->members != NULL;
}

static bool draft_is(const char *text)
{
    struct columba_list *list = columba_store_conversations(terminal.store, 0);
    columba_list_update(list, NULL);
    const bool is = strcmp(columba_list_conversation(list, 0)->draft, text) == 0;
    columba_list_destroy(list);
    return is;
}

static bool writes(struct screen *screen, unsigned step)
{
    switch (step) {
    case 0:
        return garden_opens(screen) && types(screen, "one", SCREEN_ENTER);
    case 1:
        return node->asked[MESSAGE_SEND] == 1 && types(screen, "two", 0);
    case 2:
        terminal.now_ms += 1000;
        return true;
    default:
        return node->asked[MESSAGE_TYPING] == 2 && draft_is("two") &&
               types(screen, "", SCREEN_QUIT);
    }
}

static void who_writes_on_is_told_of_again_and_the_draft_is_kept_meanwhile(void **state)
{
    (void)state;
    ended(chat_with(writes, "--plain"), 0, "");
}

static struct columba_id first;

static bool reads_one(struct screen *screen, unsigned step)
{
    screen_look(screen, false);
    if (step > 0) {
        return node->asked[MESSAGE_MARK_READ] > 0 && types(screen, "", SCREEN_QUIT);
    }
    if (!garden_opens(screen) || screen->open->count < 2) {
        return false;
    }
    screen->open->read_up_to = first;
    screen->actions[screen->action_count++] =
        (struct screen_action){.type = SCREEN_DO_READ, .talk = screen->open};
    return true;
}

static void no_more_is_marked_as_read_than_was_seen(void **state)
{
    (void)state;
    struct id marked;
    ended(command("send --from bob --to garden x"), 0, "");
    ended(command("send --from bob --to garden y"), 0, "");
    LOCKED(memcpy(&first, &node->rows[0].message, sizeof(first)));
    ended(chat_with(reads_one, "--plain"), 0, "");
    LOCKED(marked = node->last_up_to);
    assert_memory_equal(&marked, &first, sizeof(first));
}

static char notices[2048];

/* "!" is before what is trouble. */
static void notice_take(struct screen *screen)
{
    const size_t used = strlen(notices);
    snprintf(notices + used, sizeof(notices) - used, "%s%s|",
             screen->notice[0] && screen->is_trouble ? "!" : "", screen->notice);
    screen->notice[0] = '\0';
}

static bool asks_in_vain(struct screen *screen, unsigned step)
{
    static const enum screen_action_type actions[] = {
        SCREEN_DO_EDIT,  SCREEN_DO_REACT,  SCREEN_DO_DELETE, SCREEN_DO_HIDE,
        SCREEN_DO_RETRY, SCREEN_DO_CHOOSE, SCREEN_DO_SEND,   SCREEN_DO_QUIT};
    if (!garden_opens(screen)) {
        return false;
    }
    notice_take(screen);
    struct screen_action *action = &screen->actions[screen->action_count++];
    *action =
        (struct screen_action){.type = actions[step], .talk = screen->open, .number = 1 << 20};
    if (step < 2 || actions[step] == SCREEN_DO_SEND) {
        assert_true(asprintf(&action->text, "%0*d", step < 2 ? 1 : 70000, 0) > 0);
    }
    return true;
}

static void what_the_store_does_not_take_is_told(void **state)
{
    (void)state;
    notices[0] = '\0';
    ended(chat_with(asks_in_vain, "--plain"), 0, "");
    assert_int_equal(times_in(notices, "|!"), 7);
}

static bool waits(struct screen *screen, unsigned step)
{
    static const struct columba_error_info passing = {.code = COLUMBA_ERROR_TIMEOUT,
                                                      .retryable = true,
                                                      .text = "slow"},
                                           lasting = {.code = COLUMBA_ERROR_WRONG_KEY,
                                                      .text = "gone"},
                                           none = {.text = "well"};
    static const struct columba_secure_notice new = {.user = "bob", .text = "has a new one"},
                                              bad = {
                                                  .user = "eve", .text = "no", .is_problem = true};
    static const struct {
        uint64_t ms;
        const struct columba_error_info *error;
        const struct columba_secure_notice *notice;
    } steps[] = {{1000, &passing, NULL}, {999, &lasting, NULL}, {1, &lasting, NULL},
                 {1000, &lasting, NULL}, {1000, &none, NULL},   {1000, &lasting, NULL},
                 {1000, &none, &new},    {1000, &none, &bad}};
    notice_take(screen);
    if (step == COUNT_OF(steps)) {
        return types(screen, "", SCREEN_QUIT);
    }
    terminal.now_ms += steps[step].ms;
    terminal.archive_error = steps[step].error;
    terminal.notice = steps[step].notice;
    return true;
}

static void each_second_it_tells_once_of_a_lost_archive_and_of_peoples_devices(void **state)
{
    (void)state;
    notices[0] = '\0';
    ended(chat_with(waits, ""), 0, "");
    assert_string_equal(notices, "|||!gone|||!gone|bob has a new one|!eve: no|");
}

static bool sends_defer(struct fake_node *fake, const struct message *request,
                        struct message *answer)
{
    return request->type == MESSAGE_SEND ? refuse(answer, ERR_RATE_LIMITED)
                                         : group_answer(fake, request, answer);
}

static bool leaves(struct screen *screen, unsigned step)
{
    (void)step;
    return garden_opens(screen) && types(screen, "one", SCREEN_ENTER) &&
           types(screen, "two", SCREEN_ENTER) && types(screen, "", SCREEN_QUIT);
}

static void it_does_not_wait_for_ever_for_what_was_written_last(void **state)
{
    (void)state;
    node->script = sends_defer;
    ended(chat_with(leaves, "--plain"), 0, "2 not sent yet");
}

static void a_chat_that_cannot_begin_says_why_and_reads_its_key_once(void **state)
{
    (void)state;
    char options[64];
    int ends[2];
    file_add("other", "This is no store.");
    ended(chat_with(NULL, "--plain --store other"), 2, "WRONG_STORE");
    assert_int_equal(times_in(inside.err, "\n"), 1);
    ended(chat_with(NULL, "--plain --secure"), 1, "not both");
    unsetenv("TERM");
    assert_true(pipe(ends) == 0 && dprintf(ends[1], "%064d", 1) == 64 && close(ends[1]) == 0);
    snprintf(options, sizeof(options), "--store sealed --store-key-file /dev/fd/%d", ends[0]);
    ended(chat_with(NULL, options), 1, "chat needs a terminal");
    close(ends[0]);
    ended(command("search alice x --store sealed"), 2, "it is encrypted");
    ended(command("secure refused alice --keys sealed.keys"), 2, "it is encrypted");
}

static char changes[200];

static bool changes_note(struct fake_node *fake, const struct message *request,
                         struct message *answer)
{
    const struct message_inbox_set *set = &request->inbox_set;
    const size_t used = strlen(changes);
    if (request->type == MESSAGE_INBOX_SET && is_conversation(&set->conversation, "garden")) {
        snprintf(changes + used, sizeof(changes) - used, "set %u|", set->choices);
    } else if (request->type == MESSAGE_MARK_READ &&
               is_conversation(&request->mark_read.conversation, "garden")) {
        snprintf(changes + used, sizeof(changes) - used, "read|");
    } else if (request->type == MESSAGE_SEND &&
               is_conversation(&request->send.conversation, "garden")) {
        snprintf(changes + used, sizeof(changes) - used, "send|");
    } else if (request->type == MESSAGE_TYPING &&
               is_conversation(&request->typing.conversation, "garden")) {
        snprintf(changes + used, sizeof(changes) - used, "%.*s types|",
                 (int)request->typing.from.size, request->typing.from.data);
    } else if (request->type == MESSAGE_MEMBERS_READ &&
               !is_conversation(&request->members_read.conversation, "garden")) {
        return refuse(answer, ERR_UNKNOWN_CONVERSATION);
    }
    return group_answer(fake, request, answer);
}

static bool was_changed(const char *how)
{
    bool was;
    LOCKED(was = strstr(changes, how) != NULL);
    return was;
}

static bool uses_a_title(struct screen *screen, unsigned step)
{
    switch (step) {
    case 0:
        return screen->talk_count > 0 && strcmp(talk_title(screen->talks[0]), "Roses") == 0 &&
               garden_opens(screen) && was_changed("read|") && types(screen, "one", SCREEN_ENTER);
    case 1:
        return was_changed("alice types|") && was_changed("send|") && screen->open->count == 2 &&
               screen->open->posts[1].state < POST_QUEUED && types(screen, "", SCREEN_UP) &&
               types(screen, "i", 0);
    case 2:
        return strcmp(screen->notice, "not yet: bob") == 0 && types(screen, "", SCREEN_MENU) &&
               types(screen, "p", 0);
    case 3:
        return was_changed("set 4|") && types(screen, "two", 0) && (terminal.now_ms += 1000);
    default:
        return draft_is("two") && types(screen, "", SCREEN_QUIT) && types(screen, "", SCREEN_ENTER);
    }
}

static void a_conversation_with_a_title_goes_by_its_name_and_nothing_is_done_after_the_end(
    void **state)
{
    (void)state;
    ended(command("send --from bob --to garden x"), 0, "");
    LOCKED(strcpy(node->title, "Roses"));
    node->script = changes_note;
    ended(chat_with(uses_a_title, "--plain"), 0, "");
    assert_true(node->asked[MESSAGE_SEND] == 2 && !strstr(inside.err, "not sent"));
}

static bool tidies_up(struct screen *screen, unsigned step)
{
    switch (step) {
    case 0:
        if (screen->talk_count == 0 || screen->talks[0]->unread == 0 ||
            strcmp(talk_title(screen->talks[0]), "Roses") != 0) {
            return false;
        }
        return types(screen, "", SCREEN_MENU) && types(screen, "u", 0);
    case 1:
        return was_changed("read|") && garden_opens(screen) && screen->open->count > 0 &&
               types(screen, "", SCREEN_UP) && types(screen, "d", 0) && types(screen, "b", 0);
    default: /* it ends before the answer */
        return node->asked[MESSAGE_CONTACT_SET] > 0 && types(screen, "", SCREEN_NEW) &&
               types(screen, "eve", SCREEN_ENTER) && types(screen, "us", SCREEN_ENTER) &&
               types(screen, "", SCREEN_QUIT);
    }
}

static void she_reads_from_the_list_blocks_and_leaves_with_a_request_under_way(void **state)
{
    (void)state;
    ended(command("send --from bob --to garden x"), 0, "");
    LOCKED(strcpy(node->title, "Roses"), changes[0] = '\0');
    node->script = changes_note;
    ended(chat_with(tidies_up, "--plain"), 0, "");
}

static bool looks_and_leaves(struct screen *screen, unsigned step)
{
    (void)step;
    notice_take(screen);
    return types(screen, "", SCREEN_QUIT);
}

static bool writes_offline(struct screen *screen, unsigned step)
{
    (void)step;
    if (!screen->is_offline) {
        return false;
    }
    screen_open(screen, screen_talk(screen, "garden"));
    terminal.now_ms = 0;
    return types(screen, "one", SCREEN_ENTER) && types(screen, "", SCREEN_QUIT);
}

static void an_unlinked_device_is_warned_and_one_without_a_node_waits_for_none(void **state)
{
    (void)state;
    notices[0] = '\0';
    ended(command("secure devices alice -d first"), 0, "");
    ended(chat_with(looks_and_leaves, "-d second"), 0, "secure link alice 'second'");
    assert_memory_equal(notices, "!this device is not linked", 26);
    ended(chat_with(looks_and_leaves, "-d second --secure"), 2, "");
    assert_int_equal(terminal.step, 0);
    ended(chat_with(writes_offline, "--plain --contact 127.0.0.1:1 --timeout 50"), 0,
          "1 not sent yet");
    assert_true(terminal.now_ms < 5000);
}

int commands_chat_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(who_writes_on_is_told_of_again_and_the_draft_is_kept_meanwhile),
        COMMANDS_TEST(no_more_is_marked_as_read_than_was_seen),
        COMMANDS_TEST(what_the_store_does_not_take_is_told),
        COMMANDS_TEST(each_second_it_tells_once_of_a_lost_archive_and_of_peoples_devices),
        COMMANDS_TEST(it_does_not_wait_for_ever_for_what_was_written_last),
        COMMANDS_TEST(a_chat_that_cannot_begin_says_why_and_reads_its_key_once),
        COMMANDS_TEST(
            a_conversation_with_a_title_goes_by_its_name_and_nothing_is_done_after_the_end),
        COMMANDS_TEST(she_reads_from_the_list_blocks_and_leaves_with_a_request_under_way),
        COMMANDS_TEST(an_unlinked_device_is_warned_and_one_without_a_node_waits_for_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
