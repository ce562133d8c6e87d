/* Seeds of what lies on the wire and on a node's disk. */
#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "gossip/packet.h"
#include "node/store/files/file_header.h"
#include "node/store/row/erased.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "node/store/row/schema.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/codec.h"
#include "proto/content.h"
#include "ring/document.h"
#include "tests/fuzz/seed.h"
#include "tests/unit/support/message_samples.h"
#include "tests/unit/support/channel_line.h"
#include "trust/enrolment.h"

/* frame: whole frames; message: a type and a payload. */
static void seeds_of_messages(void)
{
    for (unsigned i = 0; i < SAMPLE_COUNT; i++) {
        static uint8_t bytes[SEED_MAX_BYTES];
        struct codec_encoding encoding;
        enum columba_error error = codec_prepare(&sample_messages[i], &encoding);
        COLUMBA_ASSERT(error == COLUMBA_OK);
        COLUMBA_ASSERT(FRAME_HEADER_BYTES + encoding.payload_bytes <= sizeof bytes);
        codec_encode(&encoding, i, i, bytes);
        seed("frame", slice_of(bytes, FRAME_HEADER_BYTES + encoding.payload_bytes));
        bytes[FRAME_HEADER_BYTES - 1] = (uint8_t)sample_messages[i].type;
        seed("message", slice_of(bytes + FRAME_HEADER_BYTES - 1, encoding.payload_bytes + 1));
    }
}

static void seed_of_content(unsigned number, bool is_encrypted, const char *body)
{
    struct content content = {.type = CONTENT_TYPE_TEXT,
                              .is_encrypted = is_encrypted,
                              .created_at_ms = 1700000000000 * number,
                              .sender = slice_of_text("alice"),
                              .body = slice_of_text(body)};
    uint8_t bytes[512];
    COLUMBA_ASSERT(content_size(&content) <= sizeof bytes);
    content_encode(&content, bytes);
    seed("content", slice_of(bytes, content_size(&content)));
}

static void seeds_of_contents(void)
{
    static const uint8_t bytes[2 * ID_BYTES] = {[ID_BYTES] = 1};
    const struct content full = {.type = CONTENT_TYPE_TEXT,
                                 .sender = slice_of_text("alice"),
                                 .body = slice_of_text("look"),
                                 .media_url = slice_of_text("u"),
                                 .reply_to = {{1}},
                                 .mentions = slice_of(bytes, sizeof bytes),
                                 .mentions_everybody = true,
                                 .media_bytes = 300,
                                 .media_hash = slice_of(bytes, CONTENT_MEDIA_HASH_BYTES),
                                 .lifetime_s = 60};
    uint8_t encoded[512];
    content_encode(&full, encoded);
    seed("content", slice_of(encoded, content_size(&full)));
    seed_of_content(0, false, "");
    seed_of_content(1, false, "a body");
    seed_of_content(2, true, "0123456789012345678901234567890123456789");
}

/* A row with every column of its table, each with the least value it may have. */
static struct slice row_of_table(uint8_t table, uint64_t timestamp, uint8_t *buffer, size_t size)
{
    static const uint8_t zeroes[64];
    struct row_writer writer;
    row_writer_init(&writer, buffer, size);
    for (unsigned column = 1; column < 16; column++) {
        const struct column_spec *spec = schema_column(table, (uint8_t)column);
        if (spec == NULL || spec->value_min_bytes > sizeof zeroes) {
            continue;
        }
        bool has_stamp =
            spec->rule == RULE_LWW || spec->rule == RULE_FIRST || spec->rule == RULE_DEAD;
        struct cell cell = {.column = (uint8_t)column,
                            .timestamp = has_stamp ? timestamp : 0,
                            .value = slice_of(zeroes, spec->value_min_bytes)};
        if (spec->subkey == SUBKEY_ID) {
            cell.subkey = slice_of(zeroes, ID_BYTES);
        } else if (spec->subkey == SUBKEY_NAME) {
            cell.subkey = slice_of_text("name");
        } else if (spec->subkey == SUBKEY_BODY) {
            cell.subkey = slice_of(zeroes, SUBKEY_BODY_BYTES);
        }
        row_writer_cell(&writer, &cell);
    }
    return row_writer_done(&writer);
}

/* row: packed rows, keys, and two rows to be merged. */
static void seeds_of_rows(void)
{
    for (uint8_t table = 1; table < 32; table++) {
        uint8_t rows[2][1024];
        uint8_t bytes[3 * 1024];
        uint8_t clustering[KEY_CLUSTERING_MAX_BYTES] = {table};
        int clustering_bytes = table_clustering_bytes(table);
        if (clustering_bytes < 0) {
            continue;
        }
        struct slice a = row_of_table(table, 1, rows[0], sizeof rows[0]);
        struct slice b = row_of_table(table, 2, rows[1], sizeof rows[1]);
        struct writer writer = writer_of(bytes, sizeof bytes);
        struct packed_row packed = {
            .table = table, .clustering = slice_of(clustering, (size_t)clustering_bytes), .row = a};
        packed_row_write(&writer, &packed);
        packed.row = b;
        packed_row_write(&writer, &packed);
        seed("row", writer_done(&writer));
        writer = writer_of(bytes, sizeof bytes);
        writer_u8(&writer, table);
        writer_u8(&writer, (uint8_t)(a.size >> 8));
        writer_u8(&writer, (uint8_t)a.size);
        writer_bytes(&writer, a);
        struct writer erased = writer;
        writer_bytes(&writer, b);
        seed("row", writer_done(&writer));
        writer_bytes(&erased, row_erased());
        seed("row", writer_done(&erased));
        struct row_key key = {
            .token = 7, .table = table, .clustering_size = (uint8_t)clustering_bytes};
        struct key_bytes key_bytes = row_key_encode(&key);
        seed("row", key_slice(&key_bytes));
    }
}

/* gossip: [length] [kind, and what follows the sender's record] of each packet. */
static void seeds_of_gossip(void)
{
    uint8_t record[128];
    struct gossip_record other = {.generation = 2,
                                  .incarnation = 3,
                                  .version = 4,
                                  .address = {.family = 4, .bytes = {127, 0, 0, 3}, .port = 3},
                                  .status = GOSSIP_ALIVE};
    other.host.bytes[0] = 3;
    struct writer record_writer = writer_of(record, sizeof record);
    gossip_record_write(&record_writer, &other);
    struct slice other_bytes = writer_done(&record_writer);
    for (uint8_t kind = GOSSIP_PING; kind <= GOSSIP_EXCHANGE; kind++) {
        uint8_t bytes[256];
        struct writer writer = writer_of(bytes, sizeof bytes);
        writer_u8(&writer, 0); /* the length, at the end */
        writer_u8(&writer, kind);
        writer_u8(&writer, 0);
        writer_u32(&writer, 1);
        writer_id(&writer, &other.host);
        if (kind == GOSSIP_SYNC || kind == GOSSIP_EXCHANGE) {
            writer_u8(&writer, 1);
        }
        writer_bytes(&writer, other_bytes);
        struct slice seed_bytes = writer_done(&writer);
        bytes[0] = (uint8_t)(seed_bytes.size - 1);
        seed("gossip", seed_bytes);
    }
}

static void seeds_of_configurations(void)
{
    static const char *const texts[] = {
        "cluster_name: columba\n"
        "node_name: node1\n"
        "data_directory: /var/lib/columba/node1\n"
        "nodes:\n"
        "  - {name: node1, address: 127.0.0.1:7411, datacenter: dc1, rack: rack1}\n"
        "  - {name: node2, address: '[::1]:7411', datacenter: dc1, rack: rack2}\n"
        "keyspace:\n"
        "  name: chat\n"
        "  replication: {dc1: 2}\n",
        "cluster_name: columba\n"
        "node_name: node1\n"
        "data_directory: /tmp/a\n"
        "commit_sync: periodic\n"
        "limits:\n"
        "  requests: 100\n"
        "nodes:\n"
        "  - {name: node1, address: 127.0.0.1:7411, datacenter: dc1, rack: rack1}\n"
        "keyspace:\n"
        "  name: chat\n"
        "  replication: {dc1: 1}\n",
    };
    for (unsigned i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        seed("config", slice_of_text(texts[i]));
    }
}

/* Each true message, behind the byte that fuzz_channel.c takes for its place. */
static void seeds_of_channels(void)
{
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        struct line line;
        line_prepare(&line, way);
        for (line_begin(&line); line.size > 0; line_pass(&line)) {
            uint8_t bytes[1 + CHANNEL_GREETING_MAX_BYTES] = {
                (uint8_t)(way * LINE_STEPS + line.passed)};
            memcpy(bytes + 1, line.bytes, line.size);
            seed("channel", slice_of(bytes, 1 + line.size));
        }
    }
}

/* identity: a file's text; enrolment: a line. */
static void seeds_of_trust(void)
{
    struct identity cluster = trust_cluster(1);
    struct identity ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    char text[IDENTITY_FILE_MAX_BYTES];
    identity_format(&ada, "ada", text);
    seed("identity", slice_of_text(text));
    struct identity next = trust_next(&cluster, 9000);
    struct identity issuer = trust_somebody(&next, CERTIFICATE_ISSUER, "backend", 0);
    identity_format(&issuer, "the next key's", text);
    seed("identity", slice_of_text(text));
    const struct identity tokens[] = {trust_somebody(&cluster, CERTIFICATE_TOKEN, "ada", 0),
                                      trust_somebody(&issuer, CERTIFICATE_TOKEN, "ada", 9000)};
    for (unsigned i = 0; i < 2; i++) {
        enrolment_format(&tokens[i], text);
        seed("enrolment", slice_of_text(text));
    }
}

static void seeds_of_manifests(void)
{
    static const char text[] =
        "{\"format\": 3, \"taken_ms\": 5, \"record\": {\"cluster\": \"local\", \"node\": \"node1\","
        "\"keyspace\": \"chat\", \"nodes\": [{\"name\": \"node1\"}], \"replication\": {\"dc1\": "
        "1}},"
        "\"files\": [{\"name\": \"000012.sst\", \"bytes\": 7, \"hash\":"
        "\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\"}]}";
    static const uint8_t journal[23] = {[7] = 1, [15] = 5, [19] = 3};
    seed("manifest", slice_of_text(text));
    seed("journal", slice_of(journal, sizeof journal));
}

static void seeds_of_file_headers(void)
{
    uint8_t file[FILE_HEADER_BYTES + 8] = {0};
    file_header_encode(&(struct file_header){.key_id = {1}, .nonce = {2}}, file);
    seed("file_header", slice_of(file, sizeof file));
    seed("file_header", slice_of_text("# a key\n0123456789abcdef0123456789abcdef"
                                      "0123456789abcdef0123456789abcdef\n"));
}

static void seeds_of_changes(void)
{
    static const uint8_t users[2 * ID_BYTES] = {1, [ID_BYTES] = 2};
    const struct slice ann = slice_of_text("ann");
    const struct change_record record = {.kind = CHANGE_EDIT, .message = {{1}}, .actor = ann};
    const struct act_record act = {
        .kind = ACT_ADD, .role = MEMBER_ADMIN, .by = ann, .users = users, .user_count = 2};
    const struct edit edit = {.number = 300, .content = slice_of_text("a content")};
    const struct mark marks[] = {
        {.kind = MARK_REACTION, .key = slice_of(users, ID_BYTES), .value = slice_of_text("+1")},
        {.kind = MARK_COLUMN, .is_sealed = true, .key = ann, .value = ann},
        {.kind = MARK_COLUMN, .key = slice_of_text("taken back")}};
    uint8_t bytes[256];
    change_record_encode(&record, bytes);
    seed("change", slice_of(bytes, change_record_size(&record)));
    act_record_encode(&act, bytes);
    seed("change", slice_of(bytes, act_record_size(&act)));
    edit_encode(&edit, bytes);
    seed("change", slice_of(bytes, edit_size(&edit)));
    struct writer writer = writer_of(bytes, sizeof bytes);
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        mark_write(&marks[i], &writer);
    }
    seed("change", writer_done(&writer));
}

/* sharing: a name for each way in which it says who writes. */
static void seeds_of_shared_names(void)
{
#define ID "018f0000-0000-7000-8000-000000000000"
    static const struct slice names[] = {TEXT("mls roster " ID),   TEXT("mls claims " ID),
                                         TEXT("mls epoch " ID),    TEXT("mls devices\0ann\0phone"),
                                         TEXT("mls hidings\0ann"), TEXT("mls welcomes\0ann\0phone"),
                                         TEXT("mls parts\0" ID),   TEXT("scores\0ann")};
#undef ID
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        seed("sharing", names[i]);
    }
}

/* chunk: a row of each table, up to the range's end, and ended by a limit. */
static void seeds_of_chunks(void)
{
    static uint8_t bytes[SEED_MAX_BYTES];
    struct writer writer = writer_of(bytes, sizeof bytes);
    for (uint8_t table = 1; table < 32; table++) {
        uint8_t row[1024];
        int clustering_bytes = table_clustering_bytes(table);
        if (clustering_bytes < 0) {
            continue;
        }
        const struct key_bytes key = row_key_encode(&(struct row_key){
            .token = table, .table = table, .clustering_size = (uint8_t)clustering_bytes});
        writer_sized(&writer, key_slice(&key));
        struct writer stopped = writer;
        writer_sized(&stopped, slice_of(NULL, 0));
        seed("chunk", writer_done(&stopped));
        writer_sized(&writer, row_of_table(table, 1, row, sizeof row));
    }
    seed("chunk", writer_done(&writer));
}

static void seed_of_document(const struct topology_spec *spec)
{
    uint8_t bytes[1024];
    struct writer writer = writer_of(bytes, sizeof bytes);
    COLUMBA_ASSERT(document_encode(spec, &writer));
    seed("document", writer_done(&writer));
}

/* document: a ring with a node in each state, one that moves, and another keyspace. */
static void seeds_of_documents(void)
{
    static const char *const addresses[] = {"127.0.0.1", "127.0.0.2", "127.0.0.3", "::1"};
    static const uint64_t tokens[] = {1, UINT64_MAX / 4, UINT64_MAX / 2, UINT64_MAX - 9, 77};
    const struct topology_factor_spec factor = {.datacenter = TEXT("dc1"), .factor = 2};
    const struct topology_keyspace other = {.name = TEXT("other"),
                                            .number = 1,
                                            .read_consistency = CONSISTENCY_ONE,
                                            .write_consistency = CONSISTENCY_ALL,
                                            .factors = &factor,
                                            .factor_count = 1};
    struct topology_node_spec nodes[4];
    for (uint8_t i = 0; i < 4; i++) {
        nodes[i] = (struct topology_node_spec){.host_id = {{1, i}},
                                               .name = slice_of(&"abcd"[i], 1),
                                               .address = slice_of_text(addresses[i]),
                                               .port = 7411,
                                               .datacenter = factor.datacenter,
                                               .rack = slice_of(&"rs"[i % 2], 1),
                                               .tokens = &tokens[i],
                                               .token_count = 1};
    }
    struct topology_spec spec = {.cluster_name = TEXT("local"),
                                 .version = 2,
                                 .nodes = nodes,
                                 .node_count = 4,
                                 .keyspace = {.name = TEXT("chat"),
                                              .factors = &factor,
                                              .factor_count = 1,
                                              .read_consistency = CONSISTENCY_QUORUM,
                                              .write_consistency = CONSISTENCY_QUORUM}};
    nodes[3].since = spec.version;
    for (enum member_state state = MEMBER_NORMAL; state <= MEMBER_LEFT; state++) {
        nodes[3].state = state;
        seed_of_document(&spec);
    }
    nodes[2].since = spec.version;
    nodes[2].is_moving = true;
    nodes[2].others = &tokens[4];
    nodes[2].other_count = 1;
    seed_of_document(&spec);
    spec.others = &other;
    spec.other_count = spec.keyspace_last = 1;
    seed_of_document(&spec);
}

void seeds_of_nodes(void)
{
    seeds_of_messages();
    seeds_of_contents();
    seeds_of_rows();
    seeds_of_gossip();
    seeds_of_configurations();
    seeds_of_manifests();
    seeds_of_file_headers();
    seeds_of_channels();
    seeds_of_trust();
    seeds_of_changes();
    seeds_of_shared_names();
    seeds_of_chunks();
    seeds_of_documents();
}
