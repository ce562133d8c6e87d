#include "tools/import/chat_media.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include <columba_secure.h>

#include "base/assert.h"
#include "tools/import/input.h"

static int path_compare(const void *path, const void *file)
{
    return strcmp(path, ((const struct input_file *)file)->path);
}

/* Of the current log's folder, with the slash. */
static size_t folder_bytes(const struct chat_reading *reading)
{
    return (size_t)(input_file_name(reading->file) - reading->file->path);
}

static bool shares_folder(const struct chat_reading *reading)
{
    const struct input *input = reading->input;
    const size_t size = folder_bytes(reading);
    for (size_t i = 0; i < input->count; i++) {
        const struct input_file *other = &input->files[i];
        if (other != reading->file && input_file_name(other) == other->path + size &&
            strncmp(other->path, reading->file->path, size) == 0) {
            return true;
        }
    }
    return false;
}

/* Anybody can type the name of a file as WhatsApp would write it, so everything that such a name
 * can reach has to belong to this chat. NULL: it does. */
static const char *typed_name_problem(struct chat_reading *reading, const char *name)
{
    if (!reading->input->is_collection) {
        return "a file beside the chat (import its folder or archive)";
    }
    if (reading->checked_file != reading->file) {
        reading->checked_file = reading->file;
        reading->shares_folder =
            shares_folder(reading) || input_entry(reading->input, reading->file)->shares_folder;
    }
    if (reading->shares_folder) {
        return "a file in a folder of several chats (give each its own)";
    }
    return strchr(name, '/') != NULL ? "a file outside the export" : NULL;
}

/* The root of a single log's export is its folder. An archive has been listed already. */
static void root_open(struct chat_reading *reading)
{
    const struct input *input = reading->input;
    char root[PATH_MAX];
    if (reading->log->files != NULL || reading->file->is_copy) {
        return;
    }
    if (input->is_collection) {
        (void)snprintf(root, sizeof(root), "%s", reading->options->path);
    } else {
        (void)snprintf(root, sizeof(root), "%.*s.", (int)folder_bytes(reading),
                       reading->file->path);
    }
    reading->log->files = export_files_create(open(root, O_PATH | O_DIRECTORY | O_CLOEXEC), false);
}

static enum export_search file_search(struct chat_reading *reading, const char *name,
                                      uint32_t *out_number)
{
    const struct input *input = reading->input;
    char path[PATH_MAX];
    const size_t folder = folder_bytes(reading);
    root_open(reading);
    if (reading->log->files == NULL || snprintf(path, sizeof(path), "%.*s%s", (int)folder,
                                                reading->file->path, name) >= PATH_MAX) {
        return EXPORT_MISSING;
    }
    /* A log can hold chats that this one's members must not read. */
    const struct export_file *listed = input_find_beside(input, reading->file, name);
    if (name[0] == '/' || (listed != NULL && listed->is_whatsapp_log) ||
        bsearch(path, input->files, input->count, sizeof(input->files[0]), path_compare) != NULL) {
        return EXPORT_OUTSIDE;
    }
    size_t root = input->is_collection ? strlen(reading->options->path) : folder;
    root += path[root] == '/' ? 1 : 0;
    COLUMBA_ASSERT(root <= folder);
    return export_files_find(reading->log->files, path + root, out_number);
}

/* What to report as skipped; NULL: it was found, or the reading has failed. */
static const char *file_take(struct chat_reading *reading, struct chat_message *message)
{
    uint32_t number = 0;
    switch (file_search(reading, message->media_url, &number)) {
    case EXPORT_MISSING:
        return "a file that the export lacks";
    case EXPORT_OUTSIDE:
        return "a file outside the export";
    case EXPORT_UNREADABLE:
        return "a file that cannot be opened";
    case EXPORT_NO_MEMORY:
        chat_reading_fail(reading, "out of memory");
        return NULL;
    case EXPORT_FOUND:
        break;
    }
    const uint64_t most_bytes = reading->options->input.media_max_bytes;
    if (export_files_get(reading->log->files, number)->bytes > most_bytes) {
        return most_bytes == COLUMBA_ATTACHMENT_MAX_BYTES
                   ? "a file of more than 16 MiB (see --file-bucket)"
                   : "a file of more than 2 GiB";
    }
    message->file = number;
    return NULL;
}

void chat_media_account(const struct chat_reading *reading, const char *path)
{
    struct export_file *listed = input_find_beside(reading->input, reading->file, path);
    if (listed != NULL) {
        listed->is_used = true;
    }
}

bool chat_media_find(struct chat_reading *reading, enum chat_media media,
                     struct chat_message *message)
{
    const char *problem = NULL;
    const bool is_named = media == CHAT_MEDIA_PATH || media == CHAT_MEDIA_TYPED_NAME;
    message->may_be_uploaded = is_named || media == CHAT_MEDIA_OMITTED;
    if (is_named && message->media_url != NULL) {
        chat_media_account(reading, message->media_url);
    }
    if (media == CHAT_MEDIA_URL || reading->options->files == CHAT_FILES_IGNORED) {
        return true;
    }
    if (media == CHAT_MEDIA_LINK) {
        problem = "a file that the export only links to";
    } else if (media == CHAT_MEDIA_OMITTED || message->media_url == NULL) {
        problem = "a file that the export lacks";
    } else if (reading->options->files == CHAT_FILES_UNSAFE) {
        problem = "a file that --key-file cannot encrypt";
    } else if (media == CHAT_MEDIA_TYPED_NAME) {
        problem = typed_name_problem(reading, message->media_url);
    }
    if (problem == NULL) {
        problem = file_take(reading, message);
    }
    if (problem != NULL) {
        chat_reading_leave_out(reading, message->line, problem);
    }
    return !reading->log->has_failed;
}
