#include "tests/sim/workload/handset.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/runtime/socket.h"
#include "tests/sim/workload/plaintext.h"

/* The library's clocks and libsodium's chance have no context. */
static struct world *current;
static struct random chance;

/* ---- clocks and chance ---- */

uint64_t library_monotonic_ms(void)
{
    return 1 + world_now_us(current) / MICROSECONDS_PER_MS;
}

uint64_t library_wall_ms(void)
{
    return UNIX_EPOCH_MS + world_now_us(current) / MICROSECONDS_PER_MS;
}

static const char *chance_name(void)
{
    return "seeded";
}

static uint32_t chance_number(void)
{
    return (uint32_t)random_next(&chance);
}

static void chance_bytes(void *const out, const size_t size)
{
    random_bytes(&chance, out, size);
}

/* libsodium draws once, for itself, when it is started: that is not of any seed. */
void handsets_begin(struct world *world)
{
    static randombytes_implementation seeded = {
        .implementation_name = chance_name, .random = chance_number, .buf = chance_bytes};
    unsetenv("COLUMBA_IDENTITY"); /* it would be drawn for */
    int result = sodium_init();
    COLUMBA_ASSERT(result >= 0);
    randombytes_set_implementation(&seeded);
    random_stream(&chance, world->options.seed, STREAM_KEYS);
    current = world;
}

/* ---- turns ---- */

static void turn_come(void *context, uint64_t at_us);

static void turn_plan(struct handset *handset, uint64_t at_us)
{
    if (at_us < handset->turn_at_us) {
        handset->turn_at_us = at_us;
        schedule_at(&handset->world->schedule, at_us, turn_come, handset, at_us);
    }
}

void handset_wake(struct handset *handset)
{
    turn_plan(handset, world_now_us(handset->world));
}

static void turn(struct handset *handset)
{
    struct columba_client *client = handset->client;
    columba_dispatch(client, 0);
    uint64_t now_ms = library_monotonic_ms(), due_ms = client_next_deadline_ms(client->core);
    due_ms = alarms_due_ms(client) < due_ms ? alarms_due_ms(client) : due_ms;
    if (!list_is_empty(&client->callbacks)) {
        handset_wake(handset);
    } else if (due_ms != UINT64_MAX) {
        uint64_t after_ms = due_ms > now_ms ? due_ms - now_ms : 1;
        turn_plan(handset, world_now_us(handset->world) + after_ms * MICROSECONDS_PER_MS);
    }
}

static void turn_come(void *context, uint64_t at_us)
{
    struct handset *handset = context;
    if (handset->turn_at_us == at_us) {
        handset->turn_at_us = UINT64_MAX;
        if (handset->client != NULL) {
            turn(handset);
        }
    }
}

/* ---- the library's sockets ---- */

static struct handset *handset_of(const struct columba_client *client)
{
    return client->log_user;
}

void socket_open(struct columba_client *client, uint32_t number, struct slice host, uint16_t port)
{
    struct handset *handset = handset_of(client);
    const struct topology *topology = handset->world->topology;
    uint16_t node = 0;
    (void)port;
    while (node < topology->node_count && !slice_equal(topology->nodes[node].address, host)) {
        node++;
    }
    COLUMBA_ASSERT(node < topology->node_count && number < HANDSET_CONNECTIONS_MAX);
    handset->connections[number] =
        network_connect(handset->world->network, handset->endpoint, node);
}

void socket_close(struct columba_client *client, uint32_t number)
{
    struct handset *handset = handset_of(client);
    if (handset->connections[number] != 0) {
        network_close(handset->world->network, handset->connections[number], handset->endpoint);
        handset->connections[number] = 0;
    }
}

void socket_send(struct columba_client *client, uint32_t number, uint64_t request_id,
                 const struct message *message, const struct delegation *delegation)
{
    COLUMBA_ASSERT(delegation == NULL);
    struct handset *handset = handset_of(client);
    struct codec_encoding encoding;
    if (!handset->leaves(handset, request_id, message)) {
        return;
    }
    enum columba_error error = codec_prepare(message, &encoding);
    size_t size = FRAME_HEADER_BYTES + encoding.payload_bytes;
    uint8_t *bytes = malloc(size);
    COLUMBA_ASSERT(error == COLUMBA_OK && bytes != NULL);
    codec_encode(&encoding, request_id, client_clock(client->core), bytes);
    network_send(handset->world->network, handset->connections[number], handset->endpoint,
                 slice_of(bytes, size));
    free(bytes);
}

void sockets_destroy(struct columba_client *client)
{
    for (uint32_t i = 0; i < HANDSET_CONNECTIONS_MAX; i++) {
        socket_close(client, i);
    }
}

/* Nothing here has a descriptor, a buffer, or a name to be looked up. */

void socket_ready(struct columba_client *client, struct socket *socket, uint32_t events)
{
    COLUMBA_ASSERT(client == NULL && socket == NULL && events == 0);
}

void socket_found(struct columba_client *client, uint32_t number, const struct addresses *addresses)
{
    COLUMBA_ASSERT(client == NULL && number == 0 && addresses == NULL);
}

void socket_not_found(struct columba_client *client, uint32_t number, const char *why)
{
    COLUMBA_ASSERT(client == NULL && number == 0 && why == NULL);
}

void sockets_flush(struct columba_client *client)
{
    (void)client;
}

void sockets_bury(struct columba_client *client)
{
    (void)client;
}

void sockets_tick(struct columba_client *client, uint64_t now_ms)
{
    (void)client;
    (void)now_ms;
}

uint64_t sockets_due_ms(const struct columba_client *client)
{
    (void)client;
    return UINT64_MAX;
}

/* ---- what the network brings ---- */

/* False: it is closed already. */
static bool event_begin(struct handset *handset, uint64_t connection, uint32_t *out_number)
{
    for (uint32_t i = 0; i < HANDSET_CONNECTIONS_MAX; i++) {
        if (handset->connections[i] == connection) {
            library_now(handset->client);
            handset->client->is_dispatching = true; /* no descriptor has to be woken */
            *out_number = i;
            return true;
        }
    }
    return false;
}

static void event_end(struct handset *handset)
{
    library_effects(handset->client);
    handset->client->is_dispatching = false;
    turn(handset);
}

static void on_opened(void *context, uint64_t connection)
{
    struct handset *handset = context;
    uint32_t number;
    if (event_begin(handset, connection, &number)) {
        handset->client->connections_made++;
        client_connected(handset->client->core, number);
        event_end(handset);
    }
}

static void on_closed(void *context, uint64_t connection)
{
    struct handset *handset = context;
    uint32_t number;
    if (event_begin(handset, connection, &number)) {
        handset->connections[number] = 0;
        client_closed(handset->client->core, number, ERR_DISCONNECTED, "the connection broke");
        event_end(handset);
    }
}

static void on_frame(void *context, uint64_t connection, struct slice bytes)
{
    struct handset *handset = context;
    const struct slice payload =
        slice_of(bytes.data + FRAME_HEADER_BYTES, bytes.size - FRAME_HEADER_BYTES);
    struct frame frame;
    struct message message;
    uint32_t number;
    if (!event_begin(handset, connection, &number)) {
        return;
    }
    arena_reset(&handset->arena);
    if (frame_header_decode(bytes.data, &frame) == COLUMBA_OK &&
        frame_is_intact(bytes.data, payload) &&
        codec_decode(frame.type, payload, &handset->arena, &message) == COLUMBA_OK) {
        handset->comes(handset, frame.request_id, &message);
        client_received(handset->client->core, number, frame.request_id, frame.clock, &message);
    } else {
        socket_close(handset->client, number);
        client_closed(handset->client->core, number, ERR_MALFORMED, "a damaged frame");
    }
    event_end(handset);
}

static void on_accepted(void *context, uint64_t connection, uint32_t from)
{
    (void)context;
    (void)from;
    COLUMBA_ASSERT(connection == 0); /* nobody connects to a client */
}

static void on_datagram(void *context, uint32_t from, struct slice bytes)
{
    (void)context;
    (void)from;
    (void)bytes;
}

/* ---- life ---- */

static void on_log(enum columba_log_level level, const char *text, void *user)
{
    struct handset *handset = user;
    (void)level;
    handset->logs(handset, text);
    plaintext_look(handset->world, slice_of_text(text), "a line of the library's log");
}

void handset_init(struct handset *handset, struct world *world, uint32_t endpoint)
{
    handset->world = world;
    handset->endpoint = endpoint;
    handset->turn_at_us = UINT64_MAX;
    network_attach(world->network, endpoint,
                   (struct network_handler){.context = handset,
                                            .accepted = on_accepted,
                                            .opened = on_opened,
                                            .frame = on_frame,
                                            .closed = on_closed,
                                            .datagram = on_datagram});
}

void handset_start(struct handset *handset)
{
    const struct topology *topology = handset->world->topology;
    const struct slice keyspace = topology->keyspaces[handset->world->plan.keyspace].name;
    struct columba_options *options = columba_options_create();
    COLUMBA_ASSERT(options != NULL);
    columba_options_set_log(options, on_log, handset);
    options->contact_count = 0;
    for (uint16_t i = 0; i < topology->node_count; i++) {
        options->contacts[options->contact_count++] = (struct client_contact){
            .host = topology->nodes[i].address, .port = topology->nodes[i].port};
    }
    memcpy(options->keyspace, keyspace.data, keyspace.size);
    arena_init(&handset->arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    handset->client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    COLUMBA_ASSERT(handset->client != NULL);
    handset_wake(handset);
}

void handset_stop(struct handset *handset)
{
    columba_client_destroy(handset->client);
    handset->client = NULL;
    arena_clear(&handset->arena);
}
