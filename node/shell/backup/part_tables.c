#include "node/shell/backup/part_tables.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/list.h"
#include "base/s3_address.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"
#include "node/store/files/store_files.h"

static void io_fail(struct part_tables *tables, const char *path)
{
    tables->error = errno == ENOMEM ? ERR_NO_MEMORY : ERR_IO;
    tables->is_damaged = errno == ENOENT || errno == EIO;
    (void)snprintf(tables->text, sizeof tables->text, "cannot read %.300s: %.190s", path,
                   destination_problem(&tables->reader->s3));
}

static bool size_check(struct part_tables *tables, const struct read_file *file)
{
    struct stored_file stored;
    if (!destination_stat(&tables->reader->s3, file->path, &stored)) {
        io_fail(tables, file->path);
        return false;
    }
    if (stored.bytes != file->bytes) {
        tables->error = ERR_CORRUPT;
        tables->is_damaged = true;
        (void)snprintf(tables->text, sizeof tables->text, "%.400s was altered after it was written",
                       file->path);
        return false;
    }
    return true;
}

static bool header_read(struct part_tables *tables, struct part_table *table)
{
    char path[PATH_MAX];
    uint8_t begin[FILE_HEADER_BYTES + 1];
    const size_t size = MIN(sizeof begin, table->bytes);
    const struct read_file file = {table->id, path, table->bytes, !path_is_s3(tables->folder)};
    path_print(path, "%s/files/%s", tables->folder, table->hash);
    if (!size_check(tables, &file)) {
        return false;
    }
    if (!read_ahead_get(tables->reader, &file, 0, size, begin)) {
        io_fail(tables, path);
        return false;
    }
    const struct file_header header = file_header_decode(slice_of(begin, size));
    const enum columba_error error =
        file_cipher_init(&table->cipher, tables->keys, header, path, tables->text);
    if (error != COLUMBA_OK) {
        tables->error = error;
        tables->is_damaged = error == ERR_CORRUPT;
    }
    return error == COLUMBA_OK;
}

static bool table_open(struct external_tables *external, size_t index, uint64_t *out_bytes)
{
    COLUMBA_ASSERT(index < external->count);
    struct part_tables *tables = container_of(external, struct part_tables, external);
    struct part_table *table = &tables->all[index];
    pthread_mutex_lock(&tables->reader->mutex);
    if (!table->is_open) {
        tables->reader->last_id++;
        table->id = tables->reader->last_id;
        table->is_open = header_read(tables, table);
    }
    const bool is_open = table->is_open;
    pthread_mutex_unlock(&tables->reader->mutex);
    if (is_open) {
        *out_bytes = file_content_bytes(&table->cipher.header, table->bytes);
    }
    return is_open;
}

static bool table_read(struct external_tables *external, size_t index, uint64_t offset, size_t size,
                       uint8_t *out_bytes)
{
    char path[PATH_MAX];
    struct part_tables *tables = container_of(external, struct part_tables, external);
    const struct part_table *table = &tables->all[index];
    COLUMBA_ASSERT(table->is_open);
    const struct read_file file = {table->id, path, table->bytes, !path_is_s3(tables->folder)};
    path_print(path, "%s/files/%s", tables->folder, table->hash);
    pthread_mutex_lock(&tables->reader->mutex);
    tables->last_read = index;
    const bool is_read = read_ahead_get(
        tables->reader, &file, file_cipher_offset(&table->cipher) + offset, size, out_bytes);
    if (is_read) {
        file_cipher_decrypt(&table->cipher, offset, slice_of(out_bytes, size), out_bytes);
    } else {
        io_fail(tables, path);
    }
    pthread_mutex_unlock(&tables->reader->mutex);
    return is_read;
}

static int name_compare(const void *a, const void *b)
{
    const struct part_table *left = a;
    const struct part_table *right = b;
    return strcmp(json_string_value(left->name), json_string_value(right->name));
}

bool part_tables_init(struct part_tables *tables, const json_t *files)
{
    struct external_tables *external = &tables->external;
    *external = (struct external_tables){.open = table_open, .read = table_read};
    external->names = calloc(json_array_size(files) + 1, sizeof *external->names);
    tables->all = calloc(json_array_size(files) + 1, sizeof *tables->all);
    if (external->names == NULL || tables->all == NULL) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        json_t *name = json_object_get(file, "name");
        if (store_file_is_table(json_string_value(name))) {
            struct part_table *table = &tables->all[external->count];
            table->name = json_incref(name);
            table->bytes = manifest_number(file, "bytes");
            memcpy(table->hash, json_string_value(json_object_get(file, "hash")),
                   sizeof table->hash);
            external->count++;
        }
    }
    qsort(tables->all, external->count, sizeof *tables->all, name_compare);
    for (size_t i = 0; i < external->count; i++) {
        external->names[i] = json_string_value(tables->all[i].name);
    }
    return true;
}

void part_tables_clear(struct part_tables *tables)
{
    for (size_t i = 0; i < tables->external.count; i++) {
        json_decref(tables->all[i].name);
    }
    free(tables->external.names);
    free(tables->all);
    *tables = (struct part_tables){0};
}
