/* The commands of columba-gateway, and the key options that they share. */
#ifndef COLUMBA_GATEWAY_COMMANDS_H
#define COLUMBA_GATEWAY_COMMANDS_H

#include "tools/common/tool.h"
#include "gateway/jws.h"

#define AUDIENCE_DEFAULT "columba"

enum tool_exit serve_command(struct tool *tool, int argc, const char **argv);
enum tool_exit token_command(struct tool *tool, int argc, const char **argv);

/* The content of a key or certificate file, followed by a NUL. The caller frees it. NULL: the error
 * was printed. */
char *key_file_read(struct tool *tool, const char *option, const char *path, size_t *out_bytes);
/* Loads the files of --jwt-key; `paths` may be NULL. The caller clears `keys` in any case. */
enum tool_exit key_files_load(struct tool *tool, const char *algorithm, char *const *paths,
                              struct jws_keys *keys);
/* Frees what popt has allocated for the options of a table. */
void options_free(const struct poptOption *table);

#endif
