/*
 * A request that names a file records its reference first (proto/file_rows.h), whichever call has
 * made it: a message, an edit or an avatar.
 *
 *   reference written -> the file is there, and not closing -> the request -> reference confirmed
 *
 * A sweep marks the file as closing and then reads its references, so one of the two sees the
 * other. Until a reference is confirmed, a sweep waits for what it refers to.
 *
 * On behalf of a user who does not own the file, the call first checks that this user can read it
 * (file_permission.h).
 */
#ifndef COLUMBA_CLIENT_CALLS_REFERENCES_FILE_REFERENCE_H
#define COLUMBA_CLIENT_CALLS_REFERENCES_FILE_REFERENCE_H

#include "client/runtime/library.h"

/* For call_submit. True: it has taken the future's first request, and submits it later. */
bool file_reference_begin(struct columba_future *future);

#endif
