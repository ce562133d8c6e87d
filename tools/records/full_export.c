#include "tools/records/full_export.h"

#include <inttypes.h>

#include "cli/progress.h"
#include "cli/record_json.h"
#include "proto/record.h"
#include "tools/records/file_lines.h"

void record_counts_add(struct record_counts *counts, const struct columba_record *record)
{
    counts->records++;
    for (size_t i = 0; i < record->field_count; i++) {
        counts->conversations += record->type == COLUMBA_RECORD_CONVERSATION &&
                                 strcmp(record->fields[i].name, "name") == 0 &&
                                 record->fields[i].value_bytes > 0;
        counts->messages += strcmp(record->fields[i].name, "content") == 0;
    }
}

bool full_export_write(struct tool *tool, FILE *out, struct record_counts *counts)
{
    struct columba_records_read read = {.types = record_types_all()};
    struct columba_future *future = columba_scan(tool->client, &read, NULL);
    bool is_good = true;
    bool more = true;
    struct file_export files = {0};
    fprintf(out, "{\"" FULL_EXPORT_HEADER "\":%d}\n", FULL_EXPORT_FORMAT);
    while (is_good && more && tool_wait(tool, future, "reading the keyspace")) {
        const struct columba_record_page *page = columba_future_records(future);
        is_good = record_page_print(tool, out, page);
        for (size_t i = 0; i < page->count; i++) {
            const struct columba_record *record = &page->records[i];
            record_counts_add(counts, record);
            file_export_note_record(&files, record);
        }
        progress_set(counts->messages);
        more = page->more;
        read.position = page->position;
        struct columba_future *next = more ? columba_scan(tool->client, &read, NULL) : NULL;
        columba_future_destroy(future);
        future = next;
    }
    columba_future_destroy(future);
    is_good = is_good && !more && file_export_write(&files, tool, out);
    counts->records += files.lines;
    file_export_clear(&files);
    if (is_good) {
        fprintf(out, "{\"" FULL_EXPORT_TRAILER "\":%" PRIu64 "}\n", counts->records);
    }
    return is_good;
}
