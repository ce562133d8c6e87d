/*
 * The steps of a run that concern the archive's keys: where run.keys come from, whether they may
 * replace the store's, and how they are stored, shared and erased.
 */
#ifndef COLUMBA_CLIENT_STORE_ARCHIVE_KEY_H
#define COLUMBA_CLIENT_STORE_ARCHIVE_KEY_H

#include "client/store/archive/archive_run.h"

/* These set run.keys: from the store, from the user, at random, or from another device. */
void key_read(struct archive *archive);
void key_parse(struct archive *archive, const char *text);
void key_make(struct archive *archive);
void key_take(struct archive *archive);
/* As key_take, on a device that may just have been linked. Without an offer, it ends the run. */
void key_offer_take(struct archive *archive);
/* To the device that the run names, without the recovery key. */
void key_give(struct archive *archive);

/* Sets run.is_foreign if keys from the user may not replace the store's. */
void key_compare(struct archive *archive);
/* Fails the run if keys from another device may not. */
void shared_compare(struct archive *archive);

/* These make run.keys the store's. */
void key_keep(struct archive *archive);
void key_keep_new(struct archive *archive);
void key_keep_to_recover(struct archive *archive);
/* Moves the store and the run to the archive that has replaced theirs, if there is one. */
void key_follow(struct archive *archive);

void key_forget(struct archive *archive);
void recovery_key_erase(struct archive *archive);
/* Inside a transaction: whether columba_archive_key would return the recovery key. */
bool recovery_key_is_kept(struct archive *archive);

/* `change`: a function of escrow.h. False: the run has failed. */
bool escrow_apply(struct archive *archive,
                  enum columba_error (*change)(struct device *, const struct escrow *));

#endif
