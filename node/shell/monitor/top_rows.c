#include "node/shell/monitor/top_rows.h"

#include <sodium.h>

#include "base/name.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "proto/tables/table_name.h"

/* Of a key that is shown in hexadecimal. */
#define KEY_SHOWN_BYTES 64U

struct row_subject {
    struct id partition; /* zero: the request is not about rows */
    struct slice name;
};

static struct row_subject subject_of(const struct message *message)
{
    switch (message->type) {
    case MESSAGE_WIDE_WRITE:
        return (struct row_subject){message->wide_write.partition, message->wide_write.name};
    case MESSAGE_WIDE_READ:
        return (struct row_subject){message->wide_read.partition, message->wide_read.name};
    case MESSAGE_WIDE_CLEAR:
        return (struct row_subject){message->wide_clear.partition, message->wide_clear.name};
    case MESSAGE_WIDE_CHANGE:
        return (struct row_subject){message->wide_change.partition, message->wide_change.name};
    default:
        return (struct row_subject){.name = slice_of(NULL, 0)};
    }
}

/* "TABLE KEY". A report has only the id of a partition whose name is too long. */
static void partition_name_put(struct names *names, const struct id *partition,
                               const struct partition_name *name)
{
    char hex[2 * KEY_SHOWN_BYTES + 1];
    uint8_t buffer[NAME_MAX_BYTES];
    struct writer text = writer_of(buffer, sizeof(buffer));
    writer_bytes(&text, name->table);
    writer_u8(&text, ' ');
    if (name_problem(name->key) == NULL) {
        writer_bytes(&text, name->key);
    } else if (name->key.size <= KEY_SHOWN_BYTES) {
        sodium_bin2hex(hex, sizeof(hex), name->key.data, name->key.size);
        writer_bytes(&text, slice_of_text("0x"));
        writer_bytes(&text, slice_of_text(hex));
    } else {
        return;
    }
    if (!text.failed) {
        names_put(names, partition, writer_done(&text));
    }
}

void top_rows_add(struct top_rows *top, struct names *names, const struct message *message,
                  double weight, double bytes)
{
    const struct row_subject subject = subject_of(message);
    struct partition_name name;
    if (id_is_zero(&subject.partition)) {
        return;
    }
    hot_keys_add(&top->partitions, &subject.partition, weight, bytes);
    if (partition_name_is_of(subject.name, &subject.partition) &&
        partition_name_split(subject.name, &name)) {
        const struct id table = id_of_name_beside(&subject.partition, ID_WIDE, name.table);
        hot_keys_add(&top->tables, &table, weight, bytes);
        partition_name_put(names, &subject.partition, &name);
        names_put(names, &table, name.table);
    }
}

void top_rows_keyspaces_add(const struct node *node, json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *text = json_string_value(json_object_get(row, "id"));
        struct id id;
        if (text == NULL || !id_from_text(text, &id)) {
            continue;
        }
        const struct topology_keyspace *keyspace =
            topology_keyspace_by_number(node->topology, id_keyspace(&id));
        json_object_set_new(row, "keyspace",
                            keyspace == NULL ? json_null() : report_text(keyspace->name));
        json_object_set_new(row, "is_default_keyspace",
                            json_boolean(keyspace == node->topology->keyspaces));
    }
}
