/*
 * columba: the client on the command line.
 */
#include "tools/columba/columba_commands.h"

/* What the formats carry, for the manual page. */
static const char more[] =
    ".SH \"FORMATS OF CHAT LOGS\"\n"
    "The messages of a conversation are sorted by time. A message that is imported again, or that "
    "occurs in several overlapping files, is stored once, provided that the files are imported one "
    "after the other. Concurrent imports do not see each other and may duplicate messages that "
    "have the same time. Anything that cannot be imported is reported.\n"
    ".PP\n"
    "A local time that occurs twice because clocks were set back is taken as the first of the two, "
    "unless the preceding line is later.\n"
    ".PP\n"
    "If a file does not name its conversation, the name comes from \\-\\-conversation, or else "
    "from the file name. If the file is called _chat or is named after a date, the folder name is "
    "used. If there is no name, as on standard input, the file is rejected. Files that get the "
    "same name become one conversation, so pass \\-\\-conversation to keep different chats apart.\n"
    ".TP\n"
    ".B jsonl\n"
    "JSON Lines, as written by export. A message is an object with conversation, sender, ts_ms "
    "(Unix milliseconds) and text (or text_hex for raw bytes). Optional fields are id, type (text, "
    "image, file, audio, video, system, or a number), media_url (or media_url_hex) with "
    "media_bytes and media_hash, reply_to (a Columba id; other ids are dropped), mentions (a list "
    "of users), mentions_everybody and lifetime_s (a TTL in seconds from the time of the message). "
    "A time more than a minute in the future makes the line invalid. If id is a Columba id, the "
    "time inside it is used for the TTL and for that check, and ts_ms is kept as the time that the "
    "sender claimed.\n"
    ".IP\n"
    "An object with conversation and members lists members, including those who never write. Each "
    "is a name, or an object with name and read_up_to; without read_up_to, the member has read "
    "everything. Senders also become members, unless the object has members_are_all: true, as "
    "exports do. Its kind (direct, group, broadcast), title and history (joining) apply only to a "
    "conversation that the import creates. An object with error, which ends a failed export, is an "
    "invalid line.\n"
    ".TP\n"
    ".B slack\n"
    "An unpacked export folder: channels, direct conversations, members, and files by URL. "
    "Reactions, attachments and all but the first file of a message are skipped.\n"
    ".TP\n"
    ".B telegram\n"
    "The result.json of Telegram Desktop, for one chat or all. People and chats are named by name "
    "and id: Ann (user7), Garden (99). A private chat has the id of the other person, so the chats "
    "of two accounts with the same person get the same name: give each account its own "
    "\\-\\-conversation.\n"
    ".TP\n"
    ".B whatsapp\n"
    "The text file of one chat, from Android or iOS, with day and month in either order. A time "
    "with words other than am and pm makes the line invalid. The conversation is named by "
    "\\-\\-conversation, or else after the file.\n"
    ".TP\n"
    ".B irc\n"
    "Logs of irssi, WeeChat, HexChat, ZNC and similar clients. The date comes from the lines, the "
    "file name, or \\-\\-date.\n"
    ".SH \"THE TERMINAL CHAT\"\n"
    "chat shows the conversation list beside the open conversation; below 60 columns it shows one "
    "at a time. Enter sends, Alt+Enter inserts a line break, and Page Up scrolls through the "
    "history. Escape moves to the list, where typing searches conversation names and the messages "
    "on this device. F2 starts a conversation, F3 searches the open one, and F4 pins, mutes, "
    "archives or marks it as unread. F1 shows all keys and Ctrl+C quits. A mark after each of your "
    "messages shows whether it is being sent, stored, or read by all. Unsent messages are kept "
    "when you quit and sent the next time.";

static const struct tool_listing listings[] = {
    {"conversation", "bans", "bans"},
    {"conversation", "list", "conversations"},
    {"conversation", "members", "members"},
    {"devices", NULL, "devices"},
    {"files", "list", "files"},
    {"history", NULL, "messages"},
    {"inbox", NULL, "conversations"},
    {"list", "conversations", "conversations"},
    {"list", "users", "users"},
    {"row", "scan", "rows"},
    {"table", "list", "tables"},
    {"table", "partitions", "partitions"},
    {.command = NULL},
};

int main(int argc, char **argv)
{
    static const struct tool_manual manual = {
        .section = "1",
        .purpose = "command-line client for Columba",
        .description = "Sends and reads messages in a Columba cluster, and imports and exports "
                       "chat logs. User and conversation names are UTF\\-8. Put \\-\\- before an "
                       "argument that starts with a dash.",
        .more = more,
    };
    struct tool tool = {.program = "columba",
                        .manual = &manual,
                        .listings = listings,
                        .offers_gateway = true,
                        .offers_trace = true};
    return (int)tool_run(&tool, argc, (const char **)(void *)argv, command_table);
}
