/* The device's file: its identity, its groups, its key packages and its texts. */
#ifndef COLUMBA_CLIENT_SECURE_FILE_H
#define COLUMBA_CLIENT_SECURE_FILE_H

#include "client/secure/device.h"

/* device.c: a device without its file. NULL: no memory. */
struct device *device_create(const char *path, const char *user, const char *name,
                             struct columba_error_info *out_error);

bool file_open(struct device *device, const struct file_secret *secret,
               struct columba_error_info *out_error);
/* The second half of file_open, for a database that is open. */
bool file_load(struct device *device, struct columba_error_info *out_error);
/* Inside a transaction, as migration_check. */
bool file_format_check(struct database *database);
/* device->group is the conversation's as it was left; NULL: there is none. False: it cannot be
 * read, and the task has failed. */
bool file_group(struct device *device);
/* The file cannot be read. Who has to choose takes it that there is a group: nothing goes plain. */
#define GROUP_NOT_KNOWN INT64_C(-1)
/* Of the conversation's group in the file; 0: it has none. Needs no task. */
int64_t file_group_number(struct device *device, const struct id *conversation);
/* Puts a group that has no storage yet into the file, in place of what the conversation had there;
 * it becomes device->group, and *mls NULL. False: the task has failed; *mls is NULL or the
 * caller's. */
bool file_group_adopt(struct device *device, struct mls_group **mls);
/* `number` 0: it is not in the file. NULL: the task has failed. */
struct member_group *member_group_new(struct device *device, int64_t number);
/* Inside a transaction: messages of that epoch may have still to be read. */
void file_epoch_left(struct member_group *group, uint64_t epoch);
/* The epoch that device->group was in when all that had come was read last. False: the task has
 * failed. */
bool file_read_epoch(struct device *device, uint64_t *out_epoch);
/* device->conversation is one whose group, as far as is known, has not the devices yet that our
 * user's roster has at this length; the next one after device->updated. False: there is none. */
bool file_group_behind(struct device *device, size_t roster_bytes);
enum columba_error file_group_updated(struct device *device, size_t roster_bytes);
/* All that had come for the device is read. */
enum columba_error file_all_read(struct device *device);
/* The conversation's membership_version when device->group was brought up to its members; 0: it has
 * never been. */
uint64_t file_members_version(struct device *device);
enum columba_error file_members_version_set(struct device *device, uint64_t version);
/* In place of that version: a member was left out, for want of a device. No conversation has it. */
#define MEMBERS_AWAITED ((uint64_t)INT64_MAX)
/* Whether that is so in this conversation, or (NULL) in any. Needs no task. */
bool file_awaits_member(struct device *device, const struct id *conversation);
/* With device->sender, empty where it is ours. False: it was never opened here, or the task has
 * failed. */
bool file_text(struct device *device, struct task *task);
/* What we have sealed ourselves, in the arena; it stays in the file. Empty: it is not there. Needs
 * no task. `out_retention_s` may be NULL. */
struct slice file_own_text(struct device *device, const struct id *conversation,
                           const struct id *message, uint8_t kind, struct slice sealed,
                           struct arena *arena, uint32_t *out_retention_s);
/* The proof of such a message, likewise. */
struct slice file_own_proof(struct device *device, const struct id *conversation,
                            const struct id *message, struct slice sealed, struct arena *arena);

struct unconfirmed_text {
    struct slice body;
    struct slice sender_key;
    struct slice proof;
    uint32_t retention_s;
};

/* Another device's text that was decrypted, but whose page was never confirmed; in the arena.
 * False: there is none, or the task has failed. */
bool file_unconfirmed_text(struct device *device, const struct id *message, uint8_t kind,
                           struct slice sealed, struct arena *arena,
                           struct unconfirmed_text *out_text);

/* Whether the task's message was read here. False too where the task has failed. */
bool file_has_read(struct device *device, const struct task *task);
/* Texts that were given out are the application's now. */
enum columba_error file_texts_given(struct device *device);
/* … are not, and come again. */
enum columba_error file_texts_again(struct device *device);
/* Those of the task's message are nobody's any more. */
enum columba_error file_texts_forget(struct device *device, const struct task *task);
/* What was read is on the disk. */
enum columba_error file_make_sure(struct device *device);
/* Of our key packages the one that a welcome is for; NULL: for none, or the task has failed. The
 * caller's. */
struct mls_key_package *file_package(struct device *device, struct slice welcome);
/* NULL: there is none yet. The caller's. */
struct mls_key_package *file_last_resort(struct device *device);
enum columba_error file_packages_keep(struct device *device,
                                      struct mls_key_package *const *packages, size_t count);
/* Batches of packages that were published. */
uint64_t file_batches(struct device *device);
enum columba_error file_batches_set(struct device *device, uint64_t batches);

struct attachment;
/* The id and the key of a file that is being put to this place (NULL: the nodes), by its hash:
 * those of an attempt that was broken off, or new ones. */
enum columba_error file_upload(struct device *device, struct attachment *attachment,
                               const char *place, bool *out_is_new);
/* It is all there: sent again it is another one. */
enum columba_error file_upload_done(struct device *device, const struct id *id);

#endif
