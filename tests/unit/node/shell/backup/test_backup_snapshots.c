/* Snapshots of one node, and which keys its files need. */
#include "tests/unit/node/shell/backup/backup_world.h"

/* ---- snapshots ---- */

static enum columba_error snapshot(const char *name)
{
    text[0] = '\0';
    return snapshot_make(&engine, at("data"), name, text);
}

static void a_snapshot_is_like_a_data_directory_until_it_is_deleted(void **state)
{
    (void)state;
    const uint64_t before_ms = wall_clock_ms();
    fault_set("fsync rename", 0, 0);
    assert_int_equal(snapshot("two"), COLUMBA_OK);
    assert_string_equal(fault_calls_made(), "fsync rename fsync rename fsync ");
    assert_like(fault_synced(), "node.json.new=* .unfinished snapshots ");
    file_put("data/snapshots/.unfinished/store/CURRENT", "of a process that died");
    assert_int_equal(snapshot("one"), COLUMBA_OK);
    assert_int_equal(snapshot("one"), ERR_INVALID);
    assert_string_equal(text, "snapshot one already exists");
    assert_string_equal(names_in("data/snapshots/one"), "node.json store ");
    assert_int_equal(mode_of("data/snapshots") | mode_of("data/snapshots/one"), 0750);
    json_t *report = snapshots_report(at("data"));
    const size_t bytes = STORE_BYTES + strlen(file_text("data/snapshots/one/node.json"));
    assert_like(shown_at(report, ""),
                printed("({bytes:%zu,made_ms:*,name:one},{*,name:two})", bytes));
    assert_int_equal(json_array_size(report), 2);
    assert_in_range(number_at(report, "0/made_ms"), before_ms - 2000, wall_clock_ms());
    json_decref(report);

    fault_set("fsync rename remove", 0, 0);
    assert_int_equal(snapshot_delete(at("data"), "one"), COLUMBA_OK);
    assert_like(fault_calls_made(), "rename fsync remove *"); /* a half one never has its name */
    assert_string_equal(fault_synced(), "snapshots ");
    assert_int_equal(snapshot_delete(at("data"), "one"), ERR_NOT_FOUND);
    assert_string_equal(names_in("data/snapshots"), "two ");
    fault_set("rename", 1, ENOSPC); /* a full disk is when it is needed */
    assert_int_equal(snapshot_delete(at("data"), "two"), COLUMBA_OK);
    assert_string_equal(names_in("data/snapshots"), "");
    errno = EIO;
    report = snapshots_report(at("data"));
    assert_string_equal(shown_at(report, ""), "()");
    json_decref(report);
}

static void a_snapshot_that_has_a_name_is_whole_whichever_call_fails(void **state)
{
    (void)state;
    for (unsigned k = 1; fault_is_due(DISK_CALLS " snapshot fopen", k, EIO); k++) {
        const enum columba_error error = snapshot("one");
        assert_int_equal(error, fault_end() == NULL ? COLUMBA_OK : ERR_IO);
        assert_like(text, error == COLUMBA_OK ? "" : "cannot *: Input/output error");
        failure_keep(error);
        assert_true(is_there("data/snapshots/one/node.json") ||
                    *names_in("data/snapshots") == '\0');
        assert_true(tree_remove(at("data/snapshots")));
    }
    for (unsigned k = 1; k <= 3; k++) {
        assert_int_equal(snapshot("one"), COLUMBA_OK);
        fault_set("fsync remove", k, EIO);
        assert_int_equal(snapshot_delete(at("data"), "one"), ERR_IO);
        assert_string_equal(names_in("data/snapshots"), ".unfinished ");
    }
    fault_set("remove", 1, EIO);
    assert_int_equal(snapshot("one"), ERR_IO);
    assert_like(text, "cannot remove */.unfinished: Input/output error");
    fault_set("mkdir", 2, ENOSPC);
    assert_int_equal(snapshot("one"), ERR_DISK_FULL);
    unlink(at("data/node.json"));
    assert_int_equal(snapshot("one"), ERR_IO);
    assert_string_equal(text, "node.json is missing");
    assert_like(failures, "IO: cannot create /data/snapshots: Input/output error\n"
                          "IO: cannot create /data/snapshots/.unfinished: Input/output error\n"
                          "IO: cannot link: Input/output error\n"
                          "IO: cannot read node.json: Input/output error\n"
                          "IO: cannot write node.json: Input/output error\n"
                          "IO: cannot create /data/snapshots/one: Input/output error\n"
                          "IO: cannot sync /data/snapshots: Input/output error\n");
}

static void a_snapshots_name_is_one_that_a_folder_can_have(void **state)
{
    (void)state;
    static const char *const wrong[] = {"", ".a", "/a", "a/", "a/b", "a b", "ä"};
    for (size_t i = 0; i < LENGTH_OF(wrong); i++) {
        assert_false(snapshot_name_is_valid(slice_of_text(wrong[i])));
    }
    assert_false(snapshot_name_is_valid(slice_of("a\0b", 3)));
    assert_true(snapshot_name_is_valid(slice_of_text("Az09-_.")));
    assert_true(snapshot_name_is_valid(slice_of_text(printed("%064d", 1))));
    assert_false(snapshot_name_is_valid(slice_of_text(printed("%065d", 1))));
}

static void a_tasks_snapshot_goes_also_if_it_is_half_and_a_strangers_folder_stays(void **state)
{
    (void)state;
    file_put("data/backup.unfinished.tmp/000001.sst", "");
    file_put("data/backup.unfinished/000001.sst", "");
    file_put("data/backup/notes", "");
    fault_set("remove", 1, EIO);
    assert_false(snapshot_of_task_remove(at("data"), "backup"));
    assert_true(snapshot_of_task_remove(at("data"), "backup"));
    assert_string_equal(names_in("data"), "backup node.json store ");
    file_put("data/backup/CURRENT", "");
    assert_true(snapshot_of_task_remove(at("data"), "backup"));
    assert_string_equal(names_in("data"), "node.json store ");
}

static void a_backup_of_a_snapshot_is_of_then(void **state)
{
    (void)state;
    order.is_of_snapshot = true;
    assert_int_equal(made("a"), ERR_NOT_FOUND);
    assert_string_equal(text, "there is no snapshot a");
    assert_int_equal(snapshot("a"), COLUMBA_OK);
    file_put("data/snapshots/a/node.json", file_text("data/node.json")); /* undated, as 0.2.0's */
    const struct timespec then[2] = {{5000000, 234000000}, {5000000, 234000000}};
    assert_int_equal(utimensat(AT_FDCWD, at("data/snapshots/a/node.json"), then, 0), 0);
    file_put("data/node.json", "{\"cluster\": \"c\", \"node\": \"later\"}");
    file_put("data/store/CURRENT", "later");
    seen.stop_at = 3;
    assert_int_equal(made("a"), ERR_CANCELLED);
    assert_int_equal(gone_on("a"), COLUMBA_OK);
    assert_int_equal(result.copied_files, 2);
    assert_whole("a", 0);
    assert_string_equal(manifest_says("a", "log_end"), "0");
    assert_like(manifest_says("a", ""), "{closed_ms:5000000234,*,node:n1,*,taken_ms:5000000234,*}");

    unlink(at("root/n1/a.json")); /* the draft is of another snapshot of that name */
    assert_int_equal(utimensat(AT_FDCWD, at("data/snapshots/a/node.json"), NULL, 0), 0);
    file_put("data/snapshots/a/store/000001.sst", "other table");
    assert_int_equal(gone_on("a"), COLUMBA_OK);
    assert_string_equal(manifest_says("a", "files/0"), entry_of("000001.sst", "other table"));
    assert_int_equal(truncate(at("data/snapshots/a/store/000001.sst"), 5000000000), 0);
    json_t *report = snapshots_report(at("data"));
    assert_int_equal(number_at(report, "0/made_ms"), snapshot_made_ms(at("data/snapshots/a")));
    assert_in_range(number_at(report, "0/bytes"), 5000000001, 5000001000);
    json_decref(report);
    assert_int_equal(snapshot_made_ms(at("data/snapshots/b")), 0);
}

/* ---- which keys are needed ---- */

static void table_put(const char *name, uint32_t key)
{
    struct journal file = {.file = fopen(at(name), "wx")};
    assert_true(journal_begin(&file, keys_up_to(key)));
    fputc('x', file.file);
    fclose(file.file);
}

static void it_is_told_what_lies_under_which_key(void **state)
{
    (void)state;
    struct config config = {.data_directory = strdup(at("data")), .backup_directory = ""};
    json_t *report = key_use_report(&config, at("data/store"));
    assert_string_equal(shown_at(report, "keys"),
                        "{plain:{backups:(),given:false,snapshots:(),store_bytes:23,writes:true}}");
    json_decref(report);

    make("a");
    table_put("data/store/000003.sst", 1);
    assert_int_equal(snapshot("one"), COLUMBA_OK);
    make("b");
    order.node = "n2";
    make("b");
    make("stray"); /* a manifest without files beside it is no backup */
    assert_int_equal(rename(at("root/n2/stray.json"), at("root/stray.json")), 0);

    unlink(at("data/store/000003.sst"));
    table_put("data/store/000004.sst", 2);
    table_put("data/store/000005.sst", 2);
    config.data_keys = keys_up_to(3);
    folder_put("disk/one/two/three"); /* they lie deep below a link, named from where it runs */
    assert_int_equal(rename(at("root"), at("disk/one/two/three/root")), 0);
    assert_true(symlink("disk", at("link")) == 0 && chdir(place) == 0);
    config.backup_directory = "link";
    report = key_use_report(&config, at("data/store"));
    assert_int_equal(json_object_size(member_at(report, "keys")), 4);
    assert_like(shown_at(report, "keys/plain"),
                "{backups:([ab],[ab]),given:false,snapshots:(one),store_bytes:23,writes:false}");
    assert_string_equal(shown_at(report, printed("keys/%s", key_named(1))),
                        "{backups:(b),given:true,snapshots:(one),store_bytes:0,writes:false}");
    assert_string_equal(shown_at(report, printed("keys/%s", key_named(2))),
                        printed("{backups:(),given:true,snapshots:(),store_bytes:%u,writes:false}",
                                2 * (FILE_HEADER_BYTES + 1)));
    assert_string_equal(shown_at(report, printed("keys/%s", key_named(3))),
                        "{backups:(),given:true,snapshots:(),store_bytes:0,writes:true}");
    json_decref(report);

    for (unsigned k = 1; fault_is_due("fopen", k, EIO); k++) {
        report = key_use_report(&config, at("data/store"));
        assert_int_equal(report == NULL, fault_end() != NULL);
        json_decref(report);
    }
    report = json_object();
    file_put("data/store/000006.sst", "");
    assert_true(key_use_add(report, at("data/store/000006.sst")));
    assert_true(key_use_add(report, at("data/store/compacted meanwhile.sst")));
    assert_int_equal(json_object_size(report), 0);
    assert_int_equal(truncate(at("data/store/000001.sst"), 5000000000), 0);
    assert_int_equal(symlink("data/store/000001.sst", "table"), 0);
    assert_true(key_use_add(report, "table"));
    assert_int_equal(number_at(report, "plain"), 5000000000);
    json_decref(report);
    free((char *)(uintptr_t)config.data_directory);
}

static const char *unread_below(const char *root)
{
    const struct config config = {.data_directory = strdupa(at("data")),
                                  .backup_directory = strdupa(at(root))};
    json_t *report = key_use_report(&config, at("data/store"));
    assert_non_null(report);
    const char *unread = printed("%s", shown_at(report, "unread"));
    json_decref(report);
    return unread;
}

static void backups_whose_keys_cannot_be_read_are_named(void **state)
{
    (void)state;
    assert_string_equal(unread_below("none yet"), "");
    make("a");
    folder_put("root/lost+found/files");
    file_put("root/lost+found/a.json", "{");
    assert_string_equal(unread_below("root"), "");
    assert_like(unread_below("root/lost+found/a.json/x"), "*/x: Not a directory");
    folder_put("root/n2/files");
    file_put("root/n2/b.json", "{");
    assert_like(unread_below("root"), "*/b.json cannot be read*");
    assert_int_equal(rename(at("root/n2"), at("root/\xff")), 0);
    assert_like(unread_below("root"), "*/root/?/*b.json cannot be read*");
    assert_int_equal(mkdir(at("closed"), 0), 0);
    assert_like(unread_below("closed"),
                access(at("closed"), R_OK) == 0 ? "" : "*/closed: Permission denied");
    assert_int_equal(rmdir(at("closed")), 0);
}

static void a_snapshot_that_cannot_be_deleted_says_so(void **state)
{
    (void)state;
    assert_int_equal(snapshot("one"), COLUMBA_OK);
    file_put("data/snapshots/.unfinished/store/CURRENT", "of a process that died");
    fault_set("remove", 1, EIO);
    assert_int_equal(snapshot_delete(at("data"), "one"), ERR_IO);
    json_t *report = snapshots_report(at("data"));
    assert_string_equal(shown_at(report, "0/name"), "one");
    json_decref(report);
    assert_int_equal(snapshot_delete(at("data"), "one"), COLUMBA_OK);
    assert_string_equal(names_in("data/snapshots"), "");
    for (unsigned i = 0; i < 2; i++) {
        file_put(i == 0 ? "data/backup.unfinished/CURRENT" : "data/backup/CURRENT", "");
        fault_set("remove", 1, EIO);
        assert_false(snapshot_of_task_remove(at("data"), "backup"));
    }
}

static void keys_are_told_of_all_snapshots_and_all_nodes_backups_or_not_at_all(void **state)
{
    (void)state;
    const struct config config = {.data_directory = strdupa(at("data")),
                                  .backup_directory = strdupa(at("root"))};
    assert_true(snapshot("one") == COLUMBA_OK && snapshot("two") == COLUMBA_OK);
    make("a");
    make("b");
    order.node = "n2";
    make("c");
    make("d");
    for (unsigned k = 1; fault_is_due("fopen", k, EIO); k++) {
        json_t *report = key_use_report(&config, at("data/store"));
        assert_like(shown_at(report, "keys/plain"),
                    fault_end() != NULL ? "" : "{backups:(?,?,?,?),*,snapshots:(one,two),*");
        json_decref(report);
    }
    for (unsigned k = 1; fault_is_due("scandir", k, EIO); k++) {
        json_t *report = key_use_report(&config, at("data/store"));
        assert_like(shown_at(report, "keys/plain"),
                    fault_end() != NULL && report == NULL ? "" : "*,snapshots:(one,two),*");
        json_decref(report);
    }
}

int test_backup_snapshots(void);
int test_backup_snapshots(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_snapshot_is_like_a_data_directory_until_it_is_deleted),
        TEST(a_snapshot_that_has_a_name_is_whole_whichever_call_fails),
        TEST(a_snapshots_name_is_one_that_a_folder_can_have),
        TEST(a_tasks_snapshot_goes_also_if_it_is_half_and_a_strangers_folder_stays),
        TEST(a_backup_of_a_snapshot_is_of_then),
        TEST(it_is_told_what_lies_under_which_key),
        TEST(backups_whose_keys_cannot_be_read_are_named),
        TEST(a_snapshot_that_cannot_be_deleted_says_so),
        TEST(keys_are_told_of_all_snapshots_and_all_nodes_backups_or_not_at_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
