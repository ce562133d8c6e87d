/* A node whose store is a few short files, and what is seen of its backups. */
#ifndef COLUMBA_TESTS_UNIT_BACKUP_WORLD_H
#define COLUMBA_TESTS_UNIT_BACKUP_WORLD_H

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/resource.h>

#include "node/shell/backup/backup.h"
#include "node/shell/storage/directory.h"
#include "node/shell/backup/journal.h"
#include "node/shell/backup/key_use.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/backup/snapshots.h"
#include "node/shell/os/tree.h"
#include "tests/unit/node/shell/support/shell_place.h"

#define COMMIT_BYTES 6u
#define JOURNALED_BYTES (8u + 8u + 4u + COMMIT_BYTES)
#define STORE_BYTES (sizeof "first table" + sizeof "second table" + sizeof "now" - 3)

static struct {
    uint64_t log_end;
    uint64_t log_lost; /* commits up to this one are kept no more */
    uint64_t snapshot_ms;
} store;

static struct {
    unsigned stop_at; /* the so-manieth report of progress; 0: none */
    unsigned reports;
    unsigned drafts;
    uint64_t done, total, bytes;
    json_t *draft;
    char wrong[2048];
    unsigned inherited; /* descriptors, before the test */
} seen;

static struct backup_order order;
static struct backup_result result;

static inline enum columba_error store_snapshot(struct engine *engine, const char *to,
                                                char *out_text)
{
    (void)engine;
    char *rest = NULL;
    if (fault_comes("snapshot") || mkdirat(AT_FDCWD, to, 0700) != 0) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot link: %s", strerror(errno));
        return ERR_IO;
    }
    moment_pass();
    store.snapshot_ms = wall_clock_ms();
    for (char *name = strtok_r(printed("%s", names_in("data/store")), " ", &rest); name != NULL;
         name = strtok_r(NULL, " ", &rest)) {
        if (strcmp(name, "IDENTITY") != 0) {
            assert_int_equal(link(at(printed("data/store/%s", name)), printed("%s/%s", to, name)),
                             0);
        }
    }
    return COLUMBA_OK;
}

static inline uint64_t store_log_end(struct engine *engine)
{
    (void)engine;
    return store.log_end;
}

static inline enum columba_error store_log_read(struct engine *engine,
                                                const struct engine_log_scan *scan)
{
    (void)engine;
    enum columba_error error = scan->after < store.log_lost ? ERR_NOT_FOUND : COLUMBA_OK;
    for (uint64_t i = scan->after + 1; i <= scan->up_to && error == COLUMBA_OK; i++) {
        const struct engine_commit commit = {i, 1000 + i, slice_of_text("commit")};
        error = scan->visit(scan->context, &commit);
    }
    return error;
}

static const struct engine_log_table log_table = {.end = store_log_end, .read = store_log_read};
static struct engine engine = {
    .table = &(const struct engine_table){.snapshot = store_snapshot, .log = &log_table}};

/* Those that a program would get which is started now. */
static inline unsigned files_inherited(void)
{
    unsigned count = 0;
    for (int file = STDERR_FILENO + 1; file < 16; file++) {
        count += fcntl(file, F_GETFD) == 0;
    }
    return count;
}

static inline bool progress_see(void *context, uint64_t done, uint64_t total, uint64_t bytes)
{
    (void)context;
    assert_int_equal(files_inherited(), seen.inherited);
    seen.done = done;
    seen.total = total;
    seen.bytes += bytes;
    return ++seen.reports != seen.stop_at;
}

static inline void draft_see(void *context, json_t *draft)
{
    (void)context;
    json_decref(seen.draft);
    seen.draft = json_deep_copy(draft);
    seen.drafts++;
}

static inline void wrong_see(void *context, const char *said)
{
    (void)context;
    strcat(strcat(seen.wrong, said), ";");
}

static const struct backup_watch watch = {
    .progress = progress_see, .drafted = draft_see, .wrong = wrong_see};

static inline int begin(void **state)
{
    const int failed = place_make(state);
    memset(&store, 0, sizeof store);
    memset(&seen, 0, sizeof seen);
    seen.inherited = files_inherited();
    order = (struct backup_order){.engine = &engine, .node = "n1"};
    file_put("data/node.json", "{\"cluster\": \"c\", \"node\": \"n1\", \"directory_id\": \"d\","
                               " \"nodes\": [{\"name\": \"n1\"}]}");
    file_put("data/store/IDENTITY", "0123-abcd\n");
    file_put("data/store/000001.sst", "first table");
    file_put("data/store/000002.sst", "second table");
    file_put("data/store/CURRENT", "now");
    return failed;
}

static inline int end(void **state)
{
    json_decref(seen.draft);
    return place_remove(state);
}

/* ---- making one, and looking at it ---- */

static inline enum columba_error made(const char *label)
{
    char data[PATH_MAX], files[PATH_MAX], root[PATH_MAX];
    order.directory = strcpy(data, at("data"));
    order.store = strcpy(files, at("data/store"));
    order.root = strcpy(root, at("root"));
    order.label = label;
    seen.reports = seen.drafts = 0;
    seen.bytes = 0;
    text[0] = '\0';
    const size_t open_before = files_open();
    const enum columba_error error = backup_make(&order, &watch, &result, text);
    assert_int_equal(files_open(), open_before);
    seen.stop_at = 0;
    return error;
}

static inline void make(const char *label)
{
    if (made(label) != COLUMBA_OK) {
        fail_msg("%s: %s", label, text);
    }
}

static inline enum columba_error gone_on(const char *label)
{
    order.draft = json_incref(seen.draft);
    const enum columba_error error = made(label);
    json_decref(order.draft);
    order.draft = NULL;
    return error;
}

/* The label of a backup that was given none; `number` is a digit. */
static inline const char *timed(unsigned number)
{
    static char labels[10][32];
    snprintf(labels[number], sizeof labels[number], "2026-01-01T00-00-0%uZ", number);
    return labels[number];
}

/* The numbers of those that exist. */
static inline const char *timed_kept(void)
{
    char kept[11] = "";
    for (unsigned i = 0; i < 10; i++) {
        if (is_there(printed("root/n1/%s.json", timed(i)))) {
            kept[strlen(kept)] = (char)('0' + i);
        }
    }
    return printed("%s", kept);
}

static inline const char *copy_of(const char *content)
{
    return printed("root/n1/files/%s", hash_of(content));
}

static inline const char *manifest_says(const char *label, const char *way)
{
    json_t *manifest = NULL;
    assert_int_equal(manifest_read(NULL, at("root/n1"), printed("%s.json", label), &manifest, text),
                     COLUMBA_OK);
    const char *shown = printed("%s", shown_at(manifest, way));
    json_decref(manifest);
    return shown;
}

static inline const char *entry_of(const char *name, const char *content)
{
    return printed("{bytes:%zu,hash:%s,name:%s}", strlen(content), hash_of(content), name);
}

/* It names the store as it was at first, behind a journal of so many commits, and all is there. */
static inline void assert_whole(const char *label, unsigned commits)
{
    json_t *backups = NULL;
    struct backup_result checked;
    const struct backup_watch checking = {.progress = progress_see, .wrong = wrong_see};
    const char *journal = printed("{bytes:%u,hash:*,name:JOURNAL},", commits * JOURNALED_BYTES);
    assert_like(manifest_says(label, "files"),
                printed("(%s%s,%s,%s)", commits > 0 ? journal : "",
                        entry_of("000001.sst", "first table"),
                        entry_of("000002.sst", "second table"), entry_of("CURRENT", "now")));
    assert_int_equal(backup_check(&(struct check_order){.root = at("root")}, &checking, &checked,
                                  &backups, text),
                     COLUMBA_OK);
    assert_string_equal(seen.wrong, "");
    json_decref(backups);
}

static inline void assert_result(uint64_t files, uint64_t bytes, uint64_t new_files,
                                 uint64_t new_bytes)
{
    assert_int_equal(result.files, files);
    assert_int_equal(result.bytes, bytes);
    assert_int_equal(result.copied_files, new_files);
    assert_int_equal(result.copied_bytes, new_bytes);
    assert_int_equal(seen.done, bytes);
    assert_int_equal(seen.total, bytes);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

#endif
