#include "node/core/replica/log/log_read.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/log/fold.h"
#include "node/core/replica/log/log_rows.h"
#include "node/core/replica/session/session.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

/* A page of rows; each has some dozens of events. */
#define LOG_PAGE_ROWS 256u
#define LOG_PAGE_BYTES (32u * KIB)
/* Beside a row's value: its sequence and its length. */
#define LOG_ROW_ENVELOPE_BYTES 16u

struct log_read {
    struct message_log_read query;
    uint64_t token;
    struct answer_to to;
    uint64_t end;  /* what came before lies up to here */
    uint64_t from; /* rows behind this one are read next */
    uint64_t high; /* while the first row of a time is looked for: it is not behind this one */
};

static void log_scan(struct core *core, struct op *op);
static void log_seek(struct core *core, struct op *op);

static void log_answer(struct core *core, const struct answer_to *to, const struct message_log *log)
{
    COLUMBA_ASSERT(log->error == COLUMBA_OK || log->packed.size == 0);
    struct message *message = effects_message(&core->effects, MESSAGE_LOG);
    if (message != NULL) {
        message->log = *log;
        message->log.incarnation = core->config.log_incarnation;
    }
    mail_answer(core, to, message);
}

static void log_refuse(struct core *core, struct op *op, enum columba_error error)
{
    const struct log_read *read = op->request;
    struct answer_to to = read->to;
    COLUMBA_ASSERT(error != COLUMBA_OK);
    op_end(core, op);
    log_answer(core, &to, &(struct message_log){.error = error});
}

/* By a clock that did not know the time nothing is old: what a row holds is looked at again. */
static bool is_old_row(struct slice value, uint64_t since_ms)
{
    uint64_t folded_ms = log_row_unix_ms(value);
    return folded_ms != 0 && folded_ms < since_ms;
}

/* The scanned pairs as rows that travel, but for those from before `since_ms`. */
static enum columba_error rows_pack(struct core *core, struct slice scanned, uint64_t since_ms,
                                    struct message_log *log)
{
    size_t room = scanned.size + LOG_ROW_ENVELOPE_BYTES;
    uint8_t *buffer = effects_allocate(&core->effects, room);
    if (buffer == NULL) {
        return ERR_NO_MEMORY;
    }
    struct reader reader = reader_of(scanned);
    struct writer writer = writer_of(buffer, room);
    while (reader_left(&reader) > 0) {
        struct id user;
        uint64_t sequence;
        struct slice key = reader_sized(&reader);
        struct slice value = reader_sized(&reader);
        if (reader.failed || !local_log_key_decode(key, &user, &sequence)) {
            return ERR_CORRUPT;
        }
        if (!is_old_row(value, since_ms)) {
            writer_u64(&writer, sequence);
            writer_sized(&writer, value);
        }
        if (log->more) {
            log->up_to = sequence;
        }
    }
    log->packed = writer_done(&writer);
    return writer.failed ? ERR_CORRUPT : COLUMBA_OK;
}

static void log_scanned(struct core *core, struct op *op, const struct event *event)
{
    struct log_read *read = op->request;
    struct message_log log = {.error = event->read_done.error,
                              .up_to = read->end,
                              .more = event->read_done.more && event->read_done.row_count > 0};
    COLUMBA_ASSERT(read->from < read->end); /* else nothing would have been scanned */
    if (log.error == COLUMBA_OK) {
        log.error = rows_pack(core, event->read_done.packed, read->query.since_ms, &log);
    }
    if (log.error == COLUMBA_OK && log.more && log.packed.size == 0) {
        COLUMBA_ASSERT(log.up_to > read->from); /* each round gets further */
        read->from = log.up_to;
        read->high = read->end;
        log_seek(core, op);
        return;
    }
    struct answer_to to = read->to;
    op_end(core, op);
    log_answer(core, &to,
               log.error == COLUMBA_OK ? &log : &(struct message_log){.error = log.error});
}

static struct read_query rows_behind(const struct log_read *read, uint64_t after,
                                     struct key_bytes keys[2])
{
    COLUMBA_ASSERT(after < read->end);
    keys[0] = local_log_key(read->token, &read->query.user, after + 1);
    keys[1] = local_log_key(read->token, &read->query.user, read->end + 1);
    return (struct read_query){.space = SPACE_LOCAL,
                               .begin = key_slice(&keys[0]),
                               .end = key_slice(&keys[1]),
                               .limit_rows = LOG_PAGE_ROWS,
                               .limit_bytes = LOG_PAGE_BYTES};
}

static uint64_t middle_of(const struct log_read *read)
{
    COLUMBA_ASSERT(read->from < read->high && read->high <= read->end);
    return read->from + (read->high - read->from) / 2;
}

/* The first row behind the middle is old: then so are all before it. */
static void log_sought(struct core *core, struct op *op, const struct event *event)
{
    struct log_read *read = op->request;
    struct reader reader = reader_of(event->read_done.packed);
    struct id user;
    uint64_t sequence = 0;
    if (event->read_done.error != COLUMBA_OK) {
        log_refuse(core, op, event->read_done.error);
        return;
    }
    struct slice key = reader_sized(&reader);
    struct slice value = reader_sized(&reader);
    bool is_old = event->read_done.row_count > 0 && !reader.failed &&
                  local_log_key_decode(key, &user, &sequence) &&
                  is_old_row(value, read->query.since_ms);
    if (is_old) {
        read->from = sequence;
    } else {
        read->high = middle_of(read);
    }
    log_seek(core, op);
}

static void log_seek(struct core *core, struct op *op)
{
    const struct log_read *read = op->request;
    struct key_bytes keys[2];
    if (read->from >= read->high) {
        log_scan(core, op);
        return;
    }
    struct read_query scan = rows_behind(read, middle_of(read), keys);
    scan.limit_rows = 1;
    op->read_done = log_sought;
    if (!effects_read(&core->effects, op_reference(op), &scan)) {
        log_refuse(core, op, ERR_NO_MEMORY);
    }
}

static void log_scan(struct core *core, struct op *op)
{
    const struct log_read *read = op->request;
    const struct message_log_read *query = &read->query;
    COLUMBA_ASSERT(read->end <= core->user_log.sequence);
    struct key_bytes keys[2];
    uint64_t after = read->from;
    if (query->only_end || after >= read->end) {
        struct answer_to to = read->to;
        /* Whoever is ahead of the end stays there: this start has not gone that far yet. */
        uint64_t up_to = !query->only_end && after > read->end ? after : read->end;
        op_end(core, op);
        log_answer(core, &to, &(struct message_log){.up_to = up_to});
        return;
    }
    struct read_query scan = rows_behind(read, after, keys);
    op->read_done = log_scanned;
    if (!effects_read(&core->effects, op_reference(op), &scan)) {
        log_refuse(core, op, ERR_NO_MEMORY);
    }
}

static void log_folded(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        log_refuse(core, op, ERR_SHUTTING_DOWN);
        return;
    }
    log_scan(core, op);
}

static void log_fold(struct core *core, struct op *op)
{
    struct log_read *read = op->request;
    if (op->status.error != COLUMBA_OK) {
        log_refuse(core, op, op->status.error);
        return;
    }
    if (!user_log_is_whole(&core->user_log)) {
        user_log_wait(&core->user_log, op, log_fold);
        return;
    }
    enum fold_outcome outcome = fold_user(core, &read->query.user);
    bool is_known = read->query.incarnation == core->config.log_incarnation;
    read->from = is_known ? read->query.after : 0;
    read->end = core->user_log.sequence;
    switch (outcome) {
    case FOLD_DURABLE:
        log_scan(core, op);
        break;
    case FOLD_GATHERED:
        batch_wait_op(&core->batch, op, log_folded);
        break;
    case FOLD_FAILED:
        log_refuse(core, op, ERR_OVERLOADED);
        break;
    }
}

static enum columba_error log_read_check(struct core *core, const struct message_log_read *query,
                                         const struct partition *partition)
{
    enum columba_error error = partition_check(&core->cluster, partition, query->topology_version);
    if (error != COLUMBA_OK) {
        return error;
    }
    if (!session_meets(core, &query->user, &query->device, query->session)) {
        return ERR_DISPLACED;
    }
    return core->is_rebuilding ? ERR_UNAVAILABLE : COLUMBA_OK;
}

void replica_log_read(struct core *core, const struct message_log_read *query,
                      const struct answer_to *to)
{
    struct partition partition = partition_user(&core->cluster, &query->user);
    enum columba_error error = log_read_check(core, query, &partition);
    struct op *op = error == COLUMBA_OK ? op_begin(core) : NULL;
    struct log_read *read = op == NULL ? NULL : op_allocate(op, sizeof(*read));
    if (read == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        error = error == COLUMBA_OK ? ERR_OVERLOADED : error;
        log_answer(core, to, &(struct message_log){.error = error});
        return;
    }
    *read = (struct log_read){.query = *query, .token = partition.token, .to = *to};
    op->request = read;
    log_fold(core, op);
}
