/* What client/runtime/host.h promises. tests/platform/check also runs this on Windows. */
#include "client/platform/native/sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/runtime/path.h"
#include "client/runtime/socket.h"

#define PATIENCE_MS 60000

static struct poller poller;
static struct poller_event events[POLLER_EVENTS_MAX];
static struct address address;

static int begin(void **state)
{
    (void)state;
    poller = POLLER_CLOSED;
    return poller_open(&poller) ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    poller_close(&poller);
    return 0;
}

/* On a free port of the loopback, which goes into `address`. */
static int socket_bound(void)
{
    assert_true(tcp_address_parse("127.0.0.1", 0, &address));
    const int fd = (int)socket(AF_INET, SOCK_STREAM, 0);
    socklen_t size = address.size;
    assert_int_equal(bind(fd, (struct sockaddr *)address.bytes, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)address.bytes, &size), 0);
    return fd;
}

static uint32_t events_of(struct poller *which, const void *mark)
{
    assert_int_equal(poller_wait(which, events, PATIENCE_MS), 1);
    assert_ptr_equal(events[0].mark, mark);
    return events[0].events;
}

static void the_timer_fires_once_and_not_early(void **state)
{
    (void)state;
    const uint64_t due_ms = library_monotonic_ms() + 30;
    poller_set_timer(&poller, due_ms + 3600000);
    poller_set_timer(&poller, due_ms);
    while (poller_wait(&poller, events, -1) == 0) {
    }
    assert_ptr_equal(events[0].mark, &poller);
    assert_true(library_monotonic_ms() >= due_ms);
    assert_int_equal(poller_wait(&poller, events, 40), 0);
}

static void *wake(void *which)
{
    poller_wake(which);
    return NULL;
}

static void another_thread_ends_a_wait(void **state)
{
    (void)state;
    pthread_t thread;
    poller_set_timer(&poller, library_monotonic_ms() + PATIENCE_MS);
    assert_int_equal(pthread_create(&thread, NULL, wake, &poller), 0);
    assert_int_equal(poller_wait(&poller, events, -1), 0);
    pthread_join(thread, NULL);
}

static void a_connection_in_an_inner_poller_is_ready_until_it_is_read(void **state)
{
    (void)state;
    struct poller inner = POLLER_CLOSED;
    char byte;
    const int listener = socket_bound();
    assert_int_equal(listen(listener, 1), 0);
    assert_true(poller_open_inner(&inner) && poller_nest(&poller, &inner, &inner));
    int fd = tcp_open(&address);
    assert_true(poller_add(&inner, fd, POLLER_READ | POLLER_WRITE, &fd));
    assert_int_equal(events_of(&inner, &fd), POLLER_WRITE);
    assert_int_equal(tcp_connect_error(fd), 0);
    poller_change(&inner, fd, POLLER_READ, &fd);
    assert_int_equal(poller_wait(&poller, events, 0), 0);
    assert_true(tcp_receive(fd, &byte, 1) == -1 && errno == EAGAIN);

    const int peer = (int)accept(listener, NULL, NULL);
    assert_int_equal(tcp_send(peer, "ab", 2), 2);
    tcp_close(&poller, peer);
    for (int i = 0; i < 3; i++) {
        events_of(&poller, &inner);
        assert_int_equal(events_of(&inner, &fd), POLLER_READ);
        assert_int_equal(tcp_receive(fd, &byte, 1), i < 2);
    }
    poller_close(&inner);
    assert_int_equal(poller_wait(&poller, events, 0), 0);
    tcp_close(&poller, fd);
    tcp_close(&poller, listener);
}

static void a_refused_connection_says_so(void **state)
{
    (void)state;
    const int deaf = socket_bound();
    int fd = tcp_open(&address);
    assert_true(poller_add(&poller, fd, POLLER_READ | POLLER_WRITE, &fd));
    events_of(&poller, &fd);
    assert_int_equal(tcp_connect_error(fd), ECONNREFUSED);
    tcp_close(&poller, fd);
    tcp_close(&poller, deaf);
}

static void a_file_is_binary_has_one_lock_and_replaces_no_other(void **state)
{
    (void)state;
    char one[64];
    char other[64];
    snprintf(one, sizeof(one), "host-%d-鳩", (int)getpid());
    snprintf(other, sizeof(other), "host-%d-鳥", (int)getpid());
    assert_true(!host_file_is_writable(one) && errno == ENOENT);
    assert_true(host_file_create(one) && host_file_create(other) && host_file_is_writable(one));
    assert_true(!host_file_create(one) && errno == EEXIST);

    const int first = open(one, O_RDWR | O_NOFOLLOW);
    const int second = open(one, O_RDWR);
    assert_int_equal(flock(first, LOCK_EX | LOCK_NB), 0);
    assert_true(flock(second, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK);
    char bytes[8];
    assert_int_equal(pwrite(first, "\n\032\r\n", 4, 1), 4);
    assert_int_equal(pread(second, bytes, sizeof(bytes), 0), 5);
    assert_memory_equal(bytes, "\0\n\032\r\n", 5);
    assert_int_equal(pread(second, bytes, sizeof(bytes), (INT64_C(1) << 32) + 1), 0);
    assert_true(ftruncate(first, 3) == 0 && host_file_sync(first));
    assert_true(flock(first, LOCK_UN) == 0 && flock(second, LOCK_EX | LOCK_NB) == 0);

    assert_true(!host_file_rename_new(one, other) && errno == EEXIST);
    assert_true(rename(one, other) == 0 && host_file_rename_new(other, one));
    struct stat about;
    assert_true(lstat(one, &about) == 0 && S_ISREG(about.st_mode) && about.st_size == 3);
    assert_true(close(first) == 0 && close(second) == 0 && unlink(one) == 0);
}

static void paths_follow_the_system(void **state)
{
    (void)state;
    const bool is_windows = strcmp(host_sqlite_vfs, "win32") == 0;
    const char *const reserved[] = {"a:b", "NUL", "con .txt", "Com1.jpg", "lpt²", "a.", "a ", "a?"};
    for (size_t i = 0; i < sizeof(reserved) / sizeof(reserved[0]); i++) {
        assert_int_equal(path_name_is_reserved(reserved[i]), is_windows);
    }
    assert_false(path_name_is_reserved("console.txt") || path_name_is_reserved("com10"));
    assert_string_equal(path_last("a/b\\c"), is_windows ? "c" : "b\\c");
    char *copy = path_copy("C:\\a");
    assert_string_equal(copy, is_windows ? "C:\\a" : "./C:\\a");
    free(copy);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_timer_fires_once_and_not_early),
        TEST(another_thread_ends_a_wait),
        TEST(a_connection_in_an_inner_poller_is_ready_until_it_is_read),
        TEST(a_refused_connection_says_so),
        TEST(a_file_is_binary_has_one_lock_and_replaces_no_other),
        TEST(paths_follow_the_system),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
