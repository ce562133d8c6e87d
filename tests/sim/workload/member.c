#include "tests/sim/workload/member.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "client/store/internal.h"
#include "tests/sim/workload/plaintext.h"

#define PATH_BYTES (MEMBER_PATH_BYTES + 32u)
#define COPY ".copy"

static const uint8_t store_key[COLUMBA_KEY_BYTES] = {1};
static const char *const files[] = {"keys",  "keys-wal",  "keys-shm",  "keys-lock",
                                    "store", "store-wal", "store-shm", "store-lock"};
#define FILES (sizeof files / sizeof files[0])

struct path {
    char text[PATH_BYTES];
};

static struct path path_of(const struct member *member, const char *file, const char *ending)
{
    struct path path;
    snprintf(path.text, sizeof path.text, "%s.%s%s", member->path, file, ending);
    return path;
}

/* ---- the program ---- */

void member_start(struct member *member)
{
    const struct path keys = path_of(member, "keys", ""), store = path_of(member, "store", "");
    handset_start(&member->handset);
    member->secure = columba_secure_open(member->handset.client,
                                         &(struct columba_secure_new){.path = keys.text,
                                                                      .user = member->user,
                                                                      .device = member->name,
                                                                      .store_key = store_key},
                                         NULL);
    COLUMBA_ASSERT(member->secure != NULL);
    member->store = columba_store_open(member->handset.client,
                                       &(struct columba_store_new){.path = store.text,
                                                                   .user = member->user,
                                                                   .device = member->name,
                                                                   .secure = member->secure,
                                                                   .store_key = store_key},
                                       NULL);
    COLUMBA_ASSERT(member->store != NULL);
}

void member_stop(struct member *member)
{
    if (member->secure != NULL) {
        columba_future_destroy(member->call);
        columba_store_close(member->store);
        columba_secure_close(member->secure);
        handset_stop(&member->handset);
        member->call = NULL;
        member->store = NULL;
        member->secure = NULL;
    }
}

static struct columba_store_status status_of(struct member *member)
{
    struct columba_store_status status = {.queued = 1};
    columba_store_status_get(member->store, &status);
    plaintext_look(member->handset.world, slice_of_text(status.error.text), "an error's text");
    return status;
}

bool member_is_displaced(struct member *member)
{
    return member->store != NULL && member->store->is_stopped &&
           status_of(member).error.code == COLUMBA_ERROR_DISPLACED;
}

bool member_is_ready(struct member *member)
{
    const enum columba_store_state state = status_of(member).state;
    return (state == COLUMBA_STORE_LIVE || state == COLUMBA_STORE_NEEDS_LINK) &&
           member->secure->is_published;
}

bool member_has_sent_all(struct member *member)
{
    return status_of(member).queued == 0;
}

struct columba_future *member_answer(struct member *member)
{
    struct columba_future *call = member->call;
    if (call == NULL || !columba_future_is_done(call)) {
        return NULL;
    }
    member->call = NULL;
    return call;
}

/* ---- its files ---- */

/* Where there is no such file there is no copy afterwards. */
static void file_copy(struct world *world, const struct path *from, const struct path *to)
{
    struct stat status;
    int in = open(from->text, O_RDONLY | O_CLOEXEC);
    unlink(to->text);
    if (in < 0) {
        return;
    }
    int out = open(to->text, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    size_t size = fstat(in, &status) == 0 ? (size_t)status.st_size : 0;
    uint8_t *bytes = malloc(size + 1);
    bool is_copied = bytes != NULL && read(in, bytes, size) == (ssize_t)size &&
                     write(out, bytes, size) == (ssize_t)size;
    COLUMBA_ASSERT(is_copied);
    plaintext_look(world, slice_of(bytes, size), "a device's sealed file");
    free(bytes);
    close(in);
    close(out);
}

static void files_copy(struct member *member, const char *from, const char *to)
{
    for (size_t i = 0; i < FILES; i++) {
        const struct path one = path_of(member, files[i], from);
        const struct path other = path_of(member, files[i], to);
        file_copy(member->handset.world, &one, &other);
    }
}

void member_back_up(struct member *member)
{
    files_copy(member, "", COPY);
    member->has_backup = true;
}

void member_restore(struct member *member)
{
    COLUMBA_ASSERT(member->secure == NULL && member->has_backup);
    files_copy(member, COPY, "");
}

void member_remove_files(struct member *member)
{
    for (size_t i = 0; i < FILES; i++) {
        unlink(path_of(member, files[i], "").text);
        unlink(path_of(member, files[i], COPY).text);
    }
}
