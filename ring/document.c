#include "ring/document.h"

enum { FLAG_MOVES = 1, FLAG_GONE = 2, FLAG_GOES_ON = 4, FLAGS_ALL = 7 };

/* ---- into bytes ---- */

static void node_encode(const struct topology_node_spec *node, struct writer *writer)
{
    writer_id(writer, &node->host_id);
    writer_sized(writer, node->name);
    writer_u8(writer, (uint8_t)node->state);
    writer_varint(writer, node->since);
    if (node->state == MEMBER_LEFT) {
        return;
    }
    writer_sized(writer, node->address);
    writer_u16(writer, (uint16_t)node->port);
    writer_sized(writer, node->datacenter);
    writer_sized(writer, node->rack);
    writer_u16(writer, (uint16_t)node->token_count);
    for (uint32_t i = 0; i < node->token_count; i++) {
        writer_u64(writer, node->tokens[i]);
    }
    writer_u8(writer,
              (uint8_t)((node->is_moving ? FLAG_MOVES : 0) | (node->is_gone ? FLAG_GONE : 0) |
                        (node->goes_on ? FLAG_GOES_ON : 0)));
    writer_u16(writer, (uint16_t)node->other_count);
    for (uint32_t i = 0; i < node->other_count; i++) {
        writer_u64(writer, node->others[i]);
    }
}

static void factors_encode(const struct topology_factor_spec *factors, uint32_t count,
                           struct writer *writer)
{
    writer_u8(writer, (uint8_t)count);
    for (uint32_t i = 0; i < count; i++) {
        writer_sized(writer, factors[i].datacenter);
        writer_u8(writer, (uint8_t)factors[i].factor);
        writer_u8(writer, (uint8_t)factors[i].other);
    }
}

static uint8_t format_of(const struct topology_spec *spec)
{
    for (uint32_t i = 0; i < spec->other_count; i++) {
        if (spec->others[i].created_ms != 0 || spec->others[i].reused_ms != 0) {
            return DOCUMENT_FORMAT;
        }
    }
    return DOCUMENT_FORMAT_MIN;
}

static void others_encode(const struct topology_spec *spec, uint8_t format, struct writer *writer)
{
    writer_u16(writer, spec->keyspace_last);
    writer_u16(writer, (uint16_t)spec->other_count);
    for (uint32_t i = 0; i < spec->other_count; i++) {
        const struct topology_keyspace *keyspace = &spec->others[i];
        writer_sized(writer, keyspace->name);
        writer_u16(writer, keyspace->number);
        writer_u8(writer, (uint8_t)keyspace->read_consistency);
        writer_u8(writer, (uint8_t)keyspace->write_consistency);
        writer_varint(writer, keyspace->retention_s);
        factors_encode(keyspace->factors, keyspace->factor_count, writer);
        if (format > DOCUMENT_FORMAT_MIN) {
            writer_varint(writer, keyspace->created_ms);
            writer_varint(writer, keyspace->reused_ms);
            writer_varint(writer, keyspace->reclaimed_ms);
        }
    }
}

bool document_encode(const struct topology_spec *spec, struct writer *writer)
{
    const struct topology_keyspace_spec *keyspace = &spec->keyspace;
    const uint8_t format = format_of(spec);
    writer_u8(writer, format);
    writer_u64(writer, spec->version);
    writer_sized(writer, spec->cluster_name);
    writer_sized(writer, keyspace->name);
    writer_u8(writer, (uint8_t)keyspace->read_consistency);
    writer_u8(writer, (uint8_t)keyspace->write_consistency);
    writer_u8(writer, keyspace->is_changing ? 1 : 0);
    writer_varint(writer, keyspace->since);
    factors_encode(keyspace->factors, keyspace->factor_count, writer);
    writer_u16(writer, (uint16_t)spec->node_count);
    for (uint32_t i = 0; i < spec->node_count; i++) {
        node_encode(&spec->nodes[i], writer);
    }
    writer_varint(writer, keyspace->retention_s);
    others_encode(spec, format, writer);
    return !writer->failed;
}

/* ---- out of bytes ---- */

/* False: no memory. */
static bool tokens_decode(struct reader *reader, struct arena *arena, const uint64_t **out_tokens,
                          uint32_t *out_count)
{
    uint16_t count = reader_u16(reader);
    if (reader->failed || count > TOKENS_PER_NODE_MAX) {
        reader->failed = true;
        return true;
    }
    uint64_t *tokens = arena_allocate_array(arena, count + 1u, sizeof(*tokens));
    for (uint32_t i = 0; tokens != NULL && i < count; i++) {
        tokens[i] = reader_u64(reader);
    }
    *out_tokens = tokens;
    *out_count = count;
    return tokens != NULL;
}

static bool node_decode(struct reader *reader, struct arena *arena,
                        struct topology_node_spec *out_node)
{
    out_node->host_id = reader_id(reader);
    out_node->name = reader_sized(reader);
    out_node->state = (enum member_state)reader_u8(reader);
    out_node->since = reader_varint(reader);
    if (out_node->state == MEMBER_LEFT) {
        return true;
    }
    out_node->address = reader_sized(reader);
    out_node->port = reader_u16(reader);
    out_node->datacenter = reader_sized(reader);
    out_node->rack = reader_sized(reader);
    if (!tokens_decode(reader, arena, &out_node->tokens, &out_node->token_count)) {
        return false;
    }
    uint8_t flags = reader_u8(reader);
    out_node->is_moving = (flags & FLAG_MOVES) != 0;
    out_node->is_gone = (flags & FLAG_GONE) != 0;
    out_node->goes_on = (flags & FLAG_GOES_ON) != 0;
    reader->failed = reader->failed || flags > FLAGS_ALL;
    return tokens_decode(reader, arena, &out_node->others, &out_node->other_count);
}

static bool factors_decode(struct reader *reader, struct arena *arena,
                           const struct topology_factor_spec **out_factors, uint32_t *out_count)
{
    uint8_t count = reader_u8(reader);
    if (count > DATACENTERS_MAX) {
        reader->failed = true;
        return true;
    }
    struct topology_factor_spec *factors =
        arena_allocate_array(arena, count + 1u, sizeof(*factors));
    for (uint8_t i = 0; factors != NULL && i < count; i++) {
        factors[i].datacenter = reader_sized(reader);
        factors[i].factor = reader_u8(reader);
        factors[i].other = reader_u8(reader);
    }
    *out_factors = factors;
    *out_count = count;
    return factors != NULL;
}

static bool replication_decode(struct reader *reader, struct arena *arena,
                               struct topology_keyspace_spec *keyspace)
{
    uint8_t is_changing = reader_u8(reader);
    keyspace->is_changing = is_changing == 1;
    reader->failed = reader->failed || is_changing > 1;
    keyspace->since = reader_varint(reader);
    return factors_decode(reader, arena, &keyspace->factors, &keyspace->factor_count);
}

static bool nodes_decode(struct reader *reader, struct arena *arena, struct topology_spec *spec)
{
    uint16_t count = reader_u16(reader);
    /* A node takes more bytes than this: no more is allocated than there can be. */
    if (reader->failed || count > NODES_MAX || count > reader_left(reader) / sizeof(struct id)) {
        reader->failed = true;
        return true;
    }
    struct topology_node_spec *nodes = arena_allocate_zero(arena, (count + 1u) * sizeof(*nodes));
    for (uint16_t i = 0; nodes != NULL && i < count && !reader->failed; i++) {
        if (!node_decode(reader, arena, &nodes[i])) {
            return false;
        }
    }
    spec->nodes = nodes;
    spec->node_count = count;
    return nodes != NULL;
}

static uint32_t retention_decode(struct reader *reader)
{
    uint64_t retention_s = reader_varint(reader);
    reader->failed = reader->failed || retention_s > UINT32_MAX;
    return (uint32_t)retention_s;
}

static enum consistency level_decode(struct reader *reader)
{
    enum consistency level = (enum consistency)0;
    bool is_level = consistency_from_number(reader_u8(reader), &level);
    reader->failed = reader->failed || !is_level;
    return level;
}

static bool others_decode(struct reader *reader, uint8_t format, struct arena *arena,
                          struct topology_spec *spec)
{
    spec->keyspace_last = reader_u16(reader);
    uint16_t count = reader_u16(reader);
    if (reader->failed || count >= KEYSPACES_MAX) {
        reader->failed = true;
        return true;
    }
    struct topology_keyspace *others = arena_allocate_zero(arena, (count + 1u) * sizeof(*others));
    for (uint16_t i = 0; others != NULL && i < count; i++) {
        others[i].name = reader_sized(reader);
        others[i].number = reader_u16(reader);
        others[i].read_consistency = level_decode(reader);
        others[i].write_consistency = level_decode(reader);
        others[i].retention_s = retention_decode(reader);
        if (!factors_decode(reader, arena, &others[i].factors, &others[i].factor_count)) {
            return false;
        }
        if (format > DOCUMENT_FORMAT_MIN) {
            others[i].created_ms = reader_varint(reader);
            others[i].reused_ms = reader_varint(reader);
            others[i].reclaimed_ms = reader_varint(reader);
        }
    }
    spec->others = others;
    spec->other_count = count;
    return others != NULL;
}

enum columba_error document_decode(struct slice bytes, struct arena *arena,
                                   struct topology_spec *out_spec)
{
    struct reader reader = reader_of(bytes);
    struct topology_spec spec = {.version = 0};
    uint8_t format = reader_u8(&reader);
    if (!reader.failed && format != 0 &&
        (format < DOCUMENT_FORMAT_MIN || format > DOCUMENT_FORMAT)) {
        return format > DOCUMENT_FORMAT ? ERR_NEWER_FORMAT : ERR_OLDER_FORMAT;
    }
    spec.version = reader_u64(&reader);
    spec.cluster_name = reader_sized(&reader);
    spec.keyspace.name = reader_sized(&reader);
    spec.keyspace.read_consistency = level_decode(&reader);
    spec.keyspace.write_consistency = level_decode(&reader);
    if (!replication_decode(&reader, arena, &spec.keyspace) ||
        !nodes_decode(&reader, arena, &spec)) {
        return ERR_NO_MEMORY;
    }
    spec.keyspace.retention_s = retention_decode(&reader);
    if (!others_decode(&reader, format, arena, &spec)) {
        return ERR_NO_MEMORY;
    }
    if (format == 0 || !reader_is_done(&reader)) {
        return ERR_MALFORMED;
    }
    *out_spec = spec;
    return COLUMBA_OK;
}

uint64_t document_version(struct slice bytes)
{
    struct reader reader = reader_of(bytes);
    uint8_t format = reader_u8(&reader);
    uint64_t version = reader_u64(&reader);
    return reader.failed || format == 0 ? 0 : version;
}

/* ---- out of a topology ---- */

static void node_of(const struct topology *topology, uint16_t index,
                    struct topology_node_spec *out_node)
{
    const struct topology_node *node = &topology->nodes[index];
    *out_node = (struct topology_node_spec){
        .host_id = node->host_id,
        .name = node->name,
        .address = node->address,
        .port = node->port,
        .datacenter = topology->datacenters[node->datacenter].name,
        .rack = topology->racks[node->rack].name,
        .tokens = node->tokens,
        .token_count = node->token_count,
        .others = node->others,
        .other_count = node->other_count,
        .is_moving = node->is_moving,
        .is_gone = node->is_gone,
        .goes_on = node->goes_on,
        .state = (enum member_state)node->state,
        .since = node->since,
    };
}

enum columba_error document_of(const struct topology *topology, struct arena *arena,
                               struct topology_spec *out_spec)
{
    uint32_t count = (uint32_t)topology->node_count + topology->left_count;
    struct topology_node_spec *nodes = arena_allocate_zero(arena, count * sizeof(*nodes));
    struct topology_factor_spec *factors =
        arena_allocate_zero(arena, topology->datacenter_count * sizeof(*factors));
    if (nodes == NULL || factors == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint16_t i = 0; i < topology->node_count; i++) {
        node_of(topology, i, &nodes[i]);
    }
    for (uint16_t i = 0; i < topology->left_count; i++) {
        const struct topology_left *left = &topology->left[i];
        nodes[topology->node_count + i] = (struct topology_node_spec){.host_id = left->host_id,
                                                                      .name = left->name,
                                                                      .state = MEMBER_LEFT,
                                                                      .since = left->since};
    }
    topology_factors(topology, factors);
    const struct topology_keyspace *keyspace = &topology->keyspaces[0];
    *out_spec =
        (struct topology_spec){.cluster_name = topology->cluster_name,
                               .version = topology->version,
                               .nodes = nodes,
                               .node_count = count,
                               .keyspace = {.name = keyspace->name,
                                            .factors = factors,
                                            .factor_count = topology->datacenter_count,
                                            .since = topology->factors_since,
                                            .is_changing = topology->are_factors_changing,
                                            .read_consistency = keyspace->read_consistency,
                                            .write_consistency = keyspace->write_consistency,
                                            .retention_s = keyspace->retention_s},
                               .others = keyspace + 1,
                               .other_count = topology->keyspace_count - 1u,
                               .keyspace_last = topology->keyspace_last};
    return COLUMBA_OK;
}
