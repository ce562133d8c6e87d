/*
 * libcolumba_records: list, export, import and follow everything in a keyspace.
 *
 * These calls need a service or operator identity (FORBIDDEN). columba.h includes this header.
 */
#ifndef COLUMBA_H
#include "columba.h" /* which includes this header at its end */
#elif !defined(COLUMBA_RECORDS_H)
#define COLUMBA_RECORDS_H

#ifdef __cplusplus
extern "C" {
#endif

/* --- records: the contents of a keyspace ------------------------------------------------------ */

/* Records in a page or a merge. */
#define COLUMBA_RECORDS_MAX 500u

enum columba_record_type {
    COLUMBA_RECORD_CONVERSATION = 1,
    COLUMBA_RECORD_MEMBER = 2,
    COLUMBA_RECORD_MESSAGE = 3,
    COLUMBA_RECORD_PIN = 6,
    COLUMBA_RECORD_REACTION = 7,
    COLUMBA_RECORD_TALLY = 8,
    COLUMBA_RECORD_PROFILE = 16,
    COLUMBA_RECORD_UNLINK = 17,
    COLUMBA_RECORD_INBOX = 19,
    COLUMBA_RECORD_SUSPENSION = 20,
    COLUMBA_RECORD_SUBSCRIPTION = 25,
    COLUMBA_RECORD_CHANNEL = 26,
    COLUMBA_RECORD_ROW = 28,
    COLUMBA_RECORD_CONTACT = 29,
};

struct columba_field {
    const char *name;
    const void *key; /* of a field that repeats, such as the user of a reaction */
    size_t key_bytes;
    const void *value; /* numbers are big-endian */
    size_t value_bytes;
    uint64_t stamp;         /* write timestamp */
    uint64_t expires_at_ms; /* 0: never */
};

struct columba_partition; /* columba_table.h */

/* The whole current state of one thing, which `type`, `owner` and `key` identify. */
struct columba_record {
    enum columba_record_type type;
    struct columba_id owner; /* conversation, user or partition */
    const void *key;
    size_t key_bytes;
    const struct columba_field *fields;
    size_t field_count;
    /* Derived for readers, and ignored by columba_merge. */
    const char *conversation;              /* name, for the first four types; otherwise NULL */
    const struct columba_message *message; /* NULL: another type, or expired */
    /* Of columba_changes: when an import wrote the record, if that is among its changes; else 0. */
    uint64_t imported_at_ms;
    /* Of a row: its table and partition key; NULL: unknown. columba_merge stores them. */
    const struct columba_partition *partition;
};

struct columba_records_read {
    size_t size;          /* 0, or sizeof */
    const char *position; /* of the previous page; NULL: none */
    uint64_t types;       /* 1 << type for each; 0: all */
    uint32_t limit;       /* 0: COLUMBA_RECORDS_MAX */
    /* Of columba_changes: only part number `part` of so many, divided by owner. 0: everything. */
    uint64_t parts;
    uint64_t part;
};

struct columba_record_page {
    const struct columba_record *records;
    size_t count;         /* may be 0 although more follow */
    const char *position; /* ASCII; valid on any client of the keyspace */
    bool more;
    uint32_t nodes_unread; /* of columba_changes: nodes whose log could not be read */
    uint64_t reached_ms;   /* of columba_changes: about the time of `position`; 0: unknown */
};

/* A page of all records. One that exists throughout a scan appears exactly once. */
COLUMBA_API struct columba_future *columba_scan(struct columba_client *client,
                                                const struct columba_records_read *read,
                                                const struct columba_call *call);
/* A page of the records that changed after the position, each at least once. Without a position it
 * returns the current one. POSITION_EXPIRED; CONFIGURATION if the stream is off. */
COLUMBA_API struct columba_future *columba_changes(struct columba_client *client,
                                                   const struct columba_records_read *read,
                                                   const struct columba_call *call);
/* The result of either, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_record_page *columba_future_records(
    const struct columba_future *future);

/* Merges records into the keyspace without notifying anybody. Newer changes and deletions stay, so
 * a failed call can be repeated. columba_future_differing counts messages that were skipped because
 * another body has their id. INVALID, TOO_LARGE. */
COLUMBA_API struct columba_future *columba_merge(struct columba_client *client,
                                                 const struct columba_record *records, size_t count,
                                                 const struct columba_call *call);

/* Lists names page by page, each once, in no useful order. */
struct columba_catalog;

enum columba_catalog_kind {
    COLUMBA_CATALOG_CONVERSATIONS = 1,
    COLUMBA_CATALOG_USERS = 2, /* current and former members of any conversation */
};

struct columba_name_page {
    const char *const *names;
    size_t count; /* may be 0 although more follow */
    bool more;
};

/* NULL: no memory, or no such kind. */
COLUMBA_API struct columba_catalog *columba_catalog_create(enum columba_catalog_kind kind);
/* The next page. One call at a time; after a failure, call it again. */
COLUMBA_API struct columba_future *columba_catalog_next(struct columba_client *client,
                                                        struct columba_catalog *catalog,
                                                        const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_name_page *columba_future_names(
    const struct columba_future *future);
/* Its last future must be done or destroyed. Accepts NULL. */
COLUMBA_API void columba_catalog_destroy(struct columba_catalog *catalog);

#ifdef __cplusplus
}
#endif

#endif
