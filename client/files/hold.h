/*
 * A reported file stays until its reports are resolved. A hold (proto/file_rows.h) only says which
 * report to look for, so resolving, erasing and expiring a report need not touch it.
 */
#ifndef COLUMBA_CLIENT_FILES_HOLD_H
#define COLUMBA_CLIENT_FILES_HOLD_H

#include "client/files/pieces.h"

/* Only a service can read holds. */
void hold_find(struct piece_job *work, const struct file_id *file, const struct columba_call *call,
               file_step *if_held, file_step *if_free);

#endif
