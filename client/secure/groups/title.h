/*
 * Encrypted titles and avatars; "title" means either. A *value* is [salt 32][the text][zeros], and
 * the conversation's row has its digest (base/details.h). The table "mls titles", partition
 * CONVERSATION, has a row by that digest: [nonce][the value in a secret box]. Its key is exported
 * from an epoch of the group. The row is *fresh* if no device has entered the group since.
 *
 * The key file keeps the values that the device has learned, and the keys of recent epochs.
 */
#ifndef COLUMBA_CLIENT_SECURE_TITLE_H
#define COLUMBA_CLIENT_SECURE_TITLE_H

#include "client/runtime/library.h"
#include "client/secure/device.h"

#define TITLE_SALT_BYTES 32U
#define TITLE_KEY_BYTES 32U
/* A value is a multiple of this, which hides the text's exact length. */
#define TITLE_PAD_BYTES 64U
#define TITLE_VALUE_MAX_BYTES (AVATAR_MAX_BYTES + TITLE_PAD_BYTES)

/* ---- title_file.c: these need no task ---- */

void title_digest_make(struct slice value, char *out_digest);
/* As text_guard's title_keep. */
enum columba_error title_create(struct device *device, const struct id *conversation,
                                struct slice text, char *out_digest);
enum columba_error title_save(struct device *device, const struct id *conversation,
                              const char *digest, struct slice value);
/* A copy in the arena, with a NUL behind it. Empty: it is not known, or the file fails. */
struct slice title_load(struct device *device, const struct id *conversation, const char *digest,
                        struct arena *arena);
bool titles_exist(struct device *device, const struct id *conversation);
/* Names, once, a conversation with a known title whose group has grown. False: there is none. */
bool titles_take_due(struct device *device, struct id *out_conversation);

/* Of the present epoch of device->group. False: the device is not in it. */
bool title_key_export(struct device *device, uint8_t *out_key);
/* Inside a transaction, before device->group leaves its epoch. */
void titles_note_commit(struct device *device, bool adds_device);

/* ---- title.c ---- */

/* A task: learns the titles of its `digests`, and writes the rows that are not fresh. It says in
 * task->has_more whether a title is still unknown. */
void titles_sync(struct device *device);

#endif
