/*
 * --format csv: the list in a command's JSON result, as a table (RFC 4180).
 *
 * The headings are the members of the list's objects, in the order in which they first occur.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/csv_text.h"
#include "cli/tool.h"

/* False: no memory. */
static bool cell_write(const json_t *value)
{
    if (value == NULL || json_is_null(value)) {
        return true;
    }
    if (json_is_string(value)) {
        csv_text_write(slice_of(json_string_value(value), json_string_length(value)));
        return true;
    }
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    if (text == NULL) {
        return false;
    }
    if (json_is_object(value) || json_is_array(value)) {
        csv_text_write(slice_of_text(text));
    } else {
        fputs(text, stdout);
    }
    free(text);
    return true;
}

/* An object with a member for each heading. NULL: no memory. */
static json_t *headings_of(const json_t *list)
{
    json_t *headings = json_object();
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *item = json_array_get(list, i);
        const int failure = json_is_object(item) ? json_object_update_missing(headings, item)
                                                 : json_object_set(headings, "", item);
        if (failure != 0) {
            json_decref(headings);
            return NULL;
        }
    }
    return headings;
}

/* Writes the headings for an `item` of NULL. False: no memory. */
static bool line_write(json_t *headings, const json_t *item, const char *unnamed)
{
    const char *separator = "";
    const char *name;
    const json_t *first;
    json_object_foreach(headings, name, first)
    {
        fputs(separator, stdout);
        separator = ",";
        if (item == NULL) {
            const char *heading = name[0] != '\0' ? name : unnamed;
            csv_text_write(slice_of_text(heading));
        } else if (!cell_write(json_is_object(item) ? json_object_get(item, name) : item)) {
            return false;
        }
    }
    putchar('\n');
    return true;
}

void tool_csv_print(struct tool *tool, const json_t *list, const char *unnamed)
{
    json_t *headings = headings_of(list);
    bool is_whole = headings != NULL;
    if (is_whole && json_array_size(list) > 0) {
        is_whole = line_write(headings, NULL, unnamed);
    }
    for (size_t i = 0; is_whole && i < json_array_size(list); i++) {
        is_whole = line_write(headings, json_array_get(list, i), unnamed);
    }
    json_decref(headings);
    tool->is_output_cut |= !is_whole;
}

bool tool_csv_choose(struct tool *tool)
{
    for (const struct tool_listing *listing = tool->listings; listing->command; listing++) {
        const bool has_word =
            listing->word == NULL
                ? tool->argument_count <= 1
                : tool->argument_count > 0 && strcmp(tool->arguments[0], listing->word) == 0;
        if (has_word && strcmp(listing->command, tool->command) == 0) {
            tool->listing = listing;
            return true;
        }
    }
    tool_wrong(tool, "--format csv applies only to listings; use --format json");
    return false;
}
