/* Reading what a reference points to, by its ids: does it still have the file? */
#ifndef COLUMBA_CLIENT_CALLS_REFERENCES_REFERRER_H
#define COLUMBA_CLIENT_CALLS_REFERENCES_REFERRER_H

#include "client/runtime/library.h"
#include "proto/file_rows.h"

struct referrer {
    struct file_id file;
    /* A message that is zero searches the owner's messages after `after`, and becomes the first
     * that has the file. */
    struct file_reference reference;
    struct id after;
    struct id reader; /* only a message that this user is shown counts; zero: any */

    /* Set by the read: */
    enum { REFERRER_LACKS, REFERRER_HOLDS, REFERRER_DELETED, REFERRER_SEARCHING } state;
    uint64_t expires_ms; /* of a message that holds it; 0: never */
};

/* `referrer` lives as long as the future. A search reads one page: repeat it while SEARCHING. */
struct columba_future *referrer_read(struct columba_client *client, struct referrer *referrer,
                                     const struct columba_call *call);
/* The same read as a step of another call. False: the future has failed. */
void referrer_submit(struct columba_future *future, const struct referrer *referrer);
bool referrer_take(struct referrer *referrer, struct part *part, const struct message *answer);

#endif
