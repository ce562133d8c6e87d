#include "ring/bootstrap.h"

#include "base/assert.h"

bool bootstrap_is_awaited(const struct bootstrap_witness *witness)
{
    COLUMBA_ASSERT(witness->version > 0);
    return witness->version == 1 && witness->is_original && !witness->has_met;
}

void bootstrap_note(struct bootstrap_survey *survey, enum bootstrap_standing standing,
                    uint64_t version)
{
    if (standing == STANDING_SILENT) {
        survey->is_incomplete = true;
    } else if (standing == STANDING_MEMBER || standing == STANDING_OUTSIDER) {
        COLUMBA_ASSERT(version > 0);
        if (version > survey->version) {
            survey->version = version;
            survey->is_member = standing == STANDING_MEMBER;
        }
    }
}

enum bootstrap_action bootstrap_decide(const struct bootstrap_survey *survey, bool is_founder)
{
    COLUMBA_ASSERT(survey->version > 0 || !survey->is_member);
    if (survey->version > 0) {
        return survey->is_member ? BOOTSTRAP_REBUILD : BOOTSTRAP_JOIN;
    }
    return is_founder && !survey->is_incomplete ? BOOTSTRAP_FOUND : BOOTSTRAP_WAIT;
}
