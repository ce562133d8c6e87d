/*
 * The commands of `columba`, one file each. What they print under --format json is a contract:
 * members may be added, never renamed.
 */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBA_COMMANDS_H
#define COLUMBA_CLIENT_TOOLS_COLUMBA_COMMANDS_H

#include <jansson.h>

#include <columba_files.h>

#include "cli/tool.h"
#include "tools/common/details.h"

extern const struct tool_command command_table[];

enum tool_exit send_command(struct tool *tool, int argc, const char **argv);
enum tool_exit history_command(struct tool *tool, int argc, const char **argv);
enum tool_exit edit_command(struct tool *tool, int argc, const char **argv);
enum tool_exit delete_command(struct tool *tool, int argc, const char **argv);
enum tool_exit react_command(struct tool *tool, int argc, const char **argv);
enum tool_exit pin_command(struct tool *tool, int argc, const char **argv);
enum tool_exit column_command(struct tool *tool, int argc, const char **argv);
enum tool_exit receipts_command(struct tool *tool, int argc, const char **argv);
enum tool_exit conversation_command(struct tool *tool, int argc, const char **argv);
enum tool_exit members_command(struct tool *tool, int argc, const char **argv);
enum tool_exit inbox_command(struct tool *tool, int argc, const char **argv);
enum tool_exit inbox_set_command(struct tool *tool, int argc, const char **argv);
enum tool_exit mark_read_command(struct tool *tool, int argc, const char **argv);
enum tool_exit contacts_command(struct tool *tool, int argc, const char **argv);
enum tool_exit chat_command(struct tool *tool, int argc, const char **argv);
enum tool_exit listen_command(struct tool *tool, int argc, const char **argv);
enum tool_exit sync_command(struct tool *tool, int argc, const char **argv);
enum tool_exit devices_command(struct tool *tool, int argc, const char **argv);
enum tool_exit presence_command(struct tool *tool, int argc, const char **argv);
enum tool_exit typing_command(struct tool *tool, int argc, const char **argv);
enum tool_exit push_token_command(struct tool *tool, int argc, const char **argv);
enum tool_exit fetch_command(struct tool *tool, int argc, const char **argv);
enum tool_exit search_command(struct tool *tool, int argc, const char **argv);
enum tool_exit secure_command(struct tool *tool, int argc, const char **argv);
enum tool_exit archive_command(struct tool *tool, int argc, const char **argv);
enum tool_exit share_command(struct tool *tool, int argc, const char **argv);
enum tool_exit seal_command(struct tool *tool, int argc, const char **argv);
enum tool_exit token_command(struct tool *tool, int argc, const char **argv);
enum tool_exit enrol_command(struct tool *tool, int argc, const char **argv);
enum tool_exit row_command(struct tool *tool, int argc, const char **argv);
enum tool_exit batch_command(struct tool *tool, int argc, const char **argv);
enum tool_exit table_command(struct tool *tool, int argc, const char **argv);
enum tool_exit cas_command(struct tool *tool, int argc, const char **argv);
enum tool_exit import_command(struct tool *tool, int argc, const char **argv);
enum tool_exit verify_command(struct tool *tool, int argc, const char **argv);
enum tool_exit export_command(struct tool *tool, int argc, const char **argv);
enum tool_exit ping_command(struct tool *tool, int argc, const char **argv);
enum tool_exit shell_command(struct tool *tool, int argc, const char **argv);
enum tool_exit profile_command(struct tool *tool, int argc, const char **argv);
enum tool_exit suspend_command(struct tool *tool, int argc, const char **argv);
enum tool_exit download_command(struct tool *tool, int argc, const char **argv);
enum tool_exit files_command(struct tool *tool, int argc, const char **argv);

/* Fills in the name and size. The caller frees the URL. NULL: reported. */
char *command_upload(struct tool *tool, const char *path, struct columba_upload_new upload);

/* An option's value as a message id. False: said. */
bool command_message_id(struct tool *tool, const char *option, const char *text,
                        struct columba_id *out_id);
/* An id as a JSON text; null for none. */
json_t *command_id_json(const struct columba_id *id);
/* Bytes as NAME; what is not UTF-8 cannot be a JSON text and is null, with NAME_hex. */
void command_add_named_bytes(json_t *object, const char *name, const void *bytes, size_t count);
/* The same as "media_url", where the message has one. */
void command_add_media_url(json_t *object, const struct columba_message *message);
/* The same as "text". */
void command_add_bytes(json_t *object, const void *bytes, size_t count);
/* The same of a message's body. */
void command_add_body(json_t *object, const struct columba_message *message);
/* What is shown in the place of a text, where a message has none. */
const char *command_no_text(const json_t *message);
/* A message as `history` prints it. */
json_t *command_message_json(const struct columba_message *message);
/* A time as a JSON number, whatever is stored. */
json_t *command_time_json(uint64_t unix_ms);
/* "2024-05-01 12:00:00Z"; past the year 9999 the number. out_text: COMMAND_TIME_BYTES. */
#define COMMAND_TIME_BYTES 32
void command_time_text(uint64_t unix_ms, char *out_text);

/* What has come, as `listen` prints it. False: it did not leave, and is not to be confirmed. */
bool command_print_page(struct tool *tool, const struct columba_session_page *page,
                        const char *user, bool has_keys);

/* Calls `each` for every member that `reader` may see (NULL: for all), page by page, until it
 * returns false. False: said. */
bool command_each_member(struct tool *tool, const char *name, const char *reader,
                         bool (*each)(struct tool *tool, void *user,
                                      const struct columba_member *member),
                         void *user);

/* What `conversation title` and `conversation set` were given; NULL: not said. */
struct command_settings {
    const char *by;
    const char *title;
    const char *history;
    const char *may_send;
    const char *may_add;
    const char *retention;
    const char *encryption;
    const char *avatar;
    const struct columba_attribute *fields;
};
enum tool_exit command_set(struct tool *tool, const char *conversation,
                           const struct command_settings *settings);
/* "start", "joining"; "all", "admins". */
const char *command_history_name(enum columba_history_from history);
const char *command_who_name(enum columba_who who);
const char *command_encryption_name(enum columba_encryption setting);
/* False: it is no setting, which has been reported. */
bool command_encryption_parse(struct tool *tool, const char *given, int *out_setting);

/* "member", "admin", "owner". */
const char *command_role_name(enum columba_role role);
/* False: there is no such role. */
bool command_role_from_name(const char *name, enum columba_role *out_role);

/* The name of this terminal as a device, and where its store lies, with the folders above it if
 * `is_new`. The caller's; NULL: no memory, or no folder for it. */
char *command_device(const struct tool *tool);
char *command_store_path(const struct tool *tool, const char *user, const char *device,
                         bool is_new);

/* Names of conversations, ours. */
struct command_names {
    char **names;
    size_t count;
    bool with_left; /* also those that the user is in no more */
};

/* All conversations of a user; one whose name is not known is an error. False: said. Either way
 * command_names_clear. */
bool command_conversations_of(struct tool *tool, const char *user, bool with_left,
                              struct command_names *names);
void command_names_clear(struct command_names *names);

#endif
