/*
 * A data directory out of the backups of a cluster: it has what is this node's of all that any old
 * node had, or no node starts with it. The stores are real; no node runs.
 */
#include "tests/unit/node/shell/backup/restore_world.h"

static void a_store_is_opened_as_configured_and_one_that_is_filled_at_full_speed(void **state)
{
    (void)state;
    struct config config;
    struct engine *engine;
    config_make(&config, "b", "b",
                TWO "block_cache_size: 6GiB\nbackground_write_rate: 5GiB\nbackground_threads: 7\n"
                    "limits: {engine_open_files: 99}\n");
    config.backup_journal_ms = 2001;
    config.memtable_bytes = 8 * CONFIG_GIB;
    config.disk_reserve_bytes = 7 * CONFIG_GIB;
    for (unsigned fills = 0; fills < 2; fills++) {
        fault_set("store", 1, EIO);
        assert_int_equal((fills ? storage_open_to_fill : storage_open)(&config, "s", &engine, text),
                         ERR_IO);
        assert_string_equal(text, "the store in s cannot be opened: no");
        assert_int_equal(opened.memtable_bytes,
                         8 * CONFIG_GIB - 2 * CONFIG_GIB * 618 / 1000); /* not as a's */
        assert_int_equal(opened.is_copy, opened.background_bytes_per_s == 0);
        assert_int_equal(opened.block_cache_bytes, 6 * CONFIG_GIB);
        assert_int_equal(opened.background_bytes_per_s, fills ? 0 : 5 * CONFIG_GIB);
        assert_int_equal(opened.background_threads, 7);
        assert_int_equal(opened.disk_reserve_bytes, 7 * CONFIG_GIB);
        assert_int_equal(opened.log_kept_s, fills ? 0 : 3);
        assert_int_equal(opened.open_files_max, 99);
    }
    config_clear(&config);
}

/* ---- rows ---- */

static bool is_own(unsigned number)
{
    const struct ring_range range = placement_range_at(data.cluster.topology, token_at(number));
    return replica_set_position(range.replicas, data.cluster.self) >= 0;
}

static void a_node_gets_what_is_its_own_of_all_that_any_had(void **state)
{
    (void)state;
    for (unsigned old = 0; old < 2; old++) {
        data_open(old == 0 ? "a" : "b", old == 0 ? "a" : "b", TWO);
        for (unsigned i = 0; i < TOKENS; i++) {
            message_write(i, i % 2 == old ? 1 : 2, i % 2 == old ? "first" : "repeated");
        }
        assert_int_equal(data.engine->table->flush(data.engine), COLUMBA_OK);
        back_up("monday");
    }
    restore("c", THREE ONE_COPY);
    unsigned own = 0;
    for (unsigned i = 0; i < TOKENS; i++) {
        assert_string_equal(message_read(i), is_own(i) ? "first" : "");
        own += is_own(i);
    }
    assert_in_range(own, 1, TOKENS - 1);
    assert_int_equal(logged(printed("restored: %u rows, [1-9]* bytes: start this node now", own)),
                     1);
    assert_int_equal(logged("WARN*") + logged(" GiB"), 0);
    assert_null(member_at(data.directory.record, "ring"));
    assert_false(data.directory.is_rebuilding);
}

static bool local_show(void *shown, struct slice key, struct slice value)
{
    struct id user;
    uint64_t sequence;
    if (local_sequence_key_decode(LOCAL_OUTBOX, key, &sequence) ||
        local_sequence_key_decode(LOCAL_ARRIVAL, key, &sequence) ||
        local_log_key_decode(key, &user, &sequence)) {
        assert_in_range(sequence >> SEQUENCE_COUNT_BITS, 1, data.directory.start_count - 1);
    }
    assert_true(key.size > 0);
    if (key.data[0] != LOCAL_META) {
        strcat(shown, printed("%.*s ", (int)value.size, (const char *)value.data));
    }
    return true;
}

static const char *locals_shown(uint8_t table)
{
    char shown[256] = "";
    const uint8_t next = (uint8_t)(table + 1);
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(&table, table == 0 ? 0 : 1),
                                     .end = slice_of(&next, 1),
                                     .visit = local_show,
                                     .context = shown};
    assert_int_equal(data.engine->table->scan(data.engine, &scan), COLUMBA_OK);
    return printed("%s", shown);
}

static void logs_and_what_was_under_way_are_as_of_earlier_starts_and_hints_are_gone(void **state)
{
    (void)state;
    static const struct id user = {{7}};
    unsigned own = 0, other = 0;
    data_open("layout", "a", TWO ONE_COPY);
    for (unsigned i = 0; i < TOKENS; i++) {
        *(is_own(i) ? &own : &other) = i;
    }
    for (const char *const *name = (const char *const[]){"a", "b", NULL}; *name != NULL; name++) {
        data_open(*name, *name, TWO);
        for (uint64_t i = 1; i <= 2; i++) {
            const struct slice value = slice_of_text(printed("%s%u", *name, (unsigned)i));
            write_one(SPACE_LOCAL, local_sequence_key(LOCAL_OUTBOX, i), value);
            write_one(SPACE_LOCAL, local_sequence_key(LOCAL_ARRIVAL, i), value);
            write_one(SPACE_LOCAL, local_log_key(token_at(own), &user, i), value);
            write_one(SPACE_LOCAL, local_log_key(token_at(other), &user, i), value);
            write_one(SPACE_LOCAL, local_hint_key(&user, i), value);
        }
        ids_bound_write(**name == 'a' ? 9000000000 : 5000000000);
        back_up("monday");
    }
    restore("a", TWO ONE_COPY);
    assert_string_equal(locals_shown(LOCAL_OUTBOX), "a1 a2 b1 b2 ");
    assert_string_equal(locals_shown(LOCAL_ARRIVAL), "a1 a2 b1 b2 ");
    assert_string_equal(locals_shown(local_log_key(0, &user, 0).bytes[0]), "a1 a2 b1 b2 ");
    assert_string_equal(locals_shown(local_hint_key(&user, 0).bytes[0]), "");
    assert_string_equal(locals_shown(0), "");
    uint64_t bound_ms = 0;
    assert_int_equal(id_bound_get(data.engine, memory_system(), &bound_ms), COLUMBA_OK);
    assert_int_equal(bound_ms, 9000000000);
    assert_int_equal(data.directory.start_count,
                     2 + 1 + 1); /* the old nodes, the restore, this one */
}

/* Newer releases of RocksDB put an empty log before the tables. */
static json_t *first_filled_in(json_t *manifest)
{
    size_t i = 0;
    json_t *file = NULL;
    json_array_foreach(member_at(manifest, "files"), i, file)
    {
        if (number_at(file, "bytes") > 0) {
            return file;
        }
    }
    fail_msg("the backup has only empty files");
    return NULL;
}

static const char *first_file_of(const char *label)
{
    json_t *manifest = NULL;
    assert_int_equal(manifest_read(NULL, at("root/a"), printed("%s.json", label), &manifest, text),
                     COLUMBA_OK);
    const char *name = printed("root/a/files/%s", shown_at(first_filled_in(manifest), "hash"));
    json_decref(manifest);
    return name;
}

/* As if that was before it was copied: its hash is right. */
static void first_file_rot(const char *label, off_t offset)
{
    char hash[FILE_HASH_TEXT_BYTES];
    json_t *manifest = json_load_file(at(printed("root/a/%s.json", label)), 0, NULL);
    const int file = open(at(first_file_of(label)), O_RDWR);
    assert_int_equal(pwrite(file, "rotten", 6, offset), 6);
    assert_int_equal(file_hash(file, -1, part_pass, NULL, hash), COLUMBA_OK);
    close(file);
    assert_int_equal(rename(at(first_file_of(label)), at(printed("root/a/files/%s", hash))), 0);
    json_string_set(member_at(first_filled_in(manifest), "hash"), hash);
    assert_int_equal(manifest_write(NULL, at("root/a"), manifest, text), COLUMBA_OK);
    json_decref(manifest);
}

static void journals_bring_it_to_a_moment_between_two_backups(void **state)
{
    (void)state;
    keys = keys_up_to(1);
    data_open("a", "a", ONE);
    message_write(0, 1, "before");
    back_up("1");
    message_write(1, 1, "in time");
    back_up("2");
    message_write(LAST, 1, "just in time");
    const uint64_t until_ms = moment_pass();
    message_write(2, 1, "too late");
    back_up("3");
    manifest_change("a", "2", "closed_ms", until_ms + 1); /* it may have what came later */
    asked.until_ms = until_ms;
    restore("a", ONE);
    assert_string_equal(message_read(0), "before");
    assert_string_equal(message_read(1), "in time");
    assert_string_equal(message_read(LAST), "just in time");
    assert_string_equal(message_read(2), "");
    assert_int_equal(logged("backup 1 of *, rolled forward from journals"), 1);
    data_close();
    assert_true(tree_remove(at("new")));

    asked.until_ms = 1;
    assert_refused(ONE, ERR_NOT_FOUND, "cannot restore to that time from */root: no backup *");
    asked.until_ms = until_ms;
    fault_set("store", 1, EIO);
    assert_refused(ONE, ERR_IO, "the backup in */root/a cannot be opened: no");
    fault_set("flush", 1, EIO);
    assert_refused(ONE, ERR_IO, "the journal */root/a/files/* cannot be applied: *");
    first_file_rot("2", FILE_HEADER_BYTES + 16); /* the first commit's size */
    assert_refused(ONE, ERR_CORRUPT, "the journal */root/a/files/* cannot be applied: *");
    file_put(first_file_of("2"), "another");
    assert_refused(ONE, ERR_CORRUPT, "*/root/a/files/* was altered after it was written");
    asked.until_ms = 0; /* then nobody needs it */
    restore("a", ONE);
    assert_string_equal(message_read(2), "too late");
    data_close();
    assert_true(tree_remove(at("new")));
    keys = NULL;
    assert_refused(ONE, ERR_WRONG_KEY, "the backup in */root/a cannot be opened: *");
}

/* ---- keyspaces ---- */

static struct key_bytes ring_key(void)
{
    struct row_key key = {.partition = DOCUMENT_REGISTER, .table = TABLE_REGISTER};
    key.token = token_of_partition(PARTITION_REGISTER, &key.partition);
    return row_key_encode(&key);
}

/* The open node's ring, with the first so many of three further keyspaces. */
static struct slice ring_of(uint64_t version, uint32_t retention_s, uint32_t count)
{
    const struct topology_factor_spec one = {slice_of_text("dc1"), 1, 0};
    const struct topology_factor_spec two = {slice_of_text("dc1"), 2, 0};
    const enum consistency level = CONSISTENCY_QUORUM;
    const struct topology_keyspace others[] = {
        {slice_of_text("thin"), 2, level, level, 60, &one, 1, 0, 0, 0},
        {slice_of_text("thick"), 3, level, level, 0, &two, 1, 0, 0, 0},
        {slice_of_text("plain"), 5, level, level, 0, NULL, 0, 0, 0, 0}};
    struct topology_spec spec;
    struct writer writer = writer_of(arena_allocate(&arena, 4096), 4096);
    assert_int_equal(document_of(data.cluster.topology, &arena, &spec), COLUMBA_OK);
    spec.version = version;
    spec.keyspace.retention_s = retention_s;
    spec.others = others;
    spec.other_count = count;
    spec.keyspace_last = count > 0 ? 6 : 0;
    assert_true(document_encode(&spec, &writer));
    return writer_done(&writer);
}

static void ring_note(struct slice document)
{
    const struct ring_record record = {.document = document};
    assert_int_equal(directory_ring_set(&data.directory, &record, text), COLUMBA_OK);
}

static void ring_agree(struct slice document)
{
    const struct register_state state = {.revision = 1, .is_set = true, .value = document};
    cell_write(ring_key(), &(struct cell){.column = COLUMN_REGISTER_STATE,
                                          .timestamp = document_version(document),
                                          .value = register_state_write(&state, &arena)});
}

/* Name, number, retention and own factors of each; the greatest number; the nodes. */
static const char *keyspaces_shown(void)
{
    struct topology_spec spec;
    assert_int_equal(document_of(data.cluster.topology, &arena, &spec), COLUMBA_OK);
    char *shown = printed("%u", spec.keyspace.retention_s);
    for (uint32_t i = 0; i < spec.other_count; i++) {
        const struct topology_keyspace *other = &spec.others[i];
        strcat(shown, printed(", %s %u %u %u", (const char *)other->name.data, other->number,
                              other->retention_s, other->factor_count));
    }
    return printed("%s; %u; %u", shown, spec.keyspace_last, spec.node_count);
}

static void the_ring_is_the_configurations_with_the_newest_keyspaces_of_the_backup(void **state)
{
    (void)state;
    data_open("b", "b", TWO);
    ring_note(ring_of(3, 0, 3));
    message_write(OF_THIN, 1, "thin");
    back_up("noted");
    back_up("agreed");
    data_open("a", "a", TWO);
    ring_note(ring_of(2, 0, 1));
    ring_agree(ring_of(2, 0, 1));
    message_write(OF_THIN, 1, "thin"); /* whichever is its replica */
    back_up("noted");
    ring_agree(ring_of(4, 3600, 0));
    back_up("agreed");

    asked.label = "noted";
    restore("a", ONE);
    assert_string_equal(keyspaces_shown(), "0, thin 2 60 1, thick 3 0 0, plain 5 0 0; 6; 1");
    assert_int_equal(logged("keyspace thick gets the cluster's replication instead of its *"), 1);
    assert_int_equal(logged("WARN*"), 1);
    assert_string_equal(message_read(OF_THIN), "thin");
    assert_int_equal(cell_read(ring_key(), COLUMN_REGISTER_STATE).size, 0);
    asked.label = "agreed";
    restore("a", ONE);
    assert_string_equal(keyspaces_shown(), "3600; 0; 1");

    asked.rebuilds = true; /* the others know the ring, and have its row */
    restore("a", TWO);
    assert_null(member_at(data.directory.record, "ring"));
    assert_true(cell_read(ring_key(), COLUMN_REGISTER_STATE).size > 0);
    assert_true(data.directory.is_rebuilding);
}

static void a_ring_that_says_nothing_of_keyspaces_is_left_and_a_damaged_one_refused(void **state)
{
    (void)state;
    data_open("a", "a", ONE);
    struct slice document = ring_of(2, 0, 0);
    ring_note(document);
    back_up("1");
    document.size--;
    ring_note(document);
    back_up("2");
    assert_refused(ONE, ERR_MALFORMED, "cannot restore the backup's keyspaces: *");
    asked.label = "1";
    restore("a", ONE);
    assert_null(member_at(data.directory.record, "ring"));
}

/* ---- what speaks against it ---- */

static void what_does_not_fit_is_refused_and_leaves_nothing(void **state)
{
    (void)state;
    assert_refused(ONE, ERR_IO, "cannot read */root: No such file or directory");
    data_open("a", "a", ONE);
    message_write(0, 1, "hello");
    back_up("1");
    assert_refused(ONE "cluster_name: columba2\n", ERR_WRONG_CLUSTER,
                   "*/root is a backup of cluster columba, but this node belongs to columba2 *");
    assert_refused(TWO "keyspace: {name: cha}\n", ERR_CONFIGURATION,
                   "*/root is a backup of keyspace chat, but the configuration says cha *");
    assert_refused(ONE "cluster_name: columb\n", ERR_WRONG_CLUSTER, "*");
    assert_refused(TWO "keyspace: {name: chats}\n", ERR_CONFIGURATION, "* says chats *");
    assert_refused(ONE "engine: memory\n", ERR_CONFIGURATION,
                   "cannot restore with engine: memory, *");
    assert_refused("join: 127.0.0.2:7411\nlisten: 127.0.0.1:7411\n", ERR_CONFIGURATION,
                   "nodes cannot join while a cluster is restored*");
    fault_set("is_full", 1, ENOSPC);
    assert_refused(ONE, ERR_DISK_FULL, "cannot write the restored data: *");

    asked.rebuilds = true;
    manifest_change("a", "1", "taken_ms", wall_clock_ms() - 30 * CONFIG_DAY_MS - 60000);
    assert_refused(ONE, ERR_INVALID, "this backup is more than 30 days old*");
    manifest_change("a", "1", "taken_ms", wall_clock_ms() - 30 * CONFIG_DAY_MS + 600000);
    assert_refused("join: 127.0.0.2\n" ONE_COPY, ERR_CONFIGURATION,
                   "* joined its cluster * --rebuild and without --restore");
    assert_int_equal(restored("a", ONE), COLUMBA_OK);
    assert_int_equal(restored("a", ONE), ERR_INVALID);
    assert_like(text, "data directory */new: is not empty; *");
    assert_true(tree_remove(at("new/store")));
    assert_int_equal(restored("a", ONE), ERR_INVALID);
    assert_true(tree_remove(at("new")));
    json_t *manifest = json_load_file(at("root/a/1.json"), 0, NULL);
    json_array_append(member_at(manifest, "files"), manifest_file(manifest, "CURRENT"));
    assert_int_equal(manifest_write(NULL, at("root/a"), manifest, text), COLUMBA_OK);
    assert_refused(ONE, ERR_IO, "cannot create */CURRENT: File exists");
    hash_spoil("root/a", manifest_file(manifest, "CURRENT"));
    assert_int_equal(manifest_write(NULL, at("root/a"), manifest, text), COLUMBA_OK);
    json_decref(manifest);
    assert_refused(ONE, ERR_CORRUPT, "*/root/a/files/* was altered after it was written");
}

static void what_one_node_has_wrong_is_not_made_up_for_by_the_next(void **state)
{
    (void)state;
    for (unsigned old = 0; old < 2; old++) {
        data_open(old == 0 ? "a" : "b", old == 0 ? "a" : "b", TWO ONE_COPY);
        for (unsigned i = 0; i < TOKENS; i++) {
            message_write(i, 1, "hello");
        }
        back_up("1");
        write_one(SPACE_LOCAL, old == 0 ? id_bound_key() : local_meta_key("x"), slice_of_text("?"));
        back_up("without the bound of ids");
    }
    data_close();
    assert_refused(ONE, ERR_CORRUPT, "cannot write the restored data: *");
    asked.label = "1";
    first_file_rot("1", 10);
    asked.rebuilds = true;
    assert_refused(ONE, ERR_CORRUPT, "cannot write the restored data: *");
    struct stat table;
    assert_int_equal(stat(at(first_file_of("1")), &table), 0);
    first_file_rot("1", table.st_size - 6); /* it is no table any more, and not passed over */
    assert_refused(ONE, ERR_CORRUPT, "the backup in */root/a cannot be opened: *");
    json_t *manifest = json_load_file(at("root/a/1.json"), 0, NULL);
    json_object_del(member_at(manifest, "record"), "keyspace");
    assert_int_equal(manifest_write(NULL, at("root/a"), manifest, text), COLUMBA_OK);
    assert_refused(ONE, ERR_CONFIGURATION, "* is a backup of keyspace \\?, *");
    json_decref(manifest);
}

/* Each row is on two of the three nodes. */
static void three_back_up(void)
{
    assert_true(tree_remove(at("root")));
    for (unsigned i = 0; i < 3; i++) {
        const char name[] = {(char)('a' + i), '\0'};
        data_open(name, name, THREE);
        message_write(i, 1, "kept");
        message_write((i + 1) % 3, 1, "kept");
        if (i == 2) {
            ring_agree(ring_of(2, 60, 0));
        }
        back_up("1");
    }
    data_close();
}

static void a_damaged_part_is_skipped_while_the_others_are_a_quorum(void **state)
{
    (void)state;
    enum { ALTERED, MISSING, COPIED_CORRUPT };
    for (unsigned damage = ALTERED; damage <= COPIED_CORRUPT; damage++) {
        three_back_up();
        if (damage == ALTERED) {
            file_put(first_file_of("1"), "another");
        } else if (damage == MISSING) {
            unlink(at(first_file_of("1")));
        } else {
            first_file_rot("1", 10);
        }
        restore("a", ONE);
        assert_int_equal(logged("WARN*skipping one node's part*"), 1);
        for (unsigned i = 0; i < 3; i++) {
            assert_string_equal(message_read(i), "kept");
        }
        assert_string_equal(keyspaces_shown(), "60; 0; 1");
        data_close();
        assert_true(tree_remove(at("new")) && tree_remove(at("root/b/files")));
        assert_int_not_equal(restored("a", ONE), COLUMBA_OK);
        assert_int_equal(logged("WARN*not a quorum*"), 1);
        assert_true(tree_remove(at("a")));
    }
}

static void the_part_of_a_rebuilding_node_makes_no_quorum(void **state)
{
    (void)state;
    data_open("a", "a", THREE);
    back_up("1");
    data_open("b", "b", THREE);
    assert_int_equal(directory_rebuild(&data.directory, text), COLUMBA_OK);
    back_up("1");
    assert_refused(ONE, ERR_NOT_FOUND, "there is no backup * that covers enough nodes");
}

static void one_restored_node_does_not_raise_its_clusters_format(void **state)
{
    (void)state;
    three_back_up();
    manifest_change("a", "1", "data_format", CLUSTER_FORMAT_MAX);
    asked.rebuilds = true;
    restore("a", THREE);
    assert_int_equal(data.directory.formats.stored, CLUSTER_FORMAT_MIN);
}

static void a_backup_of_the_oldest_format_is_raised(void **state)
{
    (void)state;
    data_open("a", "a", ONE);
    back_up("1");
    manifest_change("a", "1", "data_format", STORED_FORMAT_MIN);
    restore("a", ONE);
    assert_int_equal(data.directory.formats.origin, STORED_FORMAT_MIN);
    assert_int_equal(data.directory.formats.stored, CLUSTER_FORMAT_MIN);
    assert_int_equal(data.directory.formats.active, CLUSTER_FORMAT_MIN);
}

static void it_is_told_which_backup_it_is_and_what_that_lacks(void **state)
{
    (void)state;
    for (unsigned old = 0; old < 2; old++) {
        data_open(old == 0 ? "a" : "b", old == 0 ? "a" : "b", THREE);
        back_up("1");
        ring_note(ring_of(2, 0, 1));
        back_up("2");
    }
    manifest_change("a", "1", "taken_ms", UINT64_C(1767323045000));
    manifest_change("b", "1", "taken_ms", UINT64_C(1767323045000));
    file_put("root/c/1.json", "{}");
    setenv("TZ", "FAR-5:30", 1); /* times are told in UTC wherever it runs */
    tzset();
    restore("a", ONE);
    assert_int_equal(logged("INFO*backup 1 of 2026-01-02 03:04:05Z"), 1);
    assert_int_equal(logged("WARN*/root/c/1.json was altered *"), 1);
    assert_int_equal(logged("skipping the newer backup 2: it is missing too many nodes"), 1);
    assert_int_equal(
        logged("is missing node c; the other nodes hold every write acknowledged by a quorum"), 1);
    asked.label = "2";
    restore("a", ONE);
    assert_int_equal(logged("this backup is missing node c"), 1);
    assert_int_equal(logged("keyspace thin has too few replicas to cover the missing nodes*"), 1);
}

static void no_node_starts_with_what_an_interrupted_restore_left(void **state)
{
    (void)state;
    struct directory directory;
    data_open("new", "a", ONE);
    message_write(0, 1, "backed up");
    back_up("1");
    message_write(1, 1, "left over");
    data_close();
    folder_put("new/" DIRECTORY_RESTORING "/0");
    fault_set("remove", 3, EIO); /* and so is the next one, while it clears that away */
    assert_int_equal(restored("a", ONE), ERR_IO);
    config_make(&data.config, "new", "a", ONE);
    assert_int_equal(
        directory_open(&directory, &(struct directory_options){.config = &data.config}, text),
        ERR_CORRUPT);
    assert_like(text, "*the data is incomplete: run --restore again");
    config_clear(&data.config);
    assert_int_equal(restored("a", "join: 127.0.0.2\n" ONE), COLUMBA_OK); /* the list counts */
    data_open("new", "a", ONE);
    assert_string_equal(message_read(0), "backed up");
    assert_string_equal(message_read(1), "");
}

static void restore_sweep(const char *calls)
{
    data_open("a", "a", ONE);
    message_write(0, 1, "hello");
    ring_agree(ring_of(2, 0, 1));
    assert_int_equal(data.engine->table->flush(data.engine), COLUMBA_OK);
    back_up("1");
    data_close();
    for (unsigned k = 1; fault_is_due(calls, k, EIO); k++) {
        const enum columba_error error = restored("a", ONE);
        const char *call = fault_end();
        if (error == COLUMBA_OK) {
            assert_string_equal(call == NULL ? "" : call, "");
            data_open("new", "a", ONE);
            assert_string_equal(message_read(0), "hello");
            assert_string_equal(keyspaces_shown(), "0, thin 2 60 1; 6; 1");
            data_close();
        } else {
            assert_non_null(call);
            failure_keep(error);

            assert_true(!is_there("new/node.json") || is_there("new/" DIRECTORY_RESTORING));
        }
        assert_true(tree_remove(at("new")));
    }
}

static void whichever_write_fails_all_is_there_or_no_node_starts(void **state)
{
    (void)state;
    restore_sweep("mkdir rename commit flush store scan batch calloc");
    assert_like(failures,
                "NO_MEMORY: out of memory\n"
                "*" /* the folders above */
                "IO: data directory /new: cannot create /new: Input/output error\n"
                "IO: data directory /new: cannot create /new/restoring: Input/output error\n"
                "IO: data directory /new: cannot write node.json: Input/output error\n"
                "IO: data directory /new: cannot create /new/store: Input/output error\n"
                "IO: cannot create /new/restoring/0: Input/output error\n"
                "NO_MEMORY: the backup in /root/a cannot be opened: out of memory\n"
                "IO: cannot restore the backup's keyspaces: an input or output operation "
                "failed\n"
                "IO: the store in /new/store cannot be opened: no\n"
                "*" /* the engine's own */
                "NO_MEMORY: cannot write the restored data: out of memory\n"
                "IO: cannot write the restored data: an input or output operation failed\n"
                "NO_MEMORY: data directory /new: cannot write to the store: out of memory\n"
                "IO: data directory /new: cannot write to the store: an input or output operation "
                "failed\n");
    fault_set("ring_record_make", 1, ENOMEM);
    assert_refused(ONE, ERR_NO_MEMORY, "cannot restore the backup's keyspaces: *");
    fault_set("remove", 1, EIO); /* of the first attempt, which has found a newer ring */
    assert_int_equal(restored("a", ONE), COLUMBA_OK);
    assert_true(tree_remove(at("new")));
    asked.rebuilds = true; /* in one attempt */
    fault_set("remove", 1, EIO);
    assert_int_equal(restored("a", ONE), ERR_IO);
    assert_like(text, "cannot remove */new/restoring: Input/output error");
    assert_int_equal(mode_of("new/restoring/0"), 0750);
    assert_int_equal(mode_of("new/restoring/0/CURRENT"), 0640);
    assert_null(strstr(names_in("new/restoring/0"), ".sst"));
    assert_true(tree_remove(at("new")));
    fault_set("write", 2, ENOSPC);
    assert_refused(ONE, ERR_DISK_FULL, "cannot copy */root/a/files/*: No space left on device");
    fault_set("pread", 1, EACCES);
    assert_refused(ONE, ERR_IO, "cannot read */root/a/files/*: Permission denied");
    assert_int_equal(logged("WARN*not a quorum*"), 0);
    fault_set("pread", 1, EIO);
    assert_refused(ONE, ERR_IO, "cannot read */root/a/files/*: Input/output error");
    assert_int_equal(logged("WARN*not a quorum*"), 1);
    for (unsigned k = 4; k <= 6; k++) { /* both ends of a copy */
        fault_set("open", k, FAULT_DESCRIPTOR_0);
        assert_int_equal(restored("a", ONE), COLUMBA_OK);
        fault_end();
        assert_true(tree_remove(at("new")));
    }
}

static void much_is_written_in_parts_and_a_part_that_fails_ends_it(void **state)
{
    (void)state;
    static char content[60 * KIB];
    memset(content, 'x', sizeof content - 1);
    data_open("a", "a", ONE);
    for (unsigned i = 0; i < 80; i++) {
        write_one(SPACE_LOCAL, local_sequence_key(LOCAL_OUTBOX, i % 60), slice_of_text(content));
        message_write(LAST + 1 + i, 1, content);
    }
    back_up("1");
    data_close();
    fault_set("commit", 1, EIO);
    assert_refused(ONE, ERR_IO, "cannot write the restored data: *");
    fault_set("commit flush", 0, 0);
    room_asked = 0;
    assert_int_equal(restored("a", ONE), COLUMBA_OK);
    assert_string_equal(fault_calls_made(), "commit commit commit flush commit ");
    assert_int_equal(logged("restored: 80 rows, 86????? bytes*"), 1);
    assert_int_equal(room_asked / 100000, 86);
}

static void the_newest_ring_counts_whichever_node_knew_it_and_each_that_lacks_is_named(void **state)
{
    (void)state;
    static const char five[] = THREE NODE(d, 4) NODE(e, 5) "keyspace: {replication_factor: 5}\n";
    for (unsigned i = 0; i < 3; i++) {
        const char name[] = {(char)('a' + i), '\0'};
        data_open(name, name, five);
        if (i > 0) {
            ring_note(ring_of(5 - i, 60 * i, 0));
        }
        back_up("1");
    }
    restore("a", ONE);
    assert_string_equal(keyspaces_shown(), "60; 0; 1");
    assert_int_equal(logged("this backup is missing node [de]; *"), 2);
}

static void a_row_goes_to_the_replicas_of_its_own_keyspace(void **state)
{
    (void)state;
    unsigned copies = 0;
    data_open("a", "a", ONE);
    ring_note(ring_of(2, 0, 1));
    message_write(OF_THIN, 1, "thin");
    back_up("1");
    for (unsigned i = 0; i < 2; i++) {
        restore(i == 0 ? "a" : "b", TWO);
        copies += *message_read(OF_THIN) != '\0';
    }
    assert_int_equal(copies, 1);
}

static void a_ring_that_only_a_manifest_knows_is_not_passed_over(void **state)
{
    (void)state;
    data_open("a", "a", ONE);
    ring_note(ring_of(2, 0, 1));
    back_up("1");
    data_close();
    config_make(&data.config, "new", "a", ONE);
    asked = (struct restore_options){
        .config = &data.config, .backup = strdupa(at("root")), .log = heard_log()};
    for (unsigned k = 1; fault_is_due("malloc realloc", k, ENOMEM); k++) {
        const enum columba_error error = restore_run(&asked, text);
        fault_end();
        assert_like(error == COLUMBA_OK ? file_text("new/node.json") : text,
                    error == COLUMBA_OK ? "*\"ring\"*" : "*memory*");
        assert_true(tree_remove(at("new")));
    }
    config_clear(&data.config);
    manifest_change("a", "1", "record/ring/settled", UINT64_MAX);
    assert_refused(ONE, ERR_CORRUPT, "cannot restore the backup's keyspaces: *");
}

static void the_longest_paths_and_names_are_restored_from_and_only_what_is_needed_is_read(
    void **state)
{
    (void)state;
    const char *name = strdupa(printed("%064d", 1)), *label = strdupa(printed("%064d", 2));
    place_deepen();
    data_open("a", name, "");
    message_write(0, 1, "before");
    assert_int_equal(data.engine->table->flush(data.engine), COLUMBA_OK);
    back_up("1");
    message_write(1, 1, "in time");
    asked.until_ms = moment_pass();
    back_up(label);
    restore(name, "");
    assert_string_equal(message_read(1), "in time");
    json_t *manifest = json_load_file(at(printed("root/%s/%s.json", name, label)), 0, NULL);
    const char *journal = shown_at(manifest_file(manifest, "JOURNAL"), "hash");
    json_decref(manifest);
    assert_int_equal(unlink(at(printed("root/%s/files/%s", name, journal))), 0);
    asked = (struct restore_options){.label = label};
    restore(name, "");
    assert_string_equal(message_read(0), "before");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int test_backup_restore(void);
int test_backup_restore(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_store_is_opened_as_configured_and_one_that_is_filled_at_full_speed),
        TEST(a_node_gets_what_is_its_own_of_all_that_any_had),
        TEST(logs_and_what_was_under_way_are_as_of_earlier_starts_and_hints_are_gone),
        TEST(journals_bring_it_to_a_moment_between_two_backups),
        TEST(the_ring_is_the_configurations_with_the_newest_keyspaces_of_the_backup),
        TEST(a_ring_that_says_nothing_of_keyspaces_is_left_and_a_damaged_one_refused),
        TEST(what_does_not_fit_is_refused_and_leaves_nothing),
        TEST(what_one_node_has_wrong_is_not_made_up_for_by_the_next),
        TEST(a_damaged_part_is_skipped_while_the_others_are_a_quorum),
        TEST(the_part_of_a_rebuilding_node_makes_no_quorum),
        TEST(one_restored_node_does_not_raise_its_clusters_format),
        TEST(a_backup_of_the_oldest_format_is_raised),
        TEST(it_is_told_which_backup_it_is_and_what_that_lacks),
        TEST(no_node_starts_with_what_an_interrupted_restore_left),
        TEST(whichever_write_fails_all_is_there_or_no_node_starts),
        TEST(much_is_written_in_parts_and_a_part_that_fails_ends_it),
        TEST(the_newest_ring_counts_whichever_node_knew_it_and_each_that_lacks_is_named),
        TEST(a_row_goes_to_the_replicas_of_its_own_keyspace),
        TEST(a_ring_that_only_a_manifest_knows_is_not_passed_over),
        TEST(the_longest_paths_and_names_are_restored_from_and_only_what_is_needed_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
