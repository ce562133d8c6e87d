/*
 * libcolumba_report: members report messages and users, and a backend acts on the reports.
 *
 * Include this header in addition to columba.h.
 */
#ifndef COLUMBA_REPORT_H
#define COLUMBA_REPORT_H

#include "columba.h"
#include "columba_secure.h"
#include "columba_store.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- report: a member's side ------------------------------------------------------------------ */

#define COLUMBA_REPORT_REASON_MAX_BYTES 1024

struct columba_report_new {
    size_t size;      /* 0, or sizeof */
    const char *from; /* a current or former member */
    const char *conversation;
    struct columba_id message; /* zero: `user` is reported */
    const char *user;          /* of a message: its sender, or NULL while the nodes have it */
    const char *reason;        /* may be NULL */
    const char *evidence;      /* from columba_future_evidence; may be NULL */
    const char *text;          /* what the reporter read, if there is no evidence; may be NULL */
};

/* The node adds its own copy of a message that is not end-to-end encrypted. NOT_A_MEMBER,
 * UNKNOWN_MESSAGE, WRONG_SENDER (`user` did not send it), RATE_LIMITED, TOO_LARGE, INVALID. */
COLUMBA_API struct columba_future *columba_report(struct columba_client *client,
                                                  const struct columba_report_new *report,
                                                  const struct columba_call *call);
/* Reports a message of the store, at once and not through its queue. `evidence` NULL: as the store
 * has it now. Also NOT_FOUND. */
COLUMBA_API struct columba_future *columba_store_report(struct columba_store *store,
                                                        uint64_t number, const char *reason,
                                                        const char *evidence,
                                                        const struct columba_call *call);

/* Evidence holds a message's text and its sender's signature, and stays valid when the message is
 * edited or deleted. Both calls ask no node, and their future is done at once. NOT_FOUND, IO. */
COLUMBA_API struct columba_future *columba_store_evidence(struct columba_store *store,
                                                          uint64_t number);
/* Without a store: of the MESSAGE or EDITED event at `index` in a page of the device's session. */
COLUMBA_API struct columba_future *columba_secure_evidence(struct columba_secure *secure,
                                                           const struct columba_future *page,
                                                           size_t index);
/* Base64, for as long as the future lives; "" if the device has no text. Otherwise NULL. */
COLUMBA_API const char *columba_future_evidence(const struct columba_future *future);

/* --- reports: a backend's side ---------------------------------------------------------------- */

#define COLUMBA_REPORTS_MAX 100

struct columba_reports_read {
    size_t size;                    /* 0, or sizeof */
    const struct columba_id *after; /* NULL: from the oldest */
    const struct columba_id *id;    /* only this report; NULL: all */
    uint32_t limit;                 /* 0: COLUMBA_REPORTS_MAX */
};

struct columba_report_version {
    struct columba_message message; /* edit_number is 1 for any edit */
    /* The reported user wrote exactly this, as this message of this conversation. False: it is only
     * the reporter's word. */
    bool is_verified;
};

struct columba_report_entry {
    struct columba_id id;
    uint64_t created_at_ms;
    const char *reporter;
    const char *user;
    const char *conversation;
    struct columba_id message; /* zero: the user is reported */
    const char *reason;
    const struct columba_report_version *versions; /* of the message: as sent, and as edited */
    size_t version_count;
    bool is_verified; /* it has versions, and all are verified */
};

struct columba_report_page {
    const struct columba_report_entry *reports;
    size_t count; /* may be 0 although more follow */
    bool more;    /* go on with `after` set to `next` */
    struct columba_id next;
};

/* Lists and verifies the open reports, oldest first. For backends (FORBIDDEN). */
COLUMBA_API struct columba_future *columba_reports(struct columba_client *client,
                                                   const struct columba_reports_read *read,
                                                   const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_report_page *columba_future_reports(
    const struct columba_future *future);
/* Deletes a report with its texts. One that is gone is no error. For backends (FORBIDDEN). */
COLUMBA_API struct columba_future *columba_report_resolve(struct columba_client *client,
                                                          const struct columba_id *id,
                                                          const struct columba_call *call);

/* The `by` of a DELETED event if a backend or an admin has deleted the message. */
#define COLUMBA_MODERATOR "(moderator)"
/* Deletes any message. Devices keep an end-to-end encrypted one unless they were opened with
 * allows_moderation. For backends (FORBIDDEN). Other errors: as columba_delete's. */
COLUMBA_API struct columba_future *columba_message_remove(struct columba_client *client,
                                                          const char *conversation,
                                                          const struct columba_id *message,
                                                          const struct columba_call *call);

#ifdef __cplusplus
}
#endif

#endif
