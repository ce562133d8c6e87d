/*
 * Finds out whether this replica has any unnamed partition of rows, so that one without can answer
 * a listing of them without a walk.
 *
 * Every library names the partitions that it writes. Unnamed ones therefore come only with an older
 * store, with an import, or with a range that this node gains. So the verdict of one scan holds
 * until rows are imported or the ring changes, and the next listing then begins another scan.
 *
 *   LOCAL_META "names" -> [topology version u64; 0: void][has unnamed ones u8]
 */
#ifndef COLUMBA_NODE_CORE_TASK_NAME_SURVEY_H
#define COLUMBA_NODE_CORE_TASK_NAME_SURVEY_H

#include "node/store/row/key.h"

struct core;

struct name_survey {
    uint64_t version; /* of the topology, when the scan began; 0: there is none, or it is void */
    uint64_t due_ms;
    uint64_t import_batch; /* of the latest import */
    struct key_bytes next; /* empty: no scan is under way */
    struct id partition;   /* of the last WIDE row with a column */
    bool awaits_name;      /* of that partition */
    bool has_unnamed;
    bool is_loaded;
    bool is_wanted;
    bool is_running;
};

/* Whether the replica is known to have no unnamed partition. Asking has it found out. */
bool name_survey_finds_none(struct core *core);
/* WIDE rows of an import join the open batch. False: no memory. */
[[nodiscard]] bool name_survey_void(struct core *core);

void name_survey_tick(struct core *core);
uint64_t name_survey_due_ms(const struct core *core);

#endif
