/*
 * Attachments whose plain text is in memory, and never on disk. These are columba_secure_attach and
 * columba_secure_save, but `path` is only a label for errors, and a download has no `directory`.
 * The memory must live until the future is done or destroyed.
 */
#ifndef COLUMBA_CLIENT_SECURE_TRANSFER_H
#define COLUMBA_CLIENT_SECURE_TRANSFER_H

#include "client/include/columba_secure.h"

struct transfer_memory {
    uint8_t *data; /* NULL: the plain text is the file at `path` */
    size_t size;   /* for a download, what columba_attachment_of says */
};

struct columba_future *transfer_attach(struct columba_secure *secure,
                                       const struct columba_secure_upload *given,
                                       struct transfer_memory memory,
                                       const struct columba_call *call);
/* After a failure the memory may hold a part of the file, which must not be used. */
struct columba_future *transfer_save(struct columba_secure *secure,
                                     const struct columba_secure_download *given,
                                     struct transfer_memory memory,
                                     const struct columba_call *call);

#endif
