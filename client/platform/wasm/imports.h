/*
 * What the WebAssembly module imports from bindings/typescript/src/device/engine. An instance of
 * the module runs one client, and nothing in it may block.
 *
 * A negative result is an errno. Times and file offsets are doubles, which JavaScript passes
 * without allocating.
 */
#ifndef COLUMBA_CLIENT_PLATFORM_WASM_IMPORTS_H
#define COLUMBA_CLIENT_PLATFORM_WASM_IMPORTS_H

#include <errno.h>

#include "client/runtime/host.h"

#define IMPORT(name) __attribute__((import_module("host"), import_name(#name))) js_##name

double IMPORT(wall_ms)(void);
double IMPORT(monotonic_ms)(void);
void IMPORT(wake)(void);
void IMPORT(timer_set)(void *mark, double after_ms);
void IMPORT(timer_clear)(void);
int IMPORT(ready_take)(struct poller_event *out_events, int count_max);

/* JavaScript knows the gateways, and chooses one. */
void IMPORT(stream_open)(void *mark);
void IMPORT(stream_close)(void *mark);
int IMPORT(stream_send)(void *mark, const void *bytes, size_t size);
int IMPORT(stream_receive)(void *mark, void *out_bytes, size_t size);
/* Empty while the stream has not ended. */
void IMPORT(stream_problem)(void *mark, char *out_text, size_t size);

struct http;
enum { FETCH_FAILED = -1, FETCH_TOO_LONG = -2 };
/* http_finished follows in a later task, unless fetch_end comes first. */
void IMPORT(fetch_start)(struct http *http, const char *method, const char *url,
                         const char *authorization, uint8_t *body, size_t body_bytes);
void IMPORT(fetch_end)(struct http *http);
/* Exported. `status` is HTTP's, or one of the above. */
void http_finished(struct http *http, int status, size_t bytes);

/* As an offset: behind the descriptor's last read or write. */
#define FILE_AT_POSITION (-1)
int IMPORT(file_open)(const char *path, bool creates);
int IMPORT(file_close)(int fd);
double IMPORT(file_size)(int fd);
int IMPORT(file_read)(int fd, void *out_bytes, size_t size, double offset);
/* Writes everything, or fails. */
int IMPORT(file_write)(int fd, const void *bytes, size_t size, double offset);
int IMPORT(file_truncate)(int fd, double size);
int IMPORT(file_sync)(int fd);
int IMPORT(file_remove)(const char *path);
/* Replaces only an empty file. */
int IMPORT(file_rename)(const char *from, const char *to);

/* An import's result as POSIX gives it. */
static inline int posix_result(int result)
{
    if (result >= 0) {
        return result;
    }
    errno = -result;
    return -1;
}

#endif
