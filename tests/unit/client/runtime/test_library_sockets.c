/* What the library makes of its options, and of sockets that are slow, broken or lied to. */
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "client/runtime/resolver.h"
#include "client/runtime/socket.h"
#include "tests/unit/support/trust_cast.h"

#include "tests/unit/client/support/library_canned.h"

/* --- between the library and what it uses ----------------------------------------------------- */

struct client *__real_client_create(struct memory *memory, const struct client_config *config);
struct client *__wrap_client_create(struct memory *memory, const struct client_config *config);
void __wrap_resolver_ask(struct columba_client *whose, uint32_t number, const char *host,
                         uint16_t port);
ssize_t __real_send(int fd, const void *bytes, size_t size, int flags);
ssize_t __wrap_send(int fd, const void *bytes, size_t size, int flags);
ssize_t __real_recv(int fd, void *bytes, size_t size, int flags);
ssize_t __wrap_recv(int fd, void *bytes, size_t size, int flags);
void *__real_calloc(size_t count, size_t size);
void *__wrap_calloc(size_t count, size_t size);
char *__real_strdup(const char *text);
char *__wrap_strdup(const char *text);
int __real_sodium_init(void);
int __wrap_sodium_init(void);
void *__real_sodium_malloc(size_t size);
void *__wrap_sodium_malloc(size_t size);
void __real_free(void *block);
void __wrap_free(void *block);

static struct client_config configured;

struct client *__wrap_client_create(struct memory *memory, const struct client_config *config)
{
    /* The config's array need not outlive the call. */
    static struct client_contact contacts[CLIENT_CONTACTS_MAX];
    memcpy(contacts, config->contacts, config->contact_count * sizeof(contacts[0]));
    configured = *config;
    configured.contacts = contacts;
    return __real_client_create(memory, config);
}

/* Of every name. */
static struct addresses addresses;

void __wrap_resolver_ask(struct columba_client *whose, uint32_t number, const char *host,
                         uint16_t port)
{
    (void)host;
    (void)port;
    socket_found(whose, number, &addresses);
}

/* The test's thread has these, not the node's. */
static _Thread_local int next_send_error, next_recv_error;
static _Thread_local size_t piece_bytes = SIZE_MAX; /* a socket takes and gives so much at a time */
static _Thread_local unsigned failing_allocation;   /* counts down; 0: none */

ssize_t __wrap_send(int fd, const void *bytes, size_t size, int flags)
{
    errno = next_send_error;
    next_send_error = 0;
    return errno != 0 ? -1 : __real_send(fd, bytes, size < piece_bytes ? size : piece_bytes, flags);
}

ssize_t __wrap_recv(int fd, void *bytes, size_t size, int flags)
{
    errno = next_recv_error;
    next_recv_error = 0;
    return errno != 0 ? -1 : __real_recv(fd, bytes, size < piece_bytes ? size : piece_bytes, flags);
}

static bool fails(void)
{
    return failing_allocation > 0 && --failing_allocation == 0;
}

void *__wrap_calloc(size_t count, size_t size)
{
    return fails() ? NULL : __real_calloc(count, size);
}

char *__wrap_strdup(const char *text)
{
    return fails() ? NULL : __real_strdup(text);
}

void *__wrap_sodium_malloc(size_t size)
{
    return fails() ? NULL : __real_sodium_malloc(size);
}

/* Bytes in a block that are to be wiped when that is freed. */
static _Thread_local struct secret {
    const void *block;
    struct slice bytes;
    bool was_wiped;
} secrets[3];

void __wrap_free(void *block)
{
    for (unsigned i = 0; i < 3 && block != NULL; i++) {
        if (secrets[i].block == block) {
            secrets[i] = (struct secret){
                .was_wiped = sodium_is_zero(secrets[i].bytes.data, secrets[i].bytes.size)};
        }
    }
    __real_free(block);
}

/* 0, as for the first call of a process. */
static int sodium_says;

int __wrap_sodium_init(void)
{
    return __real_sodium_init() < 0 ? -1 : sodium_says;
}

/* Why the node was given up first; "": it was not. */
static const char *down_for(void)
{
    struct columba_event event;
    while (columba_event_next(client, &event)) {
        if (event.type == COLUMBA_EVENT_NODE_DOWN) {
            return strchr(event.text, ' ') + 1;
        }
    }
    return "";
}

/* --- a client --------------------------------------------------------------------------------- */

static void options_come_to_where_they_count(void **state)
{
    (void)state;
    struct columba_options *options = columba_options_create();
    struct columba_error_info error;
    unsetenv("COLUMBA_IDENTITY");
    columba_client_destroy(columba_client_create(options, NULL));
    const uint64_t seed = configured.seed;
    assert_true(configured.timeout_ms == 10000 && configured.connections_per_node == 1 &&
                configured.requests_max == 16384 && !configured.is_administrator);
    assert_true(slice_equal(configured.contacts->host, slice_of_text("127.0.0.1")) &&
                configured.contacts->port == 7411);
    assert_int_equal(columba_options_set_contacts(options, "[::1]:90, ::2,[::3]"), 0);
    assert_int_equal(columba_options_set_cluster_name(options, "ours") |
                         columba_options_set_keyspace(options, "games") |
                         columba_options_set_timeout_ms(options, 77) |
                         columba_options_set_connections_per_node(options, 3) |
                         columba_options_set_requests_max(options, 5) |
                         columba_options_set_administrator(options) |
                         columba_options_set_consistency(options, COLUMBA_CONSISTENCY_ALL),
                     COLUMBA_ERROR_OK);
    memset(&error, 1, sizeof(error));
    client = columba_client_create(options, &error);
    assert_int_equal(error.code + error.needed + error.received + error.outcome_unknown +
                         error.retry_after_ms,
                     0);
    assert_true(slice_equal(configured.cluster_name, slice_of_text("ours")) &&
                slice_equal(configured.keyspace, slice_of_text("games")));
    assert_true(configured.timeout_ms == 77 && configured.connections_per_node == 3 &&
                configured.requests_max == 5);
    assert_true(configured.is_administrator && configured.seed != seed);
    assert_int_equal(client->consistency, COLUMBA_CONSISTENCY_ALL);
    assert_true(configured.contact_count == 3 && error.text[0] == '\0' && !error.retryable);
    for (unsigned i = 0; i < 3; i++) {
        const char host[] = {':', ':', (char)('1' + i)};
        assert_true(slice_equal(configured.contacts[i].host, slice_of(host, 3)));
        assert_int_equal(configured.contacts[i].port, i == 0 ? 90 : 7411);
    }
    assert_string_equal(client->first_contact, "[::1]:90");
    columba_client_destroy(client);
    columba_options_destroy(options);
}

static void the_identity_of_the_surroundings_counts_and_nobody_has_a_key_of_his_own(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    char text[IDENTITY_FILE_MAX_BYTES], path[] = "/tmp/columba-identity-XXXXXX";
    struct columba_options *options = columba_options_create();
    struct columba_error_info error;
    struct identity anybody;
    const int fd = mkstemp(path);
    setenv("COLUMBA_IDENTITY", path, 1);
    assert_null(columba_client_create(options, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    assert_ptr_equal(strstr(error.text, "COLUMBA_IDENTITY: /tmp/columba-identity-"), error.text);
    certify_public(&cluster, &anybody);
    identity_format(&anybody, "", text);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    struct columba_client *two[] = {columba_client_create(options, NULL),
                                    columba_client_create(options, NULL)};
    assert_memory_not_equal(&two[0]->identity->pair, &two[1]->identity->pair, sizeof(anybody.pair));
    for (unsigned i = 0; i < 2; i++) {
        assert_memory_equal(library_cluster_key(two[i]).data, cluster.cluster.name,
                            SIGNING_PUBLIC_BYTES);
        columba_client_destroy(two[i]);
    }
    setenv("COLUMBA_IDENTITY", "", 1);
    for (size_t is_set = 0; is_set < 2; is_set++) {
        client = columba_client_create(options, NULL);
        assert_int_equal(library_cluster_key(client).size, is_set * SIGNING_PUBLIC_BYTES);
        columba_client_destroy(client);
        assert_int_equal(columba_options_set_identity_file(options, path), COLUMBA_ERROR_OK);
        setenv("COLUMBA_IDENTITY", "/the options go first", 1);
    }
    unsetenv("COLUMBA_IDENTITY");
    unlink(path);
    close(fd);
    columba_options_destroy(options);
}

static void without_descriptors_or_memory_nothing_is_opened(void **state)
{
    (void)state;
    struct columba_options *options = columba_options_create();
    struct columba_error_info error = {0};
    struct columba_session *session = NULL;
    struct rlimit limit;
    unsetenv("COLUMBA_IDENTITY");
    for (unsigned failing = 1; failing <= 2; failing++) {
        failing_allocation = failing;
        assert_null(columba_options_create());
    }
    failing_allocation = 1;
    assert_int_equal(columba_options_set_contacts(options, "a"), COLUMBA_ERROR_NO_MEMORY);
    failing_allocation = 1;
    assert_int_equal(columba_options_set_key(options, key_one), COLUMBA_ERROR_NO_MEMORY);
    client = columba_client_create(options, NULL);
    getrlimit(RLIMIT_NOFILE, &limit);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max});
    const struct columba_client *none = columba_client_create(options, &error);
    setrlimit(RLIMIT_NOFILE, &limit);
    assert_true(none == NULL && error.code == COLUMBA_ERROR_IO);
    assert_non_null(strstr(error.text, strerror(EMFILE)));
    for (unsigned failing = 1; session == NULL; failing++) {
        failing_allocation = failing;
        error.code = COLUMBA_ERROR_INTERNAL;
        session = columba_session_open(
            client, &(struct columba_session_new){.user = "alice", .device = "phone"}, &error);
        assert_int_equal(error.code,
                         failing_allocation == 0 ? COLUMBA_ERROR_NO_MEMORY : COLUMBA_ERROR_OK);
    }
    failing_allocation = 1;
    assert_int_equal(columba_session_watch(session, "bob"), COLUMBA_ERROR_NO_MEMORY);
    assert_int_equal(columba_session_unwatch(session, "bob"), COLUMBA_ERROR_NOT_FOUND);
    columba_session_destroy(session);
    columba_client_destroy(client);
    columba_options_destroy(options);
}

static void dispatch_again(struct columba_future *future, void *user)
{
    struct columba_future *ping = columba_ping(client, NULL, NULL);
    *(int *)user = (int)columba_future_wait(ping);
    columba_future_destroy(ping);
    columba_future_destroy(future);
}

static void the_descriptor_is_readable_when_there_is_something_to_do_and_only_then(void **state)
{
    (void)state;
    int inner = 0;
    begin(FAKE_WELL, NULL);
    struct pollfd ready = {.fd = columba_fd(client), .events = POLLIN};
    struct columba_future *future = done(columba_ping(client, NULL, NULL));
    assert_int_equal(columba_dispatch(client, 0), 0);
    assert_int_equal(poll(&ready, 1, 0), 0);
    columba_future_set_callback(future, dispatch_again, &inner);
    assert_int_equal(poll(&ready, 1, 0), 1);
    columba_dispatch(client, 0);
    assert_int_equal(inner, COLUMBA_ERROR_INVALID);

    int count = 0;
    future = columba_ping(client, NULL, NULL);
    while (!columba_future_is_done(future)) {
        count += columba_dispatch(client, -1);
    }
    assert_int_equal(count, 1);
    /* To wait for it takes it from among the events, but not from its callback. */
    inner = 0;
    columba_future_set_callback(future, dispatch_again, &inner);
    columba_future_wait(future);
    columba_dispatch(client, 0);
    assert_int_equal(inner, COLUMBA_ERROR_INVALID);
    end();
}

/* As in a daemon. */
static void descriptor_zero_is_one_like_any_other(void **state)
{
    (void)state;
    const int input = dup(STDIN_FILENO);
    for (unsigned is_socket = 0; is_socket < 2; is_socket++) {
        node = fake_start(FAKE_WELL);
        if (!is_socket) {
            close(STDIN_FILENO);
        }
        client = client_to(node->port, NULL);
        if (is_socket) {
            close(STDIN_FILENO);
        }
        assert_int_equal(finish(columba_connect(client, NULL)), COLUMBA_ERROR_OK);
        assert_string_equal(down_for(), "");
        assert_int_equal(is_socket ? client->sockets[0]->fd : columba_fd(client), 0);
        end();
        assert_int_equal(fcntl(STDIN_FILENO, F_GETFD), -1);
        dup2(input, STDIN_FILENO);
    }
    close(input);
}

/* --- sockets ---------------------------------------------------------------------------------- */

static void a_connection_sends_at_once_and_notices_a_peer_that_is_gone(void **state)
{
    (void)state;
    int is_prompt = 0, is_kept = 0;
    socklen_t size = sizeof(int);
    begin(FAKE_WELL, NULL);
    getsockopt(client->sockets[0]->fd, IPPROTO_TCP, TCP_NODELAY, &is_prompt, &size);
    getsockopt(client->sockets[0]->fd, SOL_SOCKET, SO_KEEPALIVE, &is_kept, &size);
    assert_true(is_prompt && is_kept);

    /* No program that is started gets it, and no signal ends this one. */
    const int own[] = {client->sockets[0]->fd, client->poller.fd, client->poller.timer_fd,
                       client->poller.wake_fd};
    for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++) {
        assert_int_equal(fcntl(own[i], F_GETFD), FD_CLOEXEC);
        assert_true(own[i] == client->poller.fd || (fcntl(own[i], F_GETFL) & O_NONBLOCK) != 0);
    }
    signal(SIGPIPE, SIG_DFL);
    shutdown(own[0], SHUT_WR);
    assert_int_equal(finish(columba_ping(client, NULL, NULL)), COLUMBA_ERROR_OK);
    assert_string_equal(down_for(), strerror(EPIPE));
    end();
}

static void what_does_not_fit_a_socket_leaves_later_and_a_broken_one_is_given_up(void **state)
{
    (void)state;
    const int errors[] = {EAGAIN, EAGAIN, EINTR, EPIPE};
    begin(FAKE_WELL, NULL);
    for (unsigned i = 0; i < 4; i++) {
        next_send_error = errors[i];
        assert_int_equal(finish(columba_ping(client, NULL, NULL)), COLUMBA_ERROR_OK);
        assert_string_equal(down_for(), errors[i] == EPIPE ? strerror(EPIPE) : "");
        assert_true(errors[i] == EPIPE || node->asked[MESSAGE_PING] == i + 1);
        assert_false(client->sockets[0]->wants_write); /* or the program would never sleep */
    }
    end();
}

static void a_frame_that_cannot_be_taken_ends_the_connection_with_a_reason(void **state)
{
    (void)state;
    static const uint8_t page[] = {0x0a, 0};
    static const struct {
        uint8_t type;
        const char *reason;
    } cases[] = {{MESSAGE_PING, "it sent a frame over the limit"},
                 {255, "it sent a message of an unknown type"},
                 {MESSAGE_HISTORY, "its frame needs too much memory"}};
    for (unsigned i = 0; i < 3; i++) {
        uint8_t bytes[FRAME_HEADER_BYTES + sizeof(page)];
        begin(FAKE_WELL, NULL);
        memcpy(bytes + FRAME_HEADER_BYTES, page, sizeof(page));
        frame_header_encode(bytes,
                            &(struct frame){.payload_bytes = sizeof(page), .type = cases[i].type});
        bytes[0] = i == 0; /* of its length */
        arena_clear(&client->decoding);
        client->decoding.cap_bytes = 0;
        pthread_mutex_lock(&node->lock);
        fake_write(node->connections[0].fd, bytes, sizeof(bytes));
        pthread_mutex_unlock(&node->lock);
        while (client_is_connected(client->core)) {
            columba_dispatch(client, -1);
        }
        assert_string_equal(down_for(), cases[i].reason);
        assert_true(list_is_empty(&client->dead));
        end();
    }
}

static void each_frame_has_all_the_memory_there_is_for_one(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    client->decoding.cap_bytes = 1024;
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(
            finish(columba_members(client, &(struct columba_members_read){.conversation = "garden"},
                                   NULL)),
            COLUMBA_ERROR_OK);
    }
    assert_string_equal(down_for(), "");
    end();
}

static void address_add(int listener)
{
    struct address *address = &addresses.at[addresses.count++];
    address->size = sizeof(address->bytes);
    getsockname(listener, (struct sockaddr *)&address->bytes, &address->size);
}

static void an_address_that_hangs_gives_way_to_the_next_but_the_last_is_waited_for(void **state)
{
    (void)state;
    struct fake_node *full = fake_prepare(FAKE_WELL);
    const int first = socket(AF_INET, SOCK_STREAM, 0);
    struct columba_options *options = columba_options_create();
    addresses.count = 0;
    address_add(full->listener);
    listen(full->listener, 0);
    assert_int_equal(
        connect(first, (struct sockaddr *)&addresses.at[0].bytes, addresses.at[0].size), 0);
    unsetenv("COLUMBA_IDENTITY");
    columba_options_set_contacts(options, "nodes.example.org");
    client = columba_client_create(options, NULL);
    columba_future_destroy(columba_connect(client, NULL));
    assert_int_equal(sockets_due_ms(client), UINT64_MAX);
    columba_client_destroy(client);

    node = fake_start(FAKE_WELL);
    address_add(node->listener);
    client = columba_client_create(options, NULL);
    const uint64_t began_ms = library_monotonic_ms();
    assert_int_equal(finish(columba_connect(client, NULL)), COLUMBA_ERROR_OK);
    assert_true(library_monotonic_ms() - began_ms >= ADDRESS_STEP_MS);
    assert_string_equal(down_for(), "");
    end();
    columba_options_destroy(options);
    close(first);
    fake_begin(full);
    fake_stop(full);
}

static void a_buffer_uses_the_room_it_has_before_it_grows(void **state)
{
    (void)state;
    struct socket_buffer buffer = {0};
    assert_true(socket_buffer_reserve(&buffer, SOCKET_CHUNK_BYTES));
    memcpy(buffer.data, "abcdef", buffer.end = 6);
    socket_buffer_take(&buffer, 4);
    assert_true(socket_buffer_reserve(&buffer, SOCKET_CHUNK_BYTES - 6));
    assert_int_equal(buffer.begin, 4);
    assert_true(socket_buffer_reserve(&buffer, SOCKET_CHUNK_BYTES - 2));
    assert_true(buffer.capacity == SOCKET_CHUNK_BYTES && socket_buffer_size(&buffer) == 2);
    assert_true(socket_buffer_reserve(&buffer, 4 * SOCKET_CHUNK_BYTES - 1));
    assert_int_equal(buffer.capacity, 8 * SOCKET_CHUNK_BYTES);
    assert_memory_equal(buffer.data + buffer.begin, "ef", 2);
    socket_buffer_take(&buffer, 2);
    assert_true(buffer.begin == 0 && buffer.end == 0);
    free(buffer.data);
}

static void a_connection_that_the_node_has_closed_is_given_up_at_once(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    columba_dispatch(client, 0);
    pthread_mutex_lock(&node->lock);
    shutdown(node->connections[0].fd, SHUT_WR);
    pthread_mutex_unlock(&node->lock);
    assert_int_equal(
        poll(&(struct pollfd){.fd = client->sockets[0]->fd, .events = POLLIN}, 1, 10000), 1);
    errno = EAGAIN; /* of whatever the program did last */
    columba_dispatch(client, 0);
    assert_string_equal(down_for(), "the node closed the connection");
    end();
}

static void secrets_take_libsodium_and_memory_that_cannot_be_written(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    char issuer[IDENTITY_FILE_MAX_BYTES], text[IDENTITY_FILE_MAX_BYTES],
        secret[COLUMBA_IDENTITY_SECRET_BYTES], public[COLUMBA_IDENTITY_PUBLIC_BYTES];
    struct columba_options *options = columba_options_create();
    struct columba_error_info error = {0};
    identity_format(&cluster, "", issuer);
    assert_int_equal(columba_identity_key(secret, public), COLUMBA_ERROR_OK);
    assert_int_equal(
        columba_identity_certify(
            &(struct columba_identity_wish){.issuer = issuer, .user = "ada", .public_key = public},
            text),
        COLUMBA_ERROR_OK);
    assert_int_equal(columba_options_set_identity(options, strcat(text, secret)) |
                         columba_options_set_key(options, key_one),
                     COLUMBA_ERROR_OK);
    sodium_says = -1;
    assert_null(columba_client_create(options, NULL));
    assert_null(columba_client_create(options, &error));
    assert_int_equal(columba_options_set_key(options, key_one), COLUMBA_ERROR_INTERNAL);
    assert_int_equal(columba_options_set_identity(options, text), COLUMBA_ERROR_INTERNAL);
    assert_int_equal(columba_options_set_identity_file(options, "/"), COLUMBA_ERROR_INTERNAL);
    assert_int_equal(columba_identity_key(secret, public), COLUMBA_ERROR_INTERNAL);
    sodium_says = 0;
    assert_int_equal(error.code, COLUMBA_ERROR_INTERNAL);
    const bool has_input = fcntl(STDIN_FILENO, F_GETFD) >= 0;
    for (unsigned i = 0; i < 4; i++) {
        failing_allocation = 1 + i / 2;
        assert_null(columba_client_create(options, i % 2 == 0 ? &error : NULL));
        assert_int_equal(error.code, COLUMBA_ERROR_NO_MEMORY);
        assert_string_equal(error.text, error_text(ERR_NO_MEMORY));
        assert_int_equal(fcntl(STDIN_FILENO, F_GETFD) >= 0, has_input);
    }
    failing_allocation = 1;
    assert_int_equal(columba_options_set_identity(options, text), COLUMBA_ERROR_NO_MEMORY);

    client = columba_client_create(options, NULL);
    const int zeros = open("/dev/zero", O_RDONLY);
    assert_int_equal(read(zeros, client->key, 1), -1);
    close(zeros);
    struct columba_future *future =
        columba_token(client, &(struct columba_token_wish){.issuer = issuer, .user = "ada"}, NULL);
    assert_false(columba_future_is_done(future));
    columba_future_destroy(future);
    columba_client_destroy(client);
    columba_options_destroy(options);
}

/* The first bytes to a listener that says nothing. */
static void greeting_take(struct columba_options *options, unsigned failing, uint8_t out_bytes[43])
{
    struct fake_node *listening = fake_prepare(FAKE_WELL);
    addresses.count = 0;
    address_add(listening->listener);
    client = columba_client_create(options, NULL);
    columba_future_destroy(columba_connect(client, NULL));
    const int fd = accept(listening->listener, NULL, NULL);
    failing_allocation = failing;
    while (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 1) == 0) {
        columba_dispatch(client, 0);
    }
    assert_int_equal(read(fd, out_bytes, 43), failing > 0 ? 0 : 43);
    columba_client_destroy(client);
    close(fd);
    fake_begin(listening);
    fake_stop(listening);
}

static void each_handshake_has_a_fresh_key_and_without_memory_nothing_leaves(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1),
                          ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    char text[IDENTITY_FILE_MAX_BYTES];
    uint8_t greetings[2][43];
    struct columba_options *options = columba_options_create();
    identity_format(&ada, "", text);
    assert_int_equal(columba_options_set_identity(options, text) |
                         columba_options_set_contacts(options, "nodes.example.org"),
                     COLUMBA_ERROR_OK);
    for (unsigned i = 0; i < 2; i++) {
        greeting_take(options, 1 + i, greetings[i]);
        greeting_take(options, 0, greetings[i]);
    }
    assert_memory_not_equal(greetings[0], greetings[1], 43);
    columba_options_destroy(options);
}

static void ada_begin(void)
{
    const struct identity cluster = trust_cluster(1),
                          ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    char text[IDENTITY_FILE_MAX_BYTES];
    struct columba_options *options = columba_options_create();
    identity_format(&ada, "", text);
    assert_int_equal(columba_options_set_identity(options, text) |
                         columba_options_set_contacts(options, "nodes.example.org"),
                     COLUMBA_ERROR_OK);
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
}

static void the_handshake_is_finished_and_then_each_byte_leaves_once(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1),
                          its = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 0);
    struct socket own = {0};
    struct channel other;
    const char *problem;
    ada_begin();
    assert_true(socket_channel_make(client, &own) && socket_buffer_reserve(&own.out, 5) &&
                socket_buffer_reserve(&own.sealed_in, CHANNEL_GREETING_MAX_BYTES));
    memcpy(own.out.data, "hello", own.out.end = 5);
    socket_channel_begin(client, &own);
    channel_begin(&other, &(struct channel_setup){.identity = &its, .fresh_secret = key_one}, NULL);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(channel_greet(&other, slice_of(own.sealed_out.data, own.sealed_out.end),
                                       own.sealed_in.data, &own.sealed_in.end, NULL),
                         CHANNEL_FINE);
        socket_buffer_take(&own.sealed_out, own.sealed_out.end);
        assert_int_equal(socket_channel_open(&own, &problem), COLUMBA_OK);
    }
    assert_true(socket_channel_seal(&own) && socket_channel_seal(&own));
    assert_int_equal(socket_buffer_size(&own.sealed_out), channel_sealed_bytes(5));

    /* What comes is taken when its record is whole, and only if nobody has changed it. */
    for (size_t i = 0; i < 3; i++) {
        channel_seal(&other, slice_of_text("ab"), own.sealed_in.data);
        own.sealed_in.end = channel_sealed_bytes(2) - 1;
        own.sealed_in.data[own.sealed_in.end] ^= i == 2;
        assert_int_equal(socket_channel_open(&own, &problem), COLUMBA_OK);
        assert_int_equal(own.in.end, 2 * i);
        own.sealed_in.end++;
        assert_int_equal(socket_channel_open(&own, &problem), i < 2 ? COLUMBA_OK : ERR_UNTRUSTED);
    }
    assert_true(slice_equal(slice_of(own.in.data, own.in.end), slice_of_text("abab")));
    memset(own.sealed_in.data, 0xff, own.sealed_in.end);
    assert_int_equal(socket_channel_open(&own, &problem), ERR_UNTRUSTED);
    assert_string_equal(problem, channel_result_text(CHANNEL_UNKNOWN));
    free(own.in.data);
    socket_channel_end(&own);
    free(own.out.data);
    free(own.sealed_in.data);
    free(own.sealed_out.data);
    columba_client_destroy(client);
}

static void a_client_leaves_neither_secrets_nor_memory_nor_alarms_behind(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    char issuer[IDENTITY_FILE_MAX_BYTES];
    struct fake_node *listening = fake_prepare(FAKE_WELL);
    struct alarm alarm;
    addresses.count = 0;
    address_add(listening->listener);
    identity_format(&cluster, "", issuer);
    ada_begin();
    struct columba_future *future =
        columba_token(client, &(struct columba_token_wish){.issuer = issuer, .user = "ada"}, NULL);
    while (client->sockets[0]->channel == NULL) {
        columba_dispatch(client, -1);
    }
    const struct channel *channel = client->sockets[0]->channel;
    memo_keep(&client->memo, &(struct memo_name){{0, [8] = 1}}, key_one); /* in the first rows */
    secrets[0] = (struct secret){channel, slice_of(channel, sizeof(*channel)), false};
    secrets[1] = (struct secret){client->memo.rows,
                                 slice_of(client->memo.rows, sizeof(struct memo_row)), false};
    secrets[2] = (struct secret){future->arena.newest, slice_of_text(future->secret), false};
    alarm_init(&alarm, NULL);
    alarm_set(client, &alarm, 60000);
    void *page = client->owner;
    columba_client_destroy(client);
    assert_int_equal(msync(page, 1, MS_ASYNC), -1);
    assert_true(list_is_empty(&alarm.link) && list_is_empty(&future->link));
    columba_future_destroy(future);
    assert_true(secrets[0].was_wiped && secrets[1].was_wiped && secrets[2].was_wiped);
    close(accept(listening->listener, NULL, NULL)); /* this node would take it for a frame */
    fake_begin(listening);
    fake_stop(listening);
}

static void a_child_does_not_wake_its_parent(void **state)
{
    (void)state;
    int status;
    client = client_to(1, NULL);
    struct columba_future *future = columba_send(client, NULL, NULL);
    columba_dispatch(client, 0);
    const pid_t child = fork();
    if (child == 0) {
        columba_future_set_callback(future, dispatch_again, &status);
        columba_wake(client);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(poll(&(struct pollfd){.fd = columba_fd(client), .events = POLLIN}, 1, 0), 0);
    columba_future_destroy(future);
    columba_client_destroy(client);
}

static void who_is_of_the_cluster_but_no_node_is_not_talked_to(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1),
                          eve = trust_somebody(&cluster, CERTIFICATE_USER, "eve", 0);
    struct socket own = {0};
    struct channel other;
    const char *problem;
    ada_begin();
    assert_true(socket_channel_make(client, &own) &&
                socket_buffer_reserve(&own.sealed_in, CHANNEL_GREETING_MAX_BYTES));
    socket_channel_begin(client, &own);
    channel_begin(&other, &(struct channel_setup){.identity = &eve, .fresh_secret = key_one}, NULL);
    assert_int_equal(channel_greet(&other, slice_of(own.sealed_out.data, own.sealed_out.end),
                                   own.sealed_in.data, &own.sealed_in.end, NULL),
                     CHANNEL_FINE);
    assert_int_equal(socket_channel_open(&own, &problem), ERR_UNTRUSTED);
    assert_non_null(strstr(problem, "node"));
    socket_channel_end(&own);
    free(own.sealed_in.data);
    free(own.sealed_out.data);
    columba_client_destroy(client);
}

static void frames_may_leave_and_come_in_pieces_of_any_size(void **state)
{
    (void)state;
    const size_t sizes[] = {1, 7, FRAME_HEADER_BYTES + 1, 50, 130};
    const int errors[] = {EAGAIN, EINTR, 0, 0, 0};
    begin(FAKE_WELL, NULL);
    for (unsigned i = 0; i < 5; i++) {
        piece_bytes = sizes[i];
        next_recv_error = errors[i];
        struct columba_future *futures[] = {send_text("hello"), read_garden(), read_garden()};
        assert_int_equal(columba_future_history(done(futures[2]))->count, i + 1);
        for (unsigned k = 0; k < 3; k++) {
            assert_int_equal(finish(futures[k]), COLUMBA_ERROR_OK);
        }
        assert_string_equal(down_for(), "");
    }
    piece_bytes = SIZE_MAX;
    next_recv_error = ECONNRESET;
    assert_int_equal(finish(read_garden()), COLUMBA_ERROR_OK);
    assert_string_equal(down_for(), strerror(ECONNRESET));
    end();
}

static void each_socket_passes_over_addresses_of_no_use_at_its_own_time(void **state)
{
    (void)state;
    struct columba_options *options = columba_options_create();
    node = fake_start(FAKE_WELL);
    addresses = (struct addresses){.count = 1}; /* the first and the third are of no family */
    address_add(node->listener);
    addresses.count++;
    columba_options_set_contacts(options, "a,b,c,d,e,f,g,h,i");
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    for (uint32_t number = 0; number <= 8; number += 4) {
        socket_open(client, number, slice_of_text("name"), 1);
        client->sockets[number]->step_ms = number == 0 ? 20 : number;
    }
    assert_int_equal(sockets_due_ms(client), 4);
    struct socket *closed = client->sockets[4];
    sockets_tick(client, 8);
    assert_true(client->sockets[4] == NULL && client->sockets[8] == NULL &&
                sockets_due_ms(client) == 20);
    socket_ready(client, closed, POLLOUT); /* as an event of the same turn */
    assert_true(closed->is_connecting);
    while (client->sockets[0]->is_connecting) {
        client->sockets[0]->step_ms = UINT64_MAX - 1;
        columba_dispatch(client, -1);
    }
    assert_int_equal(sockets_due_ms(client), UINT64_MAX);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_come_to_where_they_count),
        cmocka_unit_test(the_identity_of_the_surroundings_counts_and_nobody_has_a_key_of_his_own),
        cmocka_unit_test(without_descriptors_or_memory_nothing_is_opened),
        cmocka_unit_test(the_descriptor_is_readable_when_there_is_something_to_do_and_only_then),
        cmocka_unit_test(descriptor_zero_is_one_like_any_other),
        cmocka_unit_test(a_connection_sends_at_once_and_notices_a_peer_that_is_gone),
        cmocka_unit_test(what_does_not_fit_a_socket_leaves_later_and_a_broken_one_is_given_up),
        cmocka_unit_test(a_frame_that_cannot_be_taken_ends_the_connection_with_a_reason),
        cmocka_unit_test(each_frame_has_all_the_memory_there_is_for_one),
        cmocka_unit_test(an_address_that_hangs_gives_way_to_the_next_but_the_last_is_waited_for),
        cmocka_unit_test(a_buffer_uses_the_room_it_has_before_it_grows),
        cmocka_unit_test(a_connection_that_the_node_has_closed_is_given_up_at_once),
        cmocka_unit_test(secrets_take_libsodium_and_memory_that_cannot_be_written),
        cmocka_unit_test(each_handshake_has_a_fresh_key_and_without_memory_nothing_leaves),
        cmocka_unit_test(the_handshake_is_finished_and_then_each_byte_leaves_once),
        cmocka_unit_test(a_client_leaves_neither_secrets_nor_memory_nor_alarms_behind),
        cmocka_unit_test(a_child_does_not_wake_its_parent),

        cmocka_unit_test(who_is_of_the_cluster_but_no_node_is_not_talked_to),
        cmocka_unit_test(frames_may_leave_and_come_in_pieces_of_any_size),
        cmocka_unit_test(each_socket_passes_over_addresses_of_no_use_at_its_own_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
