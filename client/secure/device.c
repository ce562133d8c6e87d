#include "client/runtime/file_lock.h"
#include "client/secure/device.h"
#include "client/secure/file.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/runtime/device_name.h"
#include "client/runtime/library.h"
#include "client/runtime/path.h"

static uint64_t now_s(void *context)
{
    (void)context;
    return library_wall_ms() / 1000;
}

static void device_init(struct device *device)
{
    list_init(&device->tasks);
    list_init(&device->groups);
    arena_init(&device->arena, memory_wiped(), TASK_ARENA_MAX_BYTES);
    device->lock = -1;
    device->lock_owner = getpid();
    device->is_behind = true;
    device->environment.now_s = now_s;
    /* What somebody sent before it was removed is read by devices that know of the removal too.
     * That nothing comes later is the nodes' affair, who take no message of one who is no member.
     */
    device->environment.policy.takes_removed_senders = true;
}

static void device_clear(struct device *device)
{
    task_release(device);
    while (!list_is_empty(&device->groups)) {
        member_group_close(container_of(device->groups.next, struct member_group, link));
    }
    mls_identity_destroy(device->identity);
    database_release(&device->database);
    if (device->lock >= 0) {
        file_lock_close(device->lock, device->lock_owner == getpid());
    }
    arena_clear(&device->arena);
}

void device_release(struct device *device)
{
    device_clear(device);
    *device = (struct device){.database = device->database,
                              .path = device->path,
                              .user = device->user,
                              .name = device->name,
                              .speaks_as = device->speaks_as,
                              .allows_moderation = device->allows_moderation,
                              .judge = device->judge};
    device_init(device);
    device->credential_size = credential_make(slice_of_text(device->user),
                                              slice_of_text(device->name), device->credential);
}

void device_close(struct device *device)
{
    if (device == NULL) {
        return;
    }
    device_clear(device);
    database_close(&device->database);
    free(device->path);
    free(device->user);
    free(device->name);
    free(device);
}

/* An operator's identity speaks for every user, and whoever runs the nodes has one; a service's
 * does, and lies on the application's servers. So their word is taken by those only who speak by
 * such a one themselves, as on a developer's machine. */
void device_speak_as(struct device *device, const struct identity *identity)
{
    struct certificate own;
    device->speaks_as = identity;
    device->judge = (struct roster_judge){.cluster = NULL};
    if (identity != NULL) {
        const struct credentials_judge judge = {.cluster = &identity->cluster};
        device->judge.cluster = &identity->cluster;
        if (credentials_check(identity_credentials(identity), &judge, &own) ==
                CERTIFICATE_FLAWLESS &&
            (own.kind == CERTIFICATE_OPERATOR || own.kind == CERTIFICATE_SERVICE)) {
            device->judge.takes = own.kind;
        }
    }
}

struct device *device_create(const char *path, const char *user, const char *name,
                             struct columba_error_info *out_error)
{
    struct device *device = calloc(1, sizeof(*device));
    if (device == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    device_init(device);
    device->path = path_copy(path);
    device->user = strdup(user);
    device->name = name != NULL ? strdup(name) : device_name_create();
    device->adopts_name = name == NULL;
    if (device->path == NULL || device->user == NULL || device->name == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        device_close(device);
        return NULL;
    }
    device->credential_size =
        credential_make(slice_of_text(user), slice_of_text(device->name), device->credential);
    return device;
}

struct device *device_open(const char *path, const char *user, const char *name,
                           const struct file_secret *secret, struct columba_error_info *out_error)
{
    struct device *device = device_create(path, user, name, out_error);
    if (device != NULL && !file_open(device, secret, out_error)) {
        device_close(device);
        return NULL;
    }
    return device;
}
