/* The output of `columbactl metrics`, `top` and `console`. */
#include <stdio.h>

#include "tools/columbactl/columbactl_tables.h"
#include "proto/metrics.h"

void show_metrics(const json_t *answer)
{
    metrics_write(stdout, answer);
}

/* The name is last, so that its length and script cannot disturb the columns. */
static void top_list_show(const char *heading, const json_t *rows)
{
    printf("%10s  %5s  %11s  %s\n", "Requests/s", "Share", "Received/s", heading);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char bytes[SHOW_BYTES];
        show_bytes(json_object_get(row, "bytes_per_s"), bytes);
        printf("%10.1f  %4.0f%%  %11s  %s", json_number_value(json_object_get(row, "per_s")),
               100 * json_number_value(json_object_get(row, "share")), bytes,
               show_text(row, json_is_string(json_object_get(row, "name")) ? "name" : "id"));
        if (json_is_string(json_object_get(row, "keyspace")) &&
            !json_is_true(json_object_get(row, "is_default_keyspace"))) {
            printf(" (keyspace %s)", show_text(row, "keyspace"));
        }
        putchar('\n');
    }
    if (json_array_size(rows) == 0) {
        puts("(no recent requests)");
    }
}

void show_top(const json_t *answer)
{
    const json_t *missing = json_object_get(answer, "missing");
    top_list_show("Conversation", json_object_get(answer, "conversations"));
    putchar('\n');
    top_list_show("User", json_object_get(answer, "users"));
    if (json_array_size(json_object_get(answer, "partitions")) > 0) {
        putchar('\n');
        top_list_show("Table", json_object_get(answer, "tables"));
        putchar('\n');
        top_list_show("Table and partition", json_object_get(answer, "partitions"));
    }
    if (json_array_size(missing) > 0) {
        show_names("\nNo report from: ", missing);
        putchar('\n');
    }
}

void show_console(const json_t *answer)
{
    puts(show_text(answer, "url"));
}
