#include "tools/columba/devices/store_secret.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Into secret->text. False: said. */
static bool text_read(struct tool *tool, const char *path, struct tool_secret *secret,
                      size_t *out_size)
{
    FILE *file = fopen(path, "re");
    if (!file) {
        tool_say(tool, "%s: %s", path, strerror(errno));
        return false;
    }
    setbuf(file, NULL); /* no copy that is not wiped */
    size_t size = fread(secret->text, 1, sizeof(secret->text), file);
    fclose(file);
    if (size == 0 || size == sizeof(secret->text)) {
        tool_say(tool, "%s: a key or passphrase must have 1 to %zu bytes", path,
                 sizeof(secret->text) - 1);
        return false;
    }
    secret->text[size] = '\0';
    *out_size = size;
    return true;
}

static bool key_take(struct tool *tool, struct tool_secret *secret, size_t size)
{
    if (size == COLUMBA_KEY_BYTES) {
        memcpy(secret->bytes, secret->text, size);
    } else if (sodium_hex2bin(secret->bytes, COLUMBA_KEY_BYTES, secret->text, size, " \t\r\n",
                              &size, NULL) != 0 ||
               size != COLUMBA_KEY_BYTES) {
        tool_say(tool, "%s: a key must be 64 hexadecimal digits or 32 raw bytes", secret->key_file);
        return false;
    }
    secret->key = secret->bytes;
    return true;
}

/* Random bytes, cut at their first NUL or line break, would be a short passphrase unnoticed. */
static bool passphrase_take(struct tool *tool, struct tool_secret *secret, size_t size)
{
    size_t line = strcspn(secret->text, "\r\n");
    if (line + strspn(secret->text + line, "\r\n") != size) {
        tool_say(tool, "%s: the file must contain one line of text", secret->passphrase_file);
        return false;
    }
    secret->text[line] = '\0';
    secret->passphrase = secret->text;
    return true;
}

bool secret_read(struct tool *tool, struct tool_secret *secret)
{
    size_t size;
    if (secret->key_file && secret->passphrase_file) {
        tool_say(tool, "pass a store key or a passphrase, not both");
        return false;
    }
    if (secret->key_file) {
        return text_read(tool, secret->key_file, secret, &size) && key_take(tool, secret, size);
    }
    return !secret->passphrase_file || (text_read(tool, secret->passphrase_file, secret, &size) &&
                                        passphrase_take(tool, secret, size));
}

bool secret_ask(struct tool_secret *secret, const char *prompt)
{
    char *typed = isatty(STDIN_FILENO) ? getpass(prompt) : NULL;
    if (!typed) {
        return false;
    }
    size_t size = strlen(typed);
    if (size > 0 && size < sizeof(secret->text)) {
        secret->passphrase = strcpy(secret->text, typed);
    }
    sodium_memzero(typed, size);
    return secret->passphrase != NULL;
}

bool secret_ask_new(struct tool *tool, struct tool_secret *secret, const char *missing)
{
    struct tool_secret again = {.key = NULL};
    if (!secret_ask(secret, "New passphrase: ")) {
        tool_say(tool, "%s", missing);
        return false;
    }
    bool is_same =
        secret_ask(&again, "Repeat the passphrase: ") && strcmp(again.text, secret->text) == 0;
    tool_secret_clear(&again);
    if (!is_same) {
        tool_say(tool, "the passphrases differ: nothing was changed");
    }
    return is_same;
}

/* False: no memory. */
static bool variable_copy(const char *name, char **out_value)
{
    const char *value = getenv(name);
    return !value || (*out_value = strdup(value)) != NULL;
}

bool store_secret_read(struct tool *tool)
{
    struct tool_secret *secret = &tool->secret;
    if (!secret->key_file && !secret->passphrase_file &&
        !(variable_copy("COLUMBA_STORE_KEY_FILE", &secret->key_file) &&
          variable_copy("COLUMBA_PASSPHRASE_FILE", &secret->passphrase_file))) {
        tool_say(tool, "out of memory");
        return false;
    }
    return secret->key || secret->passphrase || secret_read(tool, secret); /* a pipe is read once */
}

bool store_secret_require(struct tool *tool, const char *path)
{
    struct tool_secret *secret = &tool->secret;
    const char *variable = getenv("COLUMBA_PLAIN_FILES");
    struct stat file;
    if (secret->key || secret->passphrase || secret->allows_plain_files ||
        (variable && strcmp(variable, "1") == 0) || (stat(path, &file) == 0 && file.st_size > 0)) {
        return true;
    }
    return secret_ask_new(tool, secret,
                          "a new device needs a secret for its files: pass --store-key-file FILE "
                          "or --passphrase-file FILE, or --plain-files to leave them unencrypted");
}

bool store_secret_ask(struct tool *tool, const struct columba_error_info *error)
{
    return error->code == COLUMBA_ERROR_WRONG_KEY && !tool->secret.key &&
           !tool->secret.passphrase && secret_ask(&tool->secret, "Passphrase of this device: ");
}

struct columba_store *store_secret_open(struct tool *tool, const struct columba_store_new *open,
                                        struct columba_error_info *out_error)
{
    struct columba_store_new sealed = *open;
    struct columba_store *store;
    sealed.flags |= COLUMBA_STORE_PLAIN_FILE;
    do {
        sealed.store_key = tool->secret.key;
        sealed.passphrase = tool->secret.passphrase;
        store = columba_store_open(tool->client, &sealed, out_error);
    } while (!store && store_secret_ask(tool, out_error));
    return store;
}
