/*
 * REPORT: a member reports a message or a user. Former members may too, or an admin could prevent a
 * report by removing the victim.
 *
 *   reporter's member row read -> message read and copied -> filed (report_filing.h)
 */
#include "base/assert.h"
#include "base/name.h"
#include "base/utf8.h"
#include "node/core/coordinator/crowd/crowd.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/messages/report_filing.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/change.h"
#include "proto/content.h"

struct reporting {
    struct report_filing filing;
    struct reader_times times;
};

_Static_assert(offsetof(struct reporting, filing) == 0, "report_filing_begin finds it there");

/* The URL of an encrypted message is its declaration, which names the file too. */
static void file_note(struct report_filing *filing, struct slice content)
{
    struct file_address file;
    if (file_address_read(file_url_of_content(content), &file)) {
        COLUMBA_ASSERT(filing->file_count < FILING_FILES_MAX);
        filing->files[filing->file_count] = file;
        filing->file_count++;
    }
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
 * word for who sent it must do. */
static enum columba_error message_copy(struct op *op, const struct message_history_row *row,
                                       struct report_filing *filing)
{
    struct stored_report *report = &filing->report;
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
        file_note(filing, row->content);
        file_note(filing, row->edited);
    }
    const bool is_kept = op_keep(op, report->user, &report->user) &&
                         op_keep(op, report->content, &report->content) &&
                         op_keep(op, report->edited, &report->edited);
    return is_kept ? COLUMBA_OK : ERR_NO_MEMORY;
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
        error = message_copy(op, &shown, &reporting->filing);
    }
    if (error == COLUMBA_OK) {
        report_filing_begin(core, op);
    } else {
        op_refuse(core, op, error, NULL);
    }
}

static void on_member_read(struct core *core, struct op *op)
{
    struct reporting *reporting = op->request;
    const struct id *conversation = &reporting->filing.conversation;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!reader_times_take(op, conversation, &reporting->times)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else if (!reporting->times.is_known) {
        op_refuse(core, op, ERR_NOT_A_MEMBER, NULL);
    } else if (id_is_zero(&reporting->filing.report.message)) {
        report_filing_begin(core, op);
    } else {
        crowd_message_read(core, op, conversation, &reporting->filing.report.message,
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
    reporting->filing.conversation = request->conversation;
    reporting->filing.call = call_time_of(core, event);
    reporting->filing.reporter =
        id_of_name_beside(&request->conversation, ID_USER, request->reporter);
    if (!request_keep(op, request, &reporting->filing.report)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    reader_times_load(core, op, &reporting->filing.conversation, &reporting->filing.reporter,
                      on_member_read);
}
