#include "tests/unit/node/shell/stepped_cluster.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <semaphore.h>
#include <sys/syscall.h>

#include "node/shell/maintenance/resuming.h"
#include "tests/unit/support/directory.h"
#include "tests/unit/support/shell_sealed.h"

#define NS_A_MS UINT64_C(1000000)
/* A machine that has been up for more milliseconds than 32 bits hold. */
#define START_MS UINT64_C(5000000000)

struct stepped stepped;

static _Atomic uint64_t now_ms = START_MS;
static struct random chance;
static uint64_t wall_base_ms;
static _Thread_local bool is_stepper;
static struct stepped_node *acting;   /* whose code runs */
static struct stepped_node *starting; /* within node_create */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static sem_t gate;
static int echo;
static _Atomic unsigned standing;
static _Atomic bool is_over;

/* ---- nodes ---- */

static void line_keep(struct log *log, const char *line, size_t size)
{
    struct stepped_node *one = container_of(log, struct stepped_node, log);
    pthread_mutex_lock(&lock);
    one->lines = realloc(one->lines, one->lines_bytes + size + 1);
    memcpy(one->lines + one->lines_bytes, line, size);
    one->lines_bytes += size;
    one->lines[one->lines_bytes] = '\0';
    pthread_mutex_unlock(&lock);
    if (getenv("COLUMBA_TEST_LOG") != NULL) {
        fprintf(stderr, "node%td %.*s", one - stepped.nodes, (int)size, line);
    }
}

unsigned logged(unsigned index, const char *words)
{
    unsigned count = 0;
    pthread_mutex_lock(&lock);
    for (const char *at = stepped.nodes[index].lines; at != NULL && (at = strstr(at, words));
         at++) {
        count++;
    }
    pthread_mutex_unlock(&lock);
    return count;
}

const char *text_of(const char *format, ...)
{
    static char texts[16][2048];
    static unsigned next;
    char *text = texts[next++ % 16];
    va_list arguments;
    va_start(arguments, format);
    assert_true((size_t)vsnprintf(text, sizeof *texts, format, arguments) < sizeof *texts);
    va_end(arguments);
    return text;
}

const char *stepped_path(unsigned index, const char *name, char out_path[STEPPED_PATH_BYTES])
{
    snprintf(out_path, STEPPED_PATH_BYTES, "%s/node%u/%s", stepped.directory, index, name);
    return out_path;
}

void stepped_file_write(const char *path, const char *text)
{
    const char *next = text_of("%s.next", path);
    FILE *file = fopen(next, "w");
    assert_true(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    assert_int_equal(rename(next, path), 0);
}

void stepped_configure(unsigned index, const char *options)
{
    static struct config_problem problem;
    struct stepped_node *one = &stepped.nodes[index];
    const char *yaml =
        text_of("cluster_name: test\nnode_name: node%u\ndata_directory: %s/node%u\n"
                "probe_interval: %ums\nreader_threads: 1\n"
                "limits: {requests: 256, operations: 256, sessions: 16, connections_max: 64,"
                " outbox_entries: 256, conversations_cached: 64}\n%s\n",
                index, stepped.directory, index, stepped.probe_ms, options);
    if (sealed_is_on()) {
        const char *path = text_of("%s/node%u.identity", stepped.directory, index);
        sealed_node_make(text_of("node%u", index), path);
        yaml = text_of("%sidentity: %s\n", yaml, path);
    }
    yaml = index < stepped.listed
               ? text_of("%snodes:\n", yaml)
               : text_of("%slisten: \"%s:%u\"\nrack: r%u\n", yaml, one->host, one->port, one->rack);
    for (unsigned i = 0; i < stepped.listed && index < stepped.listed; i++) {
        const struct stepped_node *other = &stepped.nodes[i];
        yaml = text_of("%s  - {name: node%u, address: \"%s:%u\", datacenter: %s, rack: r%u}\n",
                       yaml, i, other->host, other->port, other->datacenter, other->rack);
    }
    config_clear(&one->config);
    if (config_parse(&one->config, "test", slice_of_text(yaml), &problem) != COLUMBA_OK) {
        fail_msg("%s", problem.text);
    }
    /* To the node the test's store is one that keeps what it is given. */
    one->config.engine = stepped.is_volatile ? ENGINE_MEMORY : ENGINE_ROCKSDB;
}

void stepped_configure_joining(unsigned index, unsigned contact, const char *options)
{
    const struct stepped_node *asked = &stepped.nodes[contact];
    stepped_configure(
        index, text_of("join: \"%s:%u\"\nnum_tokens: 4\n%s", asked->host, asked->port, options));
}

static void engine_stays(struct engine *engine)
{
    (void)engine;
}

static enum columba_error engine_commit(struct engine *engine, struct engine_batch *batch,
                                        bool sync)
{
    for (unsigned i = 0; i < STEPPED_NODES_MAX; i++) {
        if (stepped.nodes[i].loses_commits && stepped.nodes[i].engine == engine) {
            stepped.plain.batch_clear(batch);
        }
    }
    return stepped.plain.commit(engine, batch, sync);
}

static enum columba_error node_make(struct stepped_node *one, bool goes_on)
{
    struct stepped_node *const was_acting = acting, *const was_starting = starting;
    struct node *node = NULL;
    struct engine *const left = goes_on ? one->left : NULL;
    const struct node_options options = {.config = &one->config,
                                         .log = &one->log,
                                         .engine = stepped.is_volatile ? left : one->engine,
                                         .rebuilds = one->rebuilds,
                                         .accepts_data_loss = one->accepts_loss,
                                         .detached = &one->detached,
                                         .absences = goes_on ? &one->absences : NULL};
    if (!goes_on) {
        list_init(&one->detached);
    }
    one->rebuilds = one->accepts_loss = one->is_frozen = false;
    acting = starting = one;
    const enum columba_error error = node_create(&options, &node, one->problem);
    one->node = node;
    if (node != NULL) {
        resuming_start(node);
    }
    acting = was_acting;
    starting = was_starting;
    return error;
}

static void administrator_close(struct stepped_node *one)
{
    if (one->administrator.bytes != NULL) {
        shell_client_close(&one->administrator);
        one->administrator.bytes = NULL;
    }
}

static void node_end(struct stepped_node *one, bool goes_on)
{
    struct node *node = one->node;
    one->node = NULL;
    const bool is_last = node != NULL && !goes_on;
    node_destroy(node);
    if (is_last) {
        carryover_discard(&one->detached);
    }
}

static void node_ended(struct stepped_node *one)
{
    const bool goes_on = node_goes_on(one->node);
    keeper_absences_get(&one->node->ring.keeper, node_now_ms(one->node), &one->absences);
    one->left = node_engine_leave(one->node);
    node_end(one, goes_on);
    if (goes_on && node_make(one, true) != COLUMBA_OK) {
        fail_msg("%s", one->problem);
    }
}

/* ---- time ---- */

int __real_uv_run(uv_loop_t *loop, uv_run_mode mode);

/* A kernel that is short of time delivers on loopback after the sender's call has returned, but in
 * order: when a datagram to oneself is back, so is what was sent before. */
static void loopback_flush(void)
{
    char byte = 0;
    assert_true(write(echo, &byte, 1) == 1 && read(echo, &byte, 1) == 1);
}

static void echo_open(void)
{
    struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof own;
    echo = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_true(bind(echo, (struct sockaddr *)&own, size) == 0 &&
                getsockname(echo, (struct sockaddr *)&own, &size) == 0 &&
                connect(echo, (struct sockaddr *)&own, size) == 0);
}

/* A SYN that meets what is left of an earlier connection is sent again by the kernel's clock. */
static unsigned calls_under_way(const struct node *node)
{
    unsigned count = 0;
    for (unsigned i = 0; node->peers != NULL && i < node->topology->node_count; i++) {
        for (unsigned k = 0; i != node->self && k < STEPPED_NODES_MAX; k++) {
            const struct stepped_node *called = &stepped.nodes[k];
            count += node->peers[i].state == PEER_CONNECTING &&
                     node_address(node, (uint16_t)i)->port == called->port;
        }
    }
    return count;
}

/* Turns the loops that have something to do. False: none has, nor will before *out_due_ms. */
static bool turn_those_ready(uint64_t *out_due_ms)
{
    struct pollfd loops[STEPPED_NODES_MAX];
    struct stepped_node *const was_acting = acting;
    unsigned at_work = 0;
    bool has_turned = false;
    *out_due_ms = UINT64_MAX;
    for (unsigned i = 0; i < STEPPED_NODES_MAX; i++) {
        struct node *node = stepped.nodes[i].is_frozen ? NULL : stepped.nodes[i].node;
        loops[i] = (struct pollfd){node == NULL ? -1 : uv_backend_fd(&node->loop), POLLIN, 0};
    }
    poll(loops, STEPPED_NODES_MAX, 0);
    for (unsigned i = 0; i < STEPPED_NODES_MAX; i++) {
        struct node *node = stepped.nodes[i].node;
        if (loops[i].fd < 0) {
            continue;
        }
        uv_update_time(&node->loop);
        const int wait_ms = uv_backend_timeout(&node->loop);
        if (wait_ms == 0 || loops[i].revents != 0) {
            has_turned = true;
            acting = &stepped.nodes[i];
            if (__real_uv_run(&node->loop, UV_RUN_NOWAIT) == 0 && acting != starting) {
                node_ended(acting);
            }
            acting = was_acting;
            continue;
        }
        if (wait_ms > 0 && now_ms + (uint64_t)wait_ms < *out_due_ms) {
            *out_due_ms = now_ms + (uint64_t)wait_ms;
        }
        at_work += node->mode == NODE_STOPPING ? 0 : node->committer.is_busy + node->intake.reads;
        at_work += node->mode == NODE_STOPPING ? 0 : calls_under_way(node);
        at_work += node->progress.is_writing;
        list_for_each(job, &node->jobs)
        {
            at_work++;
        }
    }
    if (!has_turned && at_work > standing) {
        poll(loops, STEPPED_NODES_MAX, 1);
        return true;
    }
    return has_turned;
}

static bool turn_all(uint64_t *out_due_ms)
{
    if (turn_those_ready(out_due_ms)) {
        return true;
    }
    loopback_flush();
    return turn_those_ready(out_due_ms);
}

/* Until all is done that can be done now; returns when there is more. */
static uint64_t settle(void)
{
    uint64_t due_ms;
    while (turn_all(&due_ms)) {
    }
    return due_ms;
}

/* Timers that are nearly due together fire together. */
static void advance(uint64_t due_ms, uint64_t until_ms)
{
    due_ms = due_ms < until_ms ? (due_ms + 9) / 10 * 10 : until_ms;
    now_ms = due_ms < until_ms ? due_ms : until_ms;
}

void stepped_pass(uint64_t ms)
{
    const uint64_t until_ms = now_ms + ms;
    for (uint64_t due_ms = settle(); now_ms < until_ms; due_ms = settle()) {
        advance(due_ms, until_ms);
    }
}

uint64_t stepped_now_ms(void)
{
    return now_ms;
}

void stepped_wall_set(uint64_t unix_ms)
{
    wall_base_ms = unix_ms - now_ms;
}

void stepped_stand(void)
{
    pthread_mutex_lock(&lock);
    const bool stands = !is_over;
    standing += stands;
    pthread_mutex_unlock(&lock);
    while (stands && sem_wait(&gate) != 0) {
    }
}

static void gate_open(void)
{
    pthread_mutex_lock(&lock);
    for (; standing > 0; standing--) {
        sem_post(&gate);
    }
    pthread_mutex_unlock(&lock);
}

void stepped_release(void)
{
    settle();
    gate_open();
    settle();
}

/* ---- what stands in for the system ---- */

/* By its own name: libuv's timers go by it, too. */
__attribute__((visibility("default"))) int clock_gettime(clockid_t clock, struct timespec *out_time)
{
    const bool is_wall = clock == CLOCK_REALTIME;
    const bool is_monotonic =
        clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE || clock == CLOCK_BOOTTIME;
    if (!is_stepper || (!is_wall && !is_monotonic)) {
        return (int)syscall(SYS_clock_gettime, clock, out_time);
    }
    const uint64_t ahead_ms = acting == NULL ? 0 : (uint64_t)acting->ahead_ms;
    const uint64_t ms = now_ms + (is_wall ? wall_base_ms + ahead_ms : 0);
    *out_time = (struct timespec){(time_t)(ms / 1000), (long)(ms % 1000 * NS_A_MS)};
    return 0;
}

#define WRAPPED(type, name, ...)                                                                   \
    type __real_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

WRAPPED(uint64_t, uv_hrtime, void)
{
    return now_ms * NS_A_MS;
}

/* A node that starts asks the others about its directory, one turn at a time. */
int __wrap_uv_run(uv_loop_t *loop, uv_run_mode mode);
int __wrap_uv_run(uv_loop_t *loop, uv_run_mode mode)
{
    uint64_t due_ms;
    if (mode != UV_RUN_ONCE) {
        return __real_uv_run(loop, mode);
    }
    starting->node = container_of(loop, struct node, loop);
    if (!turn_all(&due_ms)) {
        advance(due_ms, now_ms + 1000);
    }
    return 1;
}

/* 0: it would block for ever, as no node may. */
static uint64_t patience_ms(int socket, int option)
{
    struct timeval patience = {0};
    getsockopt(socket, SOL_SOCKET, option, &patience, &(socklen_t){sizeof patience});
    return (uint64_t)patience.tv_sec * 1000;
}

static size_t piece_of(size_t size)
{
    const bool is_cut = is_stepper && acting != NULL && stepped.piece_bytes != 0;
    return is_cut && size > stepped.piece_bytes ? stepped.piece_bytes : size;
}

WRAPPED(ssize_t, send, int socket, const void *bytes, size_t size, int flags)
{
    const int yes = 1; /* else the system would wait, by its own clock */
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    assert_true(!is_stepper || acting == NULL || patience_ms(socket, SO_SNDTIMEO) != 0);
    assert_true(!is_stepper || acting == NULL || (flags & MSG_NOSIGNAL) != 0);
    return __real_send(socket, bytes, piece_of(size), flags);
}

WRAPPED(ssize_t, recv, int socket, void *out, size_t size, int flags)
{
    struct pollfd awaited = {socket, POLLIN, 0};
    const uint64_t until_ms = now_ms + patience_ms(socket, SO_RCVTIMEO);
    assert_true(until_ms > now_ms || (flags & MSG_DONTWAIT) != 0);
    while ((flags & MSG_DONTWAIT) == 0 && poll(&awaited, 1, 0) == 0) {
        if (stepped.meanwhile != NULL) {
            stepped.meanwhile();
        }
        const uint64_t due_ms = settle();
        if (now_ms == until_ms) {

            errno = EAGAIN;
            return -1;
        }
        if (poll(&awaited, 1, 0) == 0) {
            advance(due_ms, until_ms);
        }
    }
    return __real_recv(socket, out, piece_of(size), flags);
}

WRAPPED(ssize_t, __recv_chk, int socket, void *out, size_t size, size_t room, int flags)
{
    assert_true(size <= room);
    return __wrap_recv(socket, out, size, flags);
}

WRAPPED(int, nanosleep, const struct timespec *time, struct timespec *out_left)
{
    const uint64_t ms = (uint64_t)time->tv_sec * 1000 + (uint64_t)time->tv_nsec / NS_A_MS;
    (void)out_left;
    if (!is_stepper) {
        stepped.slept_ms += ms;
    } else if (acting != NULL &&
               acting->node == NULL) { /* not a busy node's rest between two turns */
        stepped_pass(ms);
    }
    return 0;
}

/* The nodes' seeds: whom they probe first, how long they pause, which tokens they get. */
WRAPPED(ssize_t, getrandom, void *out, size_t size, unsigned flags)
{
    if (!is_stepper || size != sizeof(uint64_t)) {
        return __real_getrandom(out, size, flags);
    }
    memcpy(out, &(uint64_t){random_next(&chance)}, size);
    return (ssize_t)size;
}

WRAPPED(int, fsync, int file)
{
    return file < 0 ? -1 : 0;
}

static bool allocation_fails(void)
{
    return is_stepper && acting != NULL && stepped.failing_allocation != 0 &&
           --stepped.failing_allocation == 0;
}

WRAPPED(void *, malloc, size_t size)
{
    return allocation_fails() ? NULL : __real_malloc(size);
}

WRAPPED(void *, calloc, size_t count, size_t size)
{
    return allocation_fails() ? NULL : __real_calloc(count, size);
}

WRAPPED(void, _exit, int code)
{
    if (stepped.on_exit != NULL) {
        stepped.exit_code = code;
        acting = NULL;
        longjmp(*stepped.on_exit, 1);
    }
    __real__exit(code);
}

/* ---- what stands between shell and core ---- */

/* No option makes these small, and under sanitizers to set them up is most of a test's time. */
WRAPPED(struct core *, core_create, struct memory *memory, const struct core_config *config,
        const struct topology *topology)
{
    struct core_config small = *config;
    small.recent_messages = small.versions_cached = small.log_events_max = 4096;
    return __real_core_create(memory, &small, topology);
}

WRAPPED(void, turn_event, struct node *node, const struct event *event)
{
    if (acting != NULL) { /* a core is told the time first */
        assert_int_equal(node_now_ms(node), now_ms);
    }
    if (stepped.takes == NULL || !stepped.takes(event)) {
        __real_turn_event(node, event);
    }
}

WRAPPED(void, core_counters_get, const struct core *core, struct core_counters *out_counters)
{
    __real_core_counters_get(core, out_counters);
    if (stepped.counters != NULL) {
        *out_counters = *stepped.counters;
    }
}

/* ---- starting and stopping ---- */

enum columba_error stepped_start(unsigned index)
{
    struct stepped_node *one = &stepped.nodes[index];
    assert_null(one->node);
    if (one->engine == NULL) {
        one->engine = engine_locked_open(engine_memory_open(memory_system()));
        assert_non_null(one->engine);
        one->engine->table = &stepped.engines;
    }
    const enum columba_error error = node_make(one, false);
    settle();
    return error;
}

void stepped_cluster(unsigned count, unsigned factor, const char *options)
{
    stepped.listed = count;
    for (unsigned i = 0; i < count; i++) {
        stepped_configure(i, text_of("num_tokens: %u\nkeyspace: {replication_factor: %u}\n%s",
                                     stepped.tokens, factor, options));
        if (stepped_start(i) != COLUMBA_OK) {
            fail_msg("%s", stepped.nodes[i].problem);
        }
    }
    stepped_pass(2500); /* each has read what the nodes have agreed on */
}

void stepped_stop(unsigned index)
{
    administrator_close(&stepped.nodes[index]);
    node_stop(stepped.nodes[index].node);
    STEPPED_UNTIL(stepped.nodes[index].node == NULL)
}

void stepped_kill(unsigned index)
{
    node_end(&stepped.nodes[index], false);
    settle();
}

static void engine_end(struct stepped_node *one)
{
    if (one->engine != NULL) {
        stepped.plain.close(one->engine);
        one->engine = NULL;
    }
}

void stepped_wipe(unsigned index)
{
    char path[STEPPED_PATH_BYTES];
    engine_end(&stepped.nodes[index]);
    if (access(stepped_path(index, "", path), F_OK) == 0) {
        directory_destroy(strdup(path));
    }
}

int stepped_open(void **state)
{
    (void)state;
    struct timespec wall;
    struct engine *engine = engine_locked_open(engine_memory_open(memory_system()));
    const char *seed = getenv("COLUMBA_TEST_SEED");
    random_init(&chance, seed == NULL ? 0 : strtoull(seed, NULL, 10));
    now_ms = START_MS;
    syscall(SYS_clock_gettime, CLOCK_REALTIME, &wall);
    wall_base_ms = (uint64_t)wall.tv_sec * 1000 - now_ms;
    is_stepper = true;
    is_over = false;
    sem_init(&gate, 0, 0);
    echo_open();
    stepped = (struct stepped){.tokens = 4,
                               .probe_ms = STEPPED_PROBE_MS,
                               .directory = directory_create(),
                               .engines = *engine->table,
                               .plain = *engine->table};
    stepped.engines.close = engine_stays;
    stepped.engines.commit = engine_commit;
    stepped.plain.close(engine);
    for (unsigned i = 0; i < STEPPED_NODES_MAX; i++) {
        struct stepped_node *one = &stepped.nodes[i];
        *one = (struct stepped_node){.host = "127.0.0.1",
                                     .datacenter = "dc1",
                                     .rack = i,
                                     .port = shell_port_find(),
                                     .log = shell_log()};
        one->log.write = line_keep;
    }
    return 0;
}

int stepped_close(void **state)
{
    (void)state;
    unsigned errors = 0;
    acting = starting = NULL;
    is_over = true;
    gate_open();
    for (unsigned i = 0; i < STEPPED_NODES_MAX; i++) {
        struct stepped_node *one = &stepped.nodes[i];
        if (!stepped.has_errors && logged(i, " ERROR ") > 0) {
            print_error("node%u:%.300s\n", i, strstr(one->lines, " ERROR "));
            errors++;
        }
        administrator_close(one);
        node_end(one, false);
        engine_end(one);
        config_clear(&one->config);
        free(one->lines);
    }
    directory_destroy(stepped.directory);
    unsetenv("COLUMBA_TEST_SEALED");
    sem_destroy(&gate);
    close(echo);
    is_stepper = false;
    return errors == 0 ? 0 : -1;
}

/* ---- asking ---- */

void stepped_command_send(struct shell_client *client, const char *command)
{
    struct slice words[24];
    uint32_t count = 0;
    for (size_t size = 0; count == 0 || command[-1] != '\0'; command += size + 1) {
        size = strcspn(command, " ");
        assert_true(count < sizeof words / sizeof *words);
        words[count++] = slice_of(command, size);
    }
    const struct message message = {
        .type = MESSAGE_ADMIN,
        .admin = {.command = words[0], .arguments = words + 1, .argument_count = count - 1}};
    shell_client_send(client, &message, 7);
}

static struct message answer_receive(struct shell_client *client)
{
    struct message answer = {.type = MESSAGE_STATUS,
                             .status = {.error = ERR_DISCONNECTED, .text = slice_of_text("")}};
    if (client->bytes != NULL) {
        shell_client_receive(client, &answer, NULL);
    }
    return answer;
}

static struct message ask(unsigned index, const char *command)
{
    struct stepped_node *one = &stepped.nodes[index];
    settle();
    if (one->administrator.bytes != NULL &&
        poll(&(struct pollfd){one->administrator.socket, POLLIN, 0}, 1, 0) != 0) {
        administrator_close(one); /* the node has */
    }
    if (one->administrator.bytes == NULL && one->node != NULL && one->node->listener.is_open) {
        shell_client_connect_as(&one->administrator, one->port, ROLE_ADMINISTRATOR);
    }
    if (one->administrator.bytes != NULL) {
        stepped_command_send(&one->administrator, command);
    }
    return answer_receive(&one->administrator);
}

static void answer_check(const char *command, const struct message *answer, const char *expected)
{
    const bool is_report = answer->type == MESSAGE_ADMIN_REPLY;
    const struct slice said = is_report ? answer->admin_reply.json : answer->status.text;
    if (!answer_fits(answer, expected)) {
        fprintf(stderr, "%s\n  expected %s\n  answered %s %.*s\n", command, expected,
                is_report ? "" : error_name(answer->status.error), (int)said.size,
                (const char *)said.data);
        fail();
    }
}

void stepped_order(struct shell_client *client, unsigned index, const char *command)
{
    shell_client_connect_as(client, stepped.nodes[index].port, ROLE_ADMINISTRATOR);
    stepped_command_send(client, command);
}

void stepped_answer_is(struct shell_client *client, const char *expected)
{
    const struct message answer = answer_receive(client);
    answer_check("what was ordered", &answer, expected);
    shell_client_close(client);
}

void expect(unsigned index, const char *command, const char *expected)
{
    const struct message answer = ask(index, command);
    answer_check(command, &answer, expected);
}

void await(unsigned index, const char *command, const char *expected)
{
    const uint64_t until_ms = now_ms + 90000;
    struct message answer = ask(index, command);
    while (!answer_fits(&answer, expected) && now_ms < until_ms) {
        stepped_pass(now_ms + 80000 < until_ms ? 100 : 1000);
        answer = ask(index, command);
    }
    answer_check(command, &answer, expected);
}

void await_rest(unsigned index, unsigned version)
{
    await(index, "topology",
          text_of("{'version': %u, 'changing': false, 'waits_for': null}", version));
}

void await_version(unsigned index, unsigned version){
    STEPPED_UNTIL(stepped.nodes[index].node != NULL &&
                  stepped.nodes[index].node->topology->version == version)}

json_t *report_of(unsigned index, const char *command)
{
    const struct message answer = ask(index, command);
    const struct slice json = answer.admin_reply.json;
    answer_check(command, &answer, "{}");
    return json_loadb((const char *)json.data, json.size, 0, NULL);
}

int64_t number_in(unsigned index, const char *command, const char *path)
{
    char names[128], *rest = strcpy(names, path);
    json_t *report = report_of(index, command);
    const json_t *at = report;
    for (const char *name; (name = strsep(&rest, ".")) != NULL;) {
        at = json_is_array(at) ? json_array_get(at, strtoul(name, NULL, 10))
                               : json_object_get(at, name);
    }
    assert_true(json_is_integer(at));
    const int64_t number = json_integer_value(at);
    json_decref(report);
    return number;
}
