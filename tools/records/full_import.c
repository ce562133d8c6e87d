/*
 * Merges a full export in batches. A conversation's own record goes in after its members and
 * messages, so a new conversation appears complete and keeps its membership version.
 */
#include <inttypes.h>
#include <sys/stat.h>

#include "base/limits.h"
#include "base/memory.h"
#include "cli/progress.h"
#include "cli/record_json.h"
#include "tools/import/line_reader.h"
#include "tools/records/file_lines.h"
#include "tools/records/full_export.h"

/* Of JSON, which is longer than the encoded records. A longer line is a batch by itself. */
#define BATCH_BYTES ((size_t)512 * KIB)
/* The longest line, made of the smallest fields. */
#define BATCH_ARENA_BYTES ((size_t)32 * MIB)
/* A name, a title, the details and the settings. */
#define CONVERSATION_BYTES ((size_t)8 * KIB)

struct full_import {
    struct tool *tool;
    const char *path;
    bool is_dry_run;
    struct line_reader lines;
    struct arena arena;
    struct columba_record batch[COLUMBA_RECORDS_MAX];
    size_t batch_count;
    size_t batch_bytes;
    uint64_t merged_lines;
    json_t *conversation; /* held back */
    struct record_counts counts;
    uint64_t differing;
    struct file_import files;
    bool has_header;
    bool has_trailer;
};

static bool file_is_export(const char *path)
{
    struct stat about;
    char line[1024]; /* the header is far shorter */
    json_t *first = NULL;
    if (strcmp(path, "-") == 0 || stat(path, &about) != 0 || !S_ISREG(about.st_mode)) {
        return false;
    }
    gzFile file = gzopen(path, "rbe");
    if (file != NULL && gzgets(file, line, sizeof(line)) && strstr(line, FULL_EXPORT_HEADER)) {
        first = json_loads(line + strcspn(line, "{"), 0, NULL); /* after a byte order mark */
    }
    const bool is_export = json_object_get(first, FULL_EXPORT_HEADER) != NULL;
    json_decref(first);
    gzclose(file);
    return is_export;
}

bool full_import_applies(struct tool *tool, char *const *formats)
{
    bool is_named = false;
    for (; formats != NULL && *formats != NULL; formats++) {
        if (strcmp(*formats, "json") == 0 || strcmp(*formats, "text") == 0) {
            tool->is_json = strcmp(*formats, "json") == 0;
        } else if (strcmp(*formats, "records") == 0) {
            is_named = true;
        } else if (strcmp(*formats, "jsonl") != 0) {
            return false;
        }
    }
    return is_named || file_is_export(tool->arguments[0]);
}

static bool line_reject(const struct full_import *import, const char *problem)
{
    tool_say(import->tool, "%s:%" PRIu64 ": %s", import->path, import->lines.number, problem);
    return false;
}

static bool batch_flush(struct full_import *import)
{
    bool is_merged = true;
    if (import->batch_count > 0 && !import->is_dry_run) {
        struct columba_future *future =
            columba_merge(import->tool->client, import->batch, import->batch_count, NULL);
        is_merged =
            tool_wait(import->tool, future, "importing lines %" PRIu64 " to %" PRIu64 " of %s",
                      import->merged_lines + 1, import->lines.number, import->path);
        import->differing += is_merged ? columba_future_differing(future) : 0;
        columba_future_destroy(future);
    }
    import->merged_lines = import->lines.number - 1;
    import->batch_count = 0;
    import->batch_bytes = 0;
    arena_reset(&import->arena);
    progress_set(import->counts.messages);
    return is_merged;
}

/* Into the batch's next slot, which it does not occupy yet. */
static bool record_parse(struct full_import *import, json_t *json, size_t bytes)
{
    if ((import->batch_count == COLUMBA_RECORDS_MAX || import->batch_bytes + bytes > BATCH_BYTES) &&
        !batch_flush(import)) {
        return false;
    }
    const char *wrong = record_from_json(json, &import->arena, &import->batch[import->batch_count]);
    if (wrong != NULL) {
        tool_say(import->tool, "%s:%" PRIu64 ": \"%.64s\" is missing, unknown or invalid",
                 import->path, import->lines.number, wrong);
    }
    import->batch_bytes += bytes;
    return wrong == NULL;
}

static bool conversation_release(struct full_import *import)
{
    if (import->conversation == NULL) {
        return true;
    }
    const bool is_parsed = record_parse(import, import->conversation, CONVERSATION_BYTES);
    import->batch_count += is_parsed;
    json_decref(import->conversation);
    import->conversation = NULL;
    return is_parsed;
}

static bool record_add(struct full_import *import, json_t *json, size_t bytes)
{
    const bool is_part = json_equal(json_object_get(json, "conversation_id"),
                                    json_object_get(import->conversation, "conversation_id")) &&
                         json_object_get(json, "conversation") != NULL &&
                         !json_equal(json_object_get(json, "record"),
                                     json_object_get(import->conversation, "record"));
    if ((!is_part && !conversation_release(import)) || !record_parse(import, json, bytes)) {
        return false;
    }
    const struct columba_record *record = &import->batch[import->batch_count];
    record_counts_add(&import->counts, record);
    if (record->type == COLUMBA_RECORD_CONVERSATION && import->conversation == NULL) {
        import->conversation = json_incref(json);
    } else {
        import->batch_count++;
    }
    return true;
}

static bool file_add(struct full_import *import, json_t *json)
{
    if (!conversation_release(import) || !batch_flush(import)) {
        return false;
    }
    const char *problem = file_import_add(&import->files, import->tool, json);
    import->counts.records++;
    return problem == NULL || line_reject(import, problem);
}

static bool object_add(struct full_import *import, json_t *json, size_t bytes)
{
    const json_t *total = json_object_get(json, FULL_EXPORT_TRAILER);
    if (json_object_get(json, "error") != NULL) {
        return line_reject(import, "the export failed here: export again");
    }
    if (!import->has_header) {
        import->has_header =
            json_integer_value(json_object_get(json, FULL_EXPORT_HEADER)) == FULL_EXPORT_FORMAT;
        return import->has_header ||
               line_reject(import, "not from 'columba export --all', or from a newer release");
    }
    if (import->has_trailer) {
        return line_reject(import,
                           "lines follow the end of the export: import each export separately");
    }
    if (total == NULL) {
        return file_line_is(json) ? file_add(import, json) : record_add(import, json, bytes);
    }
    import->has_trailer = true;
    return (uint64_t)json_integer_value(total) == import->counts.records ||
           line_reject(import, FULL_EXPORT_TRAILER
                       " is not the number of records: lines were lost or added");
}

static bool line_add(struct full_import *import, const char *line, size_t bytes)
{
    json_error_t error;
    if (strspn(line, " \t\r") == bytes) {
        return true;
    }
    json_t *json = json_loadb(line, bytes, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, &error);
    const bool is_added =
        json == NULL ? line_reject(import, error.text) : object_add(import, json, bytes);
    json_decref(json);
    return is_added;
}

/* Records are merged as they are read, but gzip's checksum comes last. A pipe cannot be read twice.
 */
static bool file_verify(const struct full_import *import)
{
    struct stat about;
    char problem[BYTE_SOURCE_PROBLEM_BYTES];
    if (strcmp(import->path, "-") == 0 || stat(import->path, &about) != 0 ||
        !S_ISREG(about.st_mode) ||
        byte_source_verify(&(struct input_file){.path = import->path}, problem)) {
        return true;
    }
    tool_say(import->tool, "%s: %s", import->path, problem);
    return false;
}

static bool lines_import(struct full_import *import)
{
    char *line;
    size_t bytes;
    enum line_result result =
        line_reader_open(&import->lines, import->path) == 0 ? LINE_OK : LINE_FAILED;
    while (result == LINE_OK) {
        result = line_reader_next(&import->lines, &line, &bytes);
        if (result == LINE_OK && !line_add(import, line, bytes)) {
            return false;
        }
    }
    if (result != LINE_END) {
        return line_reject(import, result == LINE_TOO_LONG ? "the line exceeds 2 MiB"
                                                           : import->lines.source.problem);
    }
    if (!import->has_trailer) {
        return line_reject(import, "the export is truncated: export or copy it again");
    }
    return conversation_release(import) && batch_flush(import);
}

static enum tool_exit result_print(const struct full_import *import)
{
    const struct record_counts *counts = &import->counts;
    if (import->differing > 0) {
        tool_say(import->tool,
                 "%" PRIu64
                 " messages were skipped: the keyspace has other messages under their ids",
                 import->differing);
        return TOOL_FAILED;
    }
    if (import->files.skipped > 0) {
        tool_say(import->tool, "%" PRIu64 " files were skipped; all else was imported",
                 import->files.skipped);
        return TOOL_FAILED;
    }
    if (import->tool->is_json) {
        tool_print_json(import->tool,
                        json_pack("{s:I, s:I, s:I}", "messages", (json_int_t)counts->messages,
                                  "conversations", (json_int_t)counts->conversations, "records",
                                  (json_int_t)counts->records));
    } else {
        printf("%" PRIu64 " messages in %" PRIu64 " conversations (%" PRIu64 " records)%s\n",
               counts->messages, counts->conversations, counts->records,
               import->is_dry_run ? "; nothing was written" : "");
    }
    return TOOL_DONE;
}

enum tool_exit full_import(struct tool *tool, const char *path, bool is_dry_run)
{
    struct full_import import = {.tool = tool, .path = path, .is_dry_run = is_dry_run};
    enum tool_exit result;
    if (tool->key_file != NULL) {
        return tool_wrong(tool, "a full export is imported as it was stored: omit --key-file");
    }
    tool->timeout_ms = tool->timeout_ms > 0 ? tool->timeout_ms : FULL_EXPORT_TIMEOUT_MS;
    if (!is_dry_run && !file_verify(&import)) {
        return TOOL_FAILED;
    }
    if (!is_dry_run && !tool_connect(tool, &result)) {
        return result;
    }
    arena_init(&import.arena, memory_system(), BATCH_ARENA_BYTES);
    progress_begin("import", 0);
    const bool is_imported = lines_import(&import);
    progress_end();
    json_decref(import.conversation);
    file_import_clear(&import.files);
    line_reader_close(&import.lines);
    arena_clear(&import.arena);
    return is_imported ? result_print(&import) : TOOL_FAILED;
}
