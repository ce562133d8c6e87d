/* The world of store_timed_world.h, where alice's store has her device's keys. */
#ifndef COLUMBA_TESTS_UNIT_STORE_TIMED_KEYS_H
#define COLUMBA_TESTS_UNIT_STORE_TIMED_KEYS_H

#include "store_timed_world.h"

#include <sodium.h>

#include "client/mls/crypto/secret_heap.h"
#include "tests/unit/client/store/first_entries.h"
#include "client/secure/handover.h"
#include "client/store/archive/archive_file.h"
#include "client/store/internal.h"
#include "columba_secure.h"
#include "proto/change.h"

#define ENDS(future, code) assert_int_equal(end_of(future), COLUMBA_ERROR_##code)
#define RETENTION_S 86400u /* of fake_node.h */

static struct columba_secure *bob;
static char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];

static inline enum columba_error_code end_of(struct columba_future *future)
{
    if (future == NULL) {
        return COLUMBA_ERROR_NO_MEMORY;
    }
    const uint64_t end_ms = ground.now_ms + MINUTE;
    for (settle(); !columba_future_is_done(future); pass(next_due_ms() - ground.now_ms)) {
        assert_true(ground.now_ms < end_ms);
    }
    return finish(future);
}

static inline struct columba_secure *keys_of(const char *user)
{
    char name[128];
    snprintf(name, sizeof(name), "%s/%s.keys", folder, user);
    struct columba_secure *secure = columba_secure_open(
        client,
        &(struct columba_secure_new){
            .path = name, .user = user, .device = "phone", .flags = COLUMBA_SECURE_PLAIN_FILE},
        NULL);
    ENDS(columba_secure_person(secure, NULL, NULL), OK);
    return secure;
}

static inline void files_remove(const char *name)
{
    static const char *const endings[] = {"", "-wal", "-shm", "-lock"};
    char whole[128];
    for (size_t i = 0; i < COUNT(endings); i++) {
        snprintf(whole, sizeof(whole), "%s/%s%s", folder, name, endings[i]);
        unlink(whole);
    }
}

static inline int keys_begin(void **state)
{
    assert_true(sodium_init() >= 0);
    /* Its region stays with the process, and is no leak of the first test. */
    memory_release(mls_guarded_memory(), memory_allocate(mls_guarded_memory(), 1));
    world_begin(state);
    world.open.secure = keys_of("alice");
    bob = NULL;
    device_opens();
    return 0;
}

static inline int keys_end(void **state)
{
    device_closes();
    columba_secure_close(world.open.secure);
    columba_secure_close(bob);
    world.open.secure = NULL;
    files_remove("alice.keys");
    files_remove("bob.keys");
    files_remove("laptop.keys");
    return world_end(state);
}

#define ARCHIVE_TEST(test) cmocka_unit_test_setup_teardown(test, keys_begin, keys_end)

static inline void device_is_replaced(void)
{
    device_closes();
    columba_secure_close(world.open.secure);
    files_remove("alice.keys");
    files_remove("alice");
    world.open.secure = keys_of("alice");
    device_opens();
}

static inline struct columba_secure *laptop_link(void)
{
    char name[128];
    snprintf(name, sizeof(name), "%s/laptop.keys", folder);
    struct columba_secure *laptop = columba_secure_open(
        client,
        &(struct columba_secure_new){
            .path = name, .user = "alice", .device = "laptop", .flags = COLUMBA_SECURE_PLAIN_FILE},
        NULL);
    struct columba_future *person = columba_secure_person(laptop, NULL, NULL);
    settle();
    const char *digits = columba_future_secure_person(person)->digits;
    ENDS(columba_secure_link_without_archive(world.open.secure, "laptop", digits, NULL), OK);
    columba_future_destroy(person);
    return laptop;
}

static inline uint64_t alice_says(const char *text)
{
    uint64_t number;
    bob = bob != NULL ? bob : keys_of("bob");
    OK(queue(text, &number));
    settle();
    return number;
}

static inline struct columba_archive_status archive_now(void)
{
    struct columba_archive_status status;
    columba_archive_status_get(store, &status);
    return status;
}

static inline size_t snapshot_count(void)
{
    struct recovery_key parsed;
    uint8_t partition[sizeof("alice") + ID_BYTES] = "alice";
    assert_true(recovery_key_from_text(key, &parsed));
    const struct id own = recovery_key_partition(&parsed);
    memcpy(partition + sizeof("alice"), own.bytes, ID_BYTES);
    sodium_memzero(&parsed, sizeof(parsed));
    const struct columba_row_range range = {.table = "mls history keys",
                                            .partition = partition,
                                            .partition_bytes = sizeof(partition),
                                            .from = "s",
                                            .from_bytes = 1};
    struct columba_future *scan = columba_row_scan(client, &range, NULL);
    settle();
    const size_t count = columba_future_rows(scan)->row_count;
    columba_future_destroy(scan);
    return count;
}

/* The row of an archive that has just begun, before its snapshots. */
static inline struct group_value *archive_head(void)
{
    return &group_values[group_value_count - 1 - snapshot_count()];
}

/* Their keys begin with a device's or the recovery key's public key. */
static inline bool scans_keys_or_snapshots(const struct message_wide_read *read)
{
    return read->from.size > BOX_KEY_BYTES;
}

static inline void archive_begins(void)
{
    ground.syncs = 0;
    ENDS(columba_archive_create(store, NULL), OK);
    const unsigned syncs = ground.syncs;
    OK(columba_archive_key(store, key));
    assert_int_equal(syncs, 1 + snapshot_count()); /* the user is shown the key now */
}

static inline bool archive_has_key(const char *text)
{
    struct archive_keys keys;
    assert_true(recovery_key_from_text(text, &keys.recovery));
    archive_keys_derive(&keys);
    database_begin(&store->database, DATABASE_READ);
    const bool has = archive_file_is_ours(&store->database, &keys);
    assert_int_equal(database_end(&store->database), COLUMBA_OK);
    return has;
}

/* Ahead of the next run, so that all its writes are entries. */
static inline void snapshots_are_written(void)
{
    ENDS(escrow_update(world.open.secure, false, NULL), OK);
}

/* As another device would, where archive_entry.h says. */
static inline void row_saves(const struct recovery_key *whose, struct slice row, struct slice value)
{
    uint8_t partition[sizeof("alice") + ID_BYTES] = "alice";
    const struct id own = recovery_key_partition(whose);
    memcpy(partition + sizeof("alice"), own.bytes, ID_BYTES);
    const struct columba_row_column column = {
        .name = "1", .value = value.data, .value_bytes = value.size};
    ENDS(columba_row_put(client,
                         &(struct columba_row_write){.table = "mls history",
                                                     .partition = partition,
                                                     .partition_bytes = sizeof(partition),
                                                     .row = row.data,
                                                     .row_bytes = row.size,
                                                     .columns = &column,
                                                     .column_count = 1},
                         NULL),
         OK);
}

static inline struct id entry_saves(const char *name, struct id message)
{
    struct recovery_key parsed;
    struct arena arena;
    struct archive_entry entry = {.conversation = conversation_named(name),
                                  .row = fake_history_row(row_at_node(&message))};
    strcpy(entry.name, name);
    assert_true(recovery_key_from_text(key, &parsed));
    const struct id place = first_entry_place(&parsed, &entry);
    arena_init(&arena, memory_system(), MIB);
    row_saves(&parsed, slice_of(place.bytes, ID_BYTES), first_entry_seal(&parsed, &entry, &arena));
    arena_clear(&arena);
    return message;
}

static inline struct id laptop_saves(const char *name, const char *text)
{
    return entry_saves(name, written("nowhere", text_by("bob", text)));
}

#endif
