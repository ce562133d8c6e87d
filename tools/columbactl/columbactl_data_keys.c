#include "tools/columbactl/columbactl_data_keys.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/data_keys.h"
#include "base/wall_clock.h"
#include "cli/printable.h"
#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/identity_file.h"

#define TITLE                                                                                      \
    "# Data keys of Columba nodes (data_key_file). The last key encrypts new files; the others "   \
    "only\n# decrypt. Data and backups are unreadable without these keys: keep a copy somewhere "  \
    "else.\n"
/* A key with its comment. */
#define LINES_BYTES 160u

struct key_file {
    struct data_keys keys;
    char text[DATA_KEYS_TEXT_MAX_BYTES + LINES_BYTES];
    size_t size;
};

/* False: said. */
static bool text_read(struct tool *tool, const char *path, struct key_file *file)
{
    FILE *stream = fopen(path, "re");
    if (stream == NULL) {
        tool_say(tool, "%s: %s: create the first key with 'keys data'", path, strerror(errno));
        return false;
    }
    setvbuf(stream, NULL, _IONBF, 0); /* a buffer would keep a copy */
    file->size = fread(file->text, 1, DATA_KEYS_TEXT_MAX_BYTES, stream);
    bool is_read = !ferror(stream);
    if (!is_read) {
        tool_say(tool, "%s: %s", path, strerror(errno));
    }
    fclose(stream);
    return is_read;
}

static void key_append(struct key_file *file, char out_id[DATA_KEY_ID_TEXT_BYTES])
{
    uint8_t given[DATA_KEY_BYTES];
    char digits[2 * DATA_KEY_BYTES + 1], now[SHOW_TIME_BYTES];
    randombytes_buf(given, sizeof given);
    sodium_bin2hex(digits, sizeof digits, given, sizeof given);
    data_key_derive(given, &file->keys.of[0]);
    data_key_id_text(file->keys.of[0].id, out_id);
    show_time((json_int_t)wall_clock_ms(), now);
    file->size += (size_t)snprintf(file->text + file->size, LINES_BYTES,
                                   "\n# Key %s, created %s\n%s\n", out_id, now, digits);
    sodium_memzero(given, sizeof given);
    sodium_memzero(digits, sizeof digits);
}

/* Only what a node will take. False: said. */
static bool text_keep(struct tool *tool, const char *path, struct key_file *file, bool replaces)
{
    char problem[DATA_KEYS_PROBLEM_BYTES];
    if (!data_keys_parse(&file->keys, slice_of(file->text, file->size), problem)) {
        tool_say(tool, "%s: %s", path, problem);
        return false;
    }
    return identity_file_write_text(tool, path, file->text, 0600, replaces);
}

enum tool_exit data_key_make(struct tool *tool, const char *folder, bool rotates)
{
    char path[PATH_MAX], id[DATA_KEY_ID_TEXT_BYTES];
    struct key_file file = {.text = TITLE, .size = sizeof TITLE - 1};
    bool is_made = identity_file_path(tool, folder, "data", "keys", path) &&
                   (!rotates || text_read(tool, path, &file));
    if (is_made) {
        key_append(&file, id);
        is_made = text_keep(tool, path, &file, rotates);
    }
    sodium_memzero(&file, sizeof file);
    if (is_made && tool->is_json) {
        tool_print_json(tool, json_pack("{s:o, s:s}", "file", tool_json_text(path), "key", id));
    } else if (is_made) {
        printf("%s\n", path);
    }
    return is_made ? TOOL_DONE : TOOL_FAILED;
}

/* ---- what is under which ---- */

static void key_show(const char *key, const json_t *use, bool is_all_read)
{
    char bytes[SHOW_BYTES];
    const json_t *stored = json_object_get(use, "store_bytes");
    const json_t *snapshots = json_object_get(use, "snapshots");
    const json_t *backups = json_object_get(use, "backups");
    bool writes = json_is_true(json_object_get(use, "writes"));
    bool is_missing = strcmp(key, "plain") != 0 && !json_is_true(json_object_get(use, "given"));
    printable_put(stdout, key);
    fputs("  ", stdout);
    if (!writes && json_integer_value(stored) == 0 &&
        json_array_size(snapshots) + json_array_size(backups) == 0) {
        puts(is_all_read ? "no longer needed" : "perhaps needed by a backup");
        return;
    }
    show_bytes(stored, bytes);
    printf("%s%s of the store", writes ? "new files; " : is_missing ? "KEY MISSING; " : "", bytes);
    show_names("; snapshots ", snapshots);
    show_names("; backups ", backups);
    putchar('\n');
}

void show_data_keys(const json_t *answer)
{
    const char *key;
    json_t *use;
    const char *unread = json_string_value(json_object_get(answer, "unread"));
    json_object_foreach(json_object_get(answer, "keys"), key, use)
    {
        key_show(key, use, unread == NULL);
    }
    if (unread != NULL) {
        printf("Some backups cannot be read, so keep every key: %s\n", unread);
    }
}
