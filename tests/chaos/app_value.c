/* Values that all applications read, and change by compare-and-set. Every other one is a row, in
 * which they count the revisions themselves. */
#include "tests/chaos/app.h"

#include <string.h>

#define NAME_BYTES 16u
#define READS_PERMILLE 400u

static void name_of(uint32_t place, char *out_name)
{
    snprintf(out_name, NAME_BYTES, "value%u", place);
}

static void begin(struct app *app, uint32_t place)
{
    app->asked = RECORD_VALUE;
    app->about = (struct app_message){0};
    app->value = (struct record_value){.place = place};
}

static bool is_row(uint32_t place)
{
    return place % 2 == 1;
}

static struct columba_future *row_read(struct app *app, const char *name)
{
    const struct columba_row_read read = {.table = "values",
                                          .partition = name,
                                          .partition_bytes = strlen(name),
                                          .row = "it",
                                          .row_bytes = 2,
                                          .is_serial = true};
    return columba_row_get(app->client, &read, NULL);
}

static struct columba_future *row_change(struct app *app, const char *name)
{
    const uint64_t next = app->value.expected + 1;
    const struct columba_row_column expected = {
        .name = "revision", .value = &app->value.expected, .value_bytes = sizeof next};
    const struct columba_row_column columns[] = {
        {.name = "revision", .value = &next, .value_bytes = sizeof next},
        {.name = "value", .value = &app->value.given, .value_bytes = sizeof app->value.given}};
    const struct columba_row_write write = {.table = "values",
                                            .partition = name,
                                            .partition_bytes = strlen(name),
                                            .row = "it",
                                            .row_bytes = 2,
                                            .columns = columns,
                                            .column_count = 2};
    const struct columba_row_condition is_new = {.presence = COLUMBA_ROW_ABSENT};
    const struct columba_row_condition is_as_expected = {.has = &expected, .has_count = 1};
    return columba_row_put_if(app->client, &write, next == 1 ? &is_new : &is_as_expected, NULL);
}

/* As a register's. */
static struct columba_cas_value row_value(const struct columba_row_page *page)
{
    struct columba_cas_value value = {.was_changed = page->was_changed};
    if (page->row_count == 1 && page->rows[0].column_count == 2) {
        const struct columba_row_column *columns = page->rows[0].columns;
        memcpy(&value.revision, columns[0].value, sizeof value.revision);
        value.value = columns[1].value;
        value.value_bytes = columns[1].value_bytes;
    }
    return value;
}

struct columba_future *app_value_read(struct app *app, uint32_t place)
{
    char name[NAME_BYTES];
    name_of(place, name);
    begin(app, place);
    return is_row(place) ? row_read(app, name) : columba_cas_read(app->client, name, NULL);
}

static struct columba_future *change(struct app *app, uint32_t place)
{
    char name[NAME_BYTES];
    name_of(place, name);
    begin(app, place);
    /* No two changes give the same. */
    app->value.given = ++app->number * CROWD_APPS + (uint32_t)app->place;
    app->value.expected = app->revisions[place];
    if (is_row(place)) {
        return row_change(app, name);
    }
    return columba_cas(app->client,
                       &(struct columba_cas_change){.name = name,
                                                    .revision = app->value.expected,
                                                    .value = &app->value.given,
                                                    .value_bytes = sizeof app->value.given},
                       NULL);
}

struct columba_future *app_value_ask(struct app *app)
{
    if (app->is_outdone) {
        return change(app, app->value.place);
    }
    const uint32_t place = (uint32_t)random_under(&app->random, CROWD_VALUES);
    return random_chance(&app->random, READS_PERMILLE) ? app_value_read(app, place)
                                                       : change(app, place);
}

void app_value_note(struct app *app, struct record *record, const struct columba_future *future)
{
    const struct columba_row_page *page = columba_future_rows(future);
    const struct columba_cas_value row = page ? row_value(page) : (struct columba_cas_value){0};
    const struct columba_cas_value *answer = page ? &row : columba_future_cas(future);
    record->value = app->value;
    app->is_outdone = answer && app->value.given != 0 && !answer->was_changed;
    if (!answer) {
        return;
    }
    record->value.revision = app->revisions[app->value.place] = answer->revision;
    record->value.was_changed = answer->was_changed;
    if (answer->value_bytes == sizeof record->value.found) {
        memcpy(&record->value.found, answer->value, answer->value_bytes);
    }
}
