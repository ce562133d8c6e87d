/*
 * How a node becomes part of a running cluster: with `join` in its configuration and an empty data
 * directory it asks one of those named there, as an administrator would, to be taken in, and gets
 * the document that says so. From then on it is a node like any other, whatever happens.
 *
 * With `replace` it takes the place of one that is gone for good; and one that has lost its data
 * and is to be rebuilt takes its own. Either lacks what its place had.
 *
 * With `bootstrap: auto`, a discovery of the other nodes chooses among these and founding
 * (discovery.h).
 *
 * Blocks: there is no node yet.
 */
#ifndef COLUMBA_NODE_SHELL_RING_JOIN_H
#define COLUMBA_NODE_SHELL_RING_JOIN_H

#include "base/log.h"
#include "node/shell/config/config.h"
#include "node/shell/storage/ring_record.h"

/* So long it tries where nobody can be reached. Where somebody says that it cannot be taken in yet,
 * because another node is just joining, it waits for its turn. */
#define RING_JOIN_WAIT_MS 60000u

/* The record of the data directory; where that is new, and `join` is given, the one it gets. Empty:
 * the cluster is as the configuration says. out_text (CONFIG_PROBLEM_BYTES) says what is wrong. */
enum columba_error ring_join_or_read(const struct config *config, bool rebuilds, bool accepts_loss,
                                     struct log *log, struct ring_record *out_record,
                                     char *out_text);

/* Changes nothing. out_text (CONFIG_PROBLEM_BYTES) says what would be moved to the node, or why it
 * could not join. */
enum columba_error ring_join_plan(const struct config *config, bool accepts_loss, char *out_text);

#endif
