#include "node/shell/report/full_disks.h"

#include <stdio.h>

#include "node/shell/node.h"
#include "node/shell/report/report.h"

bool full_disks_name(const struct node *node, char out_names[FULL_DISKS_BYTES])
{
    size_t used = 0;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        const struct slice name = node->topology->nodes[i].name;
        if (gossiper_disk_is_full(node, i) && report_is_up(node, i) &&
            used + name.size + sizeof ", " <= FULL_DISKS_BYTES) {
            used +=
                (size_t)snprintf(out_names + used, FULL_DISKS_BYTES - used, "%s%.*s",
                                 used == 0 ? "" : ", ", (int)name.size, (const char *)name.data);
        }
    }
    return used > 0;
}

/* The outcome is unknown when some replicas are full and another accepts the write. */
const struct message *full_disks_explain(const struct node *node, const struct message *response,
                                         struct explained_status *buffer)
{
    char names[FULL_DISKS_BYTES];
    const struct message_status *status = &response->status;
    if (response->type != MESSAGE_STATUS ||
        (status->error != ERR_DISK_FULL && status->error != ERR_OUTCOME_UNKNOWN) ||
        !full_disks_name(node, names)) {
        return response;
    }
    const struct slice text =
        status->text.size > 0 ? status->text : slice_of_text(error_text(status->error));
    snprintf(buffer->text, sizeof buffer->text, "%.*s; the data disk is full on %s", (int)text.size,
             (const char *)text.data, names);
    buffer->message = (struct message){.type = MESSAGE_STATUS, .status = *status};
    buffer->message.status.text = slice_of_text(buffer->text);
    return &buffer->message;
}
