/* Any JSON as a backup's manifest, with a hash that fits: what a cluster could be restored from is
 * said or refused, and the files that it names are looked for in the backup's folder only. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/backup/backup.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/manifest.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define LABEL "monday"

/* In memory: manifests are synced. */
static char root[] = "/dev/shm/columba-fuzz-XXXXXX";
static char folder[sizeof root + 8];

static void folders_remove(void)
{
    char path[sizeof folder + sizeof LABEL + 8];
    snprintf(path, sizeof path, "%s/" LABEL ".json", folder);
    unlink(path);
    rmdir(folder);
    rmdir(root);
}

static void folders_make(void)
{
    if (*folder != '\0') {
        return;
    }
    COLUMBA_ASSERT(sodium_init() >= 0 && mkdtemp(root) != NULL);
    snprintf(folder, sizeof folder, "%s/node1", root);
    COLUMBA_ASSERT(mkdir(folder, 0700) == 0);
    atexit(folders_remove);
}

static bool go_on(void *context, uint64_t done, uint64_t total, uint64_t bytes)
{
    (void)context;
    (void)total;
    (void)bytes;
    return done < UINT64_MAX;
}

static void wrong_take(void *context, const char *text)
{
    (void)context;
    COLUMBA_ASSERT(*text != '\0');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct backup_watch watch = {.progress = go_on, .wrong = wrong_take};
    struct backup_result result;
    struct backup_set set;
    char text[MANIFEST_TEXT_BYTES] = "";
    char said[ENGINE_TEXT_MAX_BYTES];
    json_t *backups = NULL;
    folders_make();
    json_t *manifest = json_loadb((const char *)data, size, JSON_REJECT_DUPLICATES, NULL);
    if (!json_is_object(manifest)) {
        json_decref(manifest);
        return 0;
    }
    json_object_set_new(manifest, "label", json_string(LABEL));
    COLUMBA_ASSERT(manifest_write(NULL, folder, manifest, text) == COLUMBA_OK);
    json_decref(manifest);
    if (backup_set_find(NULL, root, NULL, &set, text) == COLUMBA_OK) {
        COLUMBA_ASSERT(json_array_size(set.members) == 1);
        backup_set_clear(&set);
    } else {
        COLUMBA_ASSERT(*text != '\0');
    }
    if (backup_set_until(NULL, root, 5, &set, text) == COLUMBA_OK) {
        backup_set_clear(&set);
    }
    COLUMBA_ASSERT(backup_check(&(struct check_order){.root = root}, &watch, &result, &backups,
                                said) == COLUMBA_OK);
    json_decref(backups);
    return 0;
}
