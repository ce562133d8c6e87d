/*
 * list conversations|users: {"conversations" or "users": [name, …], "more"}
 *
 * Nodes store names in hash order, so sorting them takes a scan of all, whatever the limit.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/printable.h"
#include "tools/records/records_commands.h"

struct listing {
    const char *after; /* "": from the first */
    uint64_t limit;
    char **names;
    size_t count;
    size_t capacity;
    bool more;
};

static int name_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void listing_sort(struct listing *listing)
{
    if (listing->count > 0) {
        qsort(listing->names, listing->count, sizeof(*listing->names), name_compare);
    }
    while (listing->count > listing->limit) {
        free(listing->names[--listing->count]);
        listing->more = true;
    }
}

/* False: no memory. */
static bool listing_add(struct listing *listing, const char *name)
{
    if (strcmp(name, listing->after) <= 0) {
        return true;
    }
    if (listing->count / 2 > listing->limit) {
        listing_sort(listing);
    }
    if (listing->count == listing->capacity) {
        const size_t capacity = 2 * listing->capacity + COLUMBA_RECORDS_MAX;
        char **names = reallocarray(listing->names, capacity, sizeof(*names));
        if (names == NULL) {
            return false;
        }
        listing->names = names;
        listing->capacity = capacity;
    }
    listing->names[listing->count] = strdup(name);
    return listing->names[listing->count++] != NULL;
}

static bool listing_read(struct tool *tool, enum columba_catalog_kind kind, struct listing *listing)
{
    struct columba_catalog *catalog = columba_catalog_create(kind);
    bool has_memory = catalog != NULL;
    bool is_read = true;
    for (bool more = true; more && has_memory;) {
        struct columba_future *future = columba_catalog_next(tool->client, catalog, NULL);
        is_read = tool_wait(tool, future, "listing %s", tool->arguments[0]);
        const struct columba_name_page *page = columba_future_names(future);
        for (size_t i = 0; is_read && has_memory && i < page->count; i++) {
            has_memory = listing_add(listing, page->names[i]);
        }
        more = is_read && page->more;
        columba_future_destroy(future);
    }
    columba_catalog_destroy(catalog);
    if (!has_memory) {
        tool_say(tool, "out of memory: use --limit");
    }
    return is_read && has_memory;
}

static void listing_print(struct tool *tool, const struct listing *listing)
{
    if (tool->is_json) {
        json_t *names = json_array();
        for (size_t i = 0; i < listing->count; i++) {
            json_array_append_new(names, tool_json_text(listing->names[i]));
        }
        tool_print_json(tool,
                        json_pack("{s:o, s:b}", tool->arguments[0], names, "more", listing->more));
        return;
    }
    for (size_t i = 0; i < listing->count; i++) {
        printable_put(stdout, listing->names[i]);
        putchar('\n');
    }
    if (listing->more) {
        tool_say(tool, "more follow: pass the last name as --after");
    }
}

static enum tool_exit run(struct tool *tool, const char *limit, struct listing *listing)
{
    const bool is_users = strcmp(tool->arguments[0], "users") == 0;
    enum tool_exit result;
    if (!is_users && strcmp(tool->arguments[0], "conversations") != 0) {
        return tool_wrong(tool, "expected conversations or users");
    }
    if (limit != NULL && !tool_number(tool, "--limit", limit, 1, UINT32_MAX, &listing->limit)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    if (!listing_read(tool, is_users ? COLUMBA_CATALOG_USERS : COLUMBA_CATALOG_CONVERSATIONS,
                      listing)) {
        return TOOL_FAILED;
    }
    listing_sort(listing);
    listing_print(tool, listing);
    return TOOL_DONE;
}

enum tool_exit list_command(struct tool *tool, int argc, const char **argv)
{
    char *after = NULL;
    char *limit = NULL;
    const struct poptOption table[] = {
        {"limit", 0, POPT_ARG_STRING, &limit, 0, "print at most N names (default: all)", "N"},
        {"after", 0, POPT_ARG_STRING, &after, 0, "start after this name", "NAME"},
        POPT_TABLEEND,
    };
    struct listing listing = {.limit = UINT64_MAX};
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        listing.after = after == NULL ? "" : after;
        result = run(tool, limit, &listing);
    }
    for (size_t i = 0; i < listing.count; i++) {
        free(listing.names[i]);
    }
    free(listing.names);
    free(after);
    free(limit);
    return result;
}
