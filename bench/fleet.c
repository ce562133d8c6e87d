#include "bench/fleet.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "bench/load.h"

#define BODY_BYTES 256u
/* Without a further text. */
#define PATIENCE_US 60000000u
#define TURN_MS 100

static void fail(struct fleet *fleet, const char *doing, const char *why)
{
    if (!fleet->has_failed) {
        tool_say(fleet->tool, "%s: %s", doing, why);
    }
    fleet->has_failed = true;
}

bool fleet_init(struct fleet *fleet, struct tool *tool, const char *directory)
{
    char folder[PATH_MAX];
    *fleet = (struct fleet){.tool = tool};
    snprintf(folder, sizeof(folder), "%s/columba-devices-XXXXXX", directory);
    if (mkdtemp(folder) == NULL || (fleet->folder = strdup(folder)) == NULL) {
        fail(fleet, directory, strerror(errno));
        return false;
    }
    return clients_open(&fleet->clients, tool, FLEET_SIDES);
}

void fleet_clear(struct fleet *fleet)
{
    clients_close(&fleet->clients);
    DIR *folder = fleet->folder == NULL ? NULL : opendir(fleet->folder);
    if (folder != NULL) {
        for (const struct dirent *file; (file = readdir(folder)) != NULL;) {
            unlinkat(dirfd(folder), file->d_name, 0);
        }
        closedir(folder);
        rmdir(fleet->folder);
    }
    free(fleet->folder);
}

struct fleet_name fleet_name(const struct fleet *fleet, const char *kind, size_t number)
{
    struct fleet_name name;
    snprintf(name.text, sizeof(name.text), "%s%s-%zu", kind, strrchr(fleet->folder, '-'), number);
    return name;
}

static uint64_t cpu_now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

void fleet_turn(struct fleet *fleet, int timeout_ms)
{
    struct pollfd ready[FLEET_SIDES];
    for (size_t side = 0; side < FLEET_SIDES; side++) {
        ready[side] =
            (struct pollfd){.fd = columba_fd(fleet->clients.each[side]), .events = POLLIN};
    }
    poll(ready, FLEET_SIDES, timeout_ms);
    for (size_t side = 0; side < FLEET_SIDES; side++) {
        if (ready[side].revents != 0) {
            uint64_t began_ns = cpu_now_ns();
            columba_dispatch(fleet->clients.each[side], 0);
            fleet->cpu_ns[side] += cpu_now_ns() - began_ns;
        }
    }
}

bool fleet_settle(struct fleet *fleet, struct columba_future *future)
{
    while (!fleet->has_failed && !columba_future_is_done(future)) {
        fleet_turn(fleet, TURN_MS);
    }
    return !fleet->has_failed;
}

bool fleet_wait(struct fleet *fleet, struct columba_future *future, const char *doing)
{
    fleet->has_failed =
        !fleet_settle(fleet, future) || !tool_wait(fleet->tool, future, "%s", doing);
    return !fleet->has_failed;
}

void fleet_finish(struct fleet *fleet, struct columba_future *future, const char *doing)
{
    fleet_wait(fleet, future, doing);
    columba_future_destroy(future);
}

void fleet_conversation(struct fleet *fleet, const char *name, const char *kind, size_t count)
{
    struct fleet_name *names = calloc(count, sizeof(names[0]));
    const char **members = calloc(count, sizeof(members[0]));
    if (names == NULL || members == NULL) {
        fail(fleet, name, "out of memory");
    } else {
        for (size_t i = 0; i < count; i++) {
            names[i] = fleet_name(fleet, kind, i);
            members[i] = names[i].text;
        }
        const struct columba_conversation_new made = {
            .name = name, .members = members, .member_count = count, .may_join = true};
        fleet_finish(fleet, columba_conversation_create(fleet->clients.each[0], &made, NULL),
                     "creating a conversation");
    }
    free(names);
    free(members);
}

/* ---- a device ---- */

void fleet_open(struct fleet *fleet, struct fleet_device *device, enum fleet_side side,
                const char *user, const char *name)
{
    char path[PATH_MAX];
    struct columba_error_info error;
    snprintf(path, sizeof(path), "%s/%s-%s", fleet->folder, user, name);
    const struct columba_secure_new open = {
        .path = path, .user = user, .device = name, .flags = COLUMBA_SECURE_PLAIN_FILE};
    *device = (struct fleet_device){.fleet = fleet, .side = side};
    device->secure = columba_secure_open(fleet->clients.each[side], &open, &error);
    if (device->secure == NULL) {
        fail(fleet, "opening a device", error.text);
    }
    /* Any call comes after the device has published its keys. */
    fleet_finish(fleet, columba_secure_person(device->secure, NULL, NULL), "opening a device");
}

void fleet_close(struct fleet_device *device)
{
    columba_future_destroy(device->next);
    columba_secure_close(device->secure);
    *device = (struct fleet_device){.secure = NULL};
}

void fleet_catch_up(struct fleet_device *device)
{
    struct columba_session *session = columba_secure_session(device->secure);
    for (bool has_more = true; has_more;) {
        struct columba_future *next = columba_session_next(session, NULL);
        has_more = fleet_wait(device->fleet, next, "catching up") &&
                   !columba_future_session(next)->is_complete;
        columba_future_destroy(next);
    }
}

static void page_came(struct columba_future *next, void *user)
{
    struct fleet_device *device = user;
    const struct columba_session_page *page = columba_future_session(next);
    if (page == NULL) {
        fail(device->fleet, "listening", columba_future_error(next)->text);
        return;
    }
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_session_event *event = &page->events[i];
        if (event->type == COLUMBA_SESSION_MESSAGE && event->message.is_encrypted &&
            event->message.body_bytes == BODY_BYTES) {
            device->texts++;
            device->read_us = load_now_us();
        }
    }
    columba_future_destroy(next);
    device->next = columba_session_next(columba_secure_session(device->secure), NULL);
    columba_future_set_callback(device->next, page_came, device);
}

void fleet_listen(struct fleet_device *device)
{
    device->next = columba_session_next(columba_secure_session(device->secure), NULL);
    if (fleet_wait(device->fleet, device->next, "listening")) {
        page_came(device->next, device);
    }
}

void fleet_await(struct fleet_device *device, uint64_t texts)
{
    uint64_t since_us = load_now_us();
    while (!device->fleet->has_failed && device->texts < texts) {
        fleet_turn(device->fleet, TURN_MS);
        since_us = device->read_us > since_us ? device->read_us : since_us;
        if (load_now_us() - since_us > PATIENCE_US) {
            fail(device->fleet, "reading",
                 "a sent message did not arrive or could not be decrypted");
        }
    }
}

struct columba_future *fleet_send_begin(struct fleet_device *device, const char *conversation)
{
    char body[BODY_BYTES];
    memset(body, 'x', sizeof(body));
    const struct columba_message_send send = {
        .to = conversation, .body = body, .body_bytes = sizeof(body)};
    uint64_t began_ns = cpu_now_ns();
    struct columba_future *sent = columba_secure_send(device->secure, &send, NULL);
    device->fleet->cpu_ns[device->side] += cpu_now_ns() - began_ns;
    return sent;
}

void fleet_send(struct fleet_device *device, const char *conversation)
{
    fleet_finish(device->fleet, fleet_send_begin(device, conversation), "sending");
}
