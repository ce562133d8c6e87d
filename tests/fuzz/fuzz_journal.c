/* Any bytes as a backup's journal: the engine is given only what stands in them, and nothing that
 * is dated too late. */
#include <string.h>

#include "base/assert.h"
#include "node/shell/backup/journal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define UNTIL_MS (UINT64_MAX / 2)

static struct slice input;

static enum columba_error commit_check(struct engine *engine, const struct engine_commit *commit)
{
    (void)engine;
    COLUMBA_ASSERT(commit->unix_ms <= UNTIL_MS);
    COLUMBA_ASSERT(memmem(input.data, input.size, commit->bytes.data, commit->bytes.size) != NULL);
    return COLUMBA_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct engine_log_table log = {.apply = commit_check};
    static const struct engine_table table = {.log = &log};
    FILE *file = size == 0 ? NULL : fmemopen((void *)(uintptr_t)data, size, "r");
    if (file != NULL) {
        input = slice_of(data, size);
        enum columba_error error = journal_replay(&(struct journal){.file = file},
                                                  &(struct engine){.table = &table}, UNTIL_MS);
        COLUMBA_ASSERT(error == COLUMBA_OK || error == ERR_CORRUPT);
        fclose(file);
    }
    return 0;
}
