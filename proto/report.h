/*
 * A report as it is stored. All reports of a keyspace are in one partition of application rows,
 * which users cannot reach: the coordinator of a REPORT request writes them, once and in one batch.
 *
 *   report  [format u8 = 1][message 16], and sized: reporter, user, conversation, reason, text,
 *           content, edited, evidence
 *
 * A report may be larger than a row, or a sender could pad a message until nobody can report it.
 * It is therefore cut into chunks, each in REPORT_COLUMN of a row of its own.
 *
 * An index in a second partition recognises a repeated request. It has a row for each request, with
 * a hash of the request in place of the key's report id. Each element of its REPORT_INDEX_COLUMN is
 * a struct report_filed.
 */
#ifndef COLUMBA_PROTO_REPORT_H
#define COLUMBA_PROTO_REPORT_H

#include "base/cursor.h"
#include "base/limits.h"

#define REPORT_TABLE "columba reports"
#define REPORT_PARTITION "open"
#define REPORT_COLUMN "chunk"
#define REPORT_INDEX_PARTITION "filed"
#define REPORT_INDEX_COLUMN "reports"

#define REPORT_REASON_MAX_BYTES 1024U
/* A message and its edit, each with a device list, and with a proof as large as the message. */
#define REPORT_EVIDENCE_MAX_BYTES ((size_t)400 * 1024)
#define REPORT_CHUNK_BYTES ((size_t)60 * 1024)
/* The evidence, the reporter's text and the node's two copies. They fit one write. */
#define REPORT_CHUNKS_MAX 11U
/* So that reports do not pile up where nobody resolves them. */
#define REPORT_TTL_MS (UINT64_C(90) * 24 * 3600 * 1000)

/* The ids that an erasure looks for are in every row's key, in no keyspace. */
struct report_key {
    struct id report; /* begins with its time */
    uint8_t chunk;
    uint8_t chunk_count;
    struct id reporter;
    struct id user;
    struct id conversation;
};

struct report_filed {
    struct id report;
    struct id copy; /* a hash of the coordinator's copies; zero: it had none */
    uint8_t chunk_count;
};

struct stored_report {
    struct id message; /* zero: the user is reported */
    struct slice reporter;
    struct slice user;
    struct slice conversation;
    struct slice reason;
    struct slice text; /* as the reporter claims it */
    /* The coordinator's copies (content.h). Empty: deleted, or end-to-end encrypted. */
    struct slice content;
    struct slice edited;
    struct slice evidence; /* client/secure/reports/evidence.h; the nodes do not read it */
};

struct id report_partition(uint16_t keyspace);
struct id report_index_partition(uint16_t keyspace);
/* False: the row is not a report's. */
bool report_key_decode(const struct id *partition, struct slice key, struct report_key *out_key);
/* The same for a row of the index. */
bool report_index_key_decode(const struct id *partition, struct slice key,
                             struct report_key *out_key);

/* An upper bound. */
size_t report_size(const struct stored_report *report);
void report_encode(const struct stored_report *report, struct writer *writer);
/* Views into the bytes. False: malformed. */
bool report_decode(struct slice bytes, struct stored_report *out_report);
/* The same for the fields up to `reason`, which the first chunk has. */
bool report_head_decode(struct reader *reader, struct stored_report *out_report);

#endif
