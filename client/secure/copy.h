/*
 * Decrypting beside a device, from any process, while the device may be running.
 *
 * A copy holds, in memory, the rows of the key file that one message needs. They are read in one
 * transaction, which neither waits for the device nor holds it up. Decrypting uses up keys only in
 * the copy. Its client must be one that only reads (client_forbid_writes), so that nothing
 * encrypted or committed with these keys ever leaves.
 */
#ifndef COLUMBA_CLIENT_SECURE_COPY_H
#define COLUMBA_CLIENT_SECURE_COPY_H

#include "client/runtime/library.h"

/* As columba_secure_open, but other connections can read the key file meanwhile. That costs a few
 * system calls in each transaction. */
struct columba_secure *secure_open_shared(struct columba_client *client,
                                          const struct columba_secure_new *given,
                                          struct columba_error_info *out_error);

/* A key file and its secret. The file is open only inside these functions. */
struct key_source;

/* Checks the file's owner, and lets the client log in as that device. An empty user or device
 * stands for the file's. NULL: see out_error. */
struct key_source *key_source_open(struct columba_client *client,
                                   const struct columba_secure_new *open,
                                   struct columba_error_info *out_error);
void key_source_owner(const struct key_source *source, char out_user[COLUMBA_NAME_MAX_BYTES + 1],
                      char out_device[COLUMBA_NAME_MAX_BYTES + 1]);
/* Accepts NULL. */
void key_source_close(struct key_source *source);

/* Good only for secure_open_text of this message, and for its conversation's title. NULL: see
 * out_error. */
struct columba_secure *secure_copy_open(struct key_source *source, const struct id *conversation,
                                        const struct columba_message *message,
                                        struct columba_error_info *out_error);
/* Destroy its futures first. Accepts NULL. */
void secure_copy_close(struct columba_secure *copy);

/* The guard with its functions for titles, which is all that a copy's has. */
struct text_guard *secure_offer_titles(struct columba_secure *secure);

/* As secure_open_content, for a message as the nodes show it now: if it was edited, the content is
 * that of its newest edit. */
struct columba_future *secure_open_text(struct columba_secure *secure,
                                        const struct id *conversation,
                                        const struct columba_message *message,
                                        struct slice *out_content);

#endif
