/*
 * archive create|key|forget-key|sync|join|recover|delete USER, archive share USER DEVICE
 * archive resend USER OTHER
 *     [--device DEVICE] [--store FILE] [--recovery-key-file FILE]
 *
 *   {"archive": whether the device has one, "loaded", "unsaved", "current"; of create and key
 *    "recovery_key"}
 *
 * On the store of `chat`, which is brought up to date first.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/columba/encryption/chat_device.h"

struct archiving {
    struct tool *tool;
    struct chat_device device;
    struct tool_secret recovery;                 /* as its passphrase */
    char shown[COLUMBA_RECOVERY_KEY_TEXT_BYTES]; /* "": no key is */
};

static bool finish(struct archiving *it, struct columba_future *future, const char *doing)
{
    bool is_done = tool_wait(it->tool, future, "%s the archive", doing);
    columba_future_destroy(future);
    return is_done;
}

static bool key_run(struct archiving *it)
{
    if (columba_archive_key(it->device.store, it->shown) != COLUMBA_ERROR_OK) {
        tool_say(it->tool, "%s", columba_store_error(it->device.store));
        return false;
    }
    return true;
}

static bool forget_run(struct archiving *it)
{
    return finish(it, columba_archive_forget_key(it->device.store, NULL), "erasing the key of");
}

static bool sync_run(struct archiving *it)
{
    return finish(it, columba_archive_sync(it->device.store, NULL), "saving to");
}

static bool create_run(struct archiving *it)
{
    if (!finish(it, columba_archive_create(it->device.store, NULL), "creating")) {
        return false;
    }
    const bool is_saved = sync_run(it);
    if (!key_run(it)) {
        return false;
    }
    tool_say(it->tool, "keep this recovery key away from your devices: anyone who has it can read "
                       "your history, and it is shown only once");
    if (!is_saved) {
        tool_say(it->tool, "the archive was created: 'archive sync' resumes the upload");
    }
    return is_saved;
}

static bool share_run(struct archiving *it)
{
    return finish(it, columba_archive_share(it->device.store, it->tool->arguments[2], NULL),
                  "sharing");
}

static bool resend_run(struct archiving *it)
{
    if (columba_store_resend(it->device.store, it->tool->arguments[2]) != COLUMBA_ERROR_OK) {
        tool_say(it->tool, "%s", columba_store_error(it->device.store));
        return false;
    }
    tool_say(it->tool, "approved: 'columba chat' sends the messages when it runs next");
    return true;
}

static bool join_run(struct archiving *it)
{
    return finish(it, columba_archive_join(it->device.store, it->recovery.passphrase, NULL),
                  "loading");
}

static bool recover_run(struct archiving *it)
{
    if (!it->recovery.passphrase && !secret_ask(&it->recovery, "Recovery key: ")) {
        tool_say(it->tool, "the recovery key is missing: pass --recovery-key-file FILE");
        return false;
    }
    return join_run(it);
}

static bool delete_run(struct archiving *it)
{
    return finish(it, columba_archive_delete(it->device.store, it->recovery.passphrase, NULL),
                  "deleting");
}

static const struct action {
    const char *name;
    size_t arguments;
    bool (*run)(struct archiving *it);
} actions[] = {
    {"create", 2, create_run}, {"key", 2, key_run},           {"sync", 2, sync_run},
    {"share", 3, share_run},   {"join", 2, join_run},         {"recover", 2, recover_run},
    {"delete", 2, delete_run}, {"forget-key", 2, forget_run}, {"resend", 3, resend_run},
};

static const struct action *action_find(const struct tool *tool)
{
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        if (strcmp(tool->arguments[0], actions[i].name) == 0 &&
            tool->argument_count == actions[i].arguments) {
            return &actions[i];
        }
    }
    return NULL;
}

static void result_print(struct archiving *it)
{
    struct columba_archive_status status;
    columba_archive_status_get(it->device.store, &status);
    if (status.error.code == COLUMBA_ERROR_OLDER_COPY) {
        tool_say(it->tool, "%s", status.error.text);
    }
    if (it->tool->is_json) {
        tool_print_json(it->tool,
                        json_pack("{s:b, s:I, s:I, s:b, s:s*}", "archive", status.has_archive,
                                  "loaded", (json_int_t)status.loaded, "unsaved",
                                  (json_int_t)status.unsaved, "current", status.is_current,
                                  "recovery_key", it->shown[0] ? it->shown : NULL));
    } else if (it->shown[0]) {
        printf("%s\n", it->shown);
    } else if (status.has_archive) {
        printf("messages loaded: %" PRIu64 ", still to be saved: %" PRIu64 "\n", status.loaded,
               status.unsaved);
    }
}

static enum tool_exit archive(struct archiving *it)
{
    const struct action *action = action_find(it->tool);
    enum tool_exit result;
    if (!action) {
        return tool_wrong(it->tool, "'%s': unknown sub-command or wrong number of arguments",
                          it->tool->arguments[0]);
    }
    bool takes_key =
        action->run == recover_run || action->run == join_run || action->run == delete_run;
    if (it->recovery.passphrase_file && !takes_key) {
        return tool_wrong(it->tool, "--recovery-key-file applies only to recover, join and delete");
    }
    if (!tool_connect(it->tool, &result)) {
        return result;
    }
    const bool is_local =
        action->run == key_run || action->run == forget_run || action->run == resend_run;
    if (!secret_read(it->tool, &it->recovery) ||
        !chat_device_open(it->tool, &it->device, it->tool->arguments[1]) ||
        (!is_local && !chat_device_catch_up(it->tool, &it->device)) || !action->run(it)) {
        if (it->shown[0]) {
            result_print(it);
        }
        return TOOL_FAILED;
    }
    result_print(it);
    return TOOL_DONE;
}

enum tool_exit archive_command(struct tool *tool, int argc, const char **argv)
{
    struct archiving it = {.tool = tool};
    const struct poptOption table[] = {
        CHAT_DEVICE_OPTIONS(&it.device),
        {"recovery-key-file", 0, POPT_ARG_STRING, &it.recovery.passphrase_file, 0,
         "file with the recovery key, for recover (default: prompt) or to delete an earlier "
         "archive",
         "FILE"},
        STORE_KEY_OPTION(tool),
        PASSPHRASE_OPTION(tool),
        PLAIN_FILES_OPTION(tool),
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 2, 3, &result)) {
        result = archive(&it);
    }
    chat_device_close(&it.device);
    tool_secret_clear(&it.recovery);
    explicit_bzero(it.shown, sizeof(it.shown));
    return result;
}
