/*
 * libcolumba_cas: values of the application's own that change by compare-and-set.
 *
 * columba.h brings this part of it along.
 */
#ifndef COLUMBA_H
#include "columba.h" /* and, at its end, this one */
#elif !defined(COLUMBA_CAS_H)
#define COLUMBA_CAS_H

#ifdef __cplusplus
extern "C" {
#endif

/* --- cas: values that change by compare-and-set ----------------------------------------------- */

/* A value under a name, for what must happen once or be known for sure: a lock, a counter, who
 * leads, whose name it is. Reads and changes are linearizable: each sees all that was answered
 * before it was asked, whichever nodes are used and whichever fail meanwhile, as long as a quorum
 * of the value's replicas answers. Each change counts the revision up by one:
 *
 *     struct columba_future *read = columba_cas_read(client, "leader", NULL);
 *     columba_future_wait(read);
 *     const struct columba_cas_value *now = columba_future_cas(read);
 *     struct columba_future *change = columba_cas(
 *         client, &(struct columba_cas_change){.name = "leader", .revision = now->revision,
 *                                              .value = "me", .value_bytes = 2}, NULL);
 *     columba_future_wait(change);
 *     if (columba_future_cas(change)->was_changed) { … it is me … }
 *
 * Values are stored as they are given: the client's key does not seal them. */
#define COLUMBA_CAS_VALUE_MAX_BYTES 65536

struct columba_cas_change {
    size_t size;       /* 0, or sizeof */
    const char *name;  /* of the value, as a conversation's */
    uint64_t revision; /* that it must have now; 0: it was never written */
    const void *value; /* NULL: it is removed, and its revisions go on */
    size_t value_bytes;
};

struct columba_cas_value {
    uint64_t revision; /* 0: it was never written */
    const void *value; /* NULL: there is none */
    size_t value_bytes;
    bool was_changed; /* by this call; else this is what it met */
};

/* Sets the value if it has the revision. Another revision is no error: columba_future_cas tells
 * what is there. The library asks again where an answer was lost, without doing it twice;
 * OUTCOME_UNKNOWN: so much has changed since that nobody can tell whether this did as well. The
 * call's consistency is of no concern. UNAVAILABLE, TIMEOUT, TOO_LARGE, INVALID. */
COLUMBA_API struct columba_future *columba_cas(struct columba_client *client,
                                               const struct columba_cas_change *change,
                                               const struct columba_call *call);
/* UNAVAILABLE, TIMEOUT, INVALID. */
COLUMBA_API struct columba_future *columba_cas_read(struct columba_client *client, const char *name,
                                                    const struct columba_call *call);
/* Of one of these two that is done; NULL otherwise. */
COLUMBA_API const struct columba_cas_value *columba_future_cas(const struct columba_future *future);

#ifdef __cplusplus
}
#endif

#endif
