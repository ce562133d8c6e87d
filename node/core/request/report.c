/*
 * REPORT: a member reports a message or a user. Former members may too, or an admin could prevent a
 * report by removing the victim.
 *
 *   reporter's member row read -> message read and copied -> rate limited -> rows written
 *
 * The coordinator makes the report's id, so nobody can overwrite or backdate a report. A retry
 * after a lost response files a second one.
 */
#include <xxhash.h>

#include "base/assert.h"
#include "base/name.h"
#include "base/utf8.h"
#include "node/core/coordinator/crowd/crowd.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/members/throttle.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/report.h"
#include "proto/wide.h"

/* What a packed row has beside its chunk. */
#define ROW_ENVELOPE_BYTES 256U

/* Of an id's 42 free bits. The stamp's counter precedes them, so that a node's reports of one
 * millisecond keep their order. */
#define ID_RANDOM_BITS 26U

struct reporting {
    struct stored_report report;
    struct id conversation;
    struct id reporter;
    struct reader_times times;
};

/* False: no memory. */
static bool chunk_pack(struct op *op, const struct report_key *key, struct slice chunk,
                       uint64_t stamp, struct writer *packed)
{
    const struct wide_column column = {.kind = WIDE_LAST,
                                       .expires_ms = REPORT_TTL_MS,
                                       .name = slice_of_text(REPORT_COLUMN),
                                       .value = chunk};
    uint8_t *bytes = op_allocate(op, wide_column_size(&column));
    if (bytes == NULL) {
        return false;
    }
    struct writer columns = writer_of(bytes, wide_column_size(&column));
    wide_column_write(&columns, &column);
    const struct message_wide_write write = {.key = slice_of(key, sizeof(*key)),
                                             .columns = writer_done(&columns)};
    const struct slice row = wide_row_make(&write, stamp, &op->arena);
    if (row.size == 0) {
        return false;
    }
    packed_row_write(packed, &(struct packed_row){TABLE_WIDE, write.key, row});
    return true;
}

/* Empty: no memory. */
static struct slice rows_pack(struct core *core, struct op *op, const struct stored_report *report)
{
    const size_t size = report_size(report);
    const size_t packed_size = size + (size_t)REPORT_CHUNKS_MAX * ROW_ENVELOPE_BYTES;
    uint8_t *bytes = op_allocate(op, size + packed_size);
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer whole = writer_of(bytes, size);
    struct writer packed = writer_of(bytes + size, packed_size);
    report_encode(report, &whole);
    struct reader rest = reader_of(writer_done(&whole));
    const uint64_t stamp = hlc_next(&core->hlc, core->unix_ms);
    struct report_key key = {.chunk_count =
                                 (uint8_t)((reader_left(&rest) - 1) / REPORT_CHUNK_BYTES + 1),
                             .reporter = id_of_name(ID_USER, report->reporter),
                             .user = id_of_name(ID_USER, report->user),
                             .conversation = id_of_name(ID_CONVERSATION, report->conversation)};
    const uint64_t random = XXH3_64bits_withSeed(&stamp, sizeof(stamp), core->config.seed);
    const uint64_t free_bits = stamp << ID_RANDOM_BITS | random >> (64 - ID_RANDOM_BITS);
    key.report = message_id_make(hlc_unix_ms(stamp), free_bits, &key.reporter);
    COLUMBA_ASSERT(!whole.failed && key.chunk_count <= REPORT_CHUNKS_MAX);
    for (; key.chunk < key.chunk_count; key.chunk++) {
        const size_t left = reader_left(&rest);
        const size_t taken = left < REPORT_CHUNK_BYTES ? left : REPORT_CHUNK_BYTES;
        if (!chunk_pack(op, &key, reader_bytes(&rest, taken), stamp, &packed)) {
            return slice_of(NULL, 0);
        }
    }
    COLUMBA_ASSERT(!packed.failed);
    return writer_done(&packed);
}

static void report_write(struct core *core, struct op *op)
{
    const struct reporting *reporting = op->request;
    if (!throttle_lets_report(core, op, &reporting->reporter)) {
        return;
    }
    const struct message_write write = {.packed = rows_pack(core, op, &reporting->report)};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    const struct id id = report_partition(id_keyspace(&reporting->conversation));
    const struct partition partition = partition_of(&core->cluster, PARTITION_WIDE, &id);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &id), op_finish);
}

/* A sender can label readable text as end-to-end encrypted, and a plain client would show it. */
static struct slice unless_encrypted(struct slice bytes)
{
    struct content content;
    const bool is_plain = content_decode(bytes, &content) == COLUMBA_OK &&
                          (content.type != CONTENT_TYPE_END_TO_END || utf8_is_valid(content.body));
    return is_plain ? bytes : slice_of(NULL, 0);
}

/* `row` is all zero if the message is gone: its sender chooses when it expires, so the reporter's
 * word for who sent it must do. The report gets views that are valid within this step. */
static enum columba_error message_copy(const struct message_history_row *row,
                                       struct stored_report *report)
{
    struct content content;
    const bool has_content = content_decode(row->content, &content) == COLUMBA_OK;
    const struct slice sender = has_content ? content.sender : row->deleted_sender;
    if (report->user.size == 0) {
        report->user = sender;
    }
    if (report->user.size == 0 || slice_equal(row->deleted_sender, slice_of_text(ERASED_SENDER))) {
        return ERR_UNKNOWN_MESSAGE;
    }
    const struct id user = id_of_name(ID_USER, report->user);
    if (!message_id_is_of_sender(&report->message, &user)) {
        return ERR_WRONG_SENDER;
    }
    if (slice_equal(sender, report->user)) {
        report->content = unless_encrypted(row->content);
        report->edited = unless_encrypted(row->edited);
    }
    return COLUMBA_OK;
}

static void on_message_read(struct core *core, struct op *op)
{
    struct reporting *reporting = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const struct message_view view = {.now_ms = clock_message_ms(core)};
    struct message_history_row shown;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    enum columba_error error = ERR_UNKNOWN_MESSAGE;
    if (packed_reader_next(&reader, &row)) {
        error = reader_may_see(op, &reporting->times, &row);
    }
    if (error != COLUMBA_OK || !message_row_show(&row, &view, &shown)) {
        shown = (struct message_history_row){0};
    }
    if (error != ERR_NO_MEMORY) {
        error = message_copy(&shown, &reporting->report);
    }
    if (error == COLUMBA_OK) {
        report_write(core, op);
    } else {
        op_refuse(core, op, error, NULL);
    }
}

static void on_member_read(struct core *core, struct op *op)
{
    struct reporting *reporting = op->request;
    const struct id *conversation = &reporting->conversation;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!reader_times_take(op, conversation, &reporting->times)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else if (!reporting->times.is_known) {
        op_refuse(core, op, ERR_NOT_A_MEMBER, NULL);
    } else if (id_is_zero(&reporting->report.message)) {
        report_write(core, op);
    } else {
        crowd_message_read(core, op, conversation, &reporting->report.message,
                           level_reads(core, conversation), on_message_read);
    }
}

static enum columba_error request_check(const struct message_report *request)
{
    if (request->reason.size > REPORT_REASON_MAX_BYTES || request->text.size > BODY_MAX_BYTES ||
        request->evidence.size > REPORT_EVIDENCE_MAX_BYTES) {
        return ERR_TOO_LARGE;
    }
    const bool is_of_user = id_is_zero(&request->message);
    if (name_problem(request->reporter) != NULL || name_problem(request->name) != NULL ||
        !request_is_named(ID_CONVERSATION, &request->conversation, request->name) ||
        ((is_of_user || request->user.size > 0) && name_problem(request->user) != NULL)) {
        return ERR_INVALID;
    }
    const bool is_valid = is_of_user ? request->text.size + request->evidence.size == 0
                                     : message_id_is_valid(&request->message);
    return is_valid ? COLUMBA_OK : ERR_INVALID;
}

/* False: no memory. */
static bool request_keep(struct op *op, const struct message_report *request,
                         struct stored_report *report)
{
    *report = (struct stored_report){.message = request->message,
                                     .reporter = request->reporter,
                                     .user = request->user,
                                     .conversation = request->name,
                                     .reason = request->reason,
                                     .text = request->text,
                                     .evidence = request->evidence};
    struct slice *const fields[] = {&report->reporter, &report->user, &report->conversation,
                                    &report->reason,   &report->text, &report->evidence};
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        if (!op_keep(op, *fields[i], fields[i])) {
            return false;
        }
    }
    return true;
}

void request_report(struct core *core, const struct event *event)
{
    const struct message_report *request = &event->request.message->report;
    const enum columba_error error = request_check(request);
    if (error != COLUMBA_OK) {
        request_reject(core, event, error, NULL);
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct reporting));
    if (op == NULL) {
        return;
    }
    struct reporting *reporting = op->request;
    reporting->conversation = request->conversation;
    reporting->reporter = id_of_name_beside(&request->conversation, ID_USER, request->reporter);
    if (!request_keep(op, request, &reporting->report)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    reader_times_load(core, op, &reporting->conversation, &reporting->reporter, on_member_read);
}
