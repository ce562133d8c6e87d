#include "store_ground.h"

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "client/runtime/socket_buffer.h"
#include "client/store/internal.h"

/* Declares the original, and begins the definition of what is called in its place. */
#define IN_PLACE_OF(type, name, ...)                                                               \
    type __real_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

struct ground ground;

static bool runs_out(unsigned *left)
{
    return !ground.is_spared && *left > 0 && --*left == 0;
}

IN_PLACE_OF(int, clock_gettime, clockid_t which, struct timespec *out)
{
    const uint64_t ms = which == CLOCK_MONOTONIC ? 1000 : ground.now_ms;
    *out = (struct timespec){(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};
    return 0;
}

/* What is written to a pair of sockets can be read at once: nothing has to be waited for. */
IN_PLACE_OF(int, connect, int fd, const struct sockaddr *address, socklen_t size)
{
    int pair[2];
    (void)address;
    (void)size;
    for (unsigned i = 0; i < GROUND_LINKS_MAX && !ground.is_offline; i++) {
        if (ground.links[i] == 0 &&
            socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0) {
            ground.links[i] = pair[1];
            dup2(pair[0], fd);
            return close(pair[0]);
        }
    }
    errno = ECONNREFUSED;
    return -1;
}

/* With one node, nothing else would show a reading that is not taken to its replicas. */
IN_PLACE_OF(void, client_submit, struct client *core, struct client_request *request)
{
    const struct message *asked = &request->message;
    if (asked->type == MESSAGE_HISTORY_READ || asked->type == MESSAGE_CONVERSATION_GET) {
        const struct id *about = asked->type == MESSAGE_HISTORY_READ
                                     ? &asked->history_read.conversation
                                     : &asked->conversation_get.conversation;
        ground.misrouted += request->node != CLIENT_NODE_ANY || !request->has_partition ||
                            request->partition_kind != PARTITION_CONVERSATION ||
                            !id_equal(&request->partition, about);
    }
    __real_client_submit(core, request);
}

#define UNLESS_REFUSED(call)                                                                       \
    return runs_out(&ground.descriptors_left) ? (errno = EMFILE, -1) : (call)

IN_PLACE_OF(int, socket, int family, int type, int protocol)
{
    UNLESS_REFUSED(__real_socket(family, type, protocol));
}

IN_PLACE_OF(int, epoll_ctl, int epoll, int how, int fd, struct epoll_event *event)
{
    if (how != EPOLL_CTL_ADD) {
        return __real_epoll_ctl(epoll, how, fd, event);
    }
    UNLESS_REFUSED(__real_epoll_ctl(epoll, how, fd, event));
}

/* ---- memory ---- */

#define UNLESS_SCARCE(failure, call) return runs_out(&ground.allocations_left) ? (failure) : (call)

/* What nobody has written yet, or is nobody's any more, is nothing of use by luck. */
static void *spoil(void *bytes, size_t size)
{
    return bytes == NULL ? NULL : memset(bytes, 0xa5, size);
}

static struct slice blocks[GROUND_BLOCKS_MAX];

static void *block_note(void *block, size_t size)
{
    if (block != NULL) {
        COLUMBA_ASSERT(ground.blocks < GROUND_BLOCKS_MAX);
        blocks[ground.blocks++] = slice_of(block, size);
    }
    return block;
}

/* Its size; 0: another library has made it. */
static size_t block_forget(const void *block)
{
    for (unsigned i = ground.blocks; block != NULL && i-- > 0;) {
        const struct slice known = blocks[i];
        if (known.data == block) {
            blocks[i] = blocks[--ground.blocks];
            return known.size;
        }
    }
    return 0;
}

IN_PLACE_OF(void *, malloc, size_t size)
{
    UNLESS_SCARCE(NULL, block_note(spoil(__real_malloc(size), size), size));
}

IN_PLACE_OF(void *, calloc, size_t count, size_t size)
{
    UNLESS_SCARCE(NULL, block_note(__real_calloc(count, size), count * size));
}

IN_PLACE_OF(void *, realloc, void *old, size_t size)
{
    UNLESS_SCARCE(NULL, (block_forget(old), block_note(__real_realloc(old, size), size)));
}

IN_PLACE_OF(char *, strdup, const char *text)
{
    UNLESS_SCARCE(NULL, block_note(__real_strdup(text), strlen(text)));
}

IN_PLACE_OF(char *, strndup, const char *text, size_t size)
{
    UNLESS_SCARCE(NULL, block_note(__real_strndup(text, size), strnlen(text, size)));
}

__attribute__((format(printf, 2, 3))) int __wrap_asprintf(char **out, const char *format, ...);
int __wrap_asprintf(char **out, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int size = runs_out(&ground.allocations_left) ? -1 : vasprintf(out, format, arguments);
    va_end(arguments);
    block_note(size < 0 ? NULL : *out, (size_t)size);
    return size;
}

IN_PLACE_OF(void, free, void *block)
{
    __real_free(spoil(block, block_forget(block)));
}

IN_PLACE_OF(void *, sodium_malloc, size_t size)
{
    UNLESS_SCARCE(NULL, block_note(__real_sodium_malloc(size), size));
}

IN_PLACE_OF(void, sodium_free, void *block)
{
    block_forget(block);
    __real_sodium_free(block);
}

IN_PLACE_OF(void, socket_buffer_take, struct socket_buffer *buffer, size_t size)
{
    spoil(buffer->data + buffer->begin, size);
    __real_socket_buffer_take(buffer, size);
}

IN_PLACE_OF(void, arena_reset, struct arena *arena)
{
    const size_t used =
        arena->used_bytes < ARENA_CHUNK_BYTES ? arena->used_bytes : ARENA_CHUNK_BYTES;
    __real_arena_reset(arena);
#ifdef COLUMBA_SANITIZED_ADDRESSES
    (void)used; /* it is forbidden already */
#else
    spoil(arena->free_begin, used);
#endif
}

static void arena_note(const struct arena *arena)
{
    if (arena->cap_bytes == STORE_ARENA_MAX_BYTES && arena->used_bytes > ground.arena_bytes) {
        ground.arena_bytes = arena->used_bytes;
    }
}

/* Arenas and futures mostly have their memory already. */
IN_PLACE_OF(void *, arena_allocate, struct arena *arena, size_t size)
{
    arena_note(arena);
    UNLESS_SCARCE(NULL, __real_arena_allocate(arena, size));
}

IN_PLACE_OF(void *, arena_allocate_array, struct arena *arena, size_t count, size_t size)
{
    UNLESS_SCARCE(NULL, __real_arena_allocate_array(arena, count, size));
}

IN_PLACE_OF(int, arena_copy, struct arena *arena, struct slice bytes, struct slice *out_copy)
{
    arena_note(arena);
    UNLESS_SCARCE(-1, __real_arena_copy(arena, bytes, out_copy));
}

IN_PLACE_OF(struct columba_future *, future_create, struct columba_client *client)
{
    UNLESS_SCARCE(NULL, __real_future_create(client));
}

/* ---- disk ---- */

/* SQLite calls one of them. */
__attribute__((visibility("default"))) int fdatasync(int fd)
{
    char link[32], name[256] = "";
    struct stat about;
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    if (fstat(fd, &about) != 0 || readlink(link, name, sizeof(name) - 1) < 0) {
        return -1;
    }
    const bool is_log = strstr(name, "-wal") != NULL;
    if (ground.syncs < sizeof(ground.synced) - 1) {
        strcpy(ground.synced + ground.syncs, is_log ? "L" : S_ISDIR(about.st_mode) ? "D" : "F");
    }
    ground.syncs++;
    ground.log_synced_bytes = is_log ? about.st_size : ground.log_synced_bytes;
    errno = ground.sync_error;
    return errno != 0 ? -1 : 0;
}

__attribute__((visibility("default"))) int fsync(int fd)
{
    return fdatasync(fd);
}

static void stray(sqlite3_stmt *statement)
{
    if (ground.stray[0] == '\0') {
        snprintf(ground.stray, sizeof(ground.stray), "%s", sqlite3_sql(statement));
    }
}

IN_PLACE_OF(int, sqlite3_step, sqlite3_stmt *statement)
{
    static int changes_before;
    sqlite3 *file = sqlite3_db_handle(statement);
    const char *sql = sqlite3_sql(statement), *name = sqlite3_db_filename(file, "main");
    if (ground.is_spared || name == NULL || name[0] == '\0') {
        return __real_sqlite3_step(statement);
    }
    ground.statements++;
    if (strncmp(sql, "BEGIN", 5) == 0) {
        changes_before = sqlite3_total_changes(file);
        if (runs_out(&ground.begins_left)) {
            return ground.begin_error != 0 ? ground.begin_error : SQLITE_IOERR;
        }
        if (ground.is_busy && strcmp(sql, "BEGIN") != 0) {
            return SQLITE_BUSY;
        }
    } else if (sqlite3_get_autocommit(file) != 0 ||
               (!sqlite3_stmt_readonly(statement) &&
                sqlite3_txn_state(file, "main") != SQLITE_TXN_WRITE)) {
        stray(statement);
    } else if (ground.is_damaged) {
        return SQLITE_CORRUPT;
    } else if (strcmp(sql, "COMMIT") == 0) {
        for (sqlite3_stmt *other = NULL; (other = sqlite3_next_stmt(file, other)) != NULL;) {
            if (sqlite3_stmt_busy(other) && sqlite3_sql(other) != NULL) { /* not the index's own */
                stray(other);
            }
        }
        bool writes = sqlite3_total_changes(file) != changes_before;
        if (writes && (ground.is_full || runs_out(&ground.commits_left))) {
            return SQLITE_FULL;
        }
        ground.commits += writes;
    }
    return __real_sqlite3_step(statement);
}

void numbers_begin_high(struct columba_store *store)
{
    ground.is_spared = true;
    database_begin(&store->database, DATABASE_WRITE);
    database_do_once(&store->database,
                     "INSERT INTO sqlite_sequence SELECT column1, (column2 << 40) - 3 FROM (VALUES "
                     "('message', 1), ('change', 2), ('conversation', 3), ('unsaved', 4)) WHERE "
                     "column1 NOT IN (SELECT name FROM sqlite_sequence)");
    COLUMBA_ASSERT(database_end(&store->database) == COLUMBA_OK);
    ground.is_spared = false;
}
