/*
 * What the store's file knows of the archive: its key, how far it was loaded, and which messages it
 * lacks (table `unsaved`, filled by triggers in the transaction that changes them). All inside a
 * transaction.
 */
#ifndef COLUMBA_CLIENT_STORE_ARCHIVE_FILE_H
#define COLUMBA_CLIENT_STORE_ARCHIVE_FILE_H

#include "client/mls/crypto/codec.h"
#include "client/store/archive/archive_entry.h"
#include "client/store/internal.h"

/* Which round of archive_recovery.c comes next. A larger value is the last one's time, in ms. */
enum { RECOVERY_NONE, RECOVERY_BEGUN, RECOVERY_UNLISTED };

/* Whether the device may write to the archive. Releases before 0.5.0 stop at a removal, and their
 * users rely on that to keep a stolen device out, which always has the recovery key. */
enum archive_trust {
    TRUST_INHERITED, /* from such a release: only if no device has been removed */
    TRUST_JOINED,    /* also if a later release has written to it */
    TRUST_GRANTED,
};

struct archive_state {
    bool has_key;
    bool has_recovery_key; /* a release before 0.7.0 has stored it */
    bool is_key_unread;    /* this store has made the key, and has not yet returned it */
    enum archive_trust trust;
    bool is_exposed;  /* a device was removed after the key was made */
    bool has_skipped; /* a message that was too large */
    bool has_news;    /* revision.c */
    uint64_t recovery;
    bool needs_snapshots; /* the recovery has yet to fetch them */
    bool needs_key;       /* … and the file has no key from an earlier release that opens them */
    bool needs_hidings;   /* hidings.c */
    bool is_loading;
    uint8_t cursor[2 * COLUMBA_ROW_KEY_MAX_BYTES];
    size_t cursor_bytes;
    uint64_t loaded;
    uint64_t refused;
    uint64_t last_unsaved; /* its number; 0: all is saved */
};

struct archive_state archive_file_state(struct database *database);
uint64_t archive_file_unsaved_count(struct database *database);
/* The number of the newest one (checkpoint.h); 0: the store has caught up on every gap. */
uint64_t archive_file_last_checkpoint(struct database *database);
/* False: there is none. */
bool archive_file_keys(struct database *database, struct archive_keys *out_keys);
bool archive_file_is_ours(struct database *database, const struct archive_keys *keys);
/* The store's archive from now on. If it is another one it lacks all that is here. */
void archive_file_adopt(struct database *database, const struct archive_keys *keys);
void archive_file_trust_raise(struct database *database, enum archive_trust trust);
/* If it is the store's. */
void archive_file_forget(struct database *database, const struct archive_keys *keys);

/* The store has just made the archive. It records only that the key is unread, never the key. */
void archive_file_mark_key_unread(struct database *database);
/* Erases a stored recovery key, or that mark. If a recovery still needs the stored key, the secret
 * key that follows from it takes its place until the snapshots are fetched. */
void archive_file_forget_key(struct database *database, const struct archive_keys *keys);

/* Records that the snapshots must be fetched, never the key that opens them. */
void archive_file_recovery_begin(struct database *database);
/* RECOVERY_NONE erases all that the recovery has kept. */
void archive_file_recovery_set(struct database *database, uint64_t recovery);
/* `row`: its last one on the nodes. `content` is decrypted, or empty if it did not open. */
void archive_file_snapshot_put(struct database *database, struct slice row, struct slice content);
/* Appends its content. False: it was written after the snapshots were fetched. */
bool archive_file_snapshot_get(struct database *database, struct slice row, struct mls_buffer *out);
/* Also erases a secret key that an earlier release has stored. */
void archive_file_snapshots_fetched(struct database *database);

void archive_file_entry_key_add(struct database *database, const struct entry_key *key);
/* The one that an entry names, if the store has it. */
void archive_file_entry_key_find(struct database *database, struct slice entry,
                                 struct entry_key *out_key);
/* The first behind `*number`, which it advances. False: none. */
bool archive_file_entry_key_next(struct database *database, uint64_t *number,
                                 struct entry_key *out_key);

/* From the start, unless one was broken off. */
void archive_file_load_begin(struct database *database);
/* From the start in any case. */
void archive_file_load_again(struct database *database);
/* Likewise, and each message counts as unsaved until the load has found it. */
void archive_file_doubt(struct database *database);
/* The user has deleted it for themselves, and the archive has yet to learn that. */
bool archive_file_is_hidden(struct database *database, const struct id *conversation,
                            const struct id *message);
/* `is_foreign`: the entry is of another archive than the store's, which therefore may lack it. */
void archive_file_load(struct columba_store *store, const struct archive_entry *entry,
                       bool is_foreign, struct arena *arena);
/* `next` is empty behind the last page. */
void archive_file_loaded(struct database *database, struct slice next, uint64_t loaded,
                         uint64_t refused);

struct unsaved {
    uint64_t number;
    enum { UNSAVED_NOTHING, UNSAVED_PUT, UNSAVED_DELETE } action;
    uint32_t lifetime_s; /* that is left; 0: no end */
    struct archive_entry entry;
};

/* The first behind `after`, up to `last`; views into the store's scratch memory. False: none. */
bool archive_file_unsaved(struct columba_store *store, uint64_t after, uint64_t last,
                          struct unsaved *out);
void archive_file_saved(struct database *database, uint64_t last);

#endif
