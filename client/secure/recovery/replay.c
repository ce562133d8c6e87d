#include "client/secure/recovery/replay.h"

#include "base/assert.h"
#include "client/mls/crypto/codec.h"
#include "client/mls/group/support.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/file.h"
#include "client/secure/job.h"
#include "client/secure/reports/proof.h"
#include "proto/content.h"

static void replay_continue(struct device *device);

/* NULL: the caller has left, and the task is over. */
static struct replay *replay_of(struct device *device)
{
    const struct job *job = container_of(device_task(device), struct job, task);
    if (job->future == NULL) {
        task_finish(device);
        return NULL;
    }
    return job->context;
}

/* Any other error concerns one input, which is skipped. True: the task has failed. */
static bool lacks_memory(struct device *device, enum mls_error error)
{
    const bool lacks = error == MLS_ERR_NO_MEMORY || error == MLS_ERR_STORAGE;
    if (lacks) {
        task_fail(device, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    }
    return lacks;
}

/* ---- a storage that keeps nothing, because only a storage is shown a text's signature ---- */

static bool step_ignore(struct mls_storage *storage)
{
    (void)storage;
    return true;
}

static void abandon_ignore(struct mls_storage *storage)
{
    (void)storage;
}

static bool erase_ignore(struct mls_storage *storage, struct slice key)
{
    (void)key;
    return step_ignore(storage);
}

static bool put_ignore(struct mls_storage *storage, struct slice key, struct slice value)
{
    (void)value;
    return erase_ignore(storage, key);
}

/* False: no memory. */
static bool text_take(struct mls_storage *storage, const struct mls_outcome *outcome)
{
    const struct mls_event *event = outcome->event;
    if (event == NULL || event->type != MLS_EVENT_APPLICATION) {
        return true;
    }
    struct replay *replay = replay_of(container_of(storage, struct member_group, storage)->device);
    const struct slice user = credential_user(event->credential.identity);
    COLUMBA_ASSERT(replay != NULL && user.size < sizeof(replay->sender));
    if (user.size == 0) {
        return true;
    }
    memcpy(replay->sender, user.data, user.size);
    replay->sender[user.size] = '\0';
    const struct task expected = {
        .message = id_out(&replay->message), .kind = replay->kind, .from = replay->sender};
    struct label label;
    if (!message_fits(&expected, event) || !label_read(event->authenticated_data, &label)) {
        return true;
    }
    replay->retention_s = label.retention_s;
    if (replay->kind != TEXT_REACTION) {
        replay->proof = proof_make(outcome, replay->arena);
        if (replay->proof.size == 0) {
            return false;
        }
    }
    const struct slice text =
        slice_of(event->data.data + TEXT_HEAD_BYTES, event->data.size - TEXT_HEAD_BYTES);
    return arena_copy(replay->arena, text, &replay->text) == 0 &&
           arena_copy(replay->arena, event->credential.signature_key, &replay->sender_key) == 0;
}

/* Takes `group` in place of the one before. False: the task has failed. */
static bool group_adopt(struct device *device, struct mls_group *group)
{
    struct member_group *draft = device->draft;
    mls_group_destroy(draft->mls);
    draft->mls = group;
    /* `get` stays, and finds nothing: the file has no records of a draft. */
    draft->storage.begin = step_ignore;
    draft->storage.put = put_ignore;
    draft->storage.erase = erase_ignore;
    draft->storage.commit = step_ignore;
    draft->storage.abandon = abandon_ignore;
    draft->storage.erase_all = step_ignore;
    draft->storage.attend = text_take;
    draft->storage.writer = 0;
    device->is_lost = false;
    return task_is_well(device, mls_group_move_in(group, &draft->storage), "reading a message");
}

/* ---- welcomes ---- */

static uint64_t epoch_reached(const struct device *device)
{
    return device->draft->mls != NULL ? mls_group_epoch(device->draft->mls) : 0;
}

static enum mls_error package_join(struct device *device, struct slice saved, struct slice welcome,
                                   struct mls_group **out_group)
{
    struct mls_key_package *package = NULL;
    enum mls_error error = mls_key_package_load(&device->environment, saved, &package);
    if (error == MLS_OK) {
        error = mls_group_join(device->reader, &package, 1, welcome, NULL, out_group);
    }
    mls_key_package_destroy(package);
    return error;
}

/* Only into a later epoch, so that the replay ends whatever the nodes show. */
static bool welcome_take(struct device *device, struct slice welcome)
{
    const struct replay *replay = replay_of(device);
    struct mls_group *joined = NULL;
    if (replay == NULL) {
        return false;
    }
    struct reader packages = reader_of(replay->packages);
    while (joined == NULL) {
        const struct slice saved = mls_read_vector(&packages);
        if (saved.size == 0 ||
            lacks_memory(device, package_join(device, saved, welcome, &joined))) {
            return false;
        }
    }
    if (!group_is_of(joined, &device->conversation) ||
        mls_group_epoch(joined) <= epoch_reached(device)) {
        mls_group_destroy(joined);
        return false;
    }
    return group_adopt(device, joined);
}

static void welcomed_or_not(struct device *device)
{
    if (device->is_lost) {
        task_finish(device);
    } else {
        replay_continue(device);
    }
}

static void welcome_find(struct device *device)
{
    device->is_lost = true;
    device->found = welcomed_or_not;
    welcomes_find(device, device_task(device)->body, epoch_reached(device), welcome_take);
}

/* ---- commits ---- */

static void commit_read(struct device *device, struct slice commit)
{
    struct replay *replay = replay_of(device);
    if (replay == NULL) {
        return;
    }
    replay->is_incomplete |= commit.size == 0;
    struct mls_group *group = device->draft->mls;
    const enum mls_error error = group_copy_advance(group, commit);
    if (lacks_memory(device, error)) {
        return;
    }
    if (error == MLS_OK && mls_group_is_active(group)) {
        replay_continue(device);
    } else {
        welcome_find(device);
    }
}

static void commit_told(struct device *device, const struct answer *answer)
{
    const struct columba_cas_value *commit = answer->value;
    parts_read(device, PARTS_COMMIT, epoch_reached(device),
               slice_of(commit->value, commit->value != NULL ? commit->value_bytes : 0),
               commit_read);
}

static void commit_ask(struct device *device)
{
    const char *name = group_register(device, epoch_reached(device));
    if (name != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_REGISTER, .renews_time = true, .of.name = name},
                   commit_told);
    }
}

/* ---- texts ---- */

/* False: no known device list of the sender has the key, or the task has failed. */
static bool text_deliver(struct device *device, struct replay *replay)
{
    struct slice list = {NULL, 0};
    if (known_list_with(device, slice_of_text(replay->sender), replay->sender_key, replay->arena,
                        &list) != COLUMBA_OK) {
        task_fail(device, device->database.error, "%s", device->database.text);
        return false;
    }
    if (list.size > 0) {
        replay->opened(replay);
    }
    return list.size > 0;
}

static void sender_looked(struct device *device)
{
    struct replay *replay = replay_of(device);
    if (replay != NULL && !text_deliver(device, replay) && !device->is_over) {
        replay->is_incomplete = true;
    }
    if (!device->is_over) {
        replay_continue(device);
    }
}

/* A reaction or a wrap does not name its sender. Empty: no member has the key. */
static struct slice sender_name(const struct device *device, const struct unconfirmed_text *text,
                                uint8_t kind)
{
    struct content content;
    struct mls_credential_view member;
    if (kind != TEXT_REACTION && content_decode(text->body, &content) == COLUMBA_OK) {
        return content.sender;
    }
    for (uint32_t leaf = 0; mls_group_next_member(device->draft->mls, &leaf, &member); leaf++) {
        if (slice_equal(member.signature_key, text->sender_key)) {
            return credential_user(member.identity);
        }
    }
    return slice_of(NULL, 0);
}

/* The device may have stopped between decrypting a page and storing it. If a gap then took the
 * page's events, the keys are used up, and only the key file has the texts. */
static void unconfirmed_take(struct device *device, struct replay *replay, struct slice sealed)
{
    struct unconfirmed_text text;
    if (!file_unconfirmed_text(device, &replay->message, replay->kind, sealed, replay->arena,
                               &text)) {
        return;
    }
    const struct slice sender = sender_name(device, &text, replay->kind);
    if (sender.size == 0 || sender.size >= sizeof(replay->sender)) {
        return;
    }
    memcpy(replay->sender, sender.data, sender.size);
    replay->sender[sender.size] = '\0';
    replay->sender_key = text.sender_key;
    replay->text = text.body;
    replay->proof = text.proof;
    replay->retention_s = text.retention_s;
}

/* False: the task has asked something, or has failed. */
static bool text_read(struct device *device, struct replay *replay)
{
    struct task *task = device_task(device);
    struct mls_event event;
    COLUMBA_ASSERT(replay->sealed.size > 0);
    replay->sender_key.size = 0;
    const enum mls_error error = mls_group_process(device->draft->mls, replay->sealed, &event);
    mls_event_clear(&event);
    const struct slice sealed = replay->sealed;
    replay->sealed.size = 0;
    if (lacks_memory(device, error)) {
        return false;
    }
    if (error != MLS_OK) {
        replay->sender_key.size = 0;
        unconfirmed_take(device, replay, sealed);
    }
    if (device->is_over) {
        return false;
    }
    if (replay->sender_key.size == 0 || text_deliver(device, replay)) {
        return true;
    }
    if (device->is_over) {
        return false;
    }
    const struct slice sender = task_copy(device, slice_of_text(replay->sender));
    if (sender.data != NULL) {
        task->from = (const char *)sender.data;
        time_renew(container_of(task, struct job, task)->secure);
        people_look(device, &task->from, 1, sender_looked);
    }
    return false;
}

static void replay_continue(struct device *device)
{
    const uint64_t epoch = epoch_reached(device);
    const uint64_t first_epoch = epoch > MLS_PAST_EPOCHS_MAX ? epoch - MLS_PAST_EPOCHS_MAX : 0;
    struct replay *replay = replay_of(device);
    if (replay == NULL) {
        return;
    }
    do {
        if (replay->sealed.size == 0) {
            arena_reset(replay->arena);
            if (!replay->next(replay, first_epoch)) {
                task_finish(device);
                return;
            }
        }
        if (device->draft->mls == NULL) {
            welcome_find(device);
            return;
        }
        if (replay->epoch > epoch) {
            commit_ask(device);
            return;
        }
    } while (text_read(device, replay));
}

/* False: the task is over. */
static bool snapshot_load(struct device *device, struct replay *replay)
{
    struct mls_group *group = NULL;
    enum mls_error error = mls_identity_create_reader(device->identity, replay->credential,
                                                      replay->key, &device->reader);
    if (error == MLS_OK && replay->group.size > 0) {
        error = mls_group_load(device->reader, replay->group, NULL, &group);
    }
    if (lacks_memory(device, error)) {
        return false;
    }
    replay->is_incomplete |= error != MLS_OK;
    return group == NULL || group_adopt(device, group);
}

static void shut_out(struct device *device)
{
    struct replay *replay = replay_of(device);
    if (replay != NULL) {
        replay->is_incomplete = true;
        task_finish(device);
    }
}

static void task_begin(struct device *device)
{
    struct task *task = device_task(device);
    struct replay *replay = replay_of(device);
    if (replay == NULL) {
        return;
    }
    const struct slice credential = task_copy(device, replay->credential);
    if (credential.data == NULL) {
        return;
    }
    task->body = credential;
    task->shut_out = shut_out;
    replay->sealed.size = 0;
    device->conversation = replay->conversation;
    device->draft = member_group_new(device, 0);
    if (device->draft != NULL && snapshot_load(device, replay)) {
        replay_continue(device);
    }
}

struct columba_future *replay_begin(struct columba_secure *secure, struct replay *replay,
                                    const struct columba_call *call)
{
    return job_call(secure, task_begin, job_finish, replay, call);
}

/* ---- deletions ---- */

static void deletion_begin(struct device *device)
{
    struct task *task = device_task(device);
    struct job *job = container_of(task, struct job, task);
    if (job->future == NULL) {
        task_finish(device);
        return;
    }
    const struct deletion_check *check = job->context;
    device->conversation = check->conversation;
    task->conversation_id = check->conversation;
    task->message = id_out(&check->message);
    task->from = job_copy(job, slice_of_text(check->sender));
    task->told_name = job_copy(job, slice_of_text(check->name));
    task->shut_out = task_finish;
    if (task->from == NULL || task->told_name == NULL) {
        task_fail(device, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else {
        deletion_read(device);
    }
}

static void deletion_checked(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (job->future != NULL && task->is_proven) {
        struct deletion_check *check = job->context;
        check->is_signed = true;
        check->is_moderated = strcmp(task->from, check->sender) != 0;
    }
    job_end(job, error);
}

struct columba_future *deletion_check_begin(struct columba_secure *secure,
                                            struct deletion_check *check,
                                            const struct columba_call *call)
{
    return job_call(secure, deletion_begin, deletion_checked, check, call);
}
