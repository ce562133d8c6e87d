/* files list USER, files delete USER ID, files delete URL, files sweep */
#include <inttypes.h>
#include <string.h>

#include "tools/columba/columba_commands.h"

static json_t *file_to_json(const struct columba_file *file, const char *id)
{
    return json_pack("{s:s, s:I, s:I, s:I, s:o}", "id", id, "bytes", (json_int_t)file->bytes,
                     "quota_bytes", (json_int_t)file->quota_bytes, "uploaded_at_ms",
                     (json_int_t)file->uploaded_at_ms, "conversation",
                     tool_json_text(file->conversation));
}

static void page_print(const struct columba_file_page *page, json_t *all)
{
    for (size_t i = 0; i < page->count; i++) {
        char id[COLUMBA_ID_TEXT_BYTES];
        columba_id_to_text(&page->files[i].id, id);
        json_t *file = file_to_json(&page->files[i], id);
        if (all != NULL) {
            json_array_append_new(all, file);
        } else {
            tool_json_line(stdout, file);
            json_decref(file);
        }
    }
}

static bool files_list(struct tool *tool, const char *user)
{
    json_t *all = tool->is_json ? json_array() : NULL;
    struct columba_file_page page = {.more = true};
    bool is_good = true;
    for (const struct columba_id *after = NULL; is_good && page.more; after = &page.next) {
        struct columba_future *future = columba_files_list(tool->client, user, after, NULL);
        is_good = tool_wait(tool, future, "listing the files of %s", user);
        if (is_good) {
            page = *columba_future_files(future);
            page_print(&page, all);
        }
        columba_future_destroy(future);
    }
    if (is_good && all != NULL) {
        tool_print_json(tool, json_pack("{s:O}", "files", all));
    }
    json_decref(all);
    return is_good;
}

/* Deleting a missing file succeeds, because deletions are repeated. But the id may be mistyped. */
static void unlisted_warn(struct tool *tool, const char *user, const struct columba_id *id)
{
    struct columba_id before = *id;
    for (size_t i = sizeof(before.bytes); i > 0; i--) {
        before.bytes[i - 1]--;
        if (before.bytes[i - 1] != UINT8_MAX) {
            break;
        }
    }
    struct columba_future *future = columba_files_list(tool->client, user, &before, NULL);
    if (columba_future_wait(future) == COLUMBA_ERROR_OK) {
        const struct columba_file_page *page = columba_future_files(future);
        if (page->count > 0 ? memcmp(&page->files[0].id, id, sizeof(*id)) != 0 : !page->more) {
            tool_warn(tool, "%s has no file with this id", user);
        }
    }
    columba_future_destroy(future);
}

static bool call_finish(struct tool *tool, struct columba_future *future, const char *doing)
{
    const bool is_done = tool_wait(tool, future, "%s", doing);
    columba_future_destroy(future);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_object());
    }
    return is_done;
}

enum tool_exit files_command(struct tool *tool, int argc, const char **argv)
{
    const struct poptOption options[] = {TOOL_BUCKET_OPTION(tool), POPT_TABLEEND};
    struct columba_file_deletion deletion = {0};
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, options, 1, 3, &result)) {
        return result;
    }
    const char *const *words = tool->arguments;
    const bool lists = strcmp(words[0], "list") == 0 && tool->argument_count == 2;
    const bool sweeps = strcmp(words[0], "sweep") == 0 && tool->argument_count == 1;
    const bool deletes = strcmp(words[0], "delete") == 0 && tool->argument_count > 1;
    if (!lists && !sweeps && !deletes) {
        return tool_wrong(tool, "expected list USER, delete USER ID, delete URL or sweep");
    }
    if (tool->argument_count == 3 && !columba_id_from_text(words[2], &deletion.id)) {
        return tool_wrong(tool, "a file's id is a UUID, as 'files list' prints it");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    const struct columba_sweep sweep = {.bucket = tool_bucket(tool)};
    deletion.bucket = sweep.bucket;
    *(tool->argument_count == 3 ? &deletion.user : &deletion.url) = deletes ? words[1] : NULL;
    if (deletion.user != NULL) {
        unlisted_warn(tool, deletion.user, &deletion.id);
    }
    const bool is_done =
        lists    ? files_list(tool, words[1])
        : sweeps ? call_finish(tool, columba_files_sweep(tool->client, &sweep, NULL), "sweeping")
                 : call_finish(tool, columba_file_delete(tool->client, &deletion, NULL),
                               "deleting the file");
    return is_done ? TOOL_DONE : TOOL_FAILED;
}
