/*
 * receipts CONVERSATION [MESSAGE]
 *
 *   {"conversation", "message": id, "status": "sent"|"delivered"|"read", "delivered", "read":
 * numbers of "recipients": [{"name", "id", "status"}, …]}
 *
 * Without MESSAGE of the newest one.
 */
#include <stdio.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"

static const char *status_name(enum columba_receipt_status status)
{
    return status == COLUMBA_RECEIPT_READ        ? "read"
           : status == COLUMBA_RECEIPT_DELIVERED ? "delivered"
                                                 : "sent";
}

static void print_json(struct tool *tool, const struct columba_receipt_list *receipts)
{
    json_t *recipients = json_array();
    for (size_t i = 0; i < receipts->count; i++) {
        const struct columba_receipt *receipt = &receipts->receipts[i];
        json_array_append_new(recipients, json_pack("{s:s, s:o, s:s}", "name", receipt->name, "id",
                                                    command_id_json(&receipt->user), "status",
                                                    status_name(receipt->status)));
    }
    tool_print_json(
        tool, json_pack("{s:s, s:o, s:s, s:I, s:I, s:o}", "conversation", tool->arguments[0],
                        "message", command_id_json(&receipts->message), "status",
                        status_name(receipts->status), "delivered", (json_int_t)receipts->delivered,
                        "read", (json_int_t)receipts->read, "recipients", recipients));
}

static void print_text(const struct columba_receipt_list *receipts)
{
    char id[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(&receipts->message, id);
    printf("%s  %s: delivered to %zu, read by %zu of %zu\n", id, status_name(receipts->status),
           receipts->delivered, receipts->read, receipts->count);
    for (size_t i = 0; i < receipts->count; i++) {
        printf("%-9s  ", status_name(receipts->receipts[i].status));
        printable_put(stdout, receipts->receipts[i].name);
        printf("\n");
    }
}

enum tool_exit receipts_command(struct tool *tool, int argc, const char **argv)
{
    enum tool_exit result;
    struct columba_id message;
    if (!tool_parse(tool, argc, argv, NULL, 1, 2, &result)) {
        return result;
    }
    const char *conversation = tool->arguments[0];
    bool has_message = tool->argument_count > 1;
    if (has_message && !command_message_id(tool, "MESSAGE", tool->arguments[1], &message)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *future =
        columba_receipts(tool->client, conversation, has_message ? &message : NULL, NULL);
    bool is_done = tool_wait(tool, future, "reading the receipts of %s", conversation);
    if (is_done && tool->is_json) {
        print_json(tool, columba_future_receipts(future));
    } else if (is_done) {
        print_text(columba_future_receipts(future));
    }
    columba_future_destroy(future);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}
