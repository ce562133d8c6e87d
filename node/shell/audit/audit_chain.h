/*
 * The chain of the audit log: each line has the hash of the one before it (BLAKE2b-256 of its bytes
 * without the line break) as "previous"; null where the node knew of none. There is no key: whoever
 * can write the file can make the chain anew behind what he changes. So the hash of a line, kept
 * where he cannot write, vouches for all up to that line.
 */
#ifndef COLUMBA_NODE_SHELL_AUDIT_CHAIN_H
#define COLUMBA_NODE_SHELL_AUDIT_CHAIN_H

#include <stdbool.h>
#include <stdio.h>

#include "base/slice.h"

struct audit_chain {
    char last[65]; /* the last line's hash, in hexadecimal; "": there is none */
};

/* The line is the last one now. */
void audit_chain_add(struct audit_chain *chain, struct slice line);
/* Goes on behind what a file has; if it has nothing, or cannot be read, the chain stays as it is.
 * True: its last line lacks its break, as when the disk was full. */
bool audit_chain_resume(struct audit_chain *chain, const char *path);
/* Says each line that does not follow from the one before it, and then the last hash. The first
 * line may follow any. False: there is such a line, or none at all, or it cannot be read. */
bool audit_chain_check(FILE *log, FILE *out);

#endif
