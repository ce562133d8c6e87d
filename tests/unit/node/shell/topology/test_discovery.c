/* A founder asks one other founder, whose responses are scripted, until it decides or waits. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/shell/topology/discovery.h"

/* More than a decision needs. */
#define ROUNDS_MAX 100U

struct script {
    enum columba_error error; /* the response to the HELLO; NO_NODE: there is none */
    const char *json;
    const char *join;
};

static struct script script;
static struct config config;
static unsigned connections; /* of the first round */
static unsigned rounds;
static char text[CONFIG_PROBLEM_BYTES];

__typeof__(talk_connect) __wrap_talk_connect, __real_talk_connect;
__typeof__(talk_ask) __wrap_talk_ask;
int __wrap_usleep(unsigned pause_us);

enum columba_error __wrap_talk_connect(struct talk *talk, const struct address *address)
{
    (void)address;
    connections += rounds == 0;
    talk->socket = -1;
    talk->has_said = script.error != COLUMBA_OK && script.error != ERR_NO_NODE;
    talk->answer = (struct message){.type = MESSAGE_WELCOME, .welcome = {.topology_version = 2}};
    return talk_fail(talk, script.error, "any text");
}

enum columba_error __wrap_talk_ask(struct talk *talk, const struct slice *arguments, uint32_t count,
                                   json_t **out_json)
{
    (void)talk;
    assert_true(slice_equal(arguments[count - 1], slice_of_text("--standing")));
    *out_json = json_loads(script.json, 0, NULL);
    return COLUMBA_OK;
}

/* Only an invalid `join` ends a discovery that waits. */
int __wrap_usleep(unsigned pause_us)
{
    (void)pause_us;
    rounds++;
    if (rounds == ROUNDS_MAX) {
        config.join = "[";
    }
    return 0;
}

/* Only the test's thread is interrupted, once in each kind of call. */
enum call { CALL_CONNECT = 1, CALL_SEND = 2, CALL_RECV = 4, CALL_ALL = 7 };
static _Thread_local unsigned interruptions;

static bool is_interrupted(enum call call)
{
    const bool is_due = (interruptions & call) != 0;
    interruptions &= ~(unsigned)call;
    if (is_due) {
        errno = EINTR;
    }
    return is_due;
}

int __real_connect(int socket, const struct sockaddr *to, socklen_t size);
__typeof__(__real_connect) __wrap_connect;
__typeof__(send) __wrap_send, __real_send;
__typeof__(recv) __wrap_recv, __real_recv;

/* The kernel goes on with an interrupted connection. */
int __wrap_connect(int socket, const struct sockaddr *to, socklen_t size)
{
    const int result = __real_connect(socket, to, size);
    return is_interrupted(CALL_CONNECT) ? -1 : result;
}

ssize_t __wrap_send(int socket, const void *bytes, size_t size, int flags)
{
    return is_interrupted(CALL_SEND) ? -1 : __real_send(socket, bytes, size, flags);
}

ssize_t __wrap_recv(int socket, void *bytes, size_t size, int flags)
{
    return is_interrupted(CALL_RECV) ? -1 : __real_recv(socket, bytes, size, flags);
}

static void configure(void)
{
    static struct config_node nodes[] = {
        {.name = "a", .address = {.host = "127.0.0.1", .port = 1}},
        {.name = "b", .address = {.host = "127.0.0.1", .port = 2}}};
    config = (struct config){.cluster_name = "test",
                             .node_name = "a",
                             .identity = "",
                             .revoked_path = "",
                             .join = script.join != NULL ? script.join : "",
                             .bootstrap = BOOTSTRAP_AUTO,
                             .listen_address = {.host = "127.0.0.1"},
                             .nodes = nodes,
                             .founder_count = 2};
}

static struct discovery discover(struct script given)
{
    static const struct vacancy vacancy;
    struct log log = {.level = LOG_ERROR};
    struct discovery discovery;
    script = given;
    connections = 0;
    rounds = 0;
    configure();
    const enum columba_error error =
        discovery_run(&config, &vacancy, false, &log, &discovery, text);
    assert_int_equal(error == COLUMBA_OK, discovery.action != BOOTSTRAP_WAIT);
    return discovery;
}

static void the_code_alone_says_that_a_node_is_empty(void **state)
{
    (void)state;
    assert_int_equal(discover((struct script){.error = ERR_UNAVAILABLE}).action, BOOTSTRAP_FOUND);
    assert_int_equal(discover((struct script){.error = ERR_OVERLOADED}).action, BOOTSTRAP_WAIT);
    assert_int_equal(discover((struct script){.error = ERR_NO_NODE}).action, BOOTSTRAP_WAIT);
}

static void an_empty_node_responds_as_0_4_0_expects(void **state)
{
    (void)state;
    static struct vacancy vacancy;
    struct talk talk = {.config = &config, .text = text, .timeout_s = 60};
    union address_socket bound;
    struct address address;
    configure();
    assert_int_equal(talk_open(&talk), COLUMBA_OK);
    assert_int_equal(vacancy_open(&vacancy, &config, text), COLUMBA_OK);
    assert_int_equal(getsockname(vacancy.socket, &bound.any, &(socklen_t){sizeof bound}), 0);
    assert_true(address_of_socket(&bound.any, &address));
    const enum columba_error error = __real_talk_connect(&talk, &address);
    talk_disconnect(&talk);
    talk_close(&talk);
    vacancy_close(&vacancy);
    assert_int_equal(error, 1);
    assert_true(talk.has_said);
    assert_string_equal(text, "the node has no data and belongs to no cluster yet");
}

static void an_interrupted_call_is_repeated(void **state)
{
    interruptions = CALL_ALL;
    an_empty_node_responds_as_0_4_0_expects(state);
    assert_int_equal(interruptions, 0);
}

static void the_released_standings_keep_their_meaning(void **state)
{
    (void)state;
    static const struct {
        const char *json;
        enum bootstrap_action action;
        bool is_member;
        bool is_needed;
    } golden[] = {
        {"{\"standing\":1}", BOOTSTRAP_WAIT, false, false},
        {"{\"standing\":2}", BOOTSTRAP_FOUND, false, false},
        {"{\"standing\":3}", BOOTSTRAP_WAIT, true, false},
        {"{\"standing\":4}", BOOTSTRAP_REBUILD, true, false},
        {"{\"standing\":5}", BOOTSTRAP_WAIT, true, true},
        {"{\"standing\":6}", BOOTSTRAP_JOIN, false, false},
        {"{\"standing\":7}", BOOTSTRAP_WAIT, false, false},
    };
    for (size_t i = 0; i < sizeof golden / sizeof golden[0]; i++) {
        const struct discovery discovery = discover((struct script){.json = golden[i].json});
        assert_int_equal(discovery.action, golden[i].action);
        assert_int_equal(discovery.answers.is_member, golden[i].is_member);
        assert_int_equal(discovery.answers.is_needed, golden[i].is_needed);
    }
}

static void a_founder_that_join_also_names_is_asked_once(void **state)
{
    (void)state;
    const char *join = "127.0.0.1:2,127.0.0.1:3";
    struct discovery discovery =
        discover((struct script){.json = "{\"standing\":6}", .join = join});
    assert_int_equal(connections, 2);
    assert_string_equal(discovery.contacts, ",127.0.0.1:2,127.0.0.1:3");
    discovery = discover((struct script){.error = ERR_NO_NODE, .join = join});
    assert_int_equal(connections, 2);
    assert_int_equal(discovery.action, BOOTSTRAP_WAIT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_code_alone_says_that_a_node_is_empty),
        cmocka_unit_test(an_empty_node_responds_as_0_4_0_expects),
        cmocka_unit_test(an_interrupted_call_is_repeated),
        cmocka_unit_test(the_released_standings_keep_their_meaning),
        cmocka_unit_test(a_founder_that_join_also_names_is_asked_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
