/*
 * Notes of where a batch's subjects were written to this node's store since its scan began. A later
 * round reads only those places, and still finds everything that another scan would.
 *
 * While notes are on, each row that the batch would change is at least one of these:
 *
 *   - ahead of the scan;
 *   - in a table of a partition that has a note, which was committed together with the row;
 *   - in the one whose note was taken last, which the saved progress names.
 *
 * Rows that enter the store without an EFFECT_MERGE get no note. Only a restore and a rebuild may
 * write such rows, because both begin without the batch's progress (erase_progress.h).
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_NOTES_H
#define COLUMBA_NODE_CORE_TASK_ERASE_NOTES_H

#include "base/cluster_format.h"
#include "node/core/effect.h"
#include "node/core/task/cleanup/erase_pass.h"

/* The token, partition and table with which row keys begin. Zero: none. */
struct erase_note {
    uint8_t prefix[KEY_PREFIX_BYTES];
};

struct erase_notes {
    bool is_on;
    bool has_effect;
    struct key_bytes effect_key;
    struct erase_note taken; /* its row is removed, but it may not be swept yet */
    struct erase_note after; /* this pass takes only later ones, so that it ends */
};

/* For each EFFECT_MERGE that the shell gets. It needs no memory, so it cannot fail. */
void erase_notes_test(struct erase_notes *notes, const struct erase_pass *pass, struct slice key,
                      struct slice row);
/* True: the last row needs this note, which must precede every other effect. */
bool erase_notes_effect(struct erase_notes *notes, struct effect *out_effect);

/* Begins at the first note, after the sweep has repeated the one that was taken last. */
void erase_notes_rewind(struct erase_notes *notes, struct erase_sweep *sweep);
/* Reads the next note for op->read_done. False: no memory. */
bool erase_notes_request(struct core *core, struct op *op, const struct erase_notes *notes);
/* Points the pass's sweep at the note that was read. False: there is none left. */
bool erase_notes_take(struct erase_notes *notes, struct erase_pass *pass,
                      const struct event *event);
/* In the commit that saves `taken`. The sweep must wait for that commit. */
void erase_notes_remove_taken(struct core *core, const struct erase_notes *notes);

#endif
