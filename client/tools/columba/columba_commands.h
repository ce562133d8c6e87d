/*
 * The commands of `columba`, one file each. What they print under --format json is a contract:
 * members may be added, never renamed.
 */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBA_COMMANDS_H
#define COLUMBA_CLIENT_TOOLS_COLUMBA_COMMANDS_H

#include <jansson.h>

#include "client/tools/common/tool.h"

/* X(name, function, arguments, text) */
#define COLUMBA_COMMANDS(X)                                                                            \
    X("import", import_command, "FILE [--format FORMAT] [--dry-run] [--live]",                         \
      "bring the messages of a chat log into the cluster; - is standard input. May be run\n"           \
      "again: what is there already stays. FILE may be gzip; its format is jsonl (an object\n"         \
      "a line: conversation, sender, ts_ms, text), slack (a folder), telegram (result.json),\n"        \
      "whatsapp or irc. Import files that overlap one after the other, not at once.")                  \
    X("verify", verify_command, "FILE [--format FORMAT]",                                              \
      "read back every conversation of FILE and compare it with the file")                             \
    X("export", export_command, "CONVERSATION … [--user USER] [--output FILE]",                        \
      "write conversations as JSON Lines, which import reads: importing an export changes\n"           \
      "nothing. With --user all conversations of that user; of those and of the named ones\n"          \
      "only what that user may read, and no members of one that the user has left. Messages are\n"     \
      "written as they are now, conversations with kind, title and --history; reactions,\n"            \
      "columns, pins, roles and other settings are not, nor since when a member reads. So\n"           \
      "after an import into a fresh keyspace every member reads everything, also one who had\n"        \
      "joined a conversation of --history joining late")                                               \
    X("conversation", conversation_command,                                                            \
      "create|leave|title|set|show|members NAME … | list USER",                                        \
      "create NAME [--by USER] --member USER …: make a conversation, or add members to it;\n"        \
      "leave NAME --by USER: USER is no member any more, and reads what came before;\n"                \
      "title NAME TITLE; set NAME: what holds for all members;\n"                                      \
      "show NAME: what is known of it; members NAME: who is in it, and what they have\n"               \
      "read; list USER: the conversations a user is in")                                               \
    X("members", members_command,                                                                      \
      "add|remove CONVERSATION USER … | role CONVERSATION ROLE USER … [--by USER]",                    \
      "add members to a conversation, remove them, or give them a role (member, admin,\n"              \
      "owner). --by says which member does it, and whether it may; without it an\n"                    \
      "administrator of the cluster does. Who removes itself leaves")                                  \
    X("send", send_command, "--from USER --to CONVERSATION | --to-user USER [--id ID] … TEXT",         \
      "send a message and print its id; --to-user makes the direct conversation with USER if\n"        \
      "there is none; --id repeats a send whose outcome is not known")                                 \
    X("secure", secure_command,                                                                        \
      "send USER CONVERSATION TEXT [--attach FILE] | save USER URL [PATH] | edit|react USER\n"         \
      "CONVERSATION ID TEXT | delete USER CONVERSATION ID | talk USER CONVERSATION | add|remove\n"     \
      "USER CONVERSATION … | devices USER [OTHER] | verify USER OTHER [DIGITS] | link USER "         \
      "DEVICE\n"                                                                                       \
      "DIGITS | …",                                                                                    \
      "encrypted from device to device. send: only devices of the members can read TEXT and "          \
      "FILE,\n"                                                                                        \
      "which listen --secure prints; save: the file of a message, by its URL there; edit, "            \
      "react,\n"                                                                                       \
      "delete [--for-me]: as the commands of these names; talk: send the lines of standard\n"          \
      "input, and print "                                                                              \
      "what comes; add, remove: who can read. devices: those of USER, or OTHER, as they have\n"        \
      "signed; verify: the digits that USER and OTHER compare, or (with DIGITS) that they are "        \
      "the\n"                                                                                          \
      "same; link: let another device of USER in, by the digits that it shows; unlink USER "           \
      "DEVICE:\n"                                                                                      \
      "put it out, and end its session for good, as devices USER unlink does;\n"                       \
      "reset USER: all others are lost, and this one begins anew; compare USER\n"                      \
      "CONVERSATION: digits that all members see alike, unless the nodes have split the group;\n"      \
      "refused USER: how much this device has refused of nodes and members that lie")                  \
    X("edit", edit_command, "--from USER --to CONVERSATION --message ID [--change ID] TEXT",           \
      "put TEXT in the place of a message's text, which USER sent; prints the change's id.\n"          \
      "--change repeats an edit whose outcome is not known")                                           \
    X("delete", delete_command,                                                                        \
      "--from USER --to CONVERSATION --message ID [--for-me] [--unsigned] [--change ID]",              \
      "delete a message for everyone, for good; with --for-me for USER alone. An encrypted one\n"      \
      "leaves devices by secure delete only, and is refused here without --unsigned")                  \
    X("react", react_command, "--from USER --to CONVERSATION --message ID [--change ID] REACTION",     \
      "react to a message, in the place of an earlier reaction; an empty REACTION takes it\n"          \
      "back")                                                                                          \
    X("pin", pin_command, "--from USER --to CONVERSATION --message ID [--remove] [--change ID]",       \
      "pin a message for all members, or take it down; history --pinned shows them")                   \
    X("column", column_command,                                                                        \
      "set|remove --from USER --to CONVERSATION --message ID [--change ID] NAME [VALUE]",              \
      "set a column of the application's on a message, or remove it")                                  \
    X("history", history_command,                                                                      \
      "CONVERSATION [--limit N] [--before ID] [--after ID] [--around ID] …",                           \
      "print the newest messages (50), or those before, after or around one or a time, oldest\n"       \
      "first; --sender, --type, --pinned and --without-deleted choose among them, --as USER\n"         \
      "shows what USER may read, without what was deleted for oneself")                                \
    X("inbox", inbox_command, "USER [--unread|--main|--pinned|--archived|--requests] [--limit N]",     \
      "list a user's conversations with their newest and unread messages, newest first.\n"             \
      "UNREAD: 12 messages, 12+ at least so many, 12* marked as unread, @2 mention the user")          \
    X("inbox-set", inbox_set_command, "--user USER --conversation CONVERSATION --pinned yes …",        \
      "mute, archive, pin or mark as unread a conversation in a user's inbox, keep a draft,\n"         \
      "or accept a message request")                                                                   \
    X("contacts", contacts_command, "USER [block|ask|allow|unset OTHER|--strangers]",                  \
      "list or set what a user takes from whom. block: no conversations, no direct messages;\n"        \
      "ask: their conversations are message requests; strangers: all for whom nothing is set")         \
    X("mark-read", mark_read_command, "--user USER --conversation CONVERSATION [--up-to ID]",          \
      "move a user's read marker up to a message, or to the newest")                                   \
    X("receipts", receipts_command, "CONVERSATION [MESSAGE]",                                          \
      "who has got and read a message, or the newest one")                                             \
    X("chat", chat_command,                                                                            \
      "USER [--secure|--plain] [--device DEVICE] [--store FILE] [--no-mouse]",                         \
      "talk in this terminal, also without a node in reach: what is written is kept on this\n"         \
      "device and sent later; new conversations are encrypted for the members' devices, with\n"        \
      "--secure all, with --plain none; F1 shows the keys")                                            \
    X("seal", seal_command, "USER [--device DEVICE] [--store FILE]",                                   \
      "encrypt this device's keys and store with a passphrase or a store key, or change that")         \
    X("archive", archive_command, "create|key|sync|join|recover|delete USER | share USER DEVICE",      \
      "the history of chat, encrypted on the nodes for your other devices. create: a\n"                \
      "new one, and print its recovery key; key: print that again; sync: save what it lacks;\n"        \
      "share: let a linked device join, which loads it; recover: load it by the recovery key")         \
    X("listen", listen_command, "USER [--device DEVICE] [--secure]",                                   \
      "print what comes for a user, from where the device was, until interrupted")                     \
    X("sync", sync_command, "USER [--device DEVICE] [--secure]",                                       \
      "print what has come since the device was here last, and end")                                   \
    X("devices", devices_command, "USER [unlink DEVICE]",                                              \
      "list the devices for which the nodes keep what comes for a user; or unlink one for good:\n"     \
      "nothing is kept for it any more, and no session is opened under its name again.\n"              \
      "It stays in encrypted conversations: secure unlink does both")                                  \
    X("presence", presence_command, "USER", "say whether a user is there, or was seen last")           \
    X("typing", typing_command, "--from USER --to CONVERSATION",                                       \
      "tell the devices of the other members who listen now that USER is writing")                     \
    X("push-token", push_token_command, "USER DEVICE [TOKEN]",                                         \
      "what the nodes' push service wakes the device by; without TOKEN it is not woken")               \
    X("fetch", fetch_command, "CONVERSATION-ID MESSAGE-ID",                                            \
      "print the one message that a device was woken for")                                             \
    X("search", search_command, "USER TEXT [--store FILE] [--in CONVERSATION] [--limit N]",            \
      "print messages kept on this device that have all words of TEXT, newest first; no node\n"        \
      "is asked")                                                                                      \
    X("cas", cas_command, "NAME [VALUE | --remove] [--revision N]",                                    \
      "print a value of the application's own with its revision; or change it if it has\n"             \
      "revision N (0: it was never written), whoever else wants to at the same time")                  \
    X("row", row_command, "put|get|scan|delete TABLE PARTITION [ROW] [NAME=VALUE … | NAME …]",         \
      "rows of the application's own. put TABLE PARTITION ROW NAME=VALUE …: set columns;\n"          \
      "get TABLE PARTITION ROW [NAME …]: print the row; scan TABLE PARTITION [NAME …]: its rows\n" \
      "in the order of their keys; delete TABLE PARTITION ROW [NAME …]: columns, or the row")          \
    X("enrol", enrol_command, "FILE [CERTIFIED | --token TOKEN]",                                      \
      "make a key in FILE, which stays on this device, and print its public half; and with what\n"     \
      "`columbactl keys user NAME --key PUBLIC` has CERTIFIED for it, make FILE an identity. Or\n"     \
      "make FILE the identity that TOKEN is good for")                                                 \
    X("token", token_command, "USER --issuer FILE",                                                    \
      "print a token by which one device of USER's gets an identity, once and soon:\n"                 \
      "`columba enrol FILE --token TOKEN`")                                                            \
    X("ping", ping_command, "[NODE] [--count N]", "measure round trips to a node, or to any")

#define X(name, function, arguments, text)                                                         \
    enum tool_exit function(struct tool *tool, int argc, const char **argv);
COLUMBA_COMMANDS(X)
#undef X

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
};
enum tool_exit command_set(struct tool *tool, const char *conversation,
                           const struct command_settings *settings);
/* "start", "joining"; "all", "admins". */
const char *command_history_name(enum columba_history_from history);
const char *command_who_name(enum columba_who who);

/* "member", "admin", "owner". */
const char *command_role_name(enum columba_role role);
/* False: there is no such role. */
bool command_role_from_name(const char *name, enum columba_role *out_role);

/* The name of this terminal as a device, and where its store lies, with the folders above it if
 * `is_new`. The caller's; NULL: no memory, or no folder for it. */
char *command_device(void);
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
