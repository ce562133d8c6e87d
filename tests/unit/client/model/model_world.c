#include "tests/unit/client/model/model_world.h"

#include <inttypes.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>

#include "base/random.h"
#include "node/shell/restore/restore.h"
#include "tests/unit/node/shell/stepped_cluster.h"
#include "tests/unit/support/trust_cast.h"

constexpr size_t CLIENTS_MAX = 24;
constexpr uint64_t BEGIN_UNIX_MS = 1'797'595'200'000;
/* The node's timers fire up to this late, so that idle minutes cost little. */
constexpr uint64_t STRIDE_MAX_MS = 2 * SECOND_MS;
/* Round trips without time passing. More than this is a busy loop. */
constexpr unsigned TURNS_MAX = 20'000;

struct connected {
    struct columba_client *client; /* nullptr: the slot is free */
    int timer;
    uint64_t due_ms;
};

static struct {
    struct connected clients[CLIENTS_MAX];
    int newest_timer;
    struct columba_client *dispatching;
    struct random entropy;
    uint64_t begun_ms;
    bool has_gaps;
    unsigned starts; /* of the node */
    struct {
        struct columba_client *client;
        int socket;
        uint8_t bytes[8 * UPLOAD_BYTES];
        size_t size;
    } upload;
} world;

static struct stepped_node *const only_node = &stepped.nodes[0];

/* ---- the story ---- */

double world_story_s(uint64_t unix_ms)
{
    return (double)(unix_ms - BEGIN_UNIX_MS) / (double)SECOND_MS;
}

static void line_print(const char *prefix, const char *format, va_list arguments)
{
    printf("%7.1f s  %s", (double)(world_now_ms() - world.begun_ms) / (double)SECOND_MS, prefix);
    vprintf(format, arguments);
    putchar('\n');
    fflush(stdout);
}

void story_add(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    line_print("", format, arguments);
    va_end(arguments);
}

void story_fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    line_print("FAULT: ", format, arguments);
    va_end(arguments);
    _Exit(EXIT_FAILURE);
}

/* ---- what the shared library calls in place of the system ---- */

[[gnu::visibility("default")]] int timerfd_create(clockid_t, int)
{
    world.newest_timer = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    return world.newest_timer;
}

[[gnu::visibility("default")]] int timerfd_settime(int timer, int, const struct itimerspec *when,
                                                   struct itimerspec *)
{
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        if (world.clients[i].client != nullptr && world.clients[i].timer == timer) {
            world.clients[i].due_ms = (uint64_t)when->it_value.tv_sec * SECOND_MS +
                                      (uint64_t)when->it_value.tv_nsec / 1'000'000;
        }
    }
    return 0;
}

[[gnu::visibility("default")]] ssize_t send(int socket, const void *bytes, size_t size, int flags)
{
    const bool is_delayed = world.upload.client != nullptr &&
                            world.upload.client == world.dispatching &&
                            (size >= UPLOAD_BYTES || world.upload.size > 0);
    if (!is_delayed) {
        return syscall(SYS_sendto, socket, bytes, size, flags, nullptr, 0);
    }
    COLUMBA_ASSERT(size <= sizeof world.upload.bytes - world.upload.size);
    memcpy(world.upload.bytes + world.upload.size, bytes, size);
    world.upload.size += size;
    world.upload.socket = socket;
    return (ssize_t)size;
}

static const char *entropy_name(void)
{
    return "seeded";
}

static uint32_t entropy_number(void)
{
    return (uint32_t)random_next(&world.entropy);
}

static void entropy_fill(void *const out, const size_t size)
{
    for (size_t i = 0; i < size; i++) {
        ((uint8_t *)out)[i] = (uint8_t)entropy_number();
    }
}

/* ---- time ---- */

uint64_t world_now_ms(void)
{
    return stepped_now_ms();
}

static bool is_running(const struct connected *connected)
{
    return connected->client != nullptr &&
           !(connected->client == world.upload.client && world_has_delayed_upload());
}

/* False: no client had anything to do. */
static bool clients_turn(void)
{
    struct pollfd ready[CLIENTS_MAX];
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        struct connected *connected = &world.clients[i];
        const bool runs = is_running(connected);
        if (runs && connected->due_ms <= world_now_ms()) {
            connected->due_ms = UINT64_MAX;
            eventfd_write(connected->timer, 1);
        }
        ready[i] = (struct pollfd){runs ? columba_fd(connected->client) : -1, POLLIN, 0};
    }
    const int count = poll(ready, CLIENTS_MAX, 0);
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        if (ready[i].revents != 0) {
            world.dispatching = world.clients[i].client;
            columba_dispatch(world.dispatching, 0);
            world.dispatching = nullptr;
        }
    }
    return count > 0;
}

static void settle(void)
{
    unsigned turns = 0;
    do {
        if (++turns > TURNS_MAX) {
            story_fail("a client never comes to rest");
        }
        stepped_pass(0);
    } while (clients_turn());
}

void world_pass(uint64_t duration_ms)
{
    const uint64_t end_ms = world_now_ms() + duration_ms;
    uint64_t stride_ms = 20;
    for (settle(); world_now_ms() < end_ms; settle()) {
        uint64_t next_ms = MIN(end_ms, world_now_ms() + stride_ms);
        for (size_t i = 0; i < CLIENTS_MAX; i++) {
            if (is_running(&world.clients[i])) {
                next_ms = MIN(next_ms, world.clients[i].due_ms);
            }
        }
        only_node->is_frozen = true;
        stepped_pass(next_ms - world_now_ms());
        only_node->is_frozen = false;
        stride_ms = MIN(4 * stride_ms, STRIDE_MAX_MS);
    }
}

const struct columba_error_info *world_await(struct columba_future *future)
{
    const uint64_t end_ms = world_now_ms() + 2 * MINUTE_MS;
    for (settle(); !columba_future_is_done(future); world_pass(100)) {
        if (world_now_ms() > end_ms) {
            story_fail("the call does not end");
        }
    }
    return columba_future_error(future);
}

void world_call(const char *what, struct columba_future *future)
{
    const struct columba_error_info *error = world_await(future);
    if (error->code != COLUMBA_ERROR_OK) {
        story_fail("%s fails with %s: %s", what, columba_error_name(error->code), error->text);
    }
    columba_future_destroy(future);
}

/* ---- clients ---- */

static struct connected *connected_find(const struct columba_client *client)
{
    size_t at = 0;
    while (world.clients[at].client != client) {
        at++;
        COLUMBA_ASSERT(at < CLIENTS_MAX);
    }
    return &world.clients[at];
}

struct columba_client *world_connect(const char *user)
{
    char text[IDENTITY_FILE_MAX_BYTES];
    const char *name = user != nullptr ? user : "backend";
    const struct identity cluster = trust_cluster(1); /* as in shell_sealed.c */
    const struct identity identity =
        trust_somebody(&cluster, user != nullptr ? CERTIFICATE_USER : CERTIFICATE_SERVICE, name, 0);
    identity_format(&identity, name, text);
    struct columba_options *options = columba_options_create();
    assert_int_equal(columba_options_set_identity(options, text), COLUMBA_ERROR_OK);
    assert_int_equal(
        columba_options_set_contacts(options, text_of("127.0.0.1:%u", only_node->port)),
        COLUMBA_ERROR_OK);
    struct columba_client *client = columba_client_create(options, nullptr);
    columba_options_destroy(options);
    assert_non_null(client);
    *connected_find(nullptr) = (struct connected){.client = client, .timer = world.newest_timer};
    return client;
}

void world_disconnect(struct columba_client *client)
{
    connected_find(client)->client = nullptr;
    columba_client_destroy(client);
}

void world_delay_upload(struct columba_client *client)
{
    COLUMBA_ASSERT(world.upload.client == nullptr);
    world.upload.client = client;
}

bool world_has_delayed_upload(void)
{
    return world.upload.size > 0;
}

void world_deliver_upload(void)
{
    world.upload.client = nullptr;
    if (world_has_delayed_upload()) {
        assert_int_equal(write(world.upload.socket, world.upload.bytes, world.upload.size),
                         world.upload.size);
    }
    world.upload.size = 0;
}

/* ---- the node ---- */

/* Each restored cluster backs up to a destination of its own. */
static void node_start(void)
{
    stepped_configure(0, text_of("num_tokens: 4\nkeyspace: {replication_factor: 1}\n"
                                 "memtable_size: 4MiB\nblock_cache_size: 4MiB\n"
                                 "backup_directory: %s/backups%u\n",
                                 stepped.directory, world.starts++));
    only_node->config.engine = ENGINE_ROCKSDB;
    only_node->config.sessions_max = 256;
    if (world.has_gaps) {
        only_node->config.log_retention_ms = SHORT_RETENTION_MS;
    }
    if (stepped_start(0) != COLUMBA_OK) {
        story_fail("the node does not start: %s", only_node->problem);
    }
    world_pass(3 * SECOND_MS);
}

void world_back_up(void)
{
    json_t *begun =
        report_of(0, text_of("backup make %s only 0", only_node->config.backup_directory));
    await(0, text_of("tasks show %s", json_string_value(json_object_get(begun, "task"))),
          "{'state': 'done'}");
    json_decref(begun);
}

void world_restore(void)
{
    stepped_kill(0);
    stepped_wipe(0);
    const struct restore_options options = {.config = &only_node->config,
                                            .backup = only_node->config.backup_directory,
                                            .log = &only_node->log};
    if (restore_run(&options, only_node->problem) != COLUMBA_OK) {
        story_fail("the restore fails: %s", only_node->problem);
    }
    world_pass(5 * SECOND_MS);
    node_start();
}

void world_open(uint64_t seed, const char *folder, bool has_gaps)
{
    static randombytes_implementation seeded = {
        .implementation_name = entropy_name, .random = entropy_number, .buf = entropy_fill};
    assert_true(sodium_init() >= 0);
    random_init(&world.entropy, ~seed);
    randombytes_set_implementation(&seeded);
    setenv("TMPDIR", folder, 1);
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    setenv("COLUMBA_TEST_SEED", text_of("%" PRIu64, seed), 1);
    stepped_open(nullptr);
    stepped_wall_set(BEGIN_UNIX_MS);
    world.begun_ms = world_now_ms();
    stepped.listed = 1;
    stepped.probe_ms = 1000;
    stepped.is_volatile = true; /* so that the node opens its own store, which a backup needs */
    world.has_gaps = has_gaps;
    node_start();
}

void world_close(void)
{
    for (size_t i = 0; i < CLIENTS_MAX; i++) {
        COLUMBA_ASSERT(world.clients[i].client == nullptr);
    }
    if (stepped_close(nullptr) != 0) {
        story_fail("the node has logged an error");
    }
}
