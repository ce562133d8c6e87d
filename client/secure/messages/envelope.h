/*
 * What an encrypted edit keeps of its message: type, attachment and mentions. A message can be
 * decrypted only once, so the key file has these for its own user's messages, without the text.
 * They are a row of `texts`, and go when the message is deleted, expires or is TEXTS_KEPT_S old.
 */
#ifndef COLUMBA_CLIENT_SECURE_ENVELOPE_H
#define COLUMBA_CLIENT_SECURE_ENVELOPE_H

#include "client/secure/device.h"

/* Inside the transaction that keeps a message's or an edit's content. */
void envelope_keep(struct device *device, const struct task *task, struct slice body);
/* Of the task's message, with its secret (wrap.h). False: the task has failed. */
bool envelope_forget(struct device *device);
/* Completes the task's edit as its `keeps` says. False: the task has failed. */
bool envelope_restore(struct device *device);

#endif
