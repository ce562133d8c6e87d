#include "tools/columba/import_export/import_plan.h"

#include <inttypes.h>

#include "cli/progress.h"
#include "tools/columba/import_export/import_names.h"
#include "tools/import/chat_options.h"

bool import_plan_align(struct import_plan *plan)
{
    return import_align(&plan->log, plan->tool, &plan->flight) &&
           import_repeats_check(plan->tool, &plan->log, plan->overlap, &plan->access.questions);
}

static bool part_check(struct import_plan *plan)
{
    const bool is_compared = plan->report.is_compared;
    for (size_t i = 0; i < plan->log.conversation_count; i++) {
        if (!import_access_check_files(&plan->access, &plan->log.conversations[i])) {
            return false;
        }
    }
    if (is_compared && !import_plan_align(plan)) {
        return false;
    }
    for (size_t i = 0; i < plan->log.conversation_count; i++) {
        struct chat_conversation *conversation = &plan->log.conversations[i];
        if (is_compared && !import_access_check(&plan->access, conversation)) {
            return false;
        }
        if (!import_report_add(&plan->report, &plan->access, conversation)) {
            return false;
        }
    }
    return true;
}

bool import_plan_check(struct import_plan *plan)
{
    bool is_checked;
    if (plan->log.parts) {
        progress_begin("checking", plan->log.total_messages);
    }
    do {
        is_checked = part_check(plan);
        if (plan->log.parts) {
            progress_set(plan->report.messages);
        }
    } while (is_checked && chat_log_next(&plan->log));
    progress_end();
    const uint64_t questions = plan->access.questions;
    if (questions > CHAT_PROBLEMS_SHOWN) {
        tool_warn(plan->tool, "… %" PRIu64 " more such conversations",
                  questions - CHAT_PROBLEMS_SHOWN);
    }
    if (questions > 0) {
        tool_warn(plan->tool, "nothing was written");
    }
    return is_checked && questions == 0 && !plan->log.has_failed;
}
