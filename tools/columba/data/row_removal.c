#include "tools/columba/data/row_removal.h"

#include <string.h>

#define RULE_BIT(rule) (1u << (unsigned)(rule))

/* The rules of the row's columns with this name. */
static unsigned rules_of(const struct columba_row *row, const char *name)
{
    unsigned rules = 0;
    for (size_t i = 0; i < row->column_count; i++) {
        if (strcmp(row->columns[i].name, name) == 0) {
            rules |= RULE_BIT(row->columns[i].rule);
        }
    }
    return rules;
}

static bool name_check(struct tool *tool, const struct columba_row *row, const char *name,
                       bool warns)
{
    const unsigned rules = rules_of(row, name);
    if (rules == 0 && warns) {
        tool_warn(tool, "the row has no column %s", name);
    }
    if (rules == 0 || (rules & RULE_BIT(COLUMBA_RULE_LAST)) != 0) {
        return true;
    }
    if ((rules & RULE_BIT(COLUMBA_RULE_SET)) != 0) {
        tool_say(tool, "nothing was deleted: %s is a set; name its elements with --set %s=ELEMENT",
                 name, name);
    } else {
        tool_say(tool,
                 "nothing was deleted: %s is a --first or --greatest column, which goes only with "
                 "the whole row",
                 name);
    }
    return false;
}

static bool row_check(struct tool *tool, const struct columba_row *row,
                      const struct columba_row_write *removal, bool warns)
{
    for (size_t i = 0; i < removal->column_count; i++) {
        const struct columba_row_column *column = &removal->columns[i];
        if (column->rule == COLUMBA_RULE_LAST && !name_check(tool, row, column->name, warns)) {
            return false;
        }
    }
    if (removal->column_count == 0 && row->column_count == 0 && warns) {
        tool_warn(tool, "there is no such row");
    }
    return true;
}

bool row_removal_check(struct tool *tool, const struct columba_row_write *removal, bool warns)
{
    if (removal->for_good) {
        return true;
    }
    const struct columba_row_read read = {.table = removal->table,
                                          .partition = removal->partition,
                                          .partition_bytes = removal->partition_bytes,
                                          .row = removal->row,
                                          .row_bytes = removal->row_bytes};
    struct columba_future *future = columba_row_get(tool->client, &read, NULL);
    bool passes = true;
    if (columba_future_wait(future) == COLUMBA_ERROR_OK) {
        const struct columba_row_page *page = columba_future_rows(future);
        const struct columba_row none = {.column_count = 0};
        passes = row_check(tool, page->row_count > 0 ? &page->rows[0] : &none, removal, warns);
    }
    columba_future_destroy(future);
    return passes;
}
