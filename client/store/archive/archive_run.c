#include "client/store/archive/archive_run.h"

#include "client/secure/job.h"

void run_round_clear(struct archive *archive)
{
    mls_buffer_clear(&archive->run.round.box);
    mls_buffer_clear(&archive->run.round.packages);
    sodium_memzero(&archive->run.round, sizeof(archive->run.round));
}

void run_drop(struct archive *archive)
{
    for (size_t i = 0; i < archive->run.asking_count; i++) {
        columba_future_destroy(archive->run.asking[i]);
    }
    run_round_clear(archive);
    sodium_memzero(&archive->run, sizeof(archive->run));
    arena_clear(&archive->arena);
}

static void run_end(struct archive *archive, const struct columba_error_info *error)
{
    struct columba_future *future = archive->run.future;
    const struct columba_error_info outcome = *error;
    if (!archive->run.is_quiet) {
        archive->error = outcome;
        store_changed(archive->store);
    }
    run_drop(archive);
    if (future != NULL) {
        future->left = NULL;
        future->error = outcome;
        future_done(future);
    }
}

void run_fail(struct archive *archive, enum columba_error code, const char *text)
{
    struct columba_error_info error;
    error_fill(&error, code, "%s", text);
    run_end(archive, &error);
}

void run_done(struct archive *archive)
{
    run_end(archive, &(struct columba_error_info){.code = COLUMBA_ERROR_OK});
}

void run_next(struct archive *archive)
{
    (*archive->run.steps++)(archive);
}

void run_resume(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    run_next(archive);
}

/* Of handover_take: nothing is there, nothing from a listed device, or this one is not listed. */
static bool is_absence(enum columba_error_code code)
{
    return code == COLUMBA_ERROR_NOT_FOUND || code == COLUMBA_ERROR_WRONG_KEY ||
           code == COLUMBA_ERROR_NOT_ALLOWED;
}

static void answered(struct columba_future *answer, void *user)
{
    struct archive *archive = user;
    struct run *run = &archive->run;
    for (size_t i = 0; i < run->asking_count; i++) {
        if (run->asking[i] == answer) {
            run->asking[i] = run->asking[--run->asking_count];
        }
    }
    /* A message that fits into no row must not hold up those behind it. */
    bool is_skipped = answer->error.code == COLUMBA_ERROR_TOO_LARGE && run->saved > 0;
    run->too_large += is_skipped;
    is_skipped |= run->round.survives_error;
    run->round.survives_error = false;
    is_skipped |= run->expects_absence && is_absence(answer->error.code);
    run->expects_absence = false;
    if (answer->client == NULL) {
        /* The client was destroyed, and all futures have ended. */
    } else if (answer->error.code != COLUMBA_ERROR_OK && !is_skipped) {
        run_end(archive, &answer->error);
    } else if (run->asking_count == 0) {
        run->heard(archive, answer);
    }
    columba_future_destroy(answer);
}

bool run_ask(struct archive *archive, struct columba_future *question, archive_heard heard)
{
    if (question == NULL) {
        run_fail(archive, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return false;
    }
    archive->run.asking[archive->run.asking_count++] = question;
    archive->run.heard = heard;
    columba_future_set_callback(question, answered, archive);
    return true;
}

struct database *run_file_begin(struct archive *archive, enum database_use use)
{
    database_begin(&archive->store->database, use);
    return &archive->store->database;
}

bool run_file_end(struct archive *archive)
{
    struct database *database = &archive->store->database;
    if (database_end(database) != COLUMBA_OK) {
        run_fail(archive, database->error, database->text);
        return false;
    }
    return true;
}

bool run_origin_read(struct archive *archive)
{
    struct device *device = archive->store->secure->device;
    const enum columba_error error = escrow_origin_read(device, &archive->run.origin);
    if (error != COLUMBA_OK) {
        run_fail(archive, error, device->database.text);
    }
    return error == COLUMBA_OK;
}

/* ---- rows ---- */

struct columba_row_range run_range(struct archive *archive, const char *table)
{
    const struct id id = archive->run.keys.shared.escrow.partition;
    size_t size = strlen(archive->store->user) + 1;
    memcpy(archive->run.partition, archive->store->user, size);
    memcpy(archive->run.partition + size, id.bytes, ID_BYTES);
    return (struct columba_row_range){
        .table = table, .partition = archive->run.partition, .partition_bytes = size + ID_BYTES};
}

struct columba_row_write run_write(struct archive *archive, const char *table, struct slice row)
{
    const struct columba_row_range range = run_range(archive, table);
    return (struct columba_row_write){.table = table,
                                      .partition = range.partition,
                                      .partition_bytes = range.partition_bytes,
                                      .row = row.data,
                                      .row_bytes = row.size};
}

/* A long text and its edit are more than one column takes. */
struct columba_future *run_put(struct archive *archive, const char *table, struct slice row,
                               struct slice value, uint32_t lifetime_s)
{
    size_t first =
        value.size < COLUMBA_ROW_VALUE_MAX_BYTES ? value.size : COLUMBA_ROW_VALUE_MAX_BYTES;
    const struct columba_row_column columns[] = {{.name = "1",
                                                  .value = first > 0 ? value.data : NULL,
                                                  .value_bytes = first,
                                                  .lifetime_s = lifetime_s},
                                                 {.name = "2",
                                                  .value = value.data + first,
                                                  .value_bytes = value.size - first,
                                                  .lifetime_s = lifetime_s}};
    struct columba_row_write write = run_write(archive, table, row);
    write.columns = columns;
    write.column_count = first < value.size ? 2 : 1;
    write.replaces = true;
    return columba_row_put(archive->store->client, &write, &archive->run.call);
}
