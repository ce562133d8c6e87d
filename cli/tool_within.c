/*
 * A command within `columba shell`. It gets a fresh struct tool, which borrows the shell's global
 * options. popt replaces a value without freeing it, so an option that the command sets is one
 * whose pointer differs from the shell's.
 */
#include <columba_trace.h>

#include "base/assert.h"
#include "cli/tool.h"

/* The global options from which a client is made. */
#define CLIENT_OPTIONS(X)                                                                          \
    X(contact)                                                                                     \
    X(keyspace) X(consistency) X(key_file) X(identity) X(gateway) X(jwt_file) X(ca_file) X(timeout)

struct columba_client *tool_shared_client(const struct tool *tool)
{
    bool is_alike = tool->shell != NULL;
#define X(option) is_alike = is_alike && tool->option == tool->shell->option;
    CLIENT_OPTIONS(X)
#undef X
    return is_alike ? tool->shell->client : NULL;
}

enum tool_exit tool_run_within(const struct tool *shell, int argc, const char **argv)
{
    COLUMBA_ASSERT(shell->client != NULL && shell->shell == NULL);
    struct tool tool = {.program = shell->program,
                        .commands = shell->commands,
                        .manual = shell->manual,
                        .listings = shell->listings,
                        .offers_gateway = shell->offers_gateway,
                        .offers_trace = shell->offers_trace,
                        .is_tracing = shell->is_tracing,
                        .shell = shell};
#define X(option) tool.option = shell->option;
    CLIENT_OPTIONS(X)
    X(format)
#undef X
    const enum tool_exit result = tool_dispatch(&tool, argc, argv);
    columba_client_set_trace(shell->client, NULL, NULL);
#define X(member) tool.member = tool.member == shell->member ? NULL : tool.member;
    CLIENT_OPTIONS(X)
    X(format)
    X(client)
#undef X
    tool_clear(&tool);
    return result;
}
