/*
 * PROFILE_SET: each part of a profile is a cell of the user's row. The row is read first, for
 * call_order.h.
 */
#include "base/assert.h"
#include "base/details.h"
#include "base/name.h"
#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/members/backend_check.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/rows/file_check.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"

static const char erased_text[] = "this user was erased: use a new name";

struct profile_set {
    struct id user;
    struct cell cells[COLUMN_USER_HIDES_PRESENCE];
    unsigned count;
    bool needs_verdict;
    struct call_time call;
};

static void stored_ask(struct core *core, struct op *op);

static struct check_detail detail_of(const struct profile_set *set, uint8_t column)
{
    for (unsigned i = 0; i < set->count; i++) {
        if (set->cells[i].column == column) {
            return (struct check_detail){.is_set = true, .value = set->cells[i].value};
        }
    }
    return (struct check_detail){.is_set = false};
}

static bool is_new(const struct profile_set *set, struct slice row, uint8_t column)
{
    const struct check_detail detail = detail_of(set, column);
    struct cell stored;
    const bool is_stored = row_find(row, column, &stored);
    return backend_check_is_new(&detail, is_stored ? stored.value : slice_of(NULL, 0));
}

static bool has_new_text(const struct profile_set *set, struct slice row)
{
    return is_new(set, row, COLUMN_USER_DISPLAY_NAME) || is_new(set, row, COLUMN_USER_AVATAR) ||
           is_new(set, row, COLUMN_USER_PROFILE);
}

/* The row is read again afterwards, because it may change while the backend decides. */
static void verdict_request(struct core *core, struct op *op)
{
    struct profile_set *set = op->request;
    const struct check_subject subject = {.kind = CHECK_PROFILE,
                                          .partition = set->user,
                                          .user = detail_of(set, COLUMN_USER_NAME).value,
                                          .title = detail_of(set, COLUMN_USER_DISPLAY_NAME),
                                          .avatar = detail_of(set, COLUMN_USER_AVATAR),
                                          .fields = detail_of(set, COLUMN_USER_PROFILE)};
    set->needs_verdict = false;
    backend_check_require(core, op, &subject, stored_ask);
}

static void stored_read(struct core *core, struct op *op)
{
    struct profile_set *set = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const struct slice row = read_first_row(op);
    if (row_is_erased(row)) {
        op_refuse(core, op, ERR_NOT_ALLOWED, erased_text);
        return;
    }
    if (!call_order_stamp_cells(core, op, &set->call, row, set->cells, set->count)) {
        op_finish(core, op);
        return;
    }
    if (set->needs_verdict && has_new_text(set, row)) {
        verdict_request(core, op);
        return;
    }
    const struct check_detail avatar = detail_of(set, COLUMN_USER_AVATAR);
    struct cell stored;
    if (avatar.is_set && row_find(row, COLUMN_USER_AVATAR, &stored)) {
        file_check_schedule(core, &set->user, stored.value, avatar.value);
    }
    const struct small_write write = {
        .table = TABLE_USER, .cells = set->cells, .count = set->count};
    const struct partition partition = partition_user(&core->cluster, &set->user);
    fragment_write(core, op, &partition, &write, op_finish);
}

static void stored_ask(struct core *core, struct op *op)
{
    const struct profile_set *set = op->request;
    read_user_row(core, op, &set->user, TABLE_USER, NULL, level_for_loading(core, op, &set->user),
                  stored_read);
}

static void name_read(struct core *core, struct op *op)
{
    const struct profile_set *set = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (contact_found_erasure(op, &set->user)) {
        op_refuse(core, op, ERR_NOT_ALLOWED, erased_text);
    } else {
        stored_ask(core, op);
    }
}

/* False: no memory. */
static bool cell_add(struct op *op, bool is_set, uint8_t column, struct slice value)
{
    struct profile_set *set = op->request;
    COLUMBA_ASSERT(set->count < column); /* they ascend */
    if (!is_set) {
        return true;
    }
    struct cell *cell = &set->cells[set->count];
    set->count++;
    cell->column = column;
    return op_keep(op, value, &cell->value);
}

static const char *set_problem(const struct message_profile_set *request)
{
    if (name_problem(request->user) != NULL) {
        return "the user's name " NAME_RULE;
    }
    if (title_problem(request->display_name) != NULL) {
        return "a display name " TITLE_RULE;
    }
    if (!request->sets_display_name && !request->sets_avatar && !request->sets_fields &&
        !request->sets_presence) {
        return "no part of the profile was given";
    }
    return details_problem(request->avatar, request->fields);
}

void request_profile_set(struct core *core, const struct event *event)
{
    const struct message_profile_set *request = &event->request.message->profile_set;
    const char *problem = set_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    struct id user = id_of_name(ID_USER, request->user);
    id_keyspace_set(&user, event->request.keyspace);
    const size_t bytes = request->display_name.size + request->avatar.size + request->fields.size;
    if (!request_within_quota(core, event, &user, bytes)) {
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct profile_set));
    if (op == NULL) {
        return;
    }
    const uint8_t hides = request->hides_presence;
    struct profile_set *set = op->request;
    set->user = user;
    set->call = call_time_of(core, event);
    set->needs_verdict = backend_check_applies(core, event, CHECK_PROFILE);
    if (!cell_add(op, true, COLUMN_USER_NAME, request->user) ||
        !cell_add(op, request->sets_fields, COLUMN_USER_PROFILE, request->fields) ||
        !cell_add(op, request->sets_display_name, COLUMN_USER_DISPLAY_NAME,
                  request->display_name) ||
        !cell_add(op, request->sets_avatar, COLUMN_USER_AVATAR, request->avatar) ||
        !cell_add(op, request->sets_presence, COLUMN_USER_HIDES_PRESENCE, slice_of(&hides, 1))) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    contact_read(core, op, &user, &user, level_for_loading(core, op, &user), name_read);
}
