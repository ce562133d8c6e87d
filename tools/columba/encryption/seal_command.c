/*
 * seal USER [--device DEVICE] [--store FILE] [--new-store-key-file FILE | --new-passphrase-file
 * FILE]
 *
 *   {"sealed": [path, …]}
 *
 * Without a device: those that `chat` and `secure` are by default. What was broken off is run
 * again.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/columba/encryption/secure_device.h"

/* A store and keys, of two devices. */
#define FILES_MAX 4u

struct sealing {
    char *device;
    char *store;
    struct tool_secret secret; /* the new one */
    char *files[FILES_MAX];
    size_t file_count;
};

static void files_add(struct sealing *sealing, const char *store)
{
    static const char *const endings[] = {"", ".keys"};
    char *path;
    for (size_t i = 0; store && i < 2 && asprintf(&path, "%s%s", store, endings[i]) >= 0; i++) {
        if (access(path, F_OK) == 0) {
            sealing->files[sealing->file_count++] = path;
        } else {
            free(path);
        }
    }
}

static void device_add(struct tool *tool, struct sealing *sealing, const char *device)
{
    char *store = device ? command_store_path(tool, tool->arguments[0], device, false) : NULL;
    files_add(sealing, store);
    free(store);
}

static bool files_find(struct tool *tool, struct sealing *sealing)
{
    if (sealing->store) {
        files_add(sealing, sealing->store);
    } else if (sealing->device) {
        device_add(tool, sealing, sealing->device);
    } else {
        sealing->device = command_device(tool);
        device_add(tool, sealing, sealing->device);
        device_add(tool, sealing, SECURE_DEVICE_DEFAULT);
    }
    if (sealing->file_count == 0) {
        tool_say(tool,
                 "this device of %s has no files yet: pass --store-key-file or --passphrase-file "
                 "when they are created to encrypt them",
                 tool->arguments[0]);
    }
    return sealing->file_count > 0;
}

static bool new_secret_get(struct tool *tool, struct tool_secret *secret)
{
    if (secret->key_file || secret->passphrase_file) {
        return secret_read(tool, secret);
    }
    return secret_ask_new(
        tool, secret,
        "the new key is missing: pass --new-store-key-file FILE or --new-passphrase-file FILE");
}

/* A secret may be in the environment before any file has it. That is said: a file that was sealed
 * and is so no more has been replaced. */
static bool plain_seal(struct tool *tool, struct columba_file_reseal reseal)
{
    reseal.store_key = NULL;
    reseal.passphrase = NULL;
    if (columba_reseal(&reseal, NULL) != COLUMBA_ERROR_OK) {
        return false;
    }
    tool_say(tool, "%s was not encrypted before", reseal.path);
    return true;
}

static bool file_seal(struct tool *tool, const char *path, const struct tool_secret *secret)
{
    struct columba_error_info error;
    struct columba_file_reseal reseal = {
        .path = path, .new_store_key = secret->key, .new_passphrase = secret->passphrase};
    do {
        reseal.store_key = tool->secret.key;
        reseal.passphrase = tool->secret.passphrase;
    } while (columba_reseal(&reseal, &error) != COLUMBA_ERROR_OK && store_secret_ask(tool, &error));
    if (error.code == COLUMBA_ERROR_WRONG_KEY && plain_seal(tool, reseal)) {
        error.code = COLUMBA_ERROR_OK;
    }
    if (error.code != COLUMBA_ERROR_OK) {
        tool_say_error(tool, "sealing", &error);
    } else if (!tool->is_json) {
        printf("encrypted %s\n", path);
    }
    return error.code == COLUMBA_ERROR_OK;
}

static bool files_seal(struct tool *tool, const struct sealing *sealing)
{
    json_t *sealed = json_array();
    size_t done = 0;
    while (done < sealing->file_count && file_seal(tool, sealing->files[done], &sealing->secret)) {
        json_array_append_new(sealed, tool_json_text(sealing->files[done++]));
    }
    if (done == sealing->file_count && tool->is_json) {
        tool_print_json(tool, json_pack("{s:O}", "sealed", sealed));
    }
    json_decref(sealed);
    return done == sealing->file_count;
}

enum tool_exit seal_command(struct tool *tool, int argc, const char **argv)
{
    struct sealing sealing = {.device = NULL};
    const struct poptOption table[] = {
        {"device", 'd', POPT_ARG_STRING, &sealing.device, 0, "device name", "DEVICE"},
        {"store", 0, POPT_ARG_STRING, &sealing.store, 0,
         "encrypt this store or key file, and FILE.keys", "FILE"},
        STORE_KEY_OPTION(tool),
        PASSPHRASE_OPTION(tool),
        {"new-store-key-file", 0, POPT_ARG_STRING, &sealing.secret.key_file, 0,
         "file with the new key: 32 bytes or 64 hexadecimal digits", "FILE"},
        {"new-passphrase-file", 0, POPT_ARG_STRING, &sealing.secret.passphrase_file, 0,
         "file with the new passphrase, one line (default: prompt)", "FILE"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        bool is_done = files_find(tool, &sealing) && store_secret_read(tool) &&
                       new_secret_get(tool, &sealing.secret) && files_seal(tool, &sealing);
        result = is_done ? TOOL_DONE : TOOL_FAILED;
    }
    for (size_t i = 0; i < sealing.file_count; i++) {
        free(sealing.files[i]);
    }
    tool_secret_clear(&sealing.secret);
    free(sealing.device);
    free(sealing.store);
    return result;
}
