#include "node/core/coordinator/members/admission.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"
#include "proto/pair.h"

/* Admissions that are looked at before another one reads the members. */
#define LOOKED_AT_MAX 16u

static bool is_anybody(const struct admission *admission)
{
    return id_is_zero(&admission->user);
}

static bool speaks(const struct admission *admission)
{
    return admission->wants == ADMIT_SPEAKING || admission->wants == ADMIT_SENDING;
}

static void admission_end(struct core *core, struct op *op, enum columba_error error)
{
    const struct admission *admission = op->admission;
    COLUMBA_ASSERT(list_is_empty(&admission->loading) && list_is_empty(&admission->waiting));
    if (op->status.error == COLUMBA_OK) {
        op->status = (struct message_status){.error = error};
    }
    if (op->status.error == ERR_NOT_A_MEMBER && admission->is_pair && !admission->is_erased) {
        op->status = (struct message_status){.error = ERR_UNKNOWN_CONVERSATION};
    }
    op_stage_enter(core, op, STAGE_QUEUE);
    op->admission->next(core, op);
}

static void member_check(struct core *core, struct op *op, enum consistency level);

static enum columba_error member_judge(struct op *op, struct slice row)
{
    struct admission *admission = op->admission;
    COLUMBA_ASSERT(!is_anybody(admission));
    struct member_row member = member_row_read(row);
    admission->is_erased = member.is_erased;
    admission->cleared = member.cleared;
    admission->role = member.role;
    /* The flag stays behind when a named direct conversation becomes a group. */
    admission->is_blocked = member.is_blocked && (admission->is_pair || admission->has_blocked);
    if (admission->wants == ADMIT_READING && member.is_known) {
        return op_keep(op, member.reads, &admission->reads) ? COLUMBA_OK : ERR_NO_MEMORY;
    }
    if (!member.is_in && !(admission->wants == ADMIT_MARKING && member.is_known)) {
        return ERR_NOT_A_MEMBER;
    }
    if (admission->is_blocked && speaks(admission)) {
        op->status.text = slice_of_text(MEMBER_BLOCKED_TEXT);
        return ERR_NOT_ALLOWED;
    }
    bool is_restricted = admission->only_admins_send && admission->wants == ADMIT_SENDING;
    return is_restricted && member.role == MEMBER_PLAIN ? ERR_NOT_ALLOWED : COLUMBA_OK;
}

/* Who was admitted by these members is so again: replicas take nothing that was judged by older
 * ones. */
static void sender_note(struct core *core, const struct admission *admission)
{
    COLUMBA_ASSERT(!is_anybody(admission));
    struct members *members = members_cache_get(&core->members, &admission->conversation);
    if (admission->wants == ADMIT_SENDING && members != NULL && members->is_channel &&
        members->version == admission->membership_version &&
        !members_saw_sender(members, &admission->user)) {
        members_see_sender(members, &admission->user);
    }
}

static void member_read(struct core *core, struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        admission_end(core, op, op->status.error);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    bool is_there = packed_reader_next(&reader, &row);
    enum columba_error error = member_judge(op, is_there ? row.row : slice_of(NULL, 0));
    if (error == COLUMBA_OK) {
        sender_note(core, op->admission);
    }
    if (error != COLUMBA_OK && !op->admission->member_confirms) {
        member_check(core, op, level_reads(core, &op->admission->conversation));
        return;
    }
    op->status = (struct message_status){.error = error, .text = op->status.text};
    admission_end(core, op, error);
}

/* A channel's members are not cached, nor is what a member may: look for this one. */
static void member_check(struct core *core, struct op *op, enum consistency level)
{
    struct admission *admission = op->admission;
    COLUMBA_ASSERT(!is_anybody(admission));
    admission->member_confirms = level == level_reads(core, &admission->conversation);
    uint8_t end[ID_BYTES + 1] = {0};
    memcpy(end, admission->user.bytes, ID_BYTES);
    struct message_read query = {.table = TABLE_MEMBER,
                                 .flags = READ_IGNORES_WATERMARKS,
                                 .begin = slice_of(admission->user.bytes, ID_BYTES),
                                 .end = slice_of(end, sizeof(end)),
                                 .limit_rows = 1,
                                 .limit_bytes = ROW_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &admission->conversation);
    read_start(core, op, &partition, &query, level, member_read);
}

/* No replica will refuse what follows, if the members have changed. */
static bool is_last_word(const struct admission *admission)
{
    return admission->wants == ADMIT_READING || admission->wants == ADMIT_PRESENT;
}

static enum consistency admission_level(const struct core *core, const struct op *op)
{
    const struct id *conversation = &op->admission->conversation;
    return is_last_word(op->admission) ? level_reads(core, conversation)
                                       : level_for_loading(core, op, conversation);
}

/* Does it take more than being among the members? */
static bool needs_row(const struct admission *admission)
{
    return admission->is_channel || is_last_word(admission) ||
           (admission->has_blocked && speaks(admission)) ||
           (admission->wants == ADMIT_SENDING && admission->only_admins_send);
}

/* What is known of the conversation is in the admission. */
static void admission_decide(struct core *core, struct op *op, bool is_in)
{
    struct admission *admission = op->admission;
    op->status = (struct message_status){.error = COLUMBA_OK};
    if (is_anybody(admission)) {
        admission_end(core, op, COLUMBA_OK);
    } else if (needs_row(admission) || (!is_in && admission->wants == ADMIT_MARKING)) {
        member_check(core, op, admission_level(core, op));
    } else {
        admission_end(core, op, is_in ? COLUMBA_OK : ERR_NOT_A_MEMBER);
    }
}

/* The members are in the cache now, or could not be read. */
static void others_tell(struct core *core, struct op *op)
{
    struct admission *admission = op->admission;
    list_remove(&admission->loading);
    while (!list_is_empty(&admission->waiting)) {
        struct op *other = container_of(admission->waiting.next, struct op, link);
        COLUMBA_ASSERT(other->state == OP_RUNNING);
        list_remove(&other->link);
        other->status = op->status;
        other->committed(core, other);
    }
}

static bool load_includes(const struct members_load *load, const struct id *user)
{
    for (uint32_t i = 0; i < load->count; i++) {
        if (id_equal(&load->users[i], user)) {
            return true;
        }
    }
    return false;
}

/* Members that were just read at the keyspace's level are as current as a read of this row. */
static bool loaded_row_find(const struct op *op, struct packed_row *out_row)
{
    const struct admission *admission = op->admission;
    struct packed_reader reader;
    if (!is_last_word(admission)) {
        return false;
    }
    COLUMBA_ASSERT(admission->load_confirms);
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, out_row)) {
        if (out_row->table == TABLE_MEMBER &&
            slice_equal(out_row->clustering, slice_of(admission->user.bytes, ID_BYTES))) {
            return true;
        }
    }
    return false;
}

static void admission_loaded(struct core *core, struct op *op)
{
    struct admission *admission = op->admission;
    struct packed_row row;
    others_tell(core, op);
    if (op->status.error != COLUMBA_OK) {
        admission_end(core, op, op->status.error);
        return;
    }
    const struct members_load *load = op->load;
    if (load->is_erased) { /* devices know how to go on after NOT_A_MEMBER */
        admission->is_erased = true;
        admission_end(core, op,
                      is_anybody(admission) ? ERR_UNKNOWN_CONVERSATION : ERR_NOT_A_MEMBER);
        return;
    }
    bool is_in = load->found && load_includes(load, &admission->user);
    admission->is_channel = load->is_channel;
    admission->channel_since = load->channel_since;
    admission->membership_version = load->version;
    admission->only_admins_send = load->may_send == ADMINS_MAY;
    admission->has_blocked = load->has_blocked;
    admission->encryption = load->encryption;
    admission->cleared_by_any = load->cleared;
    admission->is_pair = pair_is_named(load->name);
    admission->retention_s = members_retention(core, &load->conversation, load->retention_s);
    bool denies = !load->found || (!is_anybody(admission) && !needs_row(admission) && !is_in);
    if (denies && !admission->load_confirms) {
        admission->load_confirms = true;
        members_load(core, op, &admission->conversation,
                     level_reads(core, &admission->conversation), admission_loaded);
    } else if (!load->found) {
        admission_end(core, op, ERR_UNKNOWN_CONVERSATION);
    } else if (is_in && load->has_erased_peer && admission->wants == ADMIT_SENDING) {
        op->status = (struct message_status){
            .error = ERR_NOT_ALLOWED,
            .text = slice_of_text("the other user was erased and cannot receive messages")};
        admission_end(core, op, ERR_NOT_ALLOWED);
    } else if (loaded_row_find(op, &row)) {
        admission_end(core, op, member_judge(op, row.row));
    } else {
        admission_decide(core, op, is_in);
    }
}

/* Where versions lie ahead of the clocks, only the version that a message was admitted by puts its
 * stamp behind an act. A replica that missed the act would take one with a stamp of before, and
 * that stays (attempts.h). */
static bool stamps_need_newest(const struct core *core, const struct admission *admission,
                               const struct members *members)
{
    return admission->wants == ADMIT_SENDING && clock_is_behind(core, members->version);
}

/* No replica checks the version of a typing event, a receipt or a read. Clients send those to a
 * replica of the conversation, which may know better than its own cache. */
static void outdated_members_drop(struct core *core, const struct id *conversation)
{
    const struct members *members = members_cache_get(&core->members, conversation);
    if (members != NULL && members->version < version_cache_get(&core->versions, conversation)) {
        members_cache_drop(&core->members, conversation);
    }
}

/* From the cache; false: it does not say enough. */
static bool admission_cached(struct core *core, struct op *op)
{
    struct admission *admission = op->admission;
    const struct members *members = members_cache_get(&core->members, &admission->conversation);
    if (members == NULL || stamps_need_newest(core, admission, members)) {
        return false;
    }
    admission->is_channel = members->is_channel;
    admission->channel_since = members->channel_since;
    admission->membership_version = members->version;
    admission->only_admins_send = members->only_admins_send;
    admission->has_blocked = members->has_blocked;
    admission->encryption = members->encryption;
    admission->cleared_by_any = members->cleared;
    admission->is_pair = members->is_pair;
    admission->retention_s = members_retention(core, &members->id, members->retention_s);
    if (admission->wants == ADMIT_SENDING && members->is_channel &&
        members_saw_sender(members, &admission->user)) {
        op->status = (struct message_status){.error = COLUMBA_OK};
        admission_end(core, op, COLUMBA_OK);
        return true;
    }
    bool is_in = members_include(members, &admission->user);
    if (!is_in && !is_anybody(admission) && !needs_row(admission)) {
        return false;
    }
    admission_decide(core, op, is_in);
    return true;
}

static void admission_load(struct core *core, struct op *op)
{
    struct admission *admission = op->admission;
    COLUMBA_ASSERT(list_is_empty(&admission->loading));
    COLUMBA_ASSERT(list_is_empty(&admission->waiting)); /* for what had not begun */
    enum consistency level = admission_level(core, op);
    admission->load_confirms = level == level_reads(core, &admission->conversation);
    list_append(&core->admissions, &admission->loading);
    members_load(core, op, &admission->conversation, level, admission_loaded);
}

/* Who does not find enough there reads by itself: that is rare, and must not take one's time after
 * the other's. */
static void others_loaded(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        admission_end(core, op, op->status.error);
    } else if (!admission_cached(core, op)) {
        admission_load(core, op);
    }
}

static bool waits_for_other(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(list_is_empty(&op->link));
    const struct list *at = core->admissions.previous;
    for (unsigned i = 0; i < LOOKED_AT_MAX && at != &core->admissions; i++, at = at->previous) {
        struct admission *other = container_of(at, struct admission, loading);
        if (id_equal(&other->conversation, &op->admission->conversation)) {
            op->committed = others_loaded;
            if (op_is_traced(op)) {
                trace_shared(core, op, admission_level(core, op));
            }
            list_append(&other->waiting, &op->link);
            return true;
        }
    }
    return false;
}

bool admission_check_encryption(struct core *core, struct op *op, enum encryption kind)
{
    struct admission *admission = op->admission;
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    const char *problem = encryption_problem(admission->encryption, kind);
    if (problem == NULL) {
        return true;
    }
    /* A rejected text reaches no replica, so none would correct the cache. */
    if (admission->encryption == ENCRYPTION_PLAIN && !admission->load_confirms) {
        admission->load_confirms = true;
        members_load(core, op, &admission->conversation,
                     level_reads(core, &admission->conversation), admission_loaded);
        return false;
    }
    op->status = (struct message_status){.error = ERR_NOT_ALLOWED, .text = slice_of_text(problem)};
    return true;
}

void admission_begin(struct core *core, struct op *op, const struct id *conversation,
                     const struct id *user, enum admission_wants wants, op_next *next)
{
    /* The one before is over. */
    COLUMBA_ASSERT(op->admission == NULL || list_is_empty(&op->admission->loading));
    COLUMBA_ASSERT(user != NULL || wants == ADMIT_MEMBER);
    struct admission *admission = op_allocate(op, sizeof(*admission));
    if (admission == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    op->admission = admission;
    op_stage_enter(core, op, STAGE_MEMBERSHIP);
    admission->conversation = *conversation;
    admission->user = user == NULL ? (struct id){{0}} : *user;
    admission->wants = (uint8_t)wants;
    admission->next = next;
    list_init(&admission->loading);
    list_init(&admission->waiting);
    if (wants == ADMIT_SPEAKING || wants == ADMIT_MARKING || wants == ADMIT_PRESENT) {
        outdated_members_drop(core, conversation);
    }
    if (!admission_cached(core, op) && !waits_for_other(core, op)) {
        admission_load(core, op);
    }
}
