#include "client/files/pieces.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"

_Static_assert(COLUMBA_FILE_CHUNK_BYTES == CHUNK_BYTES, "a write is a chunk");

static void job_left(struct columba_future *future)
{
    file_job_stop(future);
    file_job_clear(future->state);
}

void *piece_job_begin(struct columba_future *future, size_t size,
                      const struct columba_bucket *bucket, const struct columba_call *call)
{
    COLUMBA_ASSERT(size >= sizeof(struct piece_job));
    struct piece_job *work = call_allocate(future, 1, size);
    if (work == NULL) {
        return NULL;
    }
    memset(work, 0, size);
    const char *problem =
        file_job_init(&work->job, future->client, call != NULL ? call->timeout_ms : 0, bucket);
    file_job_start(&work->job, future);
    future->left = job_left;
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
    }
    return problem == NULL ? work : NULL;
}

bool piece_is_object(const struct attachment *file)
{
    return file->about.place != COLUMBA_ATTACHMENT_NODES;
}

uint32_t piece_chunks(const struct attachment *file)
{
    return piece_is_object(file) ? OBJECT_CHUNKS : 1;
}

size_t chunk_plain_bytes(const struct attachment *file, uint32_t chunk)
{
    COLUMBA_ASSERT(chunk < attachment_chunks(file->about.bytes));
    const uint64_t rest = file->about.bytes - (uint64_t)chunk * CHUNK_BYTES;
    return rest < CHUNK_BYTES ? (size_t)rest : CHUNK_BYTES;
}

static struct file_row row_of(const struct attachment *file, uint32_t chunk)
{
    return file_chunk_row(file->owner, &file->id, chunk - chunk % piece_chunks(file));
}

/* `column` NULL: all. */
static struct columba_future *row_get(struct columba_client *client, const struct attachment *file,
                                      uint32_t chunk, const char *column,
                                      const struct columba_call *call)
{
    const struct file_row row = row_of(file, chunk);
    const struct columba_row_read read = {.table = row.table,
                                          .partition = row.partition,
                                          .partition_bytes = row.partition_bytes,
                                          .row = row.key,
                                          .row_bytes = row.key_bytes,
                                          .columns = column != NULL ? &column : NULL,
                                          .column_count = column != NULL};
    return columba_row_get(client, &read, call);
}

struct columba_future *piece_row_get(struct columba_client *client, const struct attachment *file,
                                     uint32_t chunk, const struct columba_call *call)
{
    return row_get(client, file, chunk, NULL, call);
}

struct columba_future *piece_nonce_get(struct columba_client *client, const struct attachment *file,
                                       uint32_t chunk, const struct columba_call *call)
{
    return row_get(client, file, chunk, "nonce", call);
}

struct slice piece_row_value(const struct columba_future *response, const char *name)
{
    const struct columba_row_page *page = columba_future_rows(response);
    return row_value(page->row_count > 0 ? &page->rows[0] : NULL, name);
}

struct columba_future *piece_row_put(struct columba_client *client, const struct attachment *file,
                                     const struct piece_write *piece,
                                     const struct columba_call *call)
{
    const struct columba_row_column columns[] = {
        {.name = "nonce",
         .value = piece->nonce,
         .value_bytes = NONCE_BYTES,
         .lifetime_s = piece->lifetime_s},
        {.name = "data",
         .value = piece->sealed.data,
         .value_bytes = piece->sealed.size,
         .lifetime_s = piece->lifetime_s},
    };
    const size_t first = piece->nonce == NULL ? 1 : 0;
    const size_t end = piece_is_object(file) ? 1 : 2;
    const struct file_row row = row_of(file, piece->chunk);
    const struct columba_row_write write = row_write_of(&row, columns + first, end - first);
    return columba_row_put(client, &write, call);
}

/* The name depends on the owner, so a URL with another owner names another object. */
void piece_object_await(struct piece_job *work, uint32_t chunk, struct object_request request,
                        file_step *next)
{
    const struct attachment *file = &work->entry.file;
    const struct file_id key = file_id_of(file);
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char digits[2 * sizeof(hash) + 1];
    COLUMBA_ASSERT(piece_is_object(file));
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)&key, sizeof(key), NULL, 0);
    sodium_bin2hex(digits, sizeof(digits), hash, sizeof(hash));
    snprintf(request.name, sizeof(request.name), "%s.%" PRIu32, digits, chunk / OBJECT_CHUNKS);
    work->job.object = request;
    file_job_await_object(&work->job, next);
}

/* ---- removal ---- */

bool pieces_are_removable(const struct piece_job *work)
{
    return !piece_is_object(&work->entry.file) || work->job.bucket.url[0] != '\0';
}

struct columba_future *pieces_close(const struct piece_job *work, const struct id *element,
                                    bool is_closing, const struct columba_call *call)
{
    const struct columba_row_column column = {.name = "closing",
                                              .rule = COLUMBA_RULE_SET,
                                              .value = element->bytes,
                                              .value_bytes = ID_BYTES,
                                              .lifetime_s = is_closing ? FILE_ROW_TTL_S : 0};
    const struct file_row row = file_closing_row(work->entry.file.owner, &work->entry.file.id);
    const struct columba_row_write write = row_write_of(&row, &column, 1);
    return (is_closing ? columba_row_put : columba_row_delete)(work->job.client, &write, call);
}

static void entry_remove(struct file_job *job)
{
    const struct piece_job *work = container_of(job, struct piece_job, job);
    file_job_await(job, row_delete(job, ledger_row_of(&work->entry)), work->on_removed);
}

static void references_remove(struct file_job *job)
{
    const struct piece_job *work = container_of(job, struct piece_job, job);
    const struct file_id key = file_id_of(&work->entry.file);
    file_job_await(job, references_clear(job, &key), entry_remove);
}

static void removal_continue(struct file_job *job);

/* By key, because removing a range would miss a write that has timed out and is yet to arrive. */
static void row_remove(struct file_job *job)
{
    const struct piece_job *work = container_of(job, struct piece_job, job);
    file_job_await(job, row_delete(job, row_of(&work->entry.file, work->removal_end)),
                   removal_continue);
}

static void removal_continue(struct file_job *job)
{
    struct piece_job *work = container_of(job, struct piece_job, job);
    const struct attachment *file = &work->entry.file;
    if (work->removal_end == 0 && piece_is_object(file)) {
        /* Its closing row stays: with no row, its URL would pass for a device's endpoint. */
        references_remove(job);
        return;
    }
    if (work->removal_end == 0) {
        file_job_await(job, row_delete(job, file_closing_row(file->owner, &file->id)),
                       references_remove);
        return;
    }
    const uint32_t last = work->removal_end - 1;
    work->removal_end = last - last % piece_chunks(file);
    if (piece_is_object(file)) {
        piece_object_await(work, last, (struct object_request){.method = HTTP_DELETE}, row_remove);
    } else {
        row_remove(job);
    }
}

void pieces_remove(struct piece_job *work, uint32_t chunks, file_step *next)
{
    work->removal_end = chunks;
    work->on_removed = next;
    removal_continue(&work->job);
}
