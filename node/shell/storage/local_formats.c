#include "node/shell/storage/local_formats.h"

#include <stdio.h>

#include "node/core/state.h"

static const struct local_format {
    const char *name;
    uint8_t table;
    uint8_t format;
} local_formats[] = {
    {"outbox", LOCAL_OUTBOX, OUTBOX_ROW_FORMAT},
    {"pending user log events", LOCAL_ARRIVAL, USER_LOG_FORMAT},
    {"hint totals", LOCAL_HINTED, HINTED_ROW_FORMAT},
    {"tasks", LOCAL_TASK, TASK_ROW_FORMAT},
};

struct search {
    uint8_t known;
    uint8_t found;
};

static bool row_visit(void *context, struct slice key, struct slice row)
{
    struct search *search = context;
    (void)key;
    search->found = row.size > 0 ? row.data[0] : 0;
    return search->found == search->known;
}

enum columba_error local_formats_check(struct engine *engine, char *out_text, size_t size)
{
    for (size_t i = 0; i < sizeof local_formats / sizeof *local_formats; i++) {
        const struct local_format *local = &local_formats[i];
        const uint8_t end = local->table + 1u;
        struct search search = {.known = local->format, .found = local->format};
        const struct engine_scan scan = {.space = SPACE_LOCAL,
                                         .tier = TIER_ALL,
                                         .begin = slice_of(&local->table, 1),
                                         .end = slice_of(&end, 1),
                                         .visit = row_visit,
                                         .context = &search,
                                         .is_read_once = true};
        (void)engine->table->scan(engine, &scan);
        if (search.found != search.known) {
            snprintf(out_text, size,
                     "the store's table of %s has a row in format %u, but columba " COLUMBA_VERSION
                     " reads format %u: start the release that wrote it",
                     local->name, search.found, search.known);
            return ERR_NEWER_FORMAT;
        }
    }
    return COLUMBA_OK;
}
