/*
 * mls_adapter USER CONVERSATION publish | join | read | say TEXT | commit
 *
 * Makes a device of another implementation of MLS: it carries bytes between the nodes, as
 * client/secure/device.h lays them out, and a peer that takes JSON lines on descriptor 3 and
 * answers on 4. All of MLS, and all state, is the peer's. For a test: it judges nothing, knows no
 * races and no parts, and ends at the first error.
 */
#include <err.h>
#include <inttypes.h>
#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>

#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "proto/content.h"

#define DEVICE "foreign"
#define TO_PEER 3
#define FROM_PEER 4

static struct columba_client *client;
static struct arena arena;
static const char *user, *conversation;
static struct id conversation_id;
static struct slice credential;

static void *room(size_t size)
{
    void *bytes = arena_allocate_zero(&arena, size + 1);
    if (bytes == NULL) {
        errx(2, "out of memory");
    }
    return bytes;
}

/* ---- the peer ---- */

static const char *hex(struct slice bytes)
{
    return sodium_bin2hex(room(2 * bytes.size), 2 * bytes.size + 1, bytes.data, bytes.size);
}

/* A field of its answer. */
static json_t *peer(json_t *question, const char *field)
{
    json_dumpfd(question, TO_PEER, JSON_COMPACT);
    dprintf(TO_PEER, "\n");
    json_t *answer = json_loadfd(FROM_PEER, JSON_DISABLE_EOF_CHECK, NULL);
    const char *error = answer ? json_string_value(json_object_get(answer, "error")) : "is gone";
    if (error != NULL) {
        errx(2, "the peer: %s", error);
    }
    return json_object_get(answer, field);
}

static json_t *op(const char *name)
{
    return json_pack("{ss}", "op", name);
}

static json_t *with(json_t *question, const char *field, struct slice bytes)
{
    json_object_set_new(question, field, json_string(hex(bytes)));
    return question;
}

static struct slice peer_bytes(json_t *question, const char *field)
{
    const json_t *text = peer(question, field);
    size_t size = json_string_length(text) / 2;
    uint8_t *bytes = room(size);
    if (size == 0 ||
        sodium_hex2bin(bytes, size, json_string_value(text), 2 * size, NULL, NULL, NULL) != 0) {
        errx(2, "the peer's answer has no %s", field);
    }
    return slice_of(bytes, size);
}

/* ---- the nodes ---- */

static struct columba_future *done(struct columba_future *future)
{
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        errx(2, "%s", columba_future_error(future)->text);
    }
    return future;
}

static const char *epoch_register(uint64_t epoch)
{
    char id[ID_TEXT_BYTES], *name = room(80);
    id_to_text(&conversation_id, id);
    snprintf(name, 80, "mls epoch %s %" PRIu64, id, epoch);
    return name;
}

static void register_begin(const char *name, struct slice value)
{
    const struct columba_cas_change change = {
        .name = name, .value = value.data, .value_bytes = value.size};
    if (!columba_future_cas(done(columba_cas(client, &change, NULL)))->was_changed) {
        errx(2, "somebody else has written %s", name);
    }
}

static void column_put(const char *table, struct slice partition, struct slice row,
                       const char *name, struct slice value)
{
    const struct columba_row_column column = {
        .name = name, .value = value.data, .value_bytes = value.size};
    const struct columba_row_write write = {.table = table,
                                            .partition = partition.data,
                                            .partition_bytes = partition.size,
                                            .row = row.data,
                                            .row_bytes = row.size,
                                            .columns = &column,
                                            .column_count = 1};
    done(columba_row_put(client, &write, NULL));
}

static const struct columba_row *row_of(struct columba_future *read)
{
    const struct columba_row_page *page = columba_future_rows(done(read));
    if (page->row_count == 0) {
        errx(2, "there is no welcome");
    }
    return &page->rows[0];
}

/* ---- a device ---- */

/* The user's first device, with one key package. */
static void publish(void)
{
    uint8_t seed[32], key[32], secret[64], roster[ROSTER_ACT_MAX_BYTES];
    const struct slice owner = slice_of_text(user), name = slice_of_text(DEVICE);
    const struct id user_id = id_of_name(ID_USER, owner), device_id = id_of_name(ID_DEVICE, name);
    const struct slice row = slice_of(device_id.bytes, ID_BYTES);
    char roster_name[80] = "mls roster ";
    struct roster none;
    randombytes_buf(seed, sizeof(seed));
    crypto_sign_seed_keypair(key, secret, seed);
    const struct roster_step step = {.kind = ROSTER_BEGIN,
                                     .at_ms = library_wall_ms(),
                                     .key = slice_of(key, sizeof(key)),
                                     .name = name,
                                     .seed = slice_of(seed, sizeof(seed)),
                                     .identity = client->identity};
    peer(with(with(with(op("identity"), "seed", step.seed), "key", step.key), "credential",
              credential),
         "");
    roster_read(owner, slice_of(NULL, 0), &(struct roster_judge){.cluster = NULL}, &none);
    id_to_text(&user_id, roster_name + strlen(roster_name));
    register_begin(roster_name, slice_of(roster, roster_grow(&none, &step, roster)));
    column_put("mls devices", owner, row, "device", name);
    column_put("mls devices", owner, row, "package", peer_bytes(op("key_package"), "key_package"));
}

static void join(void)
{
    const struct columba_row_range range = {
        .table = "mls welcomes", .partition = credential.data, .partition_bytes = credential.size};
    const uint8_t *place = row_of(columba_row_scan(client, &range, NULL))->row;
    const struct columba_row_read read = {.table = "mls changes",
                                          .partition = place,
                                          .partition_bytes = ID_BYTES,
                                          .row = place + ID_BYTES,
                                          .row_bytes = CHANGE_KEY_BYTES};
    peer(with(op("join"), "welcome",
              column_of(row_of(columba_row_get(client, &read, NULL)), "welcome")),
         "");
}

/* To the newest epoch, which it returns. */
static uint64_t follow(void)
{
    while (json_is_true(peer(op("state"), "active"))) {
        uint64_t epoch = (uint64_t)json_integer_value(peer(op("state"), "epoch"));
        const struct columba_cas_value *commit =
            columba_future_cas(done(columba_cas_read(client, epoch_register(epoch), NULL)));
        if (commit->value == NULL) {
            return epoch;
        }
        peer(with(op("handle"), "message", slice_of(commit->value, commit->value_bytes)), "");
    }
    errx(2, "this device was removed");
}

static void newest_read(void)
{
    const struct columba_history_read read = {
        .conversation = conversation, .reader = user, .type = COLUMBA_TYPE_SECURE};
    struct content content;
    follow();
    const struct columba_history_page *page =
        columba_future_history(done(columba_history(client, &read, NULL)));
    if (page->count == 0) {
        errx(2, "there is no message");
    }
    const struct slice sealed = slice_of(page->messages[0].body, page->messages[0].body_bytes);
    const struct slice text = peer_bytes(with(op("handle"), "message", sealed), "data");
    if (text.size < TEXT_HEAD_BYTES || text.data[0] != TEXT_FORM ||
        content_decode(slice_of(text.data + TEXT_HEAD_BYTES, text.size - TEXT_HEAD_BYTES),
                       &content) != COLUMBA_OK) {
        errx(2, "it is no text");
    }
    printf("%.*s\n", (int)content.body.size, (const char *)content.body.data);
}

static void say(const char *words)
{
    const struct content content = {.type = COLUMBA_TYPE_TEXT,
                                    .created_at_ms = library_wall_ms(),
                                    .sender = slice_of_text(user),
                                    .body = slice_of_text(words)};
    const struct columba_id id =
        columba_message_id_make(content.created_at_ms, randombytes_random(), user);
    const size_t size = TEXT_HEAD_BYTES + content_size(&content);
    uint8_t *text = room(size);
    text[0] = TEXT_FORM;
    text[1] = TEXT_MESSAGE;
    content_encode(&content, text + TEXT_HEAD_BYTES);
    follow();
    const struct slice sealed = peer_bytes(with(with(op("encrypt"), "data", slice_of(text, size)),
                                                "aad", slice_of(id.bytes, ID_BYTES)),
                                           "message");
    const struct columba_message_send send = {.from = user,
                                              .to = conversation,
                                              .body = sealed.data,
                                              .body_bytes = sealed.size,
                                              .type = COLUMBA_TYPE_SECURE,
                                              .message = &id,
                                              .move_after_ms = COLUMBA_MOVE_NEVER};
    done(columba_send(client, &send, NULL));
}

/* New keys. The peer has the group info only once it has merged, so it could not lose a race. */
static void commit(void)
{
    uint8_t key[CHANGE_KEY_BYTES];
    const uint64_t epoch = follow();
    const struct slice made = peer_bytes(op("commit"), "commit");
    const struct slice partition = slice_of(conversation_id.bytes, ID_BYTES);
    change_key(epoch, made, key);
    const struct slice row = slice_of(key, sizeof(key));
    peer(op("merge"), "");
    column_put("mls changes", partition, row, "info", peer_bytes(op("group_info"), "group_info"));
    column_put("mls changes", partition, row, "by", slice_of_text(user));
    register_begin(epoch_register(epoch), made);
}

static void keep(void *bytes)
{
    (void)bytes;
}

static void begin(void)
{
    struct columba_error_info error;
    struct columba_options *options = columba_options_create();
    columba_options_set_contacts(options, getenv("COLUMBA_CONTACT"));
    client = columba_client_create(options, &error);
    columba_options_destroy(options);
    if (client == NULL) {
        errx(2, "%s", error.text);
    }
    arena_init(&arena, memory_system(), 16 * MIB);
    json_set_alloc_funcs(room, keep);
    uint8_t *bytes = room(CREDENTIAL_MAX_BYTES);
    credential =
        slice_of(bytes, credential_make(slice_of_text(user), slice_of_text(DEVICE), bytes));
    conversation_id = id_of_name(ID_CONVERSATION, slice_of_text(conversation));
}

int main(int argc, char **argv)
{
    if (argc < 4) {
        errx(1, "USER CONVERSATION publish | join | read | say TEXT | commit");
    }
    user = argv[1];
    conversation = argv[2];
    begin();
    if (strcmp(argv[3], "publish") == 0) {
        publish();
    } else if (strcmp(argv[3], "join") == 0) {
        join();
    } else if (strcmp(argv[3], "read") == 0) {
        newest_read();
    } else if (strcmp(argv[3], "commit") == 0) {
        commit();
    } else {
        say(argv[argc - 1]);
    }
    return 0;
}
