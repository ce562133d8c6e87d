/*
 * What a core holds. Only the files of this folder see inside.
 */
#ifndef COLUMBA_NODE_CORE_STATE_H
#define COLUMBA_NODE_CORE_STATE_H

#include "base/clocks/fastest_clock.h"
#include "base/hlc.h"
#include "base/clocks/leads.h"
#include "base/limits.h"
#include "node/core/coordinator/hints.h"
#include "node/core/coordinator/members/members_cache.h"
#include "node/core/coordinator/rows/partition_naming.h"
#include "node/core/coordinator/rows/registers.h"
#include "node/core/coordinator/read/shared_read.h"
#include "node/core/coordinator/read/slow_replicas.h"
#include "node/core/core.h"
#include "node/core/machine/background.h"
#include "node/core/machine/batch.h"
#include "node/core/machine/change_capture.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/cluster.h"
#include "node/core/machine/effects.h"
#include "node/core/machine/last_writes.h"
#include "node/core/machine/latch.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/op.h"
#include "node/core/machine/quota.h"
#include "node/core/machine/rows/row_watch.h"
#include "node/core/machine/tasks.h"
#include "node/core/replica/collect.h"
#include "node/core/replica/fingerprints.h"
#include "node/core/replica/page/dead_rows.h"
#include "node/core/replica/page/history_cache.h"
#include "node/core/replica/page/tombstone_probe.h"
#include "node/core/replica/session/activity.h"
#include "node/core/replica/session/interest.h"
#include "node/core/replica/outbox.h"
#include "node/core/replica/recent.h"
#include "node/core/replica/session/session.h"
#include "node/core/replica/log/user_log.h"
#include "node/core/replica/version_cache.h"
#include "node/core/task/cleanup/clean.h"
#include "node/core/task/cleanup/cover_sweep.h"
#include "node/core/task/streaming/gain.h"
#include "node/core/task/cleanup/erase.h"
#include "node/core/task/cleanup/garbage.h"
#include "node/core/task/streaming/ingest.h"
#include "node/core/task/streaming/logs_take.h"
#include "node/core/task/streaming/rebuild.h"
#include "node/core/task/repair/repair.h"
#include "node/core/task/streaming/streaming.h"
#include "node/core/task/delivery/takeover.h"
#include "node/core/task/cleanup/trim.h"
#include "node/core/task/recounts.h"
#include "node/core/task/thread_backfill.h"
#include "node/core/task/name_survey.h"
#include "node/core/task/watch_load.h"

/* Says how wrong this node's clock is; more is cut. */
#define CLOCK_TEXT_BYTES 192u

enum node_mode {
    NODE_SERVING,
    NODE_FAILED, /* a commit failed: nothing is durable any more, for good */
};

struct core {
    struct memory *memory;
    struct core_config config;
    uint8_t mode;    /* enum node_mode */
    uint16_t format; /* the active cluster format (core_format_set) */
    uint64_t now_ms;
    uint64_t started_ms;
    uint64_t peer_stopped_ms; /* when another node last stopped in order; 0: none has */
    uint64_t steps;
    uint64_t unix_ms;
    struct hlc hlc;
    bool clock_is_wrong;       /* machine/clock.h */
    bool clock_is_unconfirmed; /* not compared yet, or disputed */
    bool clock_lacks_majority; /* as in EVENT_CLOCK */
    char clock_text[CLOCK_TEXT_BYTES];
    struct clock_record clock_watch;
    struct fastest_clock fastest_clock;
    bool disk_is_full;         /* EVENT_DISK */
    uint8_t disk_reserve;      /* enum disk_reserve */
    bool is_rebuilding;        /* task/rebuild.h: this replica counts for nothing yet */
    bool is_damage_in_the_way; /* core_damage_is_in_the_way */
    /* Until it was rebuilt it may have promised registers to ballots that it has forgotten. */
    uint64_t ballots_from;
    /* the machine */
    struct effects effects;
    struct mail mail;
    struct op_table ops;
    struct batch batch;
    struct last_writes last_writes;
    struct row_watch row_watch;
    struct cluster cluster;
    struct latches latches;
    struct quota quota;
    struct tasks tasks;
    struct background background;
    struct change_capture capture;
    /* the replica */
    struct recent recent;
    struct leads leads; /* messages from fast clocks, by conversation: request/send_late.h */
    struct outbox outbox;
    struct user_log user_log;
    struct version_cache versions;
    struct fingerprints fingerprints;
    struct dead_runs dead_runs;
    struct row_puts row_puts;
    struct tombstone_probe tombstone_probe;
    struct history_cache history_cache;
    struct inbox_indexes *inbox_indexes;
    struct written_rows written_rows;
    struct sessions sessions;
    struct interest interest;
    struct activity activity;
    /* the coordinator */
    struct list speculation; /* reads that may ask one more replica, soonest first */
    struct read_pace read_pace;
    struct shared_reads shared_reads;
    struct list admissions; /* that read a conversation's members */
    struct members_cache members;
    struct registers registers;
    struct named_partitions named_partitions;
    struct hints hints;
    struct takeovers takeovers;
    struct trim trim;
    struct repair repair;
    struct rebuild rebuild;
    struct gain gain;
    struct logs_take logs_take;
    struct streaming streaming;
    struct ingest ingest;
    struct clean clean;
    struct garbage garbage;
    struct erase erase;
    struct thread_backfill thread_backfill;
    struct watch_load watch_load;
    struct name_survey name_survey;
    struct cover_sweep cover_sweep;
    struct recounts recounts;
    uint64_t digest_keys; /* made so far */
    uint64_t settle_ms;   /* Unix time of core_settle */

    struct core_counters counters;
};

/* They may still work by an older topology, and be answered (core_settle). */
static inline bool others_may_be_late(const struct core *core)
{
    return core->config.is_unsettled && core->settle_ms == 0;
}

/* `needed`: enum disk_reserve. */
static inline bool core_disk_allows(const struct core *core, uint32_t needed)
{
    return !core->disk_is_full || (needed != RESERVE_NONE && needed <= core->disk_reserve);
}

#endif
