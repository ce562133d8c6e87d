/*
 * A run: one archive call, or the store's own work, as a list of steps. A step ends with run_next,
 * at once or after the answers to its questions, or it fails the run.
 */
#ifndef COLUMBA_CLIENT_STORE_ARCHIVE_RUN_H
#define COLUMBA_CLIENT_STORE_ARCHIVE_RUN_H

#include "client/secure/handover.h"
#include "client/secure/recovery/escrow.h"
#include "client/store/archive/archive_file.h"
#include "client/store/archive/missed.h"

#define ARCHIVE_TABLE "mls history"
/* In flight at once: enough to share the nodes' syncs, too few to hold up a chat. */
#define WRITES_MAX 32u
/* One transaction, during which nothing else happens. */
#define PAGE_ROWS 200u
/* A run asks for the head and the user's devices: not for every message. */
#define LOOK_FIRST_MS 1000u
#define LOOK_EACH_MS 10000u
/* An idle store learns this late that another device has replaced or deleted the archive. */
#define HEAD_EACH_MS (15u * 60u * 1000u)

typedef void (*archive_step)(struct archive *archive);
typedef void (*archive_heard)(struct archive *archive, const struct columba_future *answer);

/* archive_recovery.c */
enum round_kind {
    ROUND_FETCH,    /* replays nothing, and stores the snapshots for the rounds of a recovery */
    ROUND_RECOVERY, /* the snapshots in the store's archive, as archive_state.recovery says */
    ROUND_MERGE,    /* those in another archive, once */
    ROUND_CATCH_UP, /* this device's checkpoints */
};

struct recovery_round {
    enum round_kind kind;
    uint64_t checkpoint;      /* by its number: the one that was read last … */
    uint64_t last_checkpoint; /* … of these */
    struct missed missed;
    struct snapshot_row row; /* that was read last */
    struct mls_buffer box;
    struct mls_buffer packages;
    uint64_t conversation; /* by its number in the store */
    uint64_t begun_ms;
    bool has_session; /* when it began: the store hears of every deletion from then on */
    struct message_history_read read;
    bool has_more;        /* of that conversation's history */
    bool is_encrypted;    /* there is a sign that it is */
    bool is_undecided;    /* its newest page is plain, and older ones may not be */
    bool is_for_snapshot; /* only that history is read, for the snapshot that is open */
    bool survives_error;  /* of the question in flight */
    bool is_purge_deferred;
    unsigned retryable_errors;
    struct columba_error_info error; /* of the last conversation that failed */
    struct missed_deletion deletion;
    bool is_gathered;
    bool has_lost_secrets; /* a snapshot is of another device, or this one is an old copy */
    bool is_last;
    bool has_groups;   /* the device of `row` has */
    uint64_t recovery; /* archive_state.recovery, when it began */
};

struct archive {
    struct columba_store *store;
    struct alarm alarm;
    struct arena arena;              /* of one entry */
    struct columba_error_info error; /* of the last run */
    /* The hash of the device list whose devices have this device's entry key. */
    uint8_t published[ROSTER_HASH_BYTES];
    unsigned purge_retries;
    uint64_t head_due_ms;    /* when even an idle store checks that its archive is still in use */
    bool has_tried_catch_up; /* in its last run, so that saving gets the next one */
    struct recovery_key unread_key; /* from its creation until columba_archive_key; else zeros */
    bool awaits_offer;              /* the device that links this one may yet share an archive */
    uint32_t offer_pause_ms;
    bool has_looked;        /* for work, since the store has first caught up */
    bool has_notified_loss; /* lost_store.c: since the store was opened */
    struct lookup {
        uint64_t newest; /* of the unreadable messages that were looked up, by number */
        uint64_t due_ms;
        uint32_t pause_ms;
    } lookup;
    struct run {
        const archive_step *steps;     /* that are left; NULL: there is no run */
        struct columba_future *future; /* NULL: nobody waits */
        struct columba_call call;
        struct columba_future *asking[WRITES_MAX + 1];
        size_t asking_count;
        archive_heard heard; /* the last of their answers */
        struct archive_keys keys;
        struct entry_key entry_key; /* for what this run saves */
        struct own_devices devices;
        uint8_t partition[COLUMBA_NAME_MAX_BYTES + 1 + ID_BYTES];
        uint64_t saved; /* unsaved messages, by number: up to here … */
        uint64_t last;  /* … of these */
        uint64_t too_large;
        bool is_stopped;      /* see enum archive_trust */
        bool is_rotated;      /* the head says so */
        bool has_fresh_keys;  /* they were fetched for the page that is being loaded */
        archive_step fetched; /* entry_keys_fetch and successor_find */
        uint64_t given;       /* entry_keys_give: up to this number */
        bool is_foreign;      /* the keys are of an archive that the store only merges */
        uint64_t refused;     /* of that archive's entries */
        uint8_t cursor[2 * COLUMBA_ROW_KEY_MAX_BYTES]; /* in that archive */
        size_t cursor_bytes;
        bool is_load_outdated; /* the load has begun again since its page was requested */
        unsigned successors;   /* that this run has followed */
        size_t announced;      /* of `devices` */
        bool expects_absence;  /* NOT_FOUND and the like answer the question in flight */
        bool is_quiet;         /* its error is not the archive's, because the store has none */
        enum escrow_origin origin;
        struct recovery_round round;
        struct shared_keys predecessor;
        uint64_t looked_up; /* lookup.c: down to this message, by number */
        unsigned lookup_count;
        struct hidings {
            uint64_t number; /* of the conversation, in the store */
            struct id conversation;
            struct id message; /* of the row that was read last */
        } hidings;
    } run;
};

static inline bool run_is_sharing(const struct run *run)
{
    return run->devices.name[0] != '\0';
}

/* Between two rounds of one run. */
void run_round_clear(struct archive *archive);
void run_drop(struct archive *archive);
void run_fail(struct archive *archive, enum columba_error code, const char *text);
void run_done(struct archive *archive);
void run_next(struct archive *archive);
/* run_next, as an archive_heard. */
void run_resume(struct archive *archive, const struct columba_future *answer);
/* False: the run has failed. */
bool run_ask(struct archive *archive, struct columba_future *question, archive_heard heard);
struct database *run_file_begin(struct archive *archive, enum database_use use);
/* False: the run has failed. */
bool run_file_end(struct archive *archive);
/* Sets run.origin. False: the run has failed. */
bool run_origin_read(struct archive *archive);

/* The archive's partition of a table. */
struct columba_row_range run_range(struct archive *archive, const char *table);
struct columba_row_write run_write(struct archive *archive, const char *table, struct slice row);
struct columba_future *run_put(struct archive *archive, const char *table, struct slice row,
                               struct slice value, uint32_t lifetime_s);

/* archive.c, inside a transaction. Into the archive's arena, in the place of the one before. */
enum columba_error run_entry_open(struct archive *archive, const struct columba_row *row,
                                  struct archive_entry *out_entry);

/* ---- hidings.c ---- */

/* A step after a load: removes the messages that the user has deleted for themselves. */
void hidings_apply(struct archive *archive);

/* ---- lookup.c ---- */

/* Inside a transaction. */
bool lookup_is_due(struct archive *archive);
/* A step: loads the entries of unreadable messages, if that is due or somebody waits. */
void lookup_run(struct archive *archive);

/* ---- lost_store.c ---- */

#define LOST_STORE_TEXT                                                                            \
    "this device has lost its store, which had the keys of its archive: enter the recovery key, "  \
    "or share the archive from another device and join it, or else create a new archive"

/* These two for a store without an archive. False too if the key file cannot be read. */
bool lost_store_had_archive(const struct columba_store *store);
/* Gives the application a notice if it had one. */
void lost_store_notify(struct archive *archive);

/* ---- predecessor.c ---- */

/* Steps, before and after run.keys become those of a new archive. */
void predecessor_remember(struct archive *archive);
void predecessor_copy(struct archive *archive);

/* ---- entry_keys.c ---- */

/* Steps, after run.devices was read. Sets run.entry_key, and gives it to all who may have it.
 * On a removed device it ends a run that nobody waits for. */
void entry_key_publish(struct archive *archive);
/* Gives every entry key that the store has to the device that the run names. */
void entry_keys_give(struct archive *archive);
/* Adds to the store the entry keys that were left for it. */
void entry_keys_fetch(struct archive *archive, archive_step fetched);

/* ---- archive_recovery.c ---- */

/* A step: stores all that a recovery needs the recovery key for, if that is due and the run has it.
 */
void archive_recovery_fetch(struct archive *archive);
/* A step: decrypts what was sent to the user's lost devices, if a round of that is due. */
void archive_recover(struct archive *archive);
/* A step: the same from the archive that the run merges. */
void archive_recover_foreign(struct archive *archive);
/* A step that needs no archive: decrypts what was sent to this device during its gaps. */
void archive_catch_up(struct archive *archive);

/* ---- old_copy.c ---- */

/* A step, before anything is saved. Sets run.origin. */
void old_copy_check(struct archive *archive);
/* These four inside a transaction. Whether that archive has snapshots that are still needed. */
bool old_copy_needs(struct database *database, const struct archive_keys *keys);
/* They were replayed, or the user has given them up. */
void old_copy_settle(struct database *database);
/* At the end of a catch-up. */
void old_copy_note_gap(struct database *database);
/* Whether those snapshots may open messages that the store cannot read. */
bool old_copy_lacks_messages(struct database *database);

/* ---- revision.c ---- */

/* A step before a load: begins that again if another device has saved news. */
void revision_check(struct archive *archive);
/* A step after a save: reports this device's news. */
void revision_raise(struct archive *archive);

/* ---- successor.c ---- */

/* These two inside a transaction. Before the store's archive is deleted or replaced: */
void successor_prepare(struct database *database);
/* When the store has joined an archive that it has not created: */
void successor_cancel(struct database *database);
/* Inside a transaction: whether the user's other devices have yet to get the store's archive. */
bool successor_is_due(struct database *database);
/* A step, after run.devices was read: gives them the archive, if that is due. */
void successor_announce(struct archive *archive);
/* Reads the keys that have replaced run.keys into run.keys, and calls `found`. If there are none,
 * the run goes on. */
void successor_find(struct archive *archive, archive_step found);

#endif
