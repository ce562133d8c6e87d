#include "proto/report.h"

#include "proto/sharing.h"

#define REPORT_FORMAT 1U
/* The format, the message's id and eight lengths. */
#define ENVELOPE_BYTES 64U

_Static_assert(sizeof(struct report_key) == 4 * ID_BYTES + 2, "a key is stored as it is");
_Static_assert(sizeof(struct report_filed) == 2 * ID_BYTES + 1, "and so is an element");

static struct id partition_named(struct slice name, uint16_t keyspace)
{
    struct id partition = sharing_id(ID_WIDE, name);
    id_keyspace_set(&partition, keyspace);
    return partition;
}

struct id report_partition(uint16_t keyspace)
{
    static const char name[] = REPORT_TABLE "\0" REPORT_PARTITION;
    return partition_named(slice_of(name, sizeof(name) - 1), keyspace);
}

struct id report_index_partition(uint16_t keyspace)
{
    static const char name[] = REPORT_TABLE "\0" REPORT_INDEX_PARTITION;
    return partition_named(slice_of(name, sizeof(name) - 1), keyspace);
}

static bool key_decode(struct id (*partition_of)(uint16_t), const struct id *partition,
                       struct slice key, struct report_key *out_key)
{
    if (key.size != sizeof(*out_key)) {
        return false;
    }
    const struct id expected = partition_of(id_keyspace(partition));
    if (!id_equal(partition, &expected)) {
        return false;
    }
    memcpy(out_key, key.data, key.size);
    return true;
}

bool report_key_decode(const struct id *partition, struct slice key, struct report_key *out_key)
{
    return key_decode(report_partition, partition, key, out_key);
}

bool report_index_key_decode(const struct id *partition, struct slice key,
                             struct report_key *out_key)
{
    return key_decode(report_index_partition, partition, key, out_key);
}

size_t report_size(const struct stored_report *report)
{
    return ENVELOPE_BYTES + report->reporter.size + report->user.size + report->conversation.size +
           report->reason.size + report->text.size + report->content.size + report->edited.size +
           report->evidence.size;
}

void report_encode(const struct stored_report *report, struct writer *writer)
{
    writer_u8(writer, REPORT_FORMAT);
    writer_id(writer, &report->message);
    writer_sized(writer, report->reporter);
    writer_sized(writer, report->user);
    writer_sized(writer, report->conversation);
    writer_sized(writer, report->reason);
    writer_sized(writer, report->text);
    writer_sized(writer, report->content);
    writer_sized(writer, report->edited);
    writer_sized(writer, report->evidence);
}

bool report_head_decode(struct reader *reader, struct stored_report *out_report)
{
    const uint8_t format = reader_u8(reader);
    struct stored_report report = {.message = reader_id(reader)};
    report.reporter = reader_sized(reader);
    report.user = reader_sized(reader);
    report.conversation = reader_sized(reader);
    report.reason = reader_sized(reader);
    if (reader->failed || format != REPORT_FORMAT) {
        return false;
    }
    *out_report = report;
    return true;
}

bool report_decode(struct slice bytes, struct stored_report *out_report)
{
    struct reader reader = reader_of(bytes);
    struct stored_report report;
    if (!report_head_decode(&reader, &report)) {
        return false;
    }
    report.text = reader_sized(&reader);
    report.content = reader_sized(&reader);
    report.edited = reader_sized(&reader);
    report.evidence = reader_sized(&reader);
    if (!reader_is_done(&reader)) {
        return false;
    }
    *out_report = report;
    return true;
}
