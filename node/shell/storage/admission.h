/*
 * Admission: whether this node may be counted as a replica with the data directory it has.
 *
 * A node with a directory that nobody has met asks every other node before it listens: whoever
 * remembers another one refuses its greeting with ERR_WIPED. Nodes that cannot be reached, or do
 * not answer within ADMISSION_WAIT_MS, are not waited for: in a fresh cluster nobody is there yet.
 * They are greeted again later, and their refusal ends the node then.
 *
 * An older copy of the right directory is refused too (progress.h), and starts no more after that.
 *
 * With insecure_listen, whoever can reach a port from a node's address can greet as it.
 * So what is remembered of a node that is connected is not replaced, and a node whose directory
 * the others had taken is never told to empty it on their word.
 *
 * Failure: the node ends with a sentence that says what to do. What a node that is not there could
 * have said is not known: a cluster that lost a directory while its witnesses are down takes the
 * empty one for a first start.
 */
#ifndef COLUMBA_NODE_SHELL_ADMISSION_H
#define COLUMBA_NODE_SHELL_ADMISSION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"

#define ADMISSION_WAIT_MS 3000u

struct node;
struct data_identity;
struct message_status;

/* The directory is open. ERR_OLDER_COPY: it was found to be one; else as progress_open. */
enum columba_error admission_open(struct node *node, bool accepts_loss, char *out_text);
/* Peers have been started, nothing listens yet. Runs the loop until the others have been asked.
 * ERR_WIPED, ERR_OLDER_COPY, ERR_OLDER_FORMAT, ERR_IO, ERR_CANCELLED (stopped meanwhile): out_text
 * (CONFIG_PROBLEM_BYTES). */
enum columba_error admission_ask(struct node *node, char *out_text);
/* Whether another node may be counted as a replica with the data directory it says it has.
 * ERR_WIPED, ERR_CLOCK_AHEAD, ERR_IN_USE, ERR_IO: out_why says why not, and the log has been told.
 */
enum columba_error admission_check(struct node *node, uint16_t index,
                                   const struct data_identity *told, uint64_t ring_version,
                                   const char **out_why);
/* After that: whether it has come as far as was heard of it (progress.h). Else ERR_OLDER_COPY. */
enum columba_error admission_check_progress(struct node *node, uint16_t index, uint64_t told,
                                            uint64_t heard, const char **out_why);
/* Another node has refused this one's greeting … */
void admission_answered(struct node *node, uint16_t peer, const struct message_status *status);
/* … with ERR_WIPED or ERR_OLDER_COPY: the node ends. */
void admission_refused(struct node *node, uint16_t peer);

#endif
