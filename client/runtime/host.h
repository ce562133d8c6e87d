/*
 * What the library needs from the system that it runs on. The folders of client/platform implement
 * this header, resolver.h, http.h and websocket.h; its README says which system links which.
 *
 * Only poller_wait and file calls may block. A function that returns false or -1 sets errno.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_HOST_H
#define COLUMBA_CLIENT_RUNTIME_HOST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* ---- clocks ---- */

uint64_t library_wall_ms(void);
/* It goes on while the machine sleeps, as the nodes' time does. */
uint64_t library_monotonic_ms(void);

/* ---- the process ---- */

/* A byte that is 1 in this process and 0 in a child of fork. NULL: no memory. */
uint8_t *process_mark_create(void);
void process_mark_destroy(uint8_t *mark); /* accepts NULL */
/* An environment variable. NULL: it is not set, or the environment cannot be trusted. */
const char *process_variable(const char *name);

/* ---- waiting ---- */

#define POLLER_READ 1u /* also reported for a connection that has ended or failed */
#define POLLER_WRITE 4u
/* More than a client with some tens of nodes has at once; the rest comes with the next wait. */
#define POLLER_EVENTS_MAX 64

/* Descriptors, one timer and a wake-up to wait for. Readiness is level-triggered. */
struct poller {
    int fd; /* readable when a wait would return at once; -1 where the system has no such thing */
    int timer_fd; /* the rest is the host's own */
    int wake_fd;
    struct poller_state *state;
};
#define POLLER_CLOSED ((struct poller){.fd = -1, .timer_fd = -1, .wake_fd = -1})

struct poller_event {
    void *mark; /* as given to poller_add; the poller itself when its timer has fired */
    uint32_t events;
};

/* A poller starts as POLLER_CLOSED, and is closed even if opening it failed. */
bool poller_open(struct poller *poller);
/* One without timer and wake-up, for poller_nest. */
bool poller_open_inner(struct poller *poller);
/* Until `inner` is closed, `outer` reports `mark` while a descriptor that is added to `inner` from
 * now on is ready. */
bool poller_nest(struct poller *outer, const struct poller *inner, void *mark);
void poller_close(struct poller *poller);
bool poller_add(struct poller *poller, int fd, uint32_t events, void *mark);
void poller_change(struct poller *poller, int fd, uint32_t events, void *mark);
/* Before the descriptor is closed. Accepts one that was not added. */
void poller_remove(struct poller *poller, int fd);
/* Fires once, by library_monotonic_ms, and replaces the time that was set before. */
void poller_set_timer(struct poller *poller, uint64_t due_ms);
/* Ends the current or the next wait, without an event. Safe in any thread. */
void poller_wake(struct poller *poller);
/* Returns the number of events. A timeout of -1 waits without limit. */
int poller_wait(struct poller *poller, struct poller_event out_events[POLLER_EVENTS_MAX],
                int timeout_ms);

/* ---- TCP ---- */

struct address; /* socket.h */

/* False: the host is a name, not a numeric address. */
bool tcp_address_parse(const char *host, uint16_t port, struct address *out_address);
/* Starts to connect. The descriptor becomes ready when that has succeeded or failed. */
int tcp_open(const struct address *address);
/* 0, or the errno with which connecting has failed. */
int tcp_connect_error(int fd);
/* As send(2) and recv(2) on a socket that does not block, and without signals. */
ssize_t tcp_send(int fd, const void *bytes, size_t size);
ssize_t tcp_receive(int fd, void *out_bytes, size_t size);
/* Also takes it out of the poller. */
void tcp_close(struct poller *poller, int fd);

/* ---- files ---- */

/*
 * Besides the functions below the library uses these of POSIX, with paths in UTF-8. A host whose C
 * library lacks them supplies them:
 *
 *     open close read write pread pwrite ftruncate fstat flock
 *     stat lstat access rename unlink realpath getpid
 */

/* The SQLite VFS that reads and writes the system's files. */
extern const char host_sqlite_vfs[];
/* Whether rename can replace a file that SQLite has open. */
extern const bool host_replaces_open_files;

/* Creates an empty file for its owner alone, or fails with EEXIST. It must not close a descriptor
 * of `path`: that would drop the locks of another thread's SQLite connection. */
bool host_file_create(const char *path);
/* Creates a folder for its owner alone, or fails with EEXIST. */
bool host_folder_create(const char *path);
/* Whether this process may read and write it. */
bool host_file_is_writable(const char *path);
/* As rename(2), but fails with EEXIST instead of replacing a file. */
bool host_file_rename_new(const char *from, const char *to);
/* The file, or the folder's entries, will survive a power failure. */
bool host_file_sync(int fd);

#endif
