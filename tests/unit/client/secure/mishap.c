#include "mishap.h"

#include <errno.h>
#include <execinfo.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "client/runtime/library.h"
#include "client/mls/crypto/secret_heap.h"
#include "client/secure/job.h"

#define PLACES_MAX 8192u
#define CALLERS 7u
#define FAR_CALLERS 14
#define BLOCKS_MAX 65536u

_Thread_local enum mishap mishap_due;
unsigned mishaps;
char mishap_sql[200];
const char *failing_sql;
const char *mishap_secret;

/* ---- places ---- */

static uint64_t seen[PLACES_MAX]; /* hashes, by open addressing */
static size_t seen_count;

static bool is_new(const void *place, size_t size)
{
    uint64_t hash;
    crypto_shorthash((uint8_t *)&hash, place, size, (uint8_t[crypto_shorthash_KEYBYTES]){0});
    size_t at = hash % PLACES_MAX;
    while (seen[at] != 0 && seen[at] != hash) {
        at = (at + 1) % PLACES_MAX;
    }
    if (seen[at] == hash) {
        return false;
    }
    assert_true(++seen_count < PLACES_MAX);
    seen[at] = hash;
    return true;
}

bool mishap_is_first(const void *place, size_t size)
{
    const bool is_first = is_new(place, size);
    mishaps += is_first;
    return is_first;
}

/* A place is known by its nearest callers; and each farther one sees a failure once. */
static bool happens(enum mishap kind)
{
    void *callers[FAR_CALLERS] = {NULL};
    if (mishap_due != kind) {
        return false;
    }
    backtrace(callers, FAR_CALLERS);
    bool is_first = is_new(callers, (CALLERS + (kind == MISHAP_FILE)) * sizeof(callers[0]));
    for (size_t i = 0; i < FAR_CALLERS; i++) {
        is_first = is_new(&callers[i], sizeof(callers[i])) || is_first;
    }
    mishaps += is_first;
    mishap_due = is_first ? MISHAP_NONE : kind;
    return is_first;
}

/* ---- what is allocated ---- */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct block {
    const void *bytes;
    size_t size;
} blocks[BLOCKS_MAX];
static size_t block_count;
static unsigned unwiped;

static void *noted(void *bytes, size_t size)
{
    pthread_mutex_lock(&lock);
    if (bytes != NULL && block_count < BLOCKS_MAX) {
        blocks[block_count++] = (struct block){bytes, size};
    }
    pthread_mutex_unlock(&lock);
    return bytes;
}

static void forget(const void *bytes)
{
    pthread_mutex_lock(&lock);
    for (size_t i = block_count; bytes != NULL && i-- > 0;) {
        if (blocks[i].bytes == bytes) {
            unwiped += mishap_secret != NULL &&
                       memmem(bytes, blocks[i].size, mishap_secret, strlen(mishap_secret)) != NULL;
            blocks[i] = blocks[--block_count];
            break;
        }
    }
    pthread_mutex_unlock(&lock);
}

void mishaps_begin(void)
{
    assert_true(sodium_init() >= 0);
    memory_release(mls_guarded_memory(), memory_allocate(mls_guarded_memory(), 1)); /* it stays */
    mishaps = unwiped = 0;
    block_count = seen_count = 0;
    memset(seen, 0, sizeof(seen));
}

void mishaps_end(void)
{
    mishap_secret = NULL;
    if (block_count > 0) {
        fail_msg("%zu blocks were not freed, one of %zu bytes", block_count, blocks[0].size);
    }
    assert_int_equal(unwiped, 0);
}

/* Zeroed: what others have left in a block is not its owner's to wipe. */
void *__real_calloc(size_t count, size_t size);
WRAP(void *, malloc, (size_t size))
{
    return happens(MISHAP_MEMORY)
               ? NULL
               : noted(mishap_secret != NULL ? __real_calloc(1, size) : __real_malloc(size), size);
}

WRAP(void *, calloc, (size_t count, size_t size))
{
    const bool is_job = size == sizeof(struct job);
    return happens(MISHAP_MEMORY) || (is_job && (happens(MISHAP_JOB) || happens(MISHAP_CALL)))
               ? NULL
               : noted(__real_calloc(count, size), count * size);
}

WRAP(void *, realloc, (void *bytes, size_t size))
{
    forget(bytes);
    return noted(__real_realloc(bytes, size), size);
}

WRAP(void, free, (void *bytes))
{
    forget(bytes);
    __real_free(bytes);
}

WRAP(char *, strdup, (const char *text))
{
    return happens(MISHAP_MEMORY) ? NULL : noted(__real_strdup(text), strlen(text));
}

__attribute__((format(printf, 2, 3))) int __wrap_asprintf(char **out, const char *format, ...);
int __wrap_asprintf(char **out, const char *format, ...)
{
    static char undefined;
    va_list arguments;
    if (happens(MISHAP_MEMORY) || happens(MISHAP_CALL)) {
        *out = &undefined;
        errno = ENOMEM;
        return -1;
    }
    va_start(arguments, format);
    const int size = vasprintf(out, format, arguments);
    va_end(arguments);
    noted(*out, (size_t)size);
    return size;
}

WRAP(struct columba_future *, future_create, (struct columba_client * client))
{
    return happens(MISHAP_CALL) ? NULL : __real_future_create(client);
}

static bool is_full(const struct arena *arena)
{
    const bool is_of_call =
        arena->memory == memory_wiped() || arena->cap_bytes == FUTURE_ARENA_MAX_BYTES;
    const bool is_on_heap = is_of_call || arena->memory == memory_system();
    return is_on_heap &&
           happens(is_of_call && mishap_due == MISHAP_CALL ? MISHAP_CALL : MISHAP_MEMORY);
}

WRAP(void *, arena_allocate, (struct arena * arena, size_t size))
{
    return is_full(arena) ? NULL : __real_arena_allocate(arena, size);
}

WRAP(void *, arena_allocate_zero, (struct arena * arena, size_t size))
{
    return is_full(arena) ? NULL : __real_arena_allocate_zero(arena, size);
}

WRAP(void *, arena_allocate_array, (struct arena * arena, size_t count, size_t size))
{
    return is_full(arena) ? NULL : __real_arena_allocate_array(arena, count, size);
}

WRAP(int, arena_copy, (struct arena * arena, struct slice bytes, struct slice *out))
{
    return is_full(arena) ? -1 : __real_arena_copy(arena, bytes, out);
}

/* ---- the file ---- */

WRAP(int, sqlite3_step, (sqlite3_stmt * statement))
{
    static _Thread_local const char *last;
    const char *sql = sqlite3_sql(statement);
    last = strcmp(sql, "COMMIT") == 0 ? last : sql;
    if ((failing_sql != NULL && strstr(sql, failing_sql) != NULL) ||
        (strncmp(sql, "BEGIN", 5) != 0 && happens(MISHAP_FILE))) {
        snprintf(mishap_sql, sizeof(mishap_sql), "%s", last);
        return SQLITE_IOERR;
    }
    return __real_sqlite3_step(statement);
}

WRAP(enum columba_error, database_make_sure, (struct database * database))
{
    if (happens(MISHAP_SYNC)) {
        database_fail(database, ERR_IO, "no sync");
        return ERR_IO;
    }
    return __real_database_make_sure(database);
}
