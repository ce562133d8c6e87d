/*
 * A file of acknowledged sends, from which a later run checks that none is lost. Each line has a
 * message's id, the hash of its body and its conversation.
 */
#ifndef COLUMBA_BENCH_LEDGER_H
#define COLUMBA_BENCH_LEDGER_H

#include <stdio.h>

#include "bench/load.h"
#include "cli/tool.h"

#define LEDGER_NAME_BYTES 128

struct ledger_entry {
    struct columba_id message;
    uint64_t body_hash;
    char conversation[LEDGER_NAME_BYTES];
};

/* Without the message's id, which is certain only once the send is acknowledged. */
struct ledger_entry ledger_entry_of(const struct columba_message_send *send);
/* A failure shows in ferror(). */
void ledger_append(FILE *ledger, const struct ledger_entry *entry);
/* Reads every message of the file from the cluster, and prints the counts. False: one is lost,
 * altered or unreadable, or the file is no ledger. */
bool ledger_verify(struct tool *tool, const char *path, const struct load_options *options);

#endif
