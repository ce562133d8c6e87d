#include "node/shell/report/admin_call.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/shell/node.h"

void answer_json(struct node *node, struct request *request, json_t *report)
{
    char *text = report == NULL ? NULL : json_dumps(report, JSON_COMPACT | JSON_REAL_PRECISION(9));
    json_decref(report);
    if (text == NULL) {
        request_refuse(node, request, ERR_NO_MEMORY, "cannot build the report");
        return;
    }
    struct message reply = {
        .type = MESSAGE_ADMIN_REPLY,
        .admin_reply = {.json = slice_of_text(text)},
    };
    request_answer(node, request, &reply);
    free(text);
}

void answer_usage(const struct call *call)
{
    char text[128];
    snprintf(text, sizeof text, "usage: %s", call->usage);
    request_refuse(call->node, call->request, ERR_INVALID, text);
}

bool call_number(const struct call *call, uint32_t place, uint32_t *out_number)
{
    const struct slice text = call->arguments[place];
    uint64_t number = 0;
    for (size_t i = 0; i < text.size && number <= UINT32_MAX; i++) {
        if (text.data[i] < '0' || text.data[i] > '9') {
            return false;
        }
        number = number * 10 + (uint64_t)(text.data[i] - '0');
    }
    if (text.size == 0 || number > UINT32_MAX) {
        return false;
    }
    *out_number = (uint32_t)number;
    return true;
}
