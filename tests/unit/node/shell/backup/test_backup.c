/*
 * Backups of one node: what was said to be made is whole, what failed has left the
 * earlier ones as they were, and nothing is copied twice. The store is a few short files here;
 * test_backup_restore.c has real ones.
 */
#include "node/store/files/data_format.h"
#include "tests/unit/node/shell/backup/backup_world.h"

static void a_backup_has_every_file_under_its_hash_and_says_whose_and_of_when(void **state)
{
    (void)state;
    const uint64_t before_ms = wall_clock_ms();
    store.log_end = 7;
    fault_set("fsync rename", 0, 0);
    make("a");
    assert_string_equal(fault_calls_made(), "fsync fsync fsync " /* three folders are new */
                                            "fsync fsync fsync " /* and the ledger's id */
                                            "fsync rename fsync rename fsync rename fsync "
                                            "fsync rename fsync "   /* the manifest comes last */
                                            "fsync rename fsync "); /* but for its cache */
    assert_like(fault_synced(), printed("* root n1 ids ledger root .copy=11 .copy=12 .copy=3 files "
                                        "a.json.new=%zu n1 .summaries.new=* n1 ",
                                        strlen(file_text("root/n1/a.json"))));
    assert_result(3, STORE_BYTES, 3, STORE_BYTES);
    assert_int_equal(seen.bytes, STORE_BYTES);
    assert_false(result.has_gap);
    assert_string_equal(names_in("root/n1"), ".summaries a.json files lock ");
    assert_string_equal(file_text(copy_of("second table")), "second table");
    assert_int_equal(mode_of("root") | mode_of("root/n1") | mode_of("root/n1/files"), 0750);
    assert_int_equal(mode_of("root/n1/a.json") | mode_of("root/n1/lock"), 0640);
    assert_int_equal(mode_of(copy_of("now")), 0640);
    assert_whole("a", 0);
    assert_like(manifest_says("a", ""),
                "{*,format:3,hash:*,keys:{plain:23},label:a,ledger:*,log_end:7,"
                "record:{cluster:c,directory_id:d,node:n1,*},*,store:0123-abcd,*}");
    assert_string_equal(manifest_says("a", "software"), "columba " COLUMBA_VERSION);
    assert_int_equal(atoi(manifest_says("a", "data_format")), CLUSTER_FORMAT_MIN);
    assert_in_range(atoll(manifest_says("a", "taken_ms")), before_ms, store.snapshot_ms - 1);
    assert_in_range(atoll(manifest_says("a", "closed_ms")), store.snapshot_ms, wall_clock_ms());
}

static void a_table_is_copied_again_only_if_the_folder_cannot_be_known_to_have_it(void **state)
{
    (void)state;
    make("a");
    make("b");
    assert_result(3, STORE_BYTES, 1, strlen("now"));
    assert_int_equal(seen.bytes, strlen("now"));
    assert_int_equal(seen.drafts, 2); /* at first, and after what was copied */
    assert_whole("b", 0);

    unlink(at(copy_of("first table")));
    file_put(copy_of("second table"), "second");
    make("c");
    assert_int_equal(result.copied_files, 3);
    assert_whole("c", 0);
    file_put(copy_of("second table"), "second table, and more");
    make("c2");
    assert_whole("c2", 0);

    file_put("data/store/IDENTITY", "0123-abc\n");
    file_put("data/store/000001.sst", "other table");
    make("d");
    assert_int_equal(result.copied_files, 3);
    assert_string_equal(manifest_says("d", "files/0"), entry_of("000001.sst", "other table"));

    unlink(at("data/store/IDENTITY"));
    make("e");
    make("f");
    assert_int_equal(result.copied_files, 3);
}

static void what_cannot_be_made_is_refused_with_its_reason(void **state)
{
    (void)state;
    make("a");
    assert_int_equal(made("a"), ERR_INVALID);
    assert_like(text, "backup a already exists in */root/n1");

    const int lock = open(at("root/n1/lock"), O_RDONLY);
    assert_int_equal(flock(lock, LOCK_SH), 0);
    assert_int_equal(made("b"), ERR_IN_USE);
    assert_like(text, "another backup is running in */root/n1");
    close(lock);

    file_put("data/store/000003.sst", "third");
    fault_free_bytes = strlen("third") + strlen("now");
    assert_int_equal(made("b"), ERR_DISK_FULL);
    assert_like(text, "not enough space on the disk of */root/n1/files for 8 more bytes*");
    assert_int_equal(seen.bytes, 0);
    fault_free_bytes++;
    make("b");
    fault_free_bytes = 0;
    fault_set("statvfs", 2, ENOSYS); /* the first is the ledger's */
    make("c");
    order.keep = 1; /* what fails takes none away */
    assert_int_equal(truncate(at("data/store/000003.sst"), 5000000000), 0);
    fault_free_bytes = 5000000000;
    assert_int_equal(made("d"), ERR_DISK_FULL);
    assert_like(text, "not enough space on * for 5000000003 more bytes*");
    fault_free_bytes = INT64_C(1) << 33;
    seen.stop_at = 1;
    assert_int_equal(made("d"), ERR_CANCELLED);

    fault_set("fopen", 1, EACCES);
    assert_int_equal(made("d"), ERR_IO);
    assert_string_equal(text, "cannot read node.json: Permission denied");
    file_put("data/node.json", "{");
    assert_int_equal(made("d"), ERR_CORRUPT);
    assert_like(text, "node.json is corrupt (* end of file); restore a copy of it");
    unlink(at("data/node.json"));
    assert_int_equal(made("d"), ERR_IO);
    assert_string_equal(text, "node.json is missing");
    assert_string_equal(names_in("root/n1"), ".summaries a.json b.json c.json files lock ");
}

static void only_so_many_stay_and_the_files_that_they_name(void **state)
{
    (void)state;
    static const struct {
        uint32_t keep;
        const char *stay;
    } steps[] = {{3, "9"}, {0, "89"}, {0, "789"}, {4, "6789"}, {3, "567"}, {1, "45"}};
    for (unsigned i = 0; i < LENGTH_OF(steps); i++) {
        file_put("data/store/CURRENT", timed(9 - i));
        order.keep = steps[i].keep;
        make(timed(9 - i));
        assert_string_equal(timed_kept(), steps[i].stay);
        for (unsigned j = 9 - i; j <= 9; j++) {
            assert_int_equal(is_there(copy_of(timed(j))),
                             is_there(printed("root/n1/%s.json", timed(j))));
        }
    }
    file_put(printed("root/n1/%s.json", timed(4)), "rotten, and nobody knows what it names");
    make(timed(3));
    assert_true(is_there(copy_of(timed(4))));
    assert_true(tree_remove(at("root")));
    file_put("data/node.json", "{\"cluster\": \"c\", \"node\": \"n1\", \"directory_id\": \"d\","
                               " \"nodes\": [{\"name\": \"n2\"}]}");
    make(timed(2));
    make(timed(1));
    make(timed(0)); /* also where no backup has enough nodes */
    assert_string_equal(timed_kept(), "01");
}

static void a_backup_whose_manifest_may_come_back_keeps_its_files(void **state)
{
    (void)state;
    order.keep = 2;
    make(timed(1));
    file_put("data/store/CURRENT", "later");
    make(timed(2));
    fault_set("fsync", 8, EIO); /* the first one after it is made */
    make(timed(3));
    assert_true(fault_end() != NULL && is_there(copy_of("now")));
    assert_string_equal(timed_kept(), "23");
    make(timed(4));
    assert_false(is_there(copy_of("now")));
}

static void the_newest_that_enough_nodes_have_stays_however_old(void **state)
{
    (void)state;
    order.keep = 2;
    make(timed(0));
    file_put("data/node.json", "{\"cluster\": \"c\", \"node\": \"n1\", \"directory_id\": \"d\","
                               " \"nodes\": [{\"name\": \"n1\"}, {\"name\": \"n2\"}]}");
    make(timed(1));
    make(timed(2));
    make(timed(3));
    assert_string_equal(timed_kept(), "023");
    /* What cannot be listed is not taken for nothing. */
    for (unsigned k = 1; fault_is_due("scandir", k, EIO); k++) {
        (void)made(timed(4));
        fault_end();
        assert_true(*timed_kept() == '0' && is_there(copy_of("first table")));
        unlink(at(printed("root/n1/%s.json", timed(4))));
    }
}

static void a_journal_leads_from_the_backup_before_or_the_gap_is_told(void **state)
{
    (void)state;
    order.has_journal = true;
    store.log_end = 2;
    make("a");
    assert_false(result.has_gap);
    assert_whole("a", 0);
    store.log_end = 5;
    fault_set("fsync", 0, 0);
    make("b");
    assert_like(fault_synced(),
                printed("* .copy=%u .copy=3 files b.json.new=* n1 ", 3 * JOURNALED_BYTES));
    assert_result(4, STORE_BYTES + 3 * JOURNALED_BYTES, 2, 3 * JOURNALED_BYTES + strlen("now"));
    assert_false(result.has_gap);
    assert_string_equal(manifest_says("b", "journal_after"), "2");
    assert_whole("b", 3);
    assert_int_equal(mode_of(printed("root/n1/files/%s", manifest_says("b", "files/0/hash"))),
                     0640);

    store.log_end = store.log_lost = 6;
    make("c");
    assert_true(result.has_gap);
    assert_whole("c", 0);
    assert_false(is_there("root/n1/files/.copy"));
    store.log_end = 7;
    order.keys = keys_up_to(1);
    make("d");
    assert_like(manifest_says("d", "keys"), printed("*%s:*", key_named(1)));
    file_put("data/store/IDENTITY", "4567-abcd\n");
    make("e");
    assert_true(result.has_gap);
    order.has_journal = false;
    store.log_end = 9;
    make("f");
    assert_false(result.has_gap);
    assert_whole("f", 0);
}

static void a_commit_of_any_size_is_journaled_whole(void **state)
{
    (void)state;
    static const uint8_t bytes[64 * KIB + 1];
    for (size_t size = sizeof bytes - 2; size <= sizeof bytes; size++) {
        struct journal journal = {.file = tmpfile()};
        assert_true(journal_begin(&journal, NULL));
        assert_int_equal(journal_replay(&journal, &engine, UINT64_MAX), COLUMBA_OK); /* none yet */
        assert_true(journal_append(&journal, &(struct engine_commit){1, 1, slice_of(bytes, size)}));
        assert_int_equal(ftell(journal.file), JOURNALED_BYTES - COMMIT_BYTES + size);
        journal.cipher.header.kind = FILE_PLAIN;
        fault_set("malloc", 1, ENOMEM);
        assert_int_equal(journal_replay(&journal, &engine, UINT64_MAX), ERR_NO_MEMORY);
        fclose(journal.file);
    }
}

/* One backup is there, and the next has a journal and tables to copy. */
static void second_prepare(void)
{
    assert_true(tree_remove(at("root")));
    store.log_end = store.log_lost = 2;
    order.has_journal = true;
    file_put("data/store/CURRENT", "now");
    assert_int_equal(rename(at("data/store/000002.sst"), at("data/aside")), 0);
    make("a");
    assert_int_equal(rename(at("data/aside"), at("data/store/000002.sst")), 0);
    store.log_end = 4;
    assert_true(snapshot_of_task_remove(at("data"), DIRECTORY_BACKUP));
}

static void one_that_is_stopped_anywhere_goes_on_and_is_of_its_own_moment(void **state)
{
    (void)state;
    for (unsigned k = 1;; k++) {
        second_prepare();
        seen.stop_at = k;
        const enum columba_error error = made("b");
        if (error == COLUMBA_OK) {
            assert_true(k > 8);
            break;
        }
        assert_int_equal(error, ERR_CANCELLED);
        assert_int_equal(seen.reports, k);
        assert_string_equal(names_in("root/n1"), ".summaries a.json files lock ");
        const uint64_t copied = result.copied_files, taken_ms = number_at(seen.draft, "taken_ms");
        file_put("data/store/CURRENT", "later");
        store.log_end = 9;
        store.log_lost = copied > 0 ? 9 : 2;
        seen.stop_at = 1;
        assert_int_equal(gone_on("b"), ERR_CANCELLED);
        assert_int_equal(gone_on("b"), COLUMBA_OK);
        assert_int_equal(result.copied_files, 3 - copied);
        assert_false(result.has_gap);
        assert_int_equal(result.files, 4);
        assert_int_equal(result.bytes, STORE_BYTES + 2 * JOURNALED_BYTES);
        assert_int_equal(atoll(manifest_says("b", "taken_ms")), taken_ms);
        assert_string_equal(manifest_says("b", "journal_after"), "2");
        assert_whole("b", 2);
    }
    assert_int_equal(gone_on("b"), COLUMBA_OK); /* the node ended just after it was made */
}

/* Who can write to the folder is not to have the node write or delete elsewhere. */
static void no_link_in_the_folder_is_written_through(void **state)
{
    (void)state;
    file_put("own/file", "precious");
    for (unsigned has_journal = 0; has_journal < 2; has_journal++) {
        second_prepare();
        order.has_journal = has_journal;
        assert_int_equal(symlink(at("own/file"), at("root/n1/files/.copy")), 0);
        assert_int_equal(symlink(at("own/file"), at("root/n1/b.json.new")), 0);
        make("b");
        assert_string_equal(file_text("own/file"), "precious");
        assert_whole("b", 2 * has_journal);
    }
    unlink(at("root/n1/lock"));
    assert_int_equal(symlink(at("own/new"), at("root/n1/lock")), 0);
    assert_int_equal(made("c"), ERR_IO);
    unlink(at("root/n1/lock"));
    assert_true(tree_remove(at("root/n1/files")));
    assert_int_equal(symlink(at("own"), at("root/n1/files")), 0);
    assert_int_equal(made("c"), ERR_IO);
    assert_string_equal(
        text, printed("%s is a symbolic link: it must be a directory", at("root/n1/files")));
    assert_string_equal(names_in("own"), "file ");
}

static void a_journal_that_the_disk_takes_a_part_of_fails_the_backup(void **state)
{
    (void)state;
    struct rlimit usual;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
    signal(SIGXFSZ, SIG_IGN);
    for (uint64_t commits = 2; commits <= 2000; commits *= 1000) { /* in its buffer, or beyond */
        second_prepare();
        store.log_end = 2 + commits;
        setrlimit(RLIMIT_FSIZE, &(struct rlimit){JOURNALED_BYTES, usual.rlim_max});
        const enum columba_error error = made("b");
        setrlimit(RLIMIT_FSIZE, &usual);
        assert_int_equal(error, ERR_IO);
        assert_like(text, "cannot write */root/n1/files/.copy: File too large");
        assert_true(seen.reports < 2000);
        assert_false(is_there("root/n1/files/.copy") || is_there("root/n1/b.json"));
    }
}

static void a_drafts_journal_is_made_anew_if_the_backup_before_is_another_one_now(void **state)
{
    (void)state;
    store.log_end = 1;
    order.has_journal = true;
    make("a");
    store.log_end = 2;
    make("gone");
    store.log_end = 4;
    seen.stop_at = 5;
    assert_int_equal(made("b"), ERR_CANCELLED);
    assert_int_equal(number_at(seen.draft, "journal_after"), 2);
    unlink(at("root/n1/gone.json"));
    assert_int_equal(gone_on("b"), COLUMBA_OK);
    assert_whole("b", 3);
}

static void one_goes_on_only_with_what_is_still_there(void **state)
{
    (void)state;
    second_prepare();
    seen.stop_at = 7;
    assert_int_equal(made("b"), ERR_CANCELLED);
    assert_true(tree_remove(at("root/n1/files")));
    store.log_lost = 4;
    assert_int_equal(gone_on("b"), COLUMBA_OK);
    assert_true(result.has_gap);
    assert_string_equal(manifest_says("b", "journal_after"), "");
    assert_whole("b", 0);

    seen.stop_at = 1;
    assert_int_equal(made("c"), ERR_CANCELLED);
    file_put("data/store/IDENTITY", "4567-abcd\n");
    assert_int_equal(gone_on("c"), ERR_NOT_FOUND);
    assert_like(text, "corruption recovery rewrote the store during the backup*");
    file_put("data/store/IDENTITY", "0123-abcd\n");
    assert_true(snapshot_of_task_remove(at("data"), DIRECTORY_BACKUP));
    assert_int_equal(gone_on("c"), ERR_NOT_FOUND);
}

/* Returns how many failures it survived that it need not: those of writing the cache. */
static unsigned second_sweep(const char *calls, int fault, bool may_fail)
{
    unsigned survived = 0;
    second_prepare();
    for (unsigned k = 1; fault_is_due(calls, k, fault); k++) {
        const enum columba_error error = made("b");
        const char *call = fault_end();
        failure_keep(error);
        if (call == NULL || !may_fail) {
            assert_int_equal(error, COLUMBA_OK);
        } else if (error == COLUMBA_OK) {
            survived++;
        } else if (fault == ENOMEM) {
            assert_int_equal(error, ERR_NO_MEMORY);
        } else {
            assert_true(error == ERR_IO || (fault == ENOSPC && error == ERR_DISK_FULL));
            assert_like(text, printed("*cannot *: %s", fault > 0 ? strerror(fault) : "*"));
        }
        if (error == COLUMBA_OK || is_there("root/n1/b.json")) {
            assert_whole("b", 2);
        }
        unlink(at("root/n1/b.json"));
        assert_true(snapshot_of_task_remove(at("data"), DIRECTORY_BACKUP));
    }
    return survived;
}

static void whichever_call_fails_it_is_told_and_no_half_backup_has_a_name(void **state)
{
    (void)state;
    assert_int_equal(second_sweep(DISK_CALLS " snapshot", EIO, true), 6);
    assert_like(failures, "IO: cannot create /root: Input/output error\n"
                          "IO: cannot create /root/n1: Input/output error\n"
                          "IO: cannot create /root/n1/files: Input/output error\n"
                          "IO: cannot open /root/n1/lock: Input/output error\n"
                          "IO: cannot open the ledger in /root: Input/output error\n"
                          "IO: cannot link: Input/output error\n"
                          "IO: cannot create /root/n1/files/.copy: Input/output error\n"
                          "IO: cannot write /root/n1/files/.copy: Input/output error\n"
                          "IO: cannot create /root/n1/files/#: Input/output error\n"
                          "IO: cannot copy /data/backup/#.sst: Input/output error\n"
                          "IO: cannot copy /data/backup/CURRENT: Input/output error\n"
                          "IO: cannot sync /root/n1/files: Input/output error\n"
                          "IO: /root/n1: cannot write b.json: Input/output error\n");
    assert_int_equal(second_sweep("write", FAULT_NOTHING, true), 1);
    assert_int_equal(second_sweep("malloc fdopen", ENOMEM, true), 0);
    file_put("data/store/000003.sst", "third");
    fault_set("write", 1, ENOSPC);
    assert_int_equal(made("b"), ERR_DISK_FULL);
    assert_like(text, "cannot copy */data/backup/000002.sst: No space left on device");
    assert_false(is_there("root/n1/files/.copy"));
    fault_set("fopen", 3, EIO); /* behind node.json and IDENTITY: whose key a table is under */
    assert_int_equal(made("b"), ERR_IO);
    assert_like(text, "cannot read */data/backup: Input/output error");
    fault_set("remove", 1, EIO);
    assert_int_equal(made("b"), ERR_IO);
    assert_like(text, "cannot remove */data/backup: Input/output error");
}

/* A JSON array or object that cannot grow. */
#define GROWTH_WRAP(name, parameters, arguments)                                                   \
    int __real_##name parameters;                                                                  \
    int __wrap_##name parameters;                                                                  \
    int __wrap_##name parameters                                                                   \
    {                                                                                              \
        return fault_comes("growth") ? (json_decref(value), -1) : __real_##name arguments;         \
    }

/* clang-format off */
GROWTH_WRAP(json_array_append_new, (json_t *to, json_t *value), (to, value))
GROWTH_WRAP(json_array_insert_new, (json_t *to, size_t where, json_t *value), (to, where, value))
GROWTH_WRAP(json_object_set_new, (json_t *to, const char *key, json_t *value), (to, key, value))
/* clang-format on */

__typeof__(json_copy) __real_json_copy, __wrap_json_copy;
json_t *__wrap_json_copy(json_t *value)
{
    return fault_comes("json") ? NULL : __real_json_copy(value);
}

__typeof__(json_dumps) __real_json_dumps, __wrap_json_dumps;
char *__wrap_json_dumps(const json_t *value, size_t flags)
{
    return fault_comes("json") ? NULL : __real_json_dumps(value, flags);
}

__typeof__(json_pack) __wrap_json_pack;
json_t *__wrap_json_pack(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *value = json_vpack_ex(NULL, 0, format, arguments);
    va_end(arguments);
    return fault_comes("json") ? (json_decref(value), NULL) : value;
}

static void want_of_memory_costs_no_backup_a_file(void **state)
{
    (void)state;
    second_prepare();
    order.has_journal = false;
    for (unsigned k = 1; fault_is_due("growth", k, ENOMEM); k++) {
        const enum columba_error error = made("b");
        fault_end();
        if (error == COLUMBA_OK) {
            assert_whole("b", 0);
        }
        assert_true(is_there(copy_of("first table")));
        unlink(at("root/n1/b.json"));
    }
}

static void want_of_memory_is_no_damage_of_node_json(void **state)
{
    (void)state;
    struct ring_record ring;
    file_put("data/node.json", "{\"ring\": {\"document\": \"00\"}}");
    fault_set("malloc", 1, ENOMEM);
    assert_int_equal(ring_record_read(at("data"), &ring, text), ERR_NO_MEMORY);
    assert_string_equal(text, "out of memory");
    json_malloc_t allocate;
    json_free_t release;
    json_get_alloc_funcs(&allocate, &release);
    text[0] = '\0';
    json_set_alloc_funcs(malloc, free); /* this program's */
    fault_set("malloc", 1, ENOMEM);
    const enum columba_error error = ring_record_read(at("data"), &ring, text);
    json_set_alloc_funcs(allocate, release);
    assert_int_equal(error, ERR_NO_MEMORY);
    assert_string_equal(text, "out of memory");
    text[0] = '\0';
    json_t *manifest = NULL;
    fault_set("json", 1, ENOMEM);
    assert_int_equal(manifest_read(NULL, at("data"), "node.json", &manifest, text), ERR_NO_MEMORY);
    assert_string_equal(text, "out of memory");
}

static void a_file_that_cannot_be_closed_does_not_get_its_name(void **state)
{
    (void)state;
    json_t *record = json_object();
    fault_set("close", 1, EDQUOT); /* a disk on the network may say so only then */
    assert_int_equal(node_file_write(place, record, text), ERR_IO);
    assert_false(is_there("node.json"));
    json_decref(record);
}

static void a_check_compares_whole_hashes_and_names(void **state)
{
    (void)state;
    json_t *backups = NULL;
    file_put("data/node.json", "{\"cluster\": \"c\", \"node\": \"n1\","
                               " \"nodes\": [{\"name\": \"n1\"}, {\"name\": \"n10\"}]}");
    make("a");
    json_t *manifest = json_load_file(at("root/n1/a.json"), 0, NULL);
    hash_spoil("root/n1", member_at(manifest, "files/0"));
    hash_spoil("root/n1", member_at(manifest, "files/1"));
    json_integer_set(member_at(manifest, "files/2/bytes"), 5000000000);
    assert_int_equal(manifest_write(NULL, at("root/n1"), manifest, text), COLUMBA_OK);
    assert_int_equal(
        backup_check(&(struct check_order){.root = at("root")}, &watch, &result, &backups, text),
        COLUMBA_OK);
    assert_like(shown_at(backups, ""), "({*,damaged:2,label:a,lacks:(n10),nodes:(n1),*})");
    assert_int_equal(result.bytes, 5000000000 + STORE_BYTES - strlen("now"));
    json_decref(backups);
    json_decref(manifest);
}

static void neither_a_short_write_nor_descriptor_0_is_a_failure(void **state)
{
    (void)state;
    second_sweep("write", FAULT_SHORT, false);
    second_sweep("open", FAULT_DESCRIPTOR_0, false);
    make("b");
    for (unsigned k = 1; fault_is_due("open", k, FAULT_DESCRIPTOR_0); k++) {
        assert_whole("b", 2);
        fault_end();
    }
}

static void without_memory_a_backup_of_any_kind_is_whole_or_says_so_and_has_no_name(void **state)
{
    (void)state;
    enum { NEW, GONE_ON, OF_SNAPSHOT };
    second_prepare();
    order.has_journal = false;
    assert_int_equal(snapshot_make(&engine, at("data"), "b", text), COLUMBA_OK);
    for (unsigned kind = NEW; kind <= OF_SNAPSHOT; kind++) {
        order.is_of_snapshot = kind == OF_SNAPSHOT;
        for (unsigned k = 1; fault_is_due("json", k, ENOMEM); k++) {
            const enum columba_error error = kind == GONE_ON ? gone_on("b") : made("b");
            fault_end();
            if (error == COLUMBA_OK) {
                assert_whole("b", 0);
            } else {
                assert_int_equal(error, ERR_NO_MEMORY);
                assert_like(text, "*out of memory");
            }
            assert_int_equal(unlink(at("root/n1/b.json")) == 0, error == COLUMBA_OK);
        }
    }
}

static void a_folder_that_may_not_last_gets_no_backup(void **state)
{
    (void)state;
    for (unsigned k = 1; k <= 3; k++) {
        fault_set("fsync", k, EIO);
        assert_int_equal(made("a"), ERR_IO);
        assert_like(text, "cannot sync */root*/..: Input/output error");
        assert_true(tree_remove(at("root")));
    }
}

static void no_backup_is_made_without_knowing_the_key_of_its_journal(void **state)
{
    (void)state;
    second_prepare();
    order.keys = keys_up_to(1);
    for (unsigned k = 1; fault_is_due("fopen", k, EIO); k++) {
        const enum columba_error error = made("b");
        fault_end();
        if (error == COLUMBA_OK && !result.has_gap) {
            assert_like(manifest_says("b", "keys"), printed("*%s:*", key_named(1)));
        }
        assert_int_equal(unlink(at("root/n1/b.json")) == 0, error == COLUMBA_OK);
    }
}

static void a_store_without_a_log_or_a_name_is_copied_whole_each_time(void **state)
{
    (void)state;
    order.engine = &(struct engine){.table = &(struct engine_table){.snapshot = store_snapshot}};
    file_put("data/store/IDENTITY", "?");
    make("a");
    make("b");
    assert_result(3, STORE_BYTES, 3, STORE_BYTES);
    assert_string_equal(manifest_says("b", "log_end"), "0");
}

static void a_table_of_another_size_is_another_table(void **state)
{
    (void)state;
    make("a");
    file_put("data/store/000001.sst", "longer than the first");
    file_put(copy_of("first table"), "as long, by some harm");
    make("b");
    assert_string_equal(manifest_says("b", "files/0"),
                        entry_of("000001.sst", "longer than the first"));
}

static void all_files_that_no_backup_names_go(void **state)
{
    (void)state;
    file_put("root/n1/files/0", "");
    file_put("root/n1/files/z", "");
    make("a");
    assert_false(is_there("root/n1/files/0") || is_there("root/n1/files/z"));
    fault_set("scandir", 5, EIO); /* behind those of the root, the ledger and the manifests */
    assert_int_equal(made("b"), ERR_IO);
    assert_like(text, "cannot read */data/backup: Input/output error");
}

static void a_journal_that_was_copied_is_not_asked_of_the_store_again(void **state)
{
    (void)state;
    second_prepare();
    seen.stop_at = 6;
    assert_int_equal(made("b"), ERR_CANCELLED);
    store.log_lost = 4;
    assert_int_equal(gone_on("b"), COLUMBA_OK);
    assert_false(result.has_gap);
    assert_result(4, STORE_BYTES + 2 * JOURNALED_BYTES, 2, strlen("second table") + strlen("now"));
}

static void the_log_of_an_old_store_and_many_backups_are_counted_in_full(void **state)
{
    (void)state;
    char last[SNAPSHOT_NAME_MAX_BYTES + 1];
    order.has_journal = true;
    order.keep = 65536 + 2;
    for (unsigned i = 0; i < 3; i++) {
        store.log_end = 5000000000 + 2 * i;
        snprintf(last, sizeof last, "%064u", i);
        make(last);
    }
    assert_like(manifest_says(last, ""), "*,journal_after:5000000002,*,log_end:5000000004,*");
    assert_whole(last, 2);
    assert_true(is_there(printed("root/n1/%064u.json", 0)));
}

int test_backup_restore(void);
int test_backup_memory(void);
int test_backup_shares(void);
int test_restore_reads(void);
int test_backup_retention(void);
int test_backup_sets(void);
int test_backup_snapshots(void);

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_backup_has_every_file_under_its_hash_and_says_whose_and_of_when),
        TEST(a_table_is_copied_again_only_if_the_folder_cannot_be_known_to_have_it),
        TEST(what_cannot_be_made_is_refused_with_its_reason),
        TEST(only_so_many_stay_and_the_files_that_they_name),
        TEST(a_backup_whose_manifest_may_come_back_keeps_its_files),
        TEST(the_newest_that_enough_nodes_have_stays_however_old),
        TEST(a_journal_leads_from_the_backup_before_or_the_gap_is_told),
        TEST(a_commit_of_any_size_is_journaled_whole),
        TEST(one_that_is_stopped_anywhere_goes_on_and_is_of_its_own_moment),
        TEST(no_link_in_the_folder_is_written_through),
        TEST(a_journal_that_the_disk_takes_a_part_of_fails_the_backup),
        TEST(a_drafts_journal_is_made_anew_if_the_backup_before_is_another_one_now),
        TEST(one_goes_on_only_with_what_is_still_there),
        TEST(whichever_call_fails_it_is_told_and_no_half_backup_has_a_name),
        TEST(want_of_memory_costs_no_backup_a_file),
        TEST(want_of_memory_is_no_damage_of_node_json),
        TEST(a_file_that_cannot_be_closed_does_not_get_its_name),
        TEST(a_check_compares_whole_hashes_and_names),
        TEST(neither_a_short_write_nor_descriptor_0_is_a_failure),
        TEST(without_memory_a_backup_of_any_kind_is_whole_or_says_so_and_has_no_name),
        TEST(a_folder_that_may_not_last_gets_no_backup),
        TEST(no_backup_is_made_without_knowing_the_key_of_its_journal),
        TEST(a_store_without_a_log_or_a_name_is_copied_whole_each_time),
        TEST(a_table_of_another_size_is_another_table),
        TEST(all_files_that_no_backup_names_go),
        TEST(a_journal_that_was_copied_is_not_asked_of_the_store_again),
        TEST(the_log_of_an_old_store_and_many_backups_are_counted_in_full),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + test_backup_snapshots() + test_backup_sets() + test_backup_restore() +
           test_backup_retention() + test_backup_memory() + test_backup_shares() +
           test_restore_reads();
}
