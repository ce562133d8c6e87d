#include "node/core/coordinator/members/act_check.h"

#include "base/assert.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/backend_check.h"
#include "node/core/coordinator/members/members.h"
#include "proto/pair.h"

static struct check_detail detail_of(bool is_set, struct slice value)
{
    return (struct check_detail){.is_set = is_set, .value = value};
}

/* A conversation's name is the user's text too, except for that of a direct conversation. */
static bool has_new_text(const struct check_subject *subject, const struct members_load *load)
{
    if (subject->is_new && !pair_is_named(subject->conversation_name)) {
        return true;
    }
    return backend_check_is_new(&subject->title, load->title) ||
           backend_check_is_new(&subject->avatar, load->avatar) ||
           backend_check_is_new(&subject->fields, load->fields);
}

void act_check(struct core *core, struct op *op, op_next *next)
{
    struct act *act = op->act;
    const struct members_load *load = op->load;
    const struct act_settings *settings = &act->settings;
    COLUMBA_ASSERT(load->found ? act->kind == ACT_SET : act->creates);
    const struct check_subject subject = {
        .kind = CHECK_CONVERSATION,
        .partition = act->conversation,
        .conversation_name = load->found ? load->name : act->name,
        .user = act->by,
        .is_new = !load->found,
        .title = detail_of(settings->has_title, settings->title),
        .avatar = detail_of(settings->has_avatar, settings->avatar),
        .fields = detail_of(settings->has_fields, settings->fields)};
    if (!act->needs_verdict || !has_new_text(&subject, load)) {
        next(core, op);
        return;
    }
    act->needs_verdict = false; /* if it is judged again, its texts are the same */
    backend_check_require(core, op, &subject, next);
}
