/*
 * A bot: answers commands in the conversations it is a member of, until it is interrupted.
 *
 *     cc bot.c $(pkg-config --cflags --libs columba) -o bot
 *     columba conversation create garden --member alice --member robin --encryption plain
 *     ./bot robin &
 *     columba send --from alice --to garden '!roll 20'
 *
 * Each question is answered once, whatever dies in between. The nodes know how far the device "bot"
 * has come: what was asked while the bot was away is answered when it is back, and what it had not
 * confirmed comes again. The answer's id is made of the question's, so the answer to a question
 * that came again is the same message; if it was another throw of the dice, the first one stays
 * (ID_CONFLICT). So nothing has to be kept here.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <columba.h>

/* Between two attempts at what failed for a while. */
#define AGAIN_MS 500

struct bot {
    const char *name;
    struct columba_client *client;
    struct columba_session *session;
};

/* What a signal reaches. */
static struct columba_client *volatile running;
static volatile sig_atomic_t is_interrupted;

static void on_signal(int signal)
{
    (void)signal;
    is_interrupted = 1;
    if (running) {
        columba_wake(running);
    }
}

/* Until it is done or the bot is interrupted. False: it was, and the future has no result. */
static bool wait_for(const struct bot *bot, const struct columba_future *future)
{
    while (!columba_future_is_done(future) && !is_interrupted) {
        columba_dispatch(bot->client, -1);
    }
    return columba_future_is_done(future);
}

/* Says what failed. False: it will not pass. */
static bool passes(const struct bot *bot, const struct columba_future *failed)
{
    const struct columba_error_info *error = columba_future_error(failed);
    fprintf(stderr, "%s: %s\n", bot->name, error->text);
    if (!error->retryable) {
        return false;
    }
    const struct timespec pause = {.tv_nsec = AGAIN_MS * 1000000L};
    nanosleep(&pause, NULL);
    return true;
}

/* --- commands: a text in, an answer out ------------------------------------------------------- */

#define ANSWER_BYTES 512

static void answer_help(const char *arguments, char *out_answer)
{
    (void)arguments;
    snprintf(out_answer, ANSWER_BYTES,
             "!roll [SIDES] rolls a die, !time shows the time, !echo TEXT repeats the text");
}

static void answer_roll(const char *arguments, char *out_answer)
{
    long sides = arguments[0] ? strtol(arguments, NULL, 10) : 6;
    if (sides < 2 || sides > 1000000) {
        snprintf(out_answer, ANSWER_BYTES, "dice have 2 to 1000000 sides: !roll 20");
    } else {
        snprintf(out_answer, ANSWER_BYTES, "%ld", 1 + rand() % sides);
    }
}

static void answer_time(const char *arguments, char *out_answer)
{
    (void)arguments;
    time_t now = time(NULL);
    struct tm parts;
    strftime(out_answer, ANSWER_BYTES, "%H:%M UTC, %A", gmtime_r(&now, &parts));
}

static void answer_echo(const char *arguments, char *out_answer)
{
    snprintf(out_answer, ANSWER_BYTES, "%s", arguments[0] ? arguments : "…");
}

static const struct command {
    const char *name;
    void (*answer)(const char *arguments, char *out_answer);
} commands[] = {
    {"!help", answer_help}, {"!roll", answer_roll}, {"!time", answer_time}, {"!echo", answer_echo}};

/* False: the text is no command. */
static bool find_answer(const char *text, char *out_answer)
{
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        size_t length = strlen(commands[i].name);
        if (strncmp(text, commands[i].name, length) == 0 &&
            (text[length] == ' ' || text[length] == '\0')) {
            commands[i].answer(text + length + strspn(text + length, " "), out_answer);
            return true;
        }
    }
    return false;
}

/* --- answering -------------------------------------------------------------------------------- */

/* Right after the question, and the same for the same question. */
static struct columba_id answer_id(const struct bot *bot, const struct columba_id *question)
{
    uint64_t bits = 0;
    for (size_t i = 8; i < sizeof(question->bytes); i++) {
        bits = bits << 8 | question->bytes[i];
    }
    return columba_message_id_make(columba_message_id_unix_ms(question) + 1, bits, bot->name);
}

/* False: not sent, and the question is to come again. */
static bool send_answer(const struct bot *bot, const struct columba_session_event *question,
                        const char *text)
{
    struct columba_id id = answer_id(bot, &question->message.id);
    const struct columba_message_send send = {.from = bot->name,
                                              .to = question->name,
                                              .body = text,
                                              .body_bytes = strlen(text),
                                              .message = &id};
    while (!is_interrupted) {
        struct columba_future *sent = columba_send(bot->client, &send, NULL);
        bool is_over =
            wait_for(bot, sent) &&
            (columba_future_code(sent) == COLUMBA_ERROR_OK ||
             columba_future_code(sent) == COLUMBA_ERROR_ID_CONFLICT || !passes(bot, sent));
        columba_future_destroy(sent);
        if (is_over) {
            return true;
        }
    }
    return false;
}

static bool answer_page(const struct bot *bot, const struct columba_session_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_session_event *event = &page->events[i];
        char answer[ANSWER_BYTES];
        if (event->type == COLUMBA_SESSION_MESSAGE && !event->is_own && event->name[0] &&
            event->message.type == COLUMBA_TYPE_TEXT && find_answer(event->message.body, answer) &&
            !send_answer(bot, event, answer)) {
            return false;
        }
    }
    return true;
}

/* Page by page; asking for the next one confirms the one before. False: it cannot go on. */
static bool answer_all(const struct bot *bot)
{
    bool can_go_on = true, is_answered = true;
    while (can_go_on && is_answered && !is_interrupted) {
        struct columba_future *next = columba_session_next(bot->session, NULL);
        if (!wait_for(bot, next)) {
            columba_future_destroy(next);
            break;
        }
        if (columba_future_code(next) == COLUMBA_ERROR_OK) {
            is_answered = answer_page(bot, columba_future_session(next));
        } else {
            can_go_on = passes(bot, next);
        }
        columba_future_destroy(next);
    }
    if (can_go_on && is_answered) {
        struct columba_future *closed = columba_session_close(bot->session, NULL);
        columba_future_wait(closed);
        columba_future_destroy(closed);
    }
    return can_go_on;
}

static struct columba_client *client_create(void)
{
    struct columba_error_info error = {0};
    struct columba_client *client = NULL;
    struct columba_options *options = columba_options_create();
    if (columba_options_read_environment(options) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_options_error(options));
    } else if (!(client = columba_client_create(options, &error))) {
        fprintf(stderr, "%s\n", error.text);
    }
    columba_options_destroy(options);
    return client;
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fprintf(stderr, "usage: bot USER\n");
        return 1;
    }
    struct bot bot = {.name = argv[1], .client = client_create()};
    const struct columba_session_new open = {.user = bot.name, .device = "bot"};
    struct columba_error_info error = {0};
    if (!bot.client || !(bot.session = columba_session_open(bot.client, &open, &error))) {
        fprintf(stderr, "%s\n", error.text);
        columba_client_destroy(bot.client);
        return 2;
    }
    srand((unsigned)time(NULL));
    running = bot.client;
    const struct sigaction action = {.sa_handler = on_signal};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    bool is_good = answer_all(&bot);
    running = NULL;
    columba_session_destroy(bot.session);
    columba_client_destroy(bot.client);
    return is_good ? 0 : 2;
}
