#include "node/core/coordinator/members/creation.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cluster_format.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/act_rules.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/rows/registers.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "proto/sharing.h"

void creation_identify(struct act *act)
{
    COLUMBA_ASSERT(act->creates);
    struct creation *creation = &act->creation;
    uint64_t hash = XXH3_64bits(act->owner.bytes, ID_BYTES);
    for (uint32_t i = 0; i < act->subject_count; i++) {
        hash = XXH3_64bits_withSeed(act->subjects[i].user.bytes, ID_BYTES, hash);
    }
    creation->founders = hash;
    uint8_t called[sizeof(creation->called)];
    bytes_put_u64_be(called, creation->called);
    memcpy(creation->id, act->actor.bytes, ID_BYTES);
    bytes_put_u64_be(creation->id + ID_BYTES, XXH3_64bits_withSeed(called, sizeof(called), hash));
}

/* ---- a name that exists ---- */

/* For a row without an id: it was created after the call, with this owner and these members. */
static bool resembles_retry(const struct act *act, const struct members_load *load)
{
    bool resembles = load->first_version > act->creation.called &&
                     (load->is_channel || load->count == act->subject_count);
    for (uint32_t i = 0; resembles && i < act->subject_count; i++) {
        const struct act_subject *subject = &act->subjects[i];
        resembles = subject->was.first_act == load->first_version &&
                    (subject->was.role == MEMBER_OWNER) == id_equal(&subject->user, &act->owner);
    }
    return resembles;
}

/* Whether a user whom the act does not name has created the conversation, and may still read it. */
static bool is_strangers(const struct act *act, const struct members_load *load)
{
    struct cell creation;
    struct id creator = {};
    if (row_find(load->row, COLUMN_CONVERSATION_CREATION, &creation)) {
        memcpy(creator.bytes, creation.value.data, ID_BYTES);
    }
    if (id_is_zero(&creator) || act_subject_find(act, &creator) != nullptr) {
        return false;
    }
    bool is_member = load->is_channel;
    for (uint32_t i = 0; i < load->count && !is_member; i++) {
        is_member = id_equal(&load->users[i], &creator);
    }
    return is_member;
}

enum creation_match creation_match(const struct core *core, const struct op *op)
{
    const struct act *act = op->act;
    const struct creation *creation = &act->creation;
    COLUMBA_ASSERT(act->creates && op->load->found);
    struct cell stored;
    const bool has_id = row_find(op->load->row, COLUMN_CONVERSATION_CREATION, &stored);
    if (act->is_pair) {
        return CREATION_JOINS;
    }
    if (creation->called != 0 &&
        (has_id ? slice_equal(stored.value, slice_of(creation->id, sizeof(creation->id)))
                : resembles_retry(act, op->load))) {
        return CREATION_IS_RETRY;
    }
    if (creation->if_exists != IF_EXISTS_UNSAID) {
        return creation->if_exists == IF_EXISTS_JOIN ? CREATION_JOINS : CREATION_CONFLICTS;
    }
    /* Protocol 21 repeats the request to resume an import, and for each thousand members. */
    const bool is_own = has_id ? memcmp(stored.value.data, act->actor.bytes, ID_BYTES) == 0
                               : core->format < CREATION_ID_SINCE;
    const bool resumes = act_is_of_the_past(act) && !is_strangers(act, op->load);
    return is_own || resumes ? CREATION_JOINS : CREATION_CONFLICTS;
}

void creation_refuse(struct core *core, struct op *op)
{
    /* An importer continues after ALREADY_EXISTS, but must not do so here. */
    if (act_is_of_the_past(op->act) && is_strangers(op->act, op->load)) {
        op_refuse(core, op, ERR_NOT_ALLOWED,
                  "a user whom the import does not name has created a conversation with this name, "
                  "and would read it: import under another name, or pass --readers");
        return;
    }
    /* Protocol 21 has no number for ALREADY_EXISTS. */
    op_refuse(core, op,
              op->act->creation.if_exists == IF_EXISTS_UNSAID ? ERR_NOT_ALLOWED
                                                              : ERR_ALREADY_EXISTS,
              "a conversation with this name already exists: choose another name, have one "
              "generated, or add members to the existing one");
}

/* ---- a name that seems free ---- */

static void predecessor_read(struct core *core, struct op *op)
{
    struct cell name;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (row_find(read_first_row(op), COLUMN_CONVERSATION_NAME, &name) &&
               name.value.size == 0) {
        op->act->look_done(core, op);
    } else {
        op_refuse(core, op, ERR_NOT_A_MEMBER,
                  "a new direct conversation begins only when the two users' previous one has "
                  "been erased");
    }
}

void creation_check_predecessor(struct core *core, struct op *op, op_next *next)
{
    const struct id *predecessor = &op->act->creation.predecessor;
    if (id_is_zero(predecessor)) {
        next(core, op);
        return;
    }
    const struct partition partition = partition_conversation(&core->cluster, predecessor);
    const struct message_read query = {
        .table = TABLE_CONVERSATION, .limit_rows = 1, .limit_bytes = ROW_MAX_BYTES};
    op->act->look_done = next;
    read_start(core, op, &partition, &query, level_for_loading(core, op, predecessor),
               predecessor_read);
}

struct claim {
    struct register_wish wish; /* first: op->request is the wish's */
    op_next *next;
    bool may_be_applied; /* of the act: the register is no part of it */
};

/* Owners are compared by the value: of a change's id a register keeps too little to tell users
 * apart who choose their names. Nodes of format 23 do not put the founders into that id. */
static void claim_decided(struct core *core, struct op *op)
{
    const struct claim *claim = op->request;
    const struct message_register_state *told = &claim->wish.told;
    const bool must_be_new = op->act->creation.if_exists == IF_EXISTS_FAIL;
    op->may_be_applied = claim->may_be_applied;
    if (op->status.error == COLUMBA_OK &&
        (!slice_equal(told->value, claim->wish.change.value) ||
         (must_be_new && !told->was_changed && core->format >= CREATION_ID_SINCE))) {
        op->status = (struct message_status){
            .error = must_be_new ? ERR_ALREADY_EXISTS : ERR_STALE_MEMBERS,
            .text = slice_of_text("another call has begun to create a conversation with this "
                                  "name: repeat that call, or choose another name")};
    }
    claim->next(core, op);
}

void creation_claim(struct core *core, struct op *op, op_next *next)
{
    const struct act *act = op->act;
    COLUMBA_ASSERT(act->creates && act->creation.claims_name);
    struct claim *claim = op_allocate(op, sizeof(*claim));
    if (claim == nullptr) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    *claim = (struct claim){.wish = {.change = {.id = sharing_maker_id(&act->conversation),
                                                .value = slice_of(act->owner.bytes, ID_BYTES)},
                                     .done = claim_decided},
                            .next = next,
                            .may_be_applied = op->may_be_applied};
    bytes_put_u64_be(claim->wish.change.operation.bytes, act->creation.founders);
    op->request = claim;
    register_ask(core, op, &claim->wish.change.id);
}
