/* Values that all applications read, and change by compare-and-set. */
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

struct columba_future *app_value_read(struct app *app, uint32_t place)
{
    char name[NAME_BYTES];
    name_of(place, name);
    begin(app, place);
    return columba_cas_read(app->client, name, NULL);
}

static struct columba_future *change(struct app *app, uint32_t place)
{
    char name[NAME_BYTES];
    name_of(place, name);
    begin(app, place);
    /* No two changes give the same. */
    app->value.given = ++app->number * CROWD_APPS + (uint32_t)app->place;
    app->value.expected = app->revisions[place];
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
    const uint32_t place = (uint32_t)random_below(&app->random, CROWD_VALUES);
    return random_chance(&app->random, READS_PERMILLE) ? app_value_read(app, place)
                                                       : change(app, place);
}

void app_value_note(struct app *app, struct record *record, const struct columba_future *future)
{
    const struct columba_cas_value *answer = columba_future_cas(future);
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
