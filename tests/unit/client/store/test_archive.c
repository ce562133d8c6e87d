/*
 * What an archive may not do to a store, whoever has its key and whatever the nodes show.
 */
#include "tests/unit/client/support/secrecy_world.h"

#include "tests/unit/client/store/first_entries.h"

/* As a device that was put out can, with the key that it had. */
static void thief_saves(const char *key_text, const struct archive_entry *entry)
{
    struct recovery_key key;
    struct arena arena;
    uint8_t partition[sizeof("alice") + ID_BYTES] = "alice";
    assert_true(recovery_key_from_text(key_text, &key));
    const struct id own = recovery_key_partition(&key), place = first_entry_place(&key, entry);
    memcpy(partition + sizeof("alice"), own.bytes, ID_BYTES);
    arena_init(&arena, memory_system(), MIB);
    const struct slice sealed = first_entry_seal(&key, entry, &arena);
    const struct columba_row_column column = {
        .name = "1", .value = sealed.data, .value_bytes = sealed.size};
    const struct columba_row_write write = {.table = "mls history",
                                            .partition = partition,
                                            .partition_bytes = sizeof(partition),
                                            .row = place.bytes,
                                            .row_bytes = ID_BYTES,
                                            .columns = &column,
                                            .column_count = 1};
    ENDS(columba_row_put(alice.client, &write, NULL), OK);
    arena_clear(&arena);
}

/* A store seals for the conversation whose name it has. */
static void an_entry_leads_no_text_into_another_conversation(void **state)
{
    (void)state;
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    const struct id yard = id_of_name(ID_CONVERSATION, slice_of_text("yard"));
    const struct columba_id old = columba_message_id_make(1, 0, "bob");
    const struct columba_message_send send = {.to = "yard", .body = "secret", .body_bytes = 6};
    ENDS(columba_archive_create(alice.store, NULL), OK);
    assert_int_equal(columba_archive_key(alice.store, key), COLUMBA_ERROR_OK);
    thief_saves(key, &(struct archive_entry){.conversation = yard,
                                             .name = "garden",
                                             .row = {.message = id_of(&old),
                                                     .is_deleted = true,
                                                     .deleted_sender = slice_of_text("bob")}});
    ENDS(columba_archive_join(alice.store, key, NULL), OK);
    pthread_mutex_lock(&node->lock);
    strcpy(node->inbox_names[node->inbox_count], "yard");
    node->inbox[node->inbox_count++].conversation = yard;
    pthread_mutex_unlock(&node->lock);
    assert_int_equal(columba_store_send(alice.store, &send, NULL), COLUMBA_ERROR_OK);
    alice_has_sent();
    pthread_mutex_lock(&node->lock);
    const struct id told = group_events[group_event_count - 1].conversation;
    pthread_mutex_unlock(&node->lock);
    assert_memory_equal(&told, &yard, sizeof(yard));
}

static void a_key_that_was_shared_earlier_takes_no_newer_ones_place(void **state)
{
    (void)state;
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    laptop_is_linked();
    store_open(&laptop);
    struct person stolen = device_of("alice", "tablet");
    struct columba_future *own = columba_secure_person(stolen.secure, NULL, NULL);
    columba_future_wait(own);
    ENDS(columba_secure_link(alice.secure, "tablet", columba_future_secure_person(own)->digits,
                             NULL),
         OK);
    columba_future_destroy(own);
    person_close(&stolen);
    ENDS(columba_archive_create(alice.store, NULL), OK);
    ENDS(columba_archive_share(alice.store, "laptop", NULL), OK);
    ENDS(columba_secure_unlink(alice.secure, "tablet", NULL), OK);
    ENDS(columba_archive_create(laptop.store, NULL), OK);
    ENDS(columba_archive_join(laptop.store, NULL, NULL), IN_USE);
    /* It returns only the key of the archive that it has. */
    assert_int_equal(columba_archive_key(laptop.store, key), COLUMBA_ERROR_OK);
    /* One of the same devices may: the user has chosen it. */
    ENDS(columba_archive_create(alice.store, NULL), OK);
    ENDS(columba_archive_share(alice.store, "laptop", NULL), OK);
    ENDS(columba_archive_join(laptop.store, NULL, NULL), OK);
}

static void an_archive_whose_key_nobody_has_read_is_no_backup(void **state)
{
    (void)state;
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    struct columba_archive_status status;
    ENDS(columba_archive_create(alice.store, NULL), OK);
    columba_archive_status_get(alice.store, &status);
    assert_true(status.keeps_key);
    alice_closes();
    store_open(&alice);
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    assert_int_equal(columba_archive_key(alice.store, key), COLUMBA_ERROR_NOT_FOUND);
    columba_archive_status_get(alice.store, &status);
    assert_false(status.keeps_key || status.is_current);
    assert_int_equal(status.error.code, COLUMBA_ERROR_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_entry_leads_no_text_into_another_conversation),
        TEST(a_key_that_was_shared_earlier_takes_no_newer_ones_place),
        TEST(an_archive_whose_key_nobody_has_read_is_no_backup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
