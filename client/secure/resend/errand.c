#include "client/secure/resend/errand.h"

static void errand_done(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (job->future != nullptr) {
        job->future->stamp = ((const struct errand *)job->context)->result;
    }
    job_end(job, error);
}

static bool errand_copy(struct job *job, const struct errand *given, const char *name,
                        const char *user)
{
    struct errand *errand = job_copy(job, slice_of(given, sizeof(*given)));
    job->context = errand;
    job->task.conversation_id = given->request.place.conversation;
    job->task.message = id_out(&given->request.place.message);
    job->task.conversation = job_copy(job, slice_of_text(name));
    job->task.from = job_copy(job, slice_of_text(user));
    if (errand == nullptr || job->task.conversation == nullptr || job->task.from == nullptr) {
        return false;
    }
    struct message_history_row *row = &errand->answer.row;
    struct slice *const parts[] = {&row->content, &row->proof, &row->edited, &row->edit_proof,
                                   &errand->part};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        parts[i]->data = job_copy(job, *parts[i]);
        if (parts[i]->data == nullptr) {
            return false;
        }
    }
    return true;
}

struct columba_future *errand_call(struct columba_secure *secure, task_step step,
                                   const struct errand *errand, const char *name, const char *user)
{
    struct columba_future *future = call_begin_own(secure->client, nullptr);
    if (call_is_begun(future)) {
        struct job *job = job_new(secure, step, errand_done);
        if (job != nullptr && errand_copy(job, errand, name, user)) {
            job_wait(future, job);
            job_begin(job);
        } else {
            job_refuse(job, future);
        }
    }
    return call_end(future);
}

struct errand *errand_of(struct device *device)
{
    return container_of(device_task(device), struct job, task)->context;
}

void errand_member_ask(struct device *device, const char *user, answer_step told)
{
    const struct id before = call_id_beside(id_of_name(ID_USER, slice_of_text(user)), -1);
    device->last_member = id_out(&before);
    device_ask(device,
               &(struct ask){.type = ASK_MEMBERS,
                             .of.members = {.conversation = device_task(device)->conversation,
                                            .after = &device->last_member,
                                            .limit = 1,
                                            .reader = device->user}},
               told);
}

const struct columba_member *errand_member(const struct answer *answer, const char *user)
{
    for (size_t i = 0; i < answer->members->count; i++) {
        if (strcmp(answer->members->members[i].name, user) == 0) {
            return &answer->members->members[i];
        }
    }
    return nullptr;
}

struct ask errand_mail(struct device *device, const char *user, const struct mail_place *place,
                       struct slice value, uint32_t lifetime_s)
{
    struct {
        struct columba_row_column column;
        uint8_t key[MAILBOX_KEY_BYTES];
    } *row = task_allocate(device, sizeof(*row));
    if (row == nullptr) {
        return (struct ask){.type = ASK_NOTHING};
    }
    mail_place_write(place, row->key);
    row->column = (struct columba_row_column){.name = MAILBOX_COLUMN,
                                              .value = value.data,
                                              .value_bytes = value.size,
                                              .lifetime_s = lifetime_s};
    return (struct ask){.type = value.size > 0 ? ASK_PUT : ASK_DELETE_ROW,
                        .of.write = {.table = SHARING_RESENDS,
                                     .partition = user,
                                     .partition_bytes = strlen(user),
                                     .row = row->key,
                                     .row_bytes = sizeof(row->key),
                                     .columns = value.size > 0 ? &row->column : nullptr,
                                     .column_count = value.size > 0}};
}

static void signalled(struct device *device, const struct answer *answer)
{
    (void)answer;
    task_finish(device);
}

/* A signal may be lost anyway. Devices also read their mailbox whenever they have caught up. */
void errand_signal(struct device *device)
{
    const struct task *task = device_task(device);
    device_ask(device,
               &(struct ask){.type = ASK_SIGNAL,
                             .may_fail = true,
                             .of.change = {.conversation = task->conversation,
                                           .by = device->user,
                                           .members = &task->from,
                                           .member_count = 1}},
               signalled);
}
