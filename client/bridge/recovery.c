/* Methods for the archive, from which a user's new device recovers encrypted history. */
#include <sodium.h>

#include "client/bridge/internal.h"

static void key_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    const enum columba_error code =
        (enum columba_error)columba_archive_key(call->bridge->store, key);
    if (code != COLUMBA_OK) {
        bridge_fail(call, code,
                    code == ERR_NOT_FOUND
                        ? "the device has no archive, or does not keep the recovery key"
                        : NULL);
        return;
    }
    output_text(&call->result, "recoveryKey", key);
    sodium_memzero(key, sizeof(key));
}

static void archive_begin(struct bridge_call *call, const struct input *input)
{
    (void)input;
    bridge_await(call, columba_app_back_up(call->bridge->app), key_render);
}

static void archive_sync(struct bridge_call *call, const struct input *input)
{
    (void)input;
    bridge_await(call, columba_archive_sync(call->bridge->store, NULL), NULL);
}

static void key_forget(struct bridge_call *call, const struct input *input)
{
    (void)input;
    bridge_await(call, columba_archive_forget_key(call->bridge->store, NULL), NULL);
}

static void archive_share(struct bridge_call *call, const struct input *input)
{
    bridge_await(call, columba_archive_share(call->bridge->store, input->device.text, NULL), NULL);
}

/* No snapshot opens what the device read before it joined. After a failure the store tries again.
 */
static void joined_save(struct bridge_call *call, const struct input *input)
{
    call->handles_failure = true;
    archive_sync(call, input);
}

static void archive_join(struct bridge_call *call, const struct input *input)
{
    bridge_await(call, columba_archive_join(call->bridge->store, input->recovery_key.text, NULL),
                 joined_save);
}

static void archive_delete(struct bridge_call *call, const struct input *input)
{
    bridge_await(call, columba_archive_delete(call->bridge->store, input->recovery_key.text, NULL),
                 NULL);
}

const struct bridge_method bridge_recovery[] = {
    {"archiveKey", "", key_render},
    {"forgetArchiveKey", "", key_forget},
    {"createArchive", "", archive_begin},
    {"syncArchive", "", archive_sync},
    {"shareArchive", "device", archive_share},
    {"joinArchive", "", archive_join},
    {"deleteArchive", "", archive_delete},
    {.name = NULL},
};
