#include "client/files/pieces.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/secure/device.h"

/* Just under 1 MiB, which bounds a transfer's memory. */
#define OBJECT_CHUNKS 16U

_Static_assert(COLUMBA_FILE_CHUNK_BYTES == CHUNK_BYTES, "a write is a chunk");

struct piece_key {
    uint8_t partition[COLUMBA_NAME_MAX_BYTES + 1 + ID_BYTES];
    uint8_t row[ID_BYTES + sizeof(uint32_t)];
};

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

/* The result points into `key`. */
static struct columba_row_write row_of(const struct attachment *file, uint32_t chunk,
                                       struct piece_key *key)
{
    const size_t partition_bytes =
        owned_make(slice_of_text(file->owner), slice_of(file->id.bytes, ID_BYTES), key->partition);
    memcpy(key->row, file->id.bytes, ID_BYTES);
    bytes_put_u32_be(key->row + ID_BYTES, chunk - chunk % piece_chunks(file));
    return (struct columba_row_write){.table = "mls files",
                                      .partition = key->partition,
                                      .partition_bytes = partition_bytes,
                                      .row = key->row,
                                      .row_bytes = sizeof(key->row)};
}

struct columba_future *piece_row_get(const struct piece_job *work, uint32_t chunk,
                                     const struct columba_call *call)
{
    struct piece_key key;
    const struct columba_row_write row = row_of(&work->entry.file, chunk, &key);
    const struct columba_row_read read = {.table = row.table,
                                          .partition = row.partition,
                                          .partition_bytes = row.partition_bytes,
                                          .row = row.row,
                                          .row_bytes = row.row_bytes};
    return columba_row_get(work->job.client, &read, call);
}

struct columba_future *piece_row_put(const struct piece_job *work, uint32_t chunk,
                                     const uint8_t nonce[NONCE_BYTES], struct slice sealed,
                                     const struct columba_call *call)
{
    const struct columba_row_column columns[] = {
        {.name = "nonce", .value = nonce, .value_bytes = NONCE_BYTES},
        {.name = "data", .value = sealed.data, .value_bytes = sealed.size},
    };
    struct piece_key key;
    struct columba_row_write write = row_of(&work->entry.file, chunk, &key);
    write.columns = columns;
    write.column_count = piece_is_object(&work->entry.file) ? 1 : 2;
    return columba_row_put(work->job.client, &write, call);
}

/* The name depends on the owner, so a URL with another owner names another object. */
void piece_object_await(struct piece_job *work, uint32_t chunk, struct object_request request,
                        file_step *next)
{
    const struct attachment *file = &work->entry.file;
    const struct ledger_range key = ledger_range_of(file->owner, &file->id);
    uint8_t hash[crypto_generichash_BYTES_MIN];
    char digits[2 * sizeof(hash) + 1];
    COLUMBA_ASSERT(piece_is_object(file));
    crypto_generichash(hash, sizeof(hash), key.prefix, key.prefix_bytes, NULL, 0);
    sodium_bin2hex(digits, sizeof(digits), hash, sizeof(hash));
    snprintf(request.name, sizeof(request.name), "%s.%" PRIu32, digits, chunk / OBJECT_CHUNKS);
    work->job.object = request;
    file_job_await_object(&work->job, next);
}

static void removal_continue(struct file_job *job);

/* By key, because removing a range would miss a write that has timed out and is yet to arrive. */
static void row_remove(struct file_job *job)
{
    const struct piece_job *work = container_of(job, struct piece_job, job);
    struct piece_key key;
    const struct columba_row_write row = row_of(&work->entry.file, work->removal_end, &key);
    file_job_await(job, columba_row_delete(job->client, &row, &job->service), removal_continue);
}

static void removal_continue(struct file_job *job)
{
    struct piece_job *work = container_of(job, struct piece_job, job);
    const struct attachment *file = &work->entry.file;
    if (work->removal_end == 0) {
        file_job_await(job, ledger_delete(job, file), work->on_removed);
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
