/* One node among others whose every word the test speaks, for the files of test_gossip_talk. */
#ifndef COLUMBA_TESTS_UNIT_GOSSIP_TALK_H
#define COLUMBA_TESTS_UNIT_GOSSIP_TALK_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gossip/packet.h"
#include "gossip_network.h"
#include "tests/unit/support/scarce_memory.h"

/* By gossip_config_defaults. Everybody's life began with the incarnation BORN. */
enum { INTERVAL_MS = 1000, TIMEOUT_MS = 400, BORN = 100, START_MS = 50000 };
enum { PEERS_MAX = 256, SAID_MAX = 512, ANYBODY = PEERS_MAX };

static struct scarce_memory memory;
static struct gossip_config config;
static struct gossip *gossip;
static uint64_t now_ms;
static bool is_silent[PEERS_MAX]; /* the others answer pings at once */

/* What the node has sent since it was last forgotten. */
static struct said {
    size_t to;
    uint64_t at_ms;
    uint8_t bytes[GOSSIP_PACKET_MAX_BYTES];
    struct gossip_packet packet;
} said[SAID_MAX];
static size_t said_count;

/* In the order of their numbers. */
static inline struct id host_of(size_t node)
{
    return (struct id){{(uint8_t)node, [15] = (uint8_t)(node + 1), [14] = 1}};
}

static inline struct gossip_record record_of(size_t node, enum gossip_status status)
{
    return (struct gossip_record){.host = host_of(node),
                                  .generation = BORN,
                                  .incarnation = BORN,
                                  .address = network_address(node),
                                  .status = (uint8_t)status,
                                  .suspecters_count = status == GOSSIP_SUSPECT,
                                  .suspecters = {7}};
}

static inline void restart(void)
{
    gossip_destroy(gossip);
    now_ms = START_MS;
    said_count = 0;
    memset(is_silent, 0, sizeof is_silent);
    assert_int_equal(gossip_create(&memory.memory, &config, now_ms, &gossip), COLUMBA_OK);
}

static inline int make(void **state)
{
    (void)state;
    memory = scarce_memory(UINT32_MAX);
    gossip_config_defaults(&config, INTERVAL_MS);
    config.host = host_of(0);
    config.address = network_address(0);
    config.incarnation = BORN;
    gossip = NULL;
    restart();
    return 0;
}

static inline int destroy(void **state)
{
    (void)state;
    gossip_destroy(gossip);
    assert_int_equal(memory.out, 0);
    return 0;
}

static inline void body_write(struct writer *writer, const struct gossip_packet *packet)
{
    const bool is_exchange = packet->kind == GOSSIP_EXCHANGE;
    writer_u32(writer, packet->sequence);
    if (packet->kind == GOSSIP_ACK || is_exchange) {
        writer_varint(writer, packet->unix_ms);
    }
    if (packet->kind == GOSSIP_PING) {
        writer_id(writer, &config.host);
    } else if (packet->kind == GOSSIP_SYNC) {
        writer_id(writer, &packet->begin);
        writer_id(writer, &packet->end);
        writer_u8(writer, (uint8_t)packet->records_count);
    } else if (is_exchange) {
        writer_u8(writer, packet->more);
        writer_varint(writer, packet->living);
        writer_u8(writer, 0);
        writer_u8(writer, (uint8_t)packet->deltas_count);
        for (size_t i = 0; i < packet->deltas_count; i++) {
            gossip_delta_write(writer, &packet->deltas[i]);
        }
        writer_u8(writer, (uint8_t)packet->requests_count);
        for (size_t i = 0; i < packet->requests_count; i++) {
            gossip_request_write(writer, &packet->requests[i]);
        }
    }
    for (size_t i = 0; i < packet->records_count; i++) {
        gossip_record_write(writer, &packet->records[i]);
    }
}

/* Records that the kind has no place for are news. */
static inline void deliver(size_t from, const struct gossip_packet *packet)
{
    const struct gossip_record sender =
        id_is_zero(&packet->sender.host) ? record_of(from, GOSSIP_ALIVE) : packet->sender;
    uint8_t bytes[GOSSIP_PACKET_MAX_BYTES];
    struct writer writer = writer_of(bytes, sizeof bytes);
    gossip_packet_head(&writer, packet->kind, config.cluster_hash);
    gossip_record_write(&writer, &sender);
    writer_u8(&writer, 0);
    body_write(&writer, packet);
    gossip_packet_seal(writer_done(&writer));
    const struct gossip_address source = network_address(from);
    gossip_receive(gossip, now_ms, &source, writer_done(&writer));
}

static inline void drain(void)
{
    struct gossip_address to;
    struct slice bytes;
    while (gossip_packet_next(gossip, &to, &bytes)) {
        assert_true(said_count < SAID_MAX);
        struct said *one = &said[said_count++];
        one->to = to.bytes[3];
        one->at_ms = now_ms;
        memcpy(one->bytes, bytes.data, bytes.size);
        assert_int_equal(gossip_packet_decode(slice_of(one->bytes, bytes.size), &one->packet),
                         GOSSIP_PACKET_GOOD);
        if (one->packet.kind == GOSSIP_PING && !is_silent[one->to]) {
            deliver(one->to, &(struct gossip_packet){GOSSIP_ACK, .sequence = one->packet.sequence});
        }
    }
}

#define SAY(from, ...) (deliver(from, &(struct gossip_packet){.kind = __VA_ARGS__}), drain())
#define ONE(record) .records = {record}, .records_count = 1

static inline void tell(size_t from, struct gossip_record record)
{
    SAY(from, GOSSIP_NACK, ONE(record));
}

/* The nodes 1 to `count`. */
static inline void meet(size_t count)
{
    for (size_t node = 1; node <= count; node++) {
        SAY(node, GOSSIP_NACK);
    }
}

/* It is called when it asks to be, and at no other time. */
static inline void run(uint64_t duration_ms)
{
    const uint64_t until_ms = now_ms + duration_ms;
    for (uint64_t at_ms; (at_ms = gossip_next_deadline(gossip)) <= until_ms;) {
        now_ms = at_ms > now_ms ? at_ms : now_ms;
        gossip_tick(gossip, now_ms);
        assert_true(gossip_next_deadline(gossip) > now_ms);
        drain();
    }
    now_ms = until_ms;
}

static inline void hint(size_t node)
{
    const struct id host = host_of(node);
    gossip_hint_unreachable(gossip, now_ms, &host);
    drain();
}

static inline size_t count(enum gossip_packet_kind kind, size_t to)
{
    size_t found = 0;
    for (size_t i = 0; i < said_count; i++) {
        found += said[i].packet.kind == kind && (to == ANYBODY || said[i].to == to);
    }
    return found;
}

static inline const struct said *last(enum gossip_packet_kind kind, size_t to)
{
    size_t i = said_count;
    do {
        assert_true(i-- > 0);
    } while (said[i].packet.kind != kind || (to != ANYBODY && said[i].to != to));
    return &said[i];
}

static inline struct gossip_member member(size_t node)
{
    const struct id host = host_of(node);
    struct gossip_member found;
    assert_true(gossip_member_find(gossip, &host, &found));
    return found;
}

/* The news of the node that comes with the answer to a ping of the first; NULL: there is none. */
static inline const struct gossip_record *news_of(size_t node)
{
    SAY(1, GOSSIP_PING);
    const struct gossip_packet *answer = &last(GOSSIP_ACK, 1)->packet;
    for (size_t i = 0; i < answer->news_count; i++) {
        if (answer->records[i].host.bytes[0] == node) {
            return &answer->records[i];
        }
    }
    return NULL;
}

static inline unsigned times_told(size_t node)
{
    unsigned times = 0;
    while (news_of(node) != NULL) {
        times++;
    }
    return times;
}

/* All of a node's state, which is a status that was set as this version. */
static inline struct gossip_delta delta_of(size_t node, uint8_t version)
{
    static uint8_t packed[4] = {GOSSIP_STATUS, 0, 1, 'x'};
    packed[1] = version;
    return (struct gossip_delta){host_of(node), BORN, 0, version, slice_of(packed, sizeof packed)};
}

static inline void state_tell(size_t node, uint8_t version)
{
    SAY(1, GOSSIP_EXCHANGE, .deltas = {delta_of(node, version)}, .deltas_count = 1);
}

#define COUNTED(name) (gossip_counters(gossip)->name)

#define TEST(name) cmocka_unit_test_setup_teardown(name, make, destroy)

/* Each runs its tests, and says how many have failed. */
int test_gossip_talk_lives(void);
int test_gossip_talk_places(void);

#endif
