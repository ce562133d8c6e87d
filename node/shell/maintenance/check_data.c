#include "node/shell/maintenance/check_data.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/utf8.h"
#include "node/shell/storage/directory.h"
#include "node/shell/storage/storage.h"
#include "node/store/scan/check.h"

/* A file name may hold anything, and does not steer the terminal. */
static void damage_print(void *context, const char *text)
{
    char line[DAMAGE_TEXT_MAX_BYTES];
    (void)context;
    snprintf(line, sizeof line, "%s", text);
    utf8_hide(line);
    printf("corrupt: %s\n", line);
}

static bool progress_print(void *context, uint32_t permille, const struct check_result *so_far)
{
    uint32_t *shown = context;
    if (isatty(STDERR_FILENO) == 1 && permille / 10 != *shown) {
        *shown = permille / 10;
        fprintf(stderr, "\r%" PRIu32 "%%, %" PRIu64 " rows\033[K%s", *shown, so_far->rows,
                permille == 1000 ? "\r\033[K" : "");
    }
    return true;
}

static enum columba_error store_read(const char *directory, const struct data_keys *keys)
{
    uint32_t shown = UINT32_MAX;
    const struct check_watch watch = {
        .context = &shown, .damaged = damage_print, .progress = progress_print};
    struct check_result result;
    char text[ENGINE_TEXT_MAX_BYTES];
    enum columba_error error = storage_check(directory, keys, &watch, &result, text);
    if (error != COLUMBA_OK) {
        utf8_hide(text);
        fprintf(stderr, "columbad: %s\n", text);
        return error;
    }
    printf("%" PRIu64 " rows, %" PRIu64 " bytes, %" PRIu64 " corrupt ranges\n", result.rows,
           result.bytes, result.damaged);
    return result.damaged == 0 ? COLUMBA_OK : ERR_CORRUPT;
}

enum columba_error check_data(const char *directory, const struct data_keys *keys)
{
    char path[DIRECTORY_PATH_BYTES];
    snprintf(path, sizeof path, "%s/lock", directory);
    int lock = open(path, O_RDONLY | O_CLOEXEC);
    if (lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0) {
        fprintf(
            stderr,
            "columbad: a node is running in %s: use `columbactl verify`, or stop the node first\n",
            directory);
        close(lock);
        return ERR_IN_USE;
    }
    /* A snapshot is a store without a node around it. */
    snprintf(path, sizeof path, "%s/store", directory);
    enum columba_error error = store_read(access(path, F_OK) == 0 ? path : directory, keys);
    if (lock >= 0) {
        close(lock);
    }
    return error;
}
