#include "tests/chaos/collect.h"

#include <string.h>

#include "tests/chaos/crew.h"

#define TIMEOUT_MS 30000u
/* After a node was made anew devices may be told everything once more. */
#define DEVICES_MS 120000u

static const struct columba_call at_all = {.consistency = COLUMBA_CONSISTENCY_ALL,
                                           .timeout_ms = TIMEOUT_MS};
static const struct columba_call at_quorum = {.timeout_ms = TIMEOUT_MS};

/* What the future has of an answer that is there; said if it has none. */
static bool is_answered(struct columba_future *future, const char *what, const char *of)
{
    if (columba_future_wait(future) == COLUMBA_ERROR_OK) {
        return true;
    }
    fprintf(stderr, "columba-chaos: %s of %s in the end: %s\n", what, of,
            columba_future_error(future)->text);
    return false;
}

/* All of the end is at one time: when it was written. */
static bool write_now(struct app_notes *notes)
{
    notes->record.begin_ms = notes->record.end_ms = app_now_ms();
    return record_write(&notes->record, notes->history);
}

static bool collect_conversation(struct app *app, const char *name)
{
    struct record *record = &app->notes->record;
    struct columba_id before;
    bool more = true;
    for (bool is_first = true; more; is_first = false) {
        struct columba_future *read =
            columba_history(app->client,
                            &(struct columba_history_read){.conversation = name,
                                                           .before = is_first ? NULL : &before,
                                                           .limit = COLUMBA_PAGE_MAX_ROWS},
                            &at_all);
        bool is_read = is_answered(read, "the history", name);
        if (is_read) {
            const struct columba_history_page *page = columba_future_history(read);
            record_begin(record, RECORD_KEPT);
            record_set(record->conversation, sizeof record->conversation, name);
            app_note_rows(record, page);
            before = page->next;
            more = page->more;
        }
        columba_future_destroy(read);
        if (!is_read || !write_now(app->notes)) {
            return false;
        }
    }
    return true;
}

static bool collect_marks(struct app *app, const char *name)
{
    struct record *record = &app->notes->record;
    struct columba_future *read = columba_members(
        app->client, &(struct columba_members_read){.conversation = name}, &at_quorum);
    bool is_read = is_answered(read, "the members", name);
    if (is_read) {
        record_begin(record, RECORD_MARKS);
        record_set(record->conversation, sizeof record->conversation, name);
        app_note_marks(record, columba_future_members(read));
        is_read = write_now(app->notes);
    }
    columba_future_destroy(read);
    return is_read;
}

static bool collect_inbox(struct app *app)
{
    struct record *record = &app->notes->record;
    struct columba_future *read =
        columba_inbox(app->client, &(struct columba_inbox_read){.user = app->user}, &at_quorum);
    bool is_read = is_answered(read, "the inbox", app->user);
    if (is_read) {
        record_begin(record, RECORD_COUNT);
        record_set(record->user, sizeof record->user, app->user);
        app_note_inbox(record, columba_future_inbox(read));
        is_read = write_now(app->notes);
    }
    columba_future_destroy(read);
    return is_read;
}

static bool collect_conversations(struct app *app)
{
    for (size_t i = 0; i < CROWD_CONVERSATIONS; i++) {
        const char *name = crowd_conversations[i].name;
        if (!collect_conversation(app, name) || !collect_marks(app, name)) {
            return false;
        }
    }
    return true;
}

static bool collect_values(struct app *app)
{
    bool is_read = true;
    for (uint32_t i = 0; i < CROWD_VALUES && is_read; i++) {
        app->asked_ms = app_now_ms();
        struct columba_future *read = app_value_read(app, i);
        is_read = is_answered(read, "a value", "all");
        app_note(app, read);
        columba_future_destroy(read);
    }
    return is_read;
}

static bool collect_inboxes(struct crew *crew)
{
    for (size_t i = 0; i < CROWD_APPS; i += CROWD_DEVICES) {
        if (!collect_inbox(&crew->apps[i])) {
            return false;
        }
    }
    return true;
}

bool collect_run(const char *contacts, FILE *history)
{
    static struct crew crew;
    bool is_good = crew_open(&crew, contacts, 0, history);
    for (size_t i = 0; i < crew.count; i++) {
        crew.apps[i].session_number = UINT32_MAX / 2; /* behind those of the work */
    }
    is_good = is_good && collect_conversations(&crew.apps[0]) && collect_inboxes(&crew) &&
              collect_values(&crew.apps[0]) && crew_catch_up(&crew, DEVICES_MS);
    crew_close(&crew);
    record_begin(&crew.notes.record, RECORD_END);
    return is_good && write_now(&crew.notes);
}
