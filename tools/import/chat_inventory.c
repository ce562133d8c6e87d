#include "tools/import/chat_inventory.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "tools/import/chat_format.h"

/* With the longest of each, a note still fits its line. */
#define EXAMPLES_MAX 5U
#define EXAMPLE_MAX_BYTES 120
/* iOS numbers its attachments, so no chat that was exported has such a name. */
#define IOS_ATTACHMENT "00[0-9][0-9][0-9][0-9][0-9][0-9]-*"

static size_t folder_bytes(const struct input_file *file)
{
    return (size_t)(input_file_name(file) - file->path);
}

/* `folder` ends with its slash. */
static bool is_in_folder(const struct input_file *file, struct slice folder)
{
    return slice_equal(slice_of(file->path, folder_bytes(file)), folder);
}

/* The folder of the export that would hold this file as "files/NAME" or "chats/…/files/NAME".
 * Empty: none would. */
static struct slice telegram_root(const struct input *input, const struct input_file *file)
{
    const char *below = input_relative_path(input, file->path) - 1;
    const size_t size = folder_bytes(file);
    if (fnmatch("*/files/+([!/])", below, FNM_EXTMATCH) != 0) {
        return slice_of(file->path, 0);
    }
    const char *chats = strstr(below, "/chats/chat_");
    return slice_of(file->path,
                    chats != NULL ? (size_t)(chats + 1 - file->path) : size - strlen("files/"));
}

static bool has_telegram_log(struct chat_reading *reading, struct slice folder,
                             chat_format_test is_in_format)
{
    for (size_t i = 0; i < reading->input->count; i++) {
        const struct input_file *file = &reading->input->files[i];
        /* An export that broke off may have left it empty. */
        if (is_in_folder(file, folder) &&
            (input_file_matches(file, "result.json") || is_in_format(reading, file, "telegram"))) {
            return true;
        }
    }
    return false;
}

/* One export's files follow each other, so its folder is searched once. */
static void telegram_attachments_mark(struct chat_reading *reading, chat_format_test is_in_format)
{
    const struct input *input = reading->input;
    struct slice searched = {0};
    bool is_export = false;
    for (size_t i = 0; i < input->count; i++) {
        const struct slice root = telegram_root(input, &input->files[i]);
        if (root.size == 0) {
            continue;
        }
        if (!slice_equal(root, searched)) {
            searched = root;
            is_export = has_telegram_log(reading, root, is_in_format);
        }
        input_entry(input, &input->files[i])->is_attachment = is_export;
    }
}

static bool has_neighbour(const struct input *input, const struct input_file *log)
{
    for (size_t i = 0; i < input->count; i++) {
        if (&input->files[i] != log &&
            is_in_folder(&input->files[i], slice_of(log->path, folder_bytes(log)))) {
            return true;
        }
    }
    return false;
}

static void whatsapp_logs_mark(struct chat_reading *reading, chat_format_test is_in_format)
{
    const struct input *input = reading->input;
    for (size_t i = 0; i < input->count; i++) {
        const struct input_file *file = &input->files[i];
        struct export_file *entry = input_entry(input, file);
        entry->is_whatsapp_log =
            !entry->is_attachment && fnmatch(IOS_ATTACHMENT, input_file_name(file), 0) != 0 &&
            is_in_format(reading, file, "whatsapp") && has_neighbour(input, file);
    }
}

/* What one WhatsApp log names. */
struct survey {
    const struct export_file *log;
    bool names_file;
    const struct export_file *named_log;
};

static void survey_add(void *user, struct export_file *named)
{
    struct survey *survey = user;
    if (named == survey->log) {
        return;
    }
    named->is_attachment = true;
    survey->names_file = true;
    if (named->is_whatsapp_log) {
        survey->named_log = named;
    }
}

static void folder_share(const struct input *input, const struct input_file *log)
{
    for (size_t i = 0; i < input->count; i++) {
        if (is_in_folder(&input->files[i], slice_of(log->path, folder_bytes(log)))) {
            input_entry(input, &input->files[i])->shares_folder = true;
        }
    }
}

/* For a log that a message names. False: it may be the chat itself (reported). */
static bool named_log_settle(struct chat_reading *reading, const struct survey *survey)
{
    if (survey->named_log != NULL) {
        return chat_reading_fail(reading,
                                 "cannot tell whether it is a chat or an attachment, because a "
                                 "message names it and it names %.200s: move the attachment out of "
                                 "the folder",
                                 survey->named_log->path);
    }
    if (survey->names_file) {
        folder_share(reading->input, reading->file);
    }
    chat_reading_note(reading, "a message names it as its attachment, so it was not read as a "
                               "chat; import it alone if it is one");
    return true;
}

static bool whatsapp_attachments_mark(struct chat_reading *reading, struct survey *surveys)
{
    const struct input *input = reading->input;
    for (size_t i = 0; i < input->count; i++) {
        reading->file = &input->files[i];
        surveys[i].log = input_entry(input, reading->file);
        if (surveys[i].log->is_whatsapp_log &&
            !chat_whatsapp_files_visit(reading, survey_add, &surveys[i])) {
            return false;
        }
    }
    for (size_t i = 0; i < input->count; i++) {
        reading->file = &input->files[i];
        if (surveys[i].log->is_whatsapp_log && surveys[i].log->is_attachment &&
            !named_log_settle(reading, &surveys[i])) {
            return false;
        }
    }
    return true;
}

bool chat_attachments_exclude(struct chat_reading *reading, struct input *input,
                              chat_format_test is_in_format)
{
    COLUMBA_ASSERT(input == reading->input && input->is_collection);
    struct survey *surveys = calloc(input->count + 1, sizeof(*surveys));
    if (surveys == NULL) {
        return chat_reading_fail(reading, "out of memory");
    }
    telegram_attachments_mark(reading, is_in_format);
    whatsapp_logs_mark(reading, is_in_format);
    const bool is_marked = whatsapp_attachments_mark(reading, surveys);
    free(surveys);
    reading->file = NULL;
    size_t kept = 0;
    for (size_t i = 0; i < input->count; i++) {
        if (input_entry(input, &input->files[i])->is_attachment) {
            free((void *)input->files[i].path);
        } else {
            input->files[kept] = input->files[i];
            kept++;
        }
    }
    input->count = kept;
    return is_marked;
}

/* ---- what was not used ---- */

struct unused {
    size_t count;
    char examples[EXAMPLES_MAX * (EXAMPLE_MAX_BYTES + sizeof(", "))];
};

static void unused_add(struct unused *unused, const char *path)
{
    const size_t used = strlen(unused->examples);
    const size_t size = strlen(path);
    const char *shown = path + (size > EXAMPLE_MAX_BYTES ? size - EXAMPLE_MAX_BYTES : 0);
    while (((uint8_t)*shown & 0xc0U) == 0x80U) {
        shown++;
    }
    if (unused->count < EXAMPLES_MAX) {
        snprintf(unused->examples + used, sizeof(unused->examples) - used, "%s%s",
                 used > 0 ? ", " : "", shown);
    }
    unused->count++;
}

void chat_unused_files_report(struct chat_reading *reading)
{
    const struct input *input = reading->input;
    struct unused archives = {0};
    struct unused texts = {0};
    struct unused others = {0};
    COLUMBA_ASSERT(input->is_collection && reading->file == NULL);
    for (size_t i = 0; i < input->count; i++) {
        input_entry(input, &input->files[i])->is_used = true;
    }
    for (size_t i = 0; i < input->listing->count; i++) {
        const struct export_file *entry = &input->listing->all[i];
        const struct input_file file = {.path = entry->path};
        if (entry->is_used || input_file_name(&file)[0] == '.' ||
            export_files_lookup(input->listing, entry->path) != entry) {
            continue;
        }
        if (input_file_matches(&file, "*.@(zip|7z|tar|tgz|xz|zst|bz2)")) {
            unused_add(&archives, entry->path);
        } else {
            const bool is_text = !entry->is_attachment && input_may_hold_messages(entry->path);
            unused_add(is_text ? &texts : &others, entry->path);
        }
    }
    reading->log->unused_files = archives.count + texts.count + others.count;
    if (archives.count > 0) {
        chat_reading_note(reading,
                          "%zu archives inside it were skipped: import each one that holds "
                          "messages, such as %s",
                          archives.count, archives.examples);
    }
    if (texts.count > 0 && reading->log->format != NULL) {
        chat_reading_note(reading,
                          "%zu text files are not in the %s format and were skipped, such as %s",
                          texts.count, reading->log->format, texts.examples);
    }
    if (others.count > 0 && reading->log->format == NULL) {
        chat_reading_note(reading,
                          "%zu files were skipped for their names, such as %s: in a folder or "
                          "archive, a log's name must end with .log, .txt, .json or .csv",
                          others.count, others.examples);
    } else if (others.count > 0) {
        chat_reading_note(reading,
                          "%zu files belong to no imported message and were skipped, such as %s",
                          others.count, others.examples);
    }
}
