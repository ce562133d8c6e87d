/* What wakes devices, on its way to the operator's service: each line comes at least once, and the
 * core hears that a message is done only when all of its lines were taken. */
#include <curl/curl.h>
#include <fcntl.h>
#include <poll.h>

#include "base/bytes.h"
#include "base/hlc.h"
#include "tests/unit/node/shell/held_world.h"

/* The letter of messages that come and go beside those that are looked at. */
#define PASSING 'z'

static struct node *node;
static struct runner runner;
static int service = -1;
static char ends[256]; /* what the core was told: each message's letter, and + or - */
static char request[512 * KIB];
static const char *response;

/* What curl is told in numbers. Any other would change what it trusts, or where lines go. */
static _Atomic long curl_timeout_ms, curl_is_without_signals, curl_others;

__typeof__(curl_easy_setopt) __real_curl_easy_setopt, __wrap_curl_easy_setopt;
CURLcode __wrap_curl_easy_setopt(CURL *curl, CURLoption option, ...)
{
    CURLcode code;
    va_list arguments;
    va_start(arguments, option);
    if (option < CURLOPTTYPE_OBJECTPOINT) {
        const long number = va_arg(arguments, long);
        curl_timeout_ms = option == CURLOPT_TIMEOUT_MS ? number : curl_timeout_ms;
        curl_is_without_signals = option == CURLOPT_NOSIGNAL ? number : curl_is_without_signals;
        curl_others += option != CURLOPT_TIMEOUT_MS && option != CURLOPT_NOSIGNAL &&
                       option != CURLOPT_QUICK_EXIT && option != CURLOPT_CA_CACHE_TIMEOUT;
        code = __real_curl_easy_setopt(curl, option, number);
    } else if (option < CURLOPTTYPE_OFF_T) {
        code = __real_curl_easy_setopt(curl, option, va_arg(arguments, void *));
    } else {
        code = __real_curl_easy_setopt(curl, option, va_arg(arguments, curl_off_t));
    }
    va_end(arguments);
    return code;
}

/* In the last byte of a conversation's id: its lines have the token "bad". */
#define BAD_CONVERSATION 0xbd

/* The letters of messages whose recheck finds nothing due, and of those whose recheck fails. */
static const char *obsolete, *unknown;
static unsigned recheck_count;

static struct push_target target_of(char message, const char *token);

/* In front of the core, which knows none of these messages. */
static void recheck_answer(const struct push_recheck *recheck)
{
    const char letter = (char)recheck->message.bytes[0];
    const bool is_bad = recheck->conversation.bytes[ID_BYTES - 1] == BAD_CONVERSATION;
    struct push_target answer = target_of(letter, is_bad ? "bad" : "t");
    answer.conversation = recheck->conversation;
    answer.badge = 7;
    answer.recheck_id = recheck->id;
    answer.is_unknown = strchr(unknown, letter) != NULL;
    if (answer.is_unknown || strchr(obsolete, letter) != NULL) {
        answer.token = slice_of_text("");
    }
    recheck_count++;
    pusher_add(node, &answer);
}

static void end_hear(const struct event *event)
{
    if (event->type == EVENT_PUSH_RECHECK) {
        recheck_answer(&event->recheck);
    }
    if (event->type == EVENT_PUSHED && event->pushed.message.bytes[0] != PASSING) {
        assert_int_equal(event->pushed.conversation.bytes[0], 0xc0);
        strcat(ends, printed("%c%c", event->pushed.message.bytes[0], "-+"[event->pushed.is_done]));
    }
    if (event->type == EVENT_UNREGISTERED) {
        strcat(ends, printed("(%u)", (unsigned)event->unregistered.registered));
    }
}

static void node_begin(const char *options)
{
    configure(1, ENGINE_MEMORY, options);
    const bool runs = *config_of(0)->push_command != '\0';
    assert_true(!runs || runner_start(&runner, config_of(0)->push_command));
    node = start_with(0, (struct node_options){.runner = runs ? &runner : NULL});
    assert_true(core_config_of(node->core)->wakes_devices);
    held.stepped = end_hear;
}

static void command_begin(const char *script)
{
    node_begin(printed("push_command: \"cd %s; %s\"", place, script));
}

/* Returns its URL. */
static const char *service_open(void)
{
    struct sockaddr_in address;
    socklen_t size = sizeof address;
    service = shell_socket_bound(INADDR_LOOPBACK, 0);
    assert_int_equal(listen(service, 4), 0);
    assert_int_equal(getsockname(service, (struct sockaddr *)&address, &size), 0);
    return printed("http://127.0.0.1:%u/wake", ntohs(address.sin_port));
}

static void service_begin(void)
{
    node_begin(printed("push_url: %s", service_open()));
}

static int begin(void **state)
{
    ends[0] = '\0';
    response = "so.";
    obsolete = unknown = "";
    recheck_count = 0;
    runner.socket = service = -1;
    return world_begin(state);
}

static int end(void **state)
{
    if (service >= 0) {
        close(service);
    }
    const struct node *last = held.nodes[0];
    assert_true(last == NULL || !list_is_empty(&last->pusher.lines) || last->pusher.count == 0);
    const int failed = world_end(state);
    if (runner.socket >= 0) {
        runner_stop(&runner);
    }
    return failed;
}

static struct push_target target_of(char message, const char *token)
{
    return (struct push_target){.conversation = {{0xc0}},
                                .message = {{(uint8_t)message}},
                                .user = slice_of_text("bob"),
                                .device = slice_of_text("phone"),
                                .token = slice_of_text(token)};
}

/* Each in a conversation of its own, so that none stands for another. */
static void lines_add(char message, unsigned count)
{
    static uint32_t conversation;
    struct push_target target = target_of(message, "t");
    for (unsigned i = 0; i < count; i++) {
        bytes_put_u32_be(target.conversation.bytes + 8, ++conversation);
        pusher_add(node, &target);
    }
}

static void end_add(char message)
{
    const struct push_target target = target_of(message, "");
    pusher_add(node, &target);
}

/* Replaces the status of a request that has the token "bad". */
static int bad_status;

static bool is_readable(int fd)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) > 0;
}

/* Answers the next request, which stays in `request`. Returns how many lines it had. */
static unsigned serve_on(int asker, int status)
{
    const char *body = NULL;
    size_t used = 0;
    while (body == NULL ||
           strlen(body + 4) < strtoul(strstr(request, "Content-Length: ") + 16, NULL, 10)) {
        const ssize_t size = read(asker, request + used, sizeof request - 1 - used);
        assert_true(size > 0);
        request[used += (size_t)size] = '\0';
        body = strstr(request, "\r\n\r\n");
    }
    status = strstr(body, "\"bad\"") != NULL ? bad_status : status;
    dprintf(asker, "HTTP/1.1 %d So\r\n%sContent-Length: %zu\r\n\r\n%s", status,
            status == 429 ? "Retry-After: 30\r\n" : "", strlen(response), response);
    unsigned lines = 0;
    for (body += 4; (body = strchr(body, '\n')) != NULL; body++) {
        lines++;
    }
    return lines;
}

static unsigned serve(int status)
{
    UNTIL(is_readable(service));
    const int asker = accept(service, NULL, NULL);
    const unsigned lines = serve_on(asker, status);
    close(asker);
    return lines;
}

static bool is_handing(void)
{
    return node->pusher.handing > 0;
}

static void assert_hands_after(uint64_t ms)
{
    held_leap(ms - 1);
    assert_false(is_handing());
    held_leap(1);
    assert_true(is_handing());
}

static void lines_gather_and_are_posted_together(void **state)
{
    (void)state;
    service_begin();
    struct push_target urgent = target_of('a', "to\"ken"), dropped = urgent;
    urgent.is_urgent = true;
    urgent.conversation_name = slice_of_text("club");
    urgent.sender = slice_of_text("ann");
    urgent.badge = 3;
    urgent.badge_ms = 6;
    urgent.registered = hlc_of_unix_ms(5) + 1;
    id_keyspace_set(&dropped.conversation, 9);
    pusher_add(node, &urgent);
    held_leap(10);
    lines_add('b', 1);
    end_add('a');
    assert_hands_after(PUSHER_GATHER_MS - 10);
    lines_add('b', 1);
    end_add('b');
    held_leap(PUSHER_GATHER_MS);
    assert_string_equal(ends, "");
    assert_int_equal(serve(299), 2);
    assert_like(request, "POST /wake HTTP/1.1\r\n*Content-Type: application/x-ndjson\r\n*\r\n\r\n"
                         "{\"keyspace\":\"chat\",\"user\":\"bob\",\"device\":\"phone\","
                         "\"token\":\"to\\\\\"ken\",\"priority\":\"high\","
                         "\"conversation\":\"c0000000-0000-0000-0000-000000000000\","
                         "\"message\":\"61000000-0000-0000-0000-000000000000\","
                         "\"conversation_name\":\"club\",\"sender\":\"ann\",\"badge\":3,"
                         "\"registered_ms\":5,\"badge_ms\":6}\n"
                         "{*\"priority\":\"normal\",*\"message\":\"62*}\n");
    assert_int_equal(serve(200), 1);
    UNTIL(strcmp(ends, "a+b+") == 0);

    pusher_add(node, &dropped); /* of a keyspace that is there no more */
    end_add('c');
    held_leap(PUSHER_GATHER_MS);
    assert_string_equal(ends, "a+b+c+");
    assert_int_equal(logged("WARN*"), 0);
}

static void what_is_not_taken_comes_again_ever_later_and_is_told_once(void **state)
{
    (void)state;
    static const uint64_t waits_s[] = {1, 2, 4, 8, 16, 32, 60, 60};
    service_begin();
    for (unsigned round = 0; round < 2; round++) {
        lines_add('a', 3);
        end_add('a');
        assert_hands_after(PUSHER_GATHER_MS);
        for (size_t i = 0; i < (round == 0 ? LENGTH_OF(waits_s) : 1); i++) {
            assert_int_equal(serve(i == 0 ? 503 : 299 + (int)i), 3);
            UNTIL(!is_handing());
            assert_hands_after(1000 * waits_s[i]);
        }
        assert_int_equal(serve(200), 3);
        UNTIL(!is_handing());
        assert_int_equal(logged(" 3 notifications were not accepted by push_url: it answered with "
                                "HTTP status 503. *"),
                         round + 1);
        assert_int_equal(logged("push: *"), round + 1);
    }
    assert_string_equal(ends, "a+a+");
    assert_int_equal(node->counters.pushes_failed, LENGTH_OF(waits_s) + 1);
}

static void a_line_names_its_keyspace_and_the_id_that_clients_know(void **state)
{
    (void)state;
    struct push_target target = target_of('a', "t");
    service_begin();
    node = keyspace_add();
    id_keyspace_set(&target.conversation, 1);
    pusher_add(node, &target);
    assert_int_equal(serve(200), 1);
    assert_like(request, "*{\"keyspace\":\"other\",*:\"c0000000-0000-0000-0000-000000000000\",*");
}

static void without_memory_for_a_call_the_lines_wait_a_minute(void **state)
{
    (void)state;
    service_begin();
    for (unsigned is_begun = 0; is_begun < 2; is_begun++) {
        lines_add('a', 1);
        fault_set("open_memstream", 1, is_begun ? FAULT_SHORT : ENOMEM);
        held_leap(PUSHER_GATHER_MS);
        assert_null(node->pusher.call.body); /* the node's end frees it */
        assert_hands_after(PUSHER_WAIT_MAX_MS);
        assert_int_equal(serve(200), 1);
        UNTIL(!is_handing());
    }
}

static void what_the_service_says_does_not_reach_standard_output(void **state)
{
    (void)state;
    service_begin();
    lines_add('a', 1);
    fflush(stdout);
    const int saved = dup(STDOUT_FILENO), out = open(at("out"), O_WRONLY | O_CREAT, 0600);
    dup2(out, STDOUT_FILENO);
    serve(200);
    UNTIL(!is_handing());
    fflush(stdout);
    dup2(saved, STDOUT_FILENO);
    close(saved);
    close(out);
    assert_string_equal(file_text("out"), "");
}

static void only_http_is_spoken(void **state)
{
    (void)state;
    file_put("file", "");
    node_begin(printed("push_url: file://%s", at("file")));
    lines_add('a', 1);
    held_leap(PUSHER_GATHER_MS);
    UNTIL(logged("not accepted by push_url: Unsupported protocol*") == 1);
    assert_int_equal(curl_timeout_ms, PUSHER_TIMEOUT_MS);
    assert_true(curl_is_without_signals && curl_others == 0);
    stop(0);
    config_of(0)->push_url = "https://127.0.0.1:0/"; /* nobody can be there */
    node = start(0);
    lines_add('a', 1);
    UNTIL(logged("not accepted by push_url: *") == 2);
    assert_int_equal(logged("Unsupported protocol*"), 1);
}

static void a_message_whose_lines_found_no_room_is_not_done(void **state)
{
    (void)state;
    service_begin();
    lines_add('a', PUSHER_LINES_MAX - 1);
    end_add('a');
    lines_add('b', 1);
    end_add('b');
    lines_add('c', 1);
    lines_add('d', 2 * PUSHER_CUT_MAX); /* a large group's, between those of others */
    lines_add('e', 1);

    for (unsigned i = 0; i < PUSHER_CUT_MAX; i++) {
        lines_add(PASSING, 1);
        end_add(PASSING);
    }
    end_add('c');
    end_add('d');
    end_add('d');
    end_add('e');
    held_leap(PUSHER_GATHER_MS);
    unsigned lines = 0;
    for (unsigned left = PUSHER_LINES_MAX; left > 0; left -= lines) {
        lines = serve(200);
        assert_int_equal(lines, left < PUSHER_BATCH_LINES ? left : PUSHER_BATCH_LINES);
    }
    UNTIL(!is_handing());
    lines_add('f', 1);
    end_add('f');
    assert_int_equal(serve(200), 1);
    UNTIL(!is_handing());
    assert_string_equal(ends, "a+b+c-d-d+e-f+");
}

/* Messages a, b and c have 20 good lines, and b has a bad one. Serves until the good ones are in.
 */
static void serve_around_bad_line(int status)
{
    struct push_target bad = target_of('b', "bad");
    bad.conversation.bytes[ID_BYTES - 1] = BAD_CONVERSATION;
    unsigned accepted = 0;
    bad_status = status;
    service_begin();
    held.is_still = true;
    lines_add('a', 6);
    end_add('a');
    pusher_add(node, &bad);
    lines_add('b', 1);
    end_add('b');
    lines_add('c', 13);
    end_add('c');
    for (unsigned calls = 0; accepted < 20; calls++) {
        assert_true(calls < 12);
        while (poll(&(struct pollfd){.fd = service, .events = POLLIN}, 1, 1) == 0) {
            held_leap(is_handing() ? 0 : PUSHER_GATHER_MS);
        }
        const unsigned lines = serve(200);
        accepted += strstr(request, "\"bad\"") == NULL ? lines : 0;
    }
    UNTIL(!is_handing());
    assert_int_equal(accepted, 20);
}

static void a_rejected_line_is_dropped_and_holds_up_nobody(void **state)
{
    (void)state;
    serve_around_bad_line(400);
    assert_string_equal(ends, "a+b+c+");
    assert_true(node->counters.pushes_rejected == 1 && node->counters.pushes_failed == 0);
    assert_int_equal(logged("dropped a notification for message 62*status 400*"), 1);
}

static void a_line_that_crashes_the_service_is_retried_alone_for_an_hour(void **state)
{
    (void)state;
    serve_around_bad_line(500);
    for (unsigned i = 0; i < PUSHER_HELD_TRIES; i++) {
        assert_string_equal(ends, "a+c+");
        held_leap(PUSHER_WAIT_MAX_MS);
        assert_int_equal(serve(200), 1);
        UNTIL(!is_handing());
    }
    assert_string_equal(ends, "a+c+b+");
    assert_int_equal(node->counters.pushes_rejected, 1);
}

static void retry_after_is_obeyed(void **state)
{
    (void)state;
    service_begin();
    held.is_still = true;
    lines_add('a', 2);
    assert_hands_after(PUSHER_GATHER_MS);
    serve(429);
    UNTIL(!is_handing());
    assert_hands_after(30000);
    assert_int_equal(serve(200), 2);
}

static void only_positions_in_an_accepted_batch_are_unregistered(void **state)
{
    (void)state;
    static char too_long[20000];
    snprintf(too_long, sizeof too_long, "{\"unregistered\": [0]%19000s}", "");
    const struct {
        int status;
        const char *response, *ends;
    } cases[] = {{200, "{\"unregistered\": [2, 1, 2]}", "(1)(2)a+b+c+"},
                 {200, "{\"unregistered\": [-1, 3, 1000, \"0\", 0.0, null, [0]]}", "a+b+c+"},
                 {200, "{\"unregistered\": 0}", "a+b+c+"},
                 {200, "[0]", "a+b+c+"},
                 {200, too_long, "a+b+c+"},
                 {503, "{\"unregistered\": [0]}", ""}};
    service_begin();
    held.is_still = true;
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        ends[0] = '\0';
        for (unsigned line = 0; line < 3; line++) {
            struct push_target target = target_of((char)('a' + line), "t");
            target.registered = line;
            pusher_add(node, &target);
            end_add((char)('a' + line));
        }
        assert_hands_after(PUSHER_GATHER_MS);
        response = cases[i].response;
        assert_int_equal(serve(cases[i].status), 3);
        UNTIL(!is_handing());
        assert_string_equal(ends, cases[i].ends);
    }
    assert_int_equal(node->counters.push_tokens_unregistered, 2);
}

static void batches_share_a_connection_until_the_service_closes_it(void **state)
{
    (void)state;
    service_begin();
    lines_add('a', 1);
    UNTIL(is_readable(service));
    const int asker = accept(service, NULL, NULL);
    assert_int_equal(serve_on(asker, 200), 1);
    lines_add('a', 2);
    UNTIL(is_readable(asker));
    assert_int_equal(serve_on(asker, 200), 2);
    close(asker);
    lines_add('a', 3);
    end_add('a');
    assert_int_equal(serve(200), 3);
    UNTIL(strcmp(ends, "a+") == 0);
    assert_int_equal(node->counters.pushes_failed, 0);
}

static void the_json_format_is_one_object(void **state)
{
    (void)state;
    node_begin(printed("push_url: %s\npush_format: json", service_open()));
    end_add('a'); /* without lines there is no request */
    UNTIL(strcmp(ends, "a+") == 0);
    lines_add('b', 2);
    serve(200);
    assert_like(request, "*Content-Type: application/json\r\n*\r\n\r\n"
                         "{\"notifications\":\\[{\"keyspace\"*},{\"keyspace\"*}]}");
}

static void signed_lines_that_fail_verification_together_are_sent_alone_and_not_dropped(
    void **state)
{
    (void)state;
    node_begin(printed("push_url: %s\npush_secret: whsec_%032d", service_open(), 0));
    lines_add('a', 2);
    end_add('a');
    assert_int_equal(serve(401), 2);
    assert_int_equal(serve(401), 1);
    UNTIL(node->counters.pushes_failed == 1);
    held_leap(1000);
    assert_int_equal(serve(403), 2);
    assert_int_equal(serve(200), 1);
    assert_int_equal(serve(200), 1);
    UNTIL(strcmp(ends, "a+") == 0);
    assert_int_equal(node->counters.pushes_rejected, 0);
}

/* ---- a backlog ---- */

/* A message for each letter, all in one conversation. */
static void chat_add(const char *letters)
{
    for (; *letters != '\0'; letters++) {
        const struct push_target target = target_of(*letters, "t");
        pusher_add(node, &target);
        end_add(*letters);
    }
}

static void outage_begin(void)
{
    assert_hands_after(PUSHER_GATHER_MS);
    serve(503);
    UNTIL(!is_handing());
    assert_int_equal(recheck_count, 0);
}

static void of_a_backlog_only_the_newest_that_is_still_due_leaves(void **state)
{
    (void)state;
    service_begin();
    held.is_still = true;
    chat_add("bad");
    lines_add('x', 1);
    end_add('x');
    chat_add("ec");
    outage_begin();
    obsolete = "e";
    assert_hands_after(1000);
    assert_int_equal(serve(503), 2);
    assert_like(request, "*\"message\":\"64*\"badge\":7*\n*\"message\":\"78*");
    UNTIL(!is_handing());
    assert_string_equal(ends, "");

    obsolete = "dx"; /* what was covered in a failed call is not lost */
    assert_hands_after(2000);
    assert_int_equal(serve(200), 1);
    assert_like(request, "*\"message\":\"63*");
    UNTIL(strcmp(ends, "b+a+d+x+e+c+") == 0);
    assert_int_equal(recheck_count, 6);
    assert_true(node->counters.pushes_obsolete == 3 && node->counters.pushes_collapsed == 2);
}

static void a_line_that_cannot_be_rechecked_goes_back_and_holds_up_nobody(void **state)
{
    (void)state;
    service_begin();
    held.is_still = true;
    chat_add("ab");
    lines_add('c', 1); /* the core has not finished this message */
    lines_add('d', 1);
    end_add('d');
    outage_begin();
    unknown = "bc";
    assert_hands_after(1000);
    assert_int_equal(serve(200), 1);
    UNTIL(!is_handing());
    end_add('c');
    held_leap(PUSHER_GATHER_MS);
    assert_string_equal(ends, "a+b-d+c-");
}

static void a_long_backlog_is_rechecked_one_call_at_a_time(void **state)
{
    (void)state;
    service_begin();
    held.is_still = true;
    lines_add('a', 3 * PUSHER_BATCH_LINES);
    outage_begin();
    for (unsigned call = 1; call <= 3; call++) {
        while (!is_handing()) {
            held_leap(10);
        }
        assert_int_equal(recheck_count, call * PUSHER_BATCH_LINES);
        held_leap(5000); /* a slow service */
        assert_int_equal(serve(200), PUSHER_BATCH_LINES);
        UNTIL(!is_handing() || node->pusher.accepted == call);
    }
}

static void lines_of_old_messages_collapse_without_a_failure(void **state)
{
    (void)state;
    service_begin();
    for (char letter = 'a'; letter <= 'c'; letter++) {
        struct push_target target = target_of(letter, "t");
        target.badge_ms = message_id_unix_ms(&target.message) + 60000;
        pusher_add(node, &target);
    }
    assert_int_equal(serve(200), 1);
    assert_like(request, "*\"message\":\"63*");
}

/* ---- a program ---- */

static void a_program_that_fails_is_told_by_how_it_ended(void **state)
{
    (void)state;
    command_begin("cat >given; . ./ending");
    held.is_still = true;
    static const char *const endings[][2] = {
        {"exit 3", "it exited with code 3"},
        {"kill -9 $$", "it was killed by signal 9"},
        {"touch waits; exec sleep 600", "it did not finish within 30 s"}};
    for (size_t i = 0; i < LENGTH_OF(endings); i++) {
        file_put("ending", endings[i][0]);
        lines_add('a', 1);
        end_add('a');
        assert_hands_after(PUSHER_GATHER_MS);
        UNTIL(!is_handing() || is_there("waits"));
        if (is_handing()) {
            held_leap(PUSHER_TIMEOUT_MS - 1);
            assert_string_equal(node->pusher.call.problem, "");
            held_leap(1);
            UNTIL(!is_handing());
        }
        assert_int_equal(logged(printed("not accepted by push_command: %s. *", endings[i][1])), 1);
        file_put("ending", "exit 0");
        unlink(at("given"));
        assert_hands_after(1000);
        UNTIL(!is_handing());
        assert_like(file_text("given"), "{*\"message\":\"61*}\n");
        assert_int_equal(strlen(ends), 2 * (i + 1));
        assert_false(uv_is_active((uv_handle_t *)&node->pusher.patience));
    }
    assert_int_equal(node->counters.pushes_failed, LENGTH_OF(endings));
}

static void a_program_is_given_more_than_a_pipe_holds_and_need_not_read_it(void **state)
{
    (void)state;
    command_begin(". ./doing");
    held.is_still = true;
    const size_t open_before = files_open();
    for (unsigned reads = 0; reads < 2; reads++) {
        file_put("doing", reads ? "wc -l >given" : "cat /proc/self/fdinfo/0 >input");
        lines_add('a', PUSHER_BATCH_LINES - 1);
        end_add('a');
        assert_hands_after(PUSHER_GATHER_MS);
        UNTIL(!is_handing());
    }
    assert_string_equal(ends, "a+a+");
    assert_int_equal(atoi(file_text("given")), PUSHER_BATCH_LINES - 1);
    assert_true(files_open() <= open_before);
    assert_false(strtol(strstr(file_text("input"), "flags:") + 6, NULL, 8) & O_NONBLOCK);
}

static void a_runner_that_has_gone_is_told(void **state)
{
    (void)state;
    command_begin("kill -9 $PPID");
    lines_add('a', 1);
    held_leap(PUSHER_GATHER_MS);
    UNTIL(logged("push_command: its helper process has exited: restart the node*") == 1);
    const size_t open_before = files_open();
    held_leap(1000);
    UNTIL(node->counters.pushes_failed == 2);
    assert_true(files_open() <= open_before);
    assert_like(node->pusher.call.problem, "it cannot be started: Broken pipe");
}

static void a_program_does_not_keep_the_node_from_ending(void **state)
{
    (void)state;
    command_begin("touch waits; exec sleep 600");
    lines_add('a', 1);
    end_add('a');
    held_leap(PUSHER_GATHER_MS);
    UNTIL(is_there("waits"));
    stop(0);
    assert_string_equal(ends, "");
    assert_int_equal(logged("push: *"), 0);
    int status;
    UNTIL(runner_look(&runner, &status) == RUNNER_ENDED);
}

static void a_node_ends_whether_or_not_a_call_is_under_way(void **state)
{
    (void)state;
    static char url[64];
    command_begin("true");
    stop(0);
    config_of(0)->push_command = "";
    config_of(0)->push_url = strcpy(url, service_open());
    node = start(0);
    lines_add('a', 1);
    assert_hands_after(PUSHER_GATHER_MS);
    node->end(node);
    assert_int_equal(serve(200), 1);
    stop(0);
}

static void a_message_for_whose_line_there_is_no_memory_is_not_done(void **state)
{
    (void)state;
    service_begin();
    fault_set("malloc", 1, ENOMEM);
    lines_add('a', 1);
    end_add('a');
    fault_set("malloc", 1, ENOMEM);
    end_add('b');
    end_add('b'); /* the core has come to it again */
    held_leap(PUSHER_GATHER_MS);
    assert_string_equal(ends, "a-b+");
}

static void a_line_that_comes_meanwhile_does_not_shorten_the_wait_and_goes_with_the_others(
    void **state)
{
    (void)state;
    service_begin();
    held.is_still = true;
    lines_add('a', 1);
    assert_hands_after(PUSHER_GATHER_MS);
    assert_int_equal(serve(500), 1);
    UNTIL(!is_handing());
    lines_add('b', 1);
    assert_hands_after(1000);
    lines_add('c', 1);
    assert_int_equal(serve(200), 2);
    assert_int_equal(serve(200), 1); /* without a pause */
}

static void a_program_that_has_ended_is_not_waited_for_by_what_keeps_its_input_open(void **state)
{
    (void)state;
    command_begin("exec 8<&0 9<gate; read line <&9 &");
    assert_int_equal(mkfifo(at("gate"), 0600), 0);
    service = open(at("gate"), O_RDWR | O_CLOEXEC); /* until the test ends */
    held.is_still = true;
    lines_add('a', PUSHER_BATCH_LINES - 1);
    end_add('a');
    assert_hands_after(PUSHER_GATHER_MS);
    UNTIL(strcmp(ends, "a+") == 0);
}

static unsigned undone;

static void undone_count(const struct event *event)
{
    undone += event->type == EVENT_PUSHED && !event->pushed.is_done;
}

static void as_many_messages_as_can_be_remembered_as_cut_are_and_then_the_newest(void **state)
{
    (void)state;
    service_begin();
    held.stepped = undone_count;
    for (unsigned more = 0; more <= 2; more += 2) {
        const char *const tokens[] = {"first", "second", ""};
        undone = 0;
        for (unsigned line = more / 2; line < 3; line++) {
            for (unsigned i = line == 2 ? more : 0; i < PUSHER_CUT_MAX + more; i++) {
                struct push_target target = target_of('a', tokens[line]);
                bytes_put_u32_be(target.message.bytes + 12, line == 0 ? PUSHER_CUT_MAX - 1 - i : i);
                id_keyspace_set(&target.conversation, 9); /* no line is made for it */
                pusher_add(node, &target);
            }
        }
        UNTIL(list_is_empty(&node->pusher.lines));
        assert_int_equal(undone, PUSHER_CUT_MAX);
    }
}

static void after_half_an_hour_of_failures_the_wait_is_still_a_minute(void **state)
{
    (void)state;
    service_begin();
    held.is_still = true;
    node->pusher.failures = 29;
    lines_add('a', 1);
    assert_hands_after(PUSHER_GATHER_MS);
    assert_int_equal(serve(500), 1);
    UNTIL(!is_handing());
    assert_hands_after(PUSHER_WAIT_MAX_MS);
    assert_int_equal(serve(200), 1);
}

static void a_program_that_does_not_read_its_many_lines_does_not_keep_the_node_either(void **state)
{
    (void)state;
    command_begin("exec 8<&0 9<gate; setsid sh -c 'touch waits; read line <&9' & wait");
    assert_int_equal(mkfifo(at("gate"), 0600), 0);
    service = open(at("gate"), O_RDWR | O_CLOEXEC);
    lines_add('a', PUSHER_BATCH_LINES);
    UNTIL(is_there("waits"));
    stop(0);
}

#define PUSH_TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int test_shell_node_pushes(void);
int test_shell_node_pushes(void)
{
    const struct CMUnitTest tests[] = {
        PUSH_TEST(lines_gather_and_are_posted_together),
        PUSH_TEST(what_is_not_taken_comes_again_ever_later_and_is_told_once),
        PUSH_TEST(without_memory_for_a_call_the_lines_wait_a_minute),
        PUSH_TEST(what_the_service_says_does_not_reach_standard_output),
        PUSH_TEST(a_rejected_line_is_dropped_and_holds_up_nobody),
        PUSH_TEST(a_line_that_crashes_the_service_is_retried_alone_for_an_hour),
        PUSH_TEST(retry_after_is_obeyed),
        PUSH_TEST(of_a_backlog_only_the_newest_that_is_still_due_leaves),
        PUSH_TEST(a_line_that_cannot_be_rechecked_goes_back_and_holds_up_nobody),
        PUSH_TEST(a_long_backlog_is_rechecked_one_call_at_a_time),
        PUSH_TEST(lines_of_old_messages_collapse_without_a_failure),
        PUSH_TEST(only_positions_in_an_accepted_batch_are_unregistered),
        PUSH_TEST(batches_share_a_connection_until_the_service_closes_it),
        PUSH_TEST(the_json_format_is_one_object),
        PUSH_TEST(signed_lines_that_fail_verification_together_are_sent_alone_and_not_dropped),
        PUSH_TEST(only_http_is_spoken),
        PUSH_TEST(a_line_names_its_keyspace_and_the_id_that_clients_know),
        PUSH_TEST(a_node_ends_whether_or_not_a_call_is_under_way),
        PUSH_TEST(a_message_whose_lines_found_no_room_is_not_done),
        PUSH_TEST(a_program_that_fails_is_told_by_how_it_ended),
        PUSH_TEST(a_program_is_given_more_than_a_pipe_holds_and_need_not_read_it),
        PUSH_TEST(a_runner_that_has_gone_is_told),
        PUSH_TEST(a_program_does_not_keep_the_node_from_ending),
        PUSH_TEST(a_message_for_whose_line_there_is_no_memory_is_not_done),
        PUSH_TEST(a_line_that_comes_meanwhile_does_not_shorten_the_wait_and_goes_with_the_others),
        PUSH_TEST(a_program_that_has_ended_is_not_waited_for_by_what_keeps_its_input_open),
        PUSH_TEST(as_many_messages_as_can_be_remembered_as_cut_are_and_then_the_newest),
        PUSH_TEST(after_half_an_hour_of_failures_the_wait_is_still_a_minute),
        PUSH_TEST(a_program_that_does_not_read_its_many_lines_does_not_keep_the_node_either),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
