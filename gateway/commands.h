/* The commands of columba-gateway, and the key options that they share. */
#ifndef COLUMBA_GATEWAY_COMMANDS_H
#define COLUMBA_GATEWAY_COMMANDS_H

#include "cli/tool.h"
#include "gateway/login/keyring.h"
#include "gateway/provider/provider.h"

enum tool_exit serve_command(struct tool *tool, int argc, const char **argv);
enum tool_exit token_command(struct tool *tool, int argc, const char **argv);

/* keyring_load, which also prints the problem or the warning. */
enum tool_exit key_files_load(struct tool *tool, const struct key_files *files,
                              struct keyring *keyring);
/* Checks --oidc-issuer and the --jwks options, sets the interval, and adds the provider's issuer to
 * the rules. False: the error was printed. */
bool provider_options_read(struct tool *tool, struct login_rules *rules, const char *refresh,
                           struct provider_config *config);
/* Frees what popt has allocated for the options of a table. */
void options_free(const struct poptOption *table);

#endif
