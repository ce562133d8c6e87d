#include "ring/bootstrap.h"

#include "base/assert.h"
#include "ring/absence.h"

enum bootstrap_standing bootstrap_standing_of(const struct bootstrap_witness *witness)
{
    COLUMBA_ASSERT(witness->member < witness->topology->node_count);
    if (witness->topology->version == 1 && witness->is_original && !witness->has_met) {
        return STANDING_AWAITED;
    }
    /* A witness that has not noticed this node's failure may not have noticed others either. */
    if ((witness->lacking[witness->member / 8] >> witness->member % 8 & 1u) == 0) {
        return STANDING_MEMBER;
    }
    const struct absence_losses losses = absence_losses(witness->topology, witness->lacking);
    return losses.all == 0 && losses.newest == 0 ? STANDING_COVERED : STANDING_NEEDED;
}

void bootstrap_note(struct bootstrap_survey *survey, enum bootstrap_standing standing,
                    uint64_t version)
{
    survey->is_incomplete |= standing == STANDING_SILENT;
    survey->is_covered |= standing == STANDING_COVERED;
    survey->is_needed |= standing == STANDING_NEEDED;
    if (standing >= STANDING_MEMBER && version > survey->version) {
        survey->version = version;
        survey->is_member = standing != STANDING_OUTSIDER;
    }
}

enum bootstrap_action bootstrap_decide(const struct bootstrap_survey *survey, bool is_founder,
                                       bool is_forced)
{
    COLUMBA_ASSERT(survey->version > 0 || !survey->is_member);
    if (survey->is_member) {
        const bool is_safe = survey->is_covered && !survey->is_needed;
        return is_safe || is_forced ? BOOTSTRAP_REBUILD : BOOTSTRAP_WAIT;
    }
    if (survey->version > 0) {
        return BOOTSTRAP_JOIN;
    }
    /* Whoever asks for a rebuild says that a cluster exists. */
    const bool may_found = is_founder && !is_forced;
    return may_found && !survey->is_incomplete ? BOOTSTRAP_FOUND : BOOTSTRAP_WAIT;
}
