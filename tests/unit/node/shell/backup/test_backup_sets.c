/* A folder with the backups of several nodes: which of them make up a cluster, and what a check of
 * them says. Manifests are made up here. */
#include "node/shell/backup/backup.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/maintenance/copying.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/storage/ring_record.h"
#include "node/shell/os/tree.h"
#include "ring/document.h"
#include "tests/unit/node/shell/support/shell_place.h"

/* Of the manifests that are put from now on: a node for each letter, and their replicas. */
static const char *ring;
static int factor, far_factor;
static const char *store;
static unsigned thin_at;    /* its place among the keyspaces, and that of its factor */
static uint32_t own_factor; /* of the second of two further keyspaces; 0: there are none */

static struct backup_set set;

static int begin(void **state)
{
    ring = "abc";
    factor = 3;
    far_factor = 0;
    own_factor = 0;
    thin_at = 1;
    store = "0123";
    return place_make(state);
}

static int end(void **state)
{
    backup_set_clear(&set);
    return place_remove(state);
}

static json_t *ring_described(void)
{
    static uint8_t bytes[1024];
    const struct topology_factor_spec three[] = {{slice_of_text("dc1"), 3, 0},
                                                 {slice_of_text("dc2"), 1, 0}};
    struct topology_factor_spec own[] = {three[0], {slice_of_text("dc2"), 3, 0}};
    const enum consistency level = CONSISTENCY_QUORUM;
    struct topology_keyspace others[] = {
        {slice_of_text("thick"), 1, level, level, 0, three, 1, 0, 0, 0},
        {slice_of_text("thick"), 2, level, level, 0, three, 1, 0, 0, 0}};
    own[thin_at].factor = own_factor;
    others[thin_at].name = slice_of_text("thin");
    others[thin_at].factors = own;
    others[thin_at].factor_count = 2;
    const struct topology_spec spec = {.cluster_name = slice_of_text("test"),
                                       .version = 2,
                                       .keyspace = {.name = slice_of_text("chat"),
                                                    .factors = three,
                                                    .factor_count = 1,
                                                    .read_consistency = level,
                                                    .write_consistency = level},
                                       .others = others,
                                       .other_count = 2,
                                       .keyspace_last = 2};
    struct writer writer = writer_of(bytes, sizeof bytes);
    assert_true(document_encode(&spec, &writer));
    return ring_record_describe(&(struct ring_record){.document = writer_done(&writer)});
}

static json_t *entry_put(char node, const char *name, const char *content)
{
    file_put(printed("%c/files/%s", node, hash_of(content)), content);
    return json_pack("{s:s, s:i, s:s}", "name", name, "bytes", (int)strlen(content), "hash",
                     hash_of(content));
}

/* Of these nodes: a table that all share, and a journal that says the label. It is closed 5 ms
 * after it was taken, and a store has had as many writes as there were milliseconds. */
static void put(const char *nodes, const char *label, json_int_t taken_ms, int journal_after)
{
    for (const char *node = nodes; *node != '\0'; node++) {
        json_t *record =
            json_pack("{s:s, s:s#, s:[], s:{s:i, s:i}}", "cluster", "test", "node", node, 1,
                      "nodes", "replication", "dc1", factor, "dc2", far_factor);
        for (const char *other = ring; *other != '\0'; other++) {
            json_array_append_new(member_at(record, "nodes"),
                                  json_pack("{s:s#}", "name", other, 1));
        }
        if (own_factor > 0) {
            json_object_set_new(record, "ring", ring_described());
        }
        json_t *manifest = json_pack(
            "{s:i, s:s, s:I, s:I, s:s, s:I, s:i, s:o, s:[o, o]}", "format", (int)MANIFEST_FORMAT,
            "label", label, "taken_ms", taken_ms, "closed_ms", taken_ms + 5, "store", store,
            "log_end", taken_ms, "journal_after", journal_after, "record", record, "files",
            entry_put(*node, "000001.sst", "table"), entry_put(*node, "JOURNAL", label));
        assert_int_equal(manifest_write(NULL, at(printed("%c", *node)), manifest, text),
                         COLUMBA_OK);
        json_decref(manifest);
    }
}

/* Each member's node and label, and what else is said of the set; or the error. */
static const char *set_shown(enum columba_error error)
{
    char shown[1024] = "";
    if (error != COLUMBA_OK) {
        return printed("%s: %s", error_name(error), text);
    }
    for (size_t i = 0; i < json_array_size(set.members); i++) {
        const json_t *member = json_array_get(set.members, i);
        strcat(shown, strrchr(shown_at(member, "folder"), '/') + 1);
        strcat(strcat(strcat(shown, ":"), shown_at(member, "manifest/label")), " ");
    }
    strcat(strcat(shown, "lacks"), shown_at(set.lacks, ""));
    strcat(strcat(shown, set.newer != NULL ? " newer " : ""), shown_at(set.newer, ""));
    strcat(shown, set.short_keyspace != NULL ? " short " : "");
    return printed("%s%s", shown, shown_at(set.short_keyspace, ""));
}

static const char *found(const char *label)
{
    backup_set_clear(&set);
    return set_shown(backup_set_find(NULL, place, label, &set, text));
}

static const char *found_until(uint64_t unix_ms)
{
    backup_set_clear(&set);
    return set_shown(backup_set_until(NULL, place, unix_ms, &set, text));
}

static void a_backup_may_lack_as_many_nodes_as_a_quorum_can_do_without(void **state)
{
    (void)state;
    static const struct {
        int factor;
        const char *nodes;
        const char *lacks; /* NULL: too many */
    } cases[] = {{1, "abcde", ""}, {1, "abcd", NULL}, {2, "abcd", NULL}, {3, "abce", "d"},
                 {3, "abc", NULL}, {4, "abc", NULL},  {5, "bcd", "a,e"}, {5, "ab", NULL}};
    ring = "abcde";
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        const char label[] = {(char)('0' + i), '\0'};
        factor = cases[i].factor;
        put(cases[i].nodes, label, 100, 0);
        assert_like(found(label), cases[i].lacks != NULL
                                      ? printed("?:%s * lacks(%s)", label, cases[i].lacks)
                                      : "NOT_FOUND: backup ? in /* is missing too many nodes: *");
    }
    far_factor = 2; /* every data centre counts */
    put("abcd", "far", 100, 0);
    assert_like(found("far"), "NOT_FOUND: *");
}

static void without_a_label_it_is_the_newest_that_enough_nodes_have(void **state)
{
    (void)state;
    assert_like(found(NULL), "NOT_FOUND: there is no backup in /* that covers enough nodes");
    put("abc", "old", 100, 0);
    put("bc", "mid", 200, 0);
    assert_string_equal(found(NULL), "b:mid c:mid lacks(a)");
    put("b", "new", 300, 0);
    assert_string_equal(found(NULL), "b:mid c:mid lacks(a) newer new");
    assert_string_equal(found("old"), "a:old b:old c:old lacks()");
    assert_like(found("x"), "NOT_FOUND: there is no backup x in /* that covers enough nodes");

    file_put("c/mid.json", "{}");
    assert_string_equal(found(NULL), "a:old b:old c:old lacks() newer new");
    assert_like(text, "*/c/mid.json was altered after it was written, or is not a manifest");
    assert_like(found("mid"), "CORRUPT: */c/mid.json was altered*");
    assert_like(found_until(150), "CORRUPT: */c/mid.json was altered*");
    assert_int_equal(backup_set_find(NULL, at("none"), NULL, &set, text), ERR_IO);
    assert_like(text, "cannot read */none: No such file or directory");
    assert_int_equal(backup_set_until(NULL, at("none"), 1, &set, text), ERR_IO);
}

static void one_that_is_too_little_for_a_keyspace_is_taken_only_if_it_is_asked_for(void **state)
{
    (void)state;
    own_factor = 3;
    put("ab", "enough", 100, 0);
    assert_string_equal(found(NULL), "a:enough b:enough lacks(c)");
    own_factor = 2;
    put("abc", "whole", 200, 100);
    put("ab", "part", 300, 200);
    assert_string_equal(found(NULL), "a:whole b:whole c:whole lacks() newer part");
    assert_string_equal(found("part"), "a:part b:part lacks(c) short thin");
    assert_string_equal(found_until(250), "a:whole b:whole lacks(c) short thin");
    thin_at = 0;
    put("ab", "part", 300, 200);
    assert_string_equal(found("part"), "a:part b:part lacks(c) short thin");
}

static void a_moment_is_reached_from_the_last_backup_that_has_nothing_later(void **state)
{
    (void)state;
    put("abc", "1", 100, 0);
    put("abc", "2", 200, 100);
    put("ab", "3", 300, 200);
    put("c", "3", 300, 250);
    put("a", "4", 400, 300);
    assert_like(found_until(104), "NOT_FOUND: cannot restore to that time * no backup is that old");
    assert_string_equal(found_until(105), "a:1 b:1 c:1 lacks()");
    assert_string_equal(text, ""); /* it would be shown as a warning */
    assert_like(shown_at(set.members, "0/journals"), printed("({*%s,name:JOURNAL})", hash_of("2")));
    assert_string_equal(found_until(204), "a:1 b:1 lacks(c)");
    assert_like(shown_at(set.members, "1/journals"),
                printed("({*%s*},{*%s*})", hash_of("2"), hash_of("3")));
    assert_string_equal(found_until(199), "a:1 b:1 c:1 lacks()");
    assert_string_equal(found_until(200), "a:1 b:1 lacks(c)");
    assert_string_equal(found_until(205), "a:2 b:2 lacks(c)");
    assert_like(found_until(399), "NOT_FOUND: *: too few nodes have a journal for that time*");
    assert_like(found_until(400), "NOT_FOUND: *: no backup was made after that time*");
    ring = "abcd";
    put("d", "0", 50, 0); /* it has left, and --keep has removed the others' parts */
    put("d", "0b", 150, 50);
    assert_like(found_until(104), "NOT_FOUND: cannot restore to that time * no backup is that old");
}

static void the_newest_is_the_same_whichever_node_lacks_it(void **state)
{
    (void)state;
    put("abc", "old", 100, 0);
    put("ab", "new", 200, 100);
    assert_string_equal(found(NULL), "a:new b:new lacks(c)");
    put("c", "newest", 300, 0);
    assert_like(found("ol"), "NOT_FOUND: there is no backup ol in *");
    file_put("notes", "beside the nodes' folders");
    file_put(".hidden/a.json", "");
    assert_string_equal(found(NULL), "a:new b:new lacks(c) newer newest");
    assert_string_equal(text, "");
    fault_set("scandir", 2, EIO);
    assert_like(found("new"), "CORRUPT: cannot read */a: Input/output error");
}

static void a_journal_leads_on_from_the_same_store_of_the_same_node_only(void **state)
{
    (void)state;
    ring = "a";
    put("a", "1", 100, 0);
    put("b", "2", 200, 100);
    assert_like(found_until(150), "NOT_FOUND: *: too few nodes have a journal for that time*");
    store = "4567";
    put("a", "2", 200, 100);
    assert_like(found_until(150), "NOT_FOUND: *: too few nodes have a journal for that time*");
    put("a", "1", 100, 0);
    assert_string_equal(found_until(150), "a:1 lacks()");
}

static void a_moment_lacks_whoever_was_in_the_ring_before_it_or_behind_it(void **state)
{
    (void)state;
    factor = 7;
    ring = "abcd";
    put("ab", "1", 100, 0);
    ring = "abde";
    put("ab", "2", 200, 100);
    assert_string_equal(found_until(150), "a:1 b:1 lacks(c,d,e)");
}

/* ---- checking ---- */

static struct {
    uint64_t done, total, stop_at;
    char wrong[2048];
} seen;

static bool progress_see(void *context, uint64_t done, uint64_t total, uint64_t bytes)
{
    (void)context;
    assert_int_equal(done, seen.done + bytes);
    seen.done = done;
    seen.total = total;
    return seen.stop_at == 0 || done != seen.stop_at;
}

static void wrong_see(void *context, const char *said)
{
    (void)context;
    strcat(strcat(seen.wrong, said), ";");
}

static const char *checked(const char *root, uint64_t stop_at)
{
    const struct backup_watch watch = {.progress = progress_see, .wrong = wrong_see};
    struct backup_result result = {0};
    json_t *backups = NULL;
    memset(&seen, 0, sizeof seen);
    seen.stop_at = stop_at;
    const enum columba_error error =
        backup_check(&(struct check_order){.root = root}, &watch, &result, &backups, text);
    const char *shown = printed("%s %u %u %s", error_name(error), (unsigned)result.files,
                                (unsigned)result.bytes, shown_at(backups, ""));
    json_decref(backups);
    return shown;
}

static void a_label_that_was_used_twice_names_two_backups(void **state)
{
    (void)state;
    const int later_ms = 1000 + 24 * 3600000;
    put("a", "x", 1000, 0);
    put("b", "x", later_ms, 0);
    assert_like(found("x"), "NOT_FOUND: backup x in /* is missing too many nodes: *");
    assert_like(found(NULL), "NOT_FOUND: *");
    put("c", "x", 1000 + BACKUP_SPREAD_MAX_MS, 0);
    assert_string_equal(found("x"), "a:x c:x lacks(b) newer x");
    assert_string_equal(found(NULL), "a:x c:x lacks(b) newer x");
    assert_like(checked(place, 0), "OK * ({*label:x,lacks:(b),nodes:(a,c),*},"
                                   "{*label:x,lacks:(a,c),nodes:(b),*})");
    put("c", "x", later_ms - BACKUP_SPREAD_MAX_MS, 0);
    assert_string_equal(found("x"), "b:x c:x lacks(a)");
    put("c", "x", later_ms - BACKUP_SPREAD_MAX_MS - 1, 0);
    assert_like(found("x"), "NOT_FOUND: *");
}

static void backups_are_in_order_also_if_months_lie_between_them(void **state)
{
    (void)state;
    put("abc", "new", (INT64_C(1) << 32) + 50, 0);
    put("abc", "old", 100, 0);
    assert_string_equal(found(NULL), "a:new b:new c:new lacks()");
    assert_like(checked(place, 0), "OK *label:old*label:new*");
}

static void a_check_reads_each_file_once_and_tells_of_every_backup(void **state)
{
    (void)state;
    assert_string_equal(checked(place, 0), "OK 0 0 ()");
    assert_string_equal(checked(at("none"), 0), "IO 0 0 ");
    assert_like(text, "cannot read */none: No such file or directory");
    put("ac", "z", 200, 0);
    put("b", "y", 100, 0);
    assert_string_equal(
        checked(place, 0),
        "OK 6 18 ({cluster:test,damaged:0,label:y,lacks:(a,c),nodes:(b),taken_ms:100}"
        ",{cluster:test,damaged:0,label:z,lacks:(b),nodes:(a,c),restorable:true,taken_ms:200})");
    assert_string_equal(seen.wrong, "");
    assert_int_equal(seen.done, 18);
    assert_int_equal(seen.total, 18);
    fault_set("calloc", 1, ENOMEM);
    assert_like(checked(place, 0), "NO_MEMORY *"); /* and not that there are none */
    assert_like(checked(place, 6), "CANCELLED *");
    assert_int_equal(seen.done, 6);
    assert_string_equal(seen.wrong, "");

    put("a", "x", 300, 0);
    file_put(printed("a/files/%s", hash_of("table")), "fable");
    unlink(at(printed("c/files/%s", hash_of("z"))));
    file_put("b/w.json", "[");
    assert_like(checked(place, 0),
                "OK 7 19 (*damaged:0,label:y*damaged:2,label:z*damaged:1,label:x*");
    assert_like(seen.wrong, printed("*/a/files/%s was altered;*/b/w.json cannot be read: *;"
                                    "*/c/files/%s No such file or directory;",
                                    hash_of("table"), hash_of("z")));
}

static void manifests_are_the_folders_json_files_by_their_time(void **state)
{
    (void)state;
    put("a", "p", 300, 0);
    put("a", "q", 0, 0);
    put("a", "r", 300, 0);
    put("a", "s", 200, 0);
    file_put("a/.hidden.json", "");
    file_put("a/t.json.new", "");
    memset(&seen, 0, sizeof seen);
    json_t *all = manifest_summaries(NULL, at("a"), NULL, wrong_see, NULL);
    assert_like(shown_at(all, ""), "*label:q*label:s*label:p*label:r*");
    assert_string_equal(seen.wrong, "");
    json_t *manifest = NULL;
    assert_int_equal(manifest_reload(NULL, at("a"), json_array_get(all, 0), &manifest, text),
                     COLUMBA_OK);
    assert_string_equal(shown_at(manifest_file(manifest, "JOURNAL"), "hash"), hash_of("q"));
    assert_null(manifest_file(manifest, "CURRENT"));
    assert_null(manifest_file(manifest, "JOURNA"));

    static const struct {
        int format, name_bytes;
        enum columba_error error;
    } cases[] = {{MANIFEST_FORMAT, NAME_MAX - 1, COLUMBA_OK},
                 {MANIFEST_FORMAT, NAME_MAX, ERR_CORRUPT},
                 {1, 1, ERR_OLDER_FORMAT}};
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        json_t *read = NULL;
        json_integer_set(member_at(manifest, "format"), cases[i].format);
        json_string_set(member_at(manifest, "files/0/name"),
                        printed("%0*d", cases[i].name_bytes, 1));
        assert_int_equal(manifest_write(NULL, place, manifest, text), COLUMBA_OK);
        assert_int_equal(manifest_read(NULL, place, "q.json", &read, text), cases[i].error);
        json_decref(read);
    }
    json_decref(manifest);

    put("a", "q", 1, 0);
    unlink(at("a/s.json"));
    file_put("a/p.json", "[");
    const enum columba_error expected[] = {ERR_NOT_FOUND, ERR_NOT_FOUND, ERR_CORRUPT};
    for (size_t i = 0; i < LENGTH_OF(expected); i++) {
        assert_int_equal(manifest_reload(NULL, at("a"), json_array_get(all, i), &manifest, text),
                         expected[i]);
    }
    json_decref(all);
}

static void backups_lie_in_the_configured_folder_or_below_it(void **state)
{
    (void)state;
    static const struct {
        const char *folder, *asked, *root; /* NULL: refused */
    } cases[] = {
        {"/b", "", "/b"},       {"/b", "x", "/b/x"},  {"/b", "/b", "/b"},
        {"/b", "/b/x", "/b/x"}, {"/b//", "/b", "/b"}, {"/b/", "/b/x", "/b/x"},
        {"/", "/x", "/x"},      {"/", "/", "/"},      {"/b", "..x", "/b/..x"},
        {"/b", "/bx", NULL},    {"/b", "/a/x", NULL}, {"/bb", "/bc/x", NULL},
        {"/b", "/", NULL},      {"/b", "..", NULL},   {"/b", "/b/../c", NULL},
        {"/", "/..", NULL},     {"/", "x", "//x"},
    };
    char root[PATH_MAX];
    struct config config = {.backup_directory = ""};
    assert_false(copying_root(&config, slice_of_text("/b"), root, text));
    assert_like(text, "backups are disabled on this node*");
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        config.backup_directory = cases[i].folder;
        const bool is_taken = copying_root(&config, slice_of_text(cases[i].asked), root, text);
        assert_like(is_taken ? root : text,
                    cases[i].root != NULL
                        ? cases[i].root
                        : "this node keeps backups only under /* (backup_directory)");
    }
    assert_false(copying_root(&config, slice_of("/x\0y", 4), root, text));
    assert_true(copying_root(&config, slice_of_text(printed("/%0*d", 2047, 1)), root, text));
    assert_false(copying_root(&config, slice_of_text(printed("/%0*d", 2048, 1)), root, text));
}

static void a_tree_is_counted_and_removed_without_what_its_links_lead_to(void **state)
{
    (void)state;
    file_put("backup/table", "precious");
    file_put("tree/one", "1");
    file_put("tree/deep/er/two", "22");
    assert_int_equal(symlink(at("backup"), at("tree/folder")), 0);
    assert_int_equal(symlink(at("backup/table"), at("tree/file")), 0);
    assert_int_equal(tree_bytes(at("tree")), 3);
    assert_true(chdir(place) == 0 && truncate("tree/one", 5000000000) == 0);
    assert_int_equal(tree_bytes("tree"), 5000000002);
    assert_true(tree_remove("tree"));
    assert_string_equal(names_in(""), "backup ");
    assert_string_equal(file_text("backup/table"), "precious");
    assert_int_equal(tree_bytes(at("tree")), 0);
}

static void a_path_that_is_too_long_names_nothing_rather_than_something_else(void **state)
{
    (void)state;
    char path[PATH_MAX];
    path_print(path, "%0*d", PATH_MAX - 1, 1);
    assert_int_equal(strlen(path), PATH_MAX - 1);
    path_print(path, "%0*d", PATH_MAX, 1);
    assert_string_equal(path, "");
}

static void a_check_without_memory_forgets_neither_damage_nor_who_lacks(void **state)
{
    (void)state;
    char whole[1000];
    put("a", "x", 100, 0);
    assert_int_equal(rename(at("a/files"), at("a/gone")), 0);
    snprintf(whole, sizeof whole, "%s", checked(place, 0));
    assert_like(whole, "OK *damaged:2,*");
    for (unsigned k = 1; fault_is_due("growth", k, ENOMEM); k++) {
        const char *said = checked(place, 0);
        fault_end();
        if (strstr(said, "NO_MEMORY") == NULL && strstr(seen.wrong, "out of memory") == NULL) {
            assert_string_equal(said, whole);
        }
    }
}

static void a_check_that_cannot_read_a_file_or_lacks_memory_does_not_call_it_whole(void **state)
{
    (void)state;
    put("ab", "x", 100, 0);
    fault_set("read", 1, EIO);
    assert_like(checked(place, 0), "OK 4 12 ({*damaged:1,*})");
    assert_like(seen.wrong, "*/a/files/* Input/output error;");
    fault_set("malloc", 1, ENOMEM);
    assert_like(checked(place, 0), "NO_MEMORY *");
    fault_set("growth", 2, ENOMEM); /* which files there are, behind which manifests */
    assert_like(checked(place, 0), "NO_MEMORY *");
    fault_set("json", 2, ENOMEM); /* a manifest, behind the findings */
    assert_like(checked(place, 0), "OK * ({*lacks:(a,c),*})");
    assert_string_equal(seen.wrong, "out of memory;");
}

static void without_memory_no_backup_passes_for_enough_for_a_keyspace(void **state)
{
    (void)state;
    own_factor = 2;
    put("abc", "whole", 200, 100);
    put("ab", "part", 300, 200);
    for (unsigned by_time = 0; by_time < 2; by_time++) {
        for (unsigned k = 1; fault_is_due("malloc", k, ENOMEM); k++) {
            const char *said = by_time ? found_until(250) : found(NULL);
            if (fault_end() == NULL || strcmp(said, "NO_MEMORY: out of memory") != 0) {
                assert_like(said, by_time ? "* short thin" : "* newer part");
            }
        }
    }
}

static void what_is_not_there_is_told_by_its_label_and_folder(void **state)
{
    (void)state;
    put("a", "monday", 5000000000, 0);
    assert_string_equal(found("monday"),
                        printed("NOT_FOUND: backup monday in %s is missing too many nodes: "
                                "writes acknowledged by a quorum may be absent",
                                place));
    assert_string_equal(
        found("mon"),
        printed("NOT_FOUND: there is no backup mon in %s that covers enough nodes", place));
    assert_like(found_until(5000000004), printed("* from %s: no backup is that old", place));
    assert_like(found_until(5000000005), "*: no backup was made after that time; *");
    file_put("a/monday.json", "{");
    assert_like(found(NULL), "CORRUPT: */a/monday.json cannot be read: * end of file");
    for (unsigned format = 2; format <= 4; format += 2) {
        file_put("a/monday.json", printed("{\"format\": %u}", format));
        assert_string_equal(
            found(NULL),
            printed("CORRUPT: %s was written by %s version (format %u; this version reads 3)",
                    at("a/monday.json"), format == 2 ? "an older" : "a newer", format));
    }
}

static void manifests_belong_together_up_to_their_spread_whichever_is_first(void **state)
{
    (void)state;
    for (unsigned beyond = 0; beyond < 2; beyond++) {
        json_t *one = json_pack("{s:s, s:i}", "label", "a", "taken_ms", 7), *other = json_copy(one);
        json_object_set_new(other, "taken_ms", json_integer(7 + BACKUP_SPREAD_MAX_MS + beyond));
        assert_int_equal(manifests_belong_together(one, other), !beyond);
        assert_int_equal(manifests_belong_together(other, one), !beyond);
        json_decref(json_pack("[o, o]", one, other));
    }
}

static void a_root_ends_where_its_argument_does(void **state)
{
    (void)state;
    const struct config config = {.backup_directory = "/b"};
    char root[PATH_MAX];
    assert_true(copying_root(&config, slice_of("xy", 1), root, text));
    assert_string_equal(root, "/b/x");
    assert_true(copying_root(&config, slice_of("/b/yz", 4), root, text));
    assert_string_equal(root, "/b/y");
    assert_true(copying_root(&config, slice_of("/c", 0), root, text));
    assert_string_equal(root, "/b");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int test_backup_sets(void);
int test_backup_sets(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_backup_may_lack_as_many_nodes_as_a_quorum_can_do_without),
        TEST(without_a_label_it_is_the_newest_that_enough_nodes_have),
        TEST(one_that_is_too_little_for_a_keyspace_is_taken_only_if_it_is_asked_for),
        TEST(a_moment_is_reached_from_the_last_backup_that_has_nothing_later),
        TEST(the_newest_is_the_same_whichever_node_lacks_it),
        TEST(a_journal_leads_on_from_the_same_store_of_the_same_node_only),
        TEST(a_moment_lacks_whoever_was_in_the_ring_before_it_or_behind_it),
        TEST(a_label_that_was_used_twice_names_two_backups),
        TEST(backups_are_in_order_also_if_months_lie_between_them),
        TEST(a_check_reads_each_file_once_and_tells_of_every_backup),
        TEST(manifests_are_the_folders_json_files_by_their_time),
        TEST(backups_lie_in_the_configured_folder_or_below_it),
        TEST(a_tree_is_counted_and_removed_without_what_its_links_lead_to),
        TEST(a_path_that_is_too_long_names_nothing_rather_than_something_else),
        TEST(a_check_without_memory_forgets_neither_damage_nor_who_lacks),
        TEST(a_check_that_cannot_read_a_file_or_lacks_memory_does_not_call_it_whole),
        TEST(without_memory_no_backup_passes_for_enough_for_a_keyspace),
        TEST(what_is_not_there_is_told_by_its_label_and_folder),
        TEST(manifests_belong_together_up_to_their_spread_whichever_is_first),
        TEST(a_root_ends_where_its_argument_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
