/*
 * columba: the client on the command line.
 */
#include "client/tools/columba/columba_commands.h"

/* What the formats carry, for the manual page. */
static const char more[] =
    ".SH \"FORMATS OF CHAT LOGS\"\n"
    "Messages of a conversation are sorted by time. Those that are imported again, or stand in "
    "several files that overlap, are there once, if such files are imported one after the other: "
    "two imports at once do not see each other, and may double messages that have the same time. "
    "What cannot be carried is told.\n"
    "A local time that is there twice, as clocks are set back, is the first of the two, unless the "
    "line before it is later.\n"
    "A file that does not name its conversation gets \\-\\-conversation, else its own name; if "
    "that is _chat or a day, the name of the folder in its path; without one, as on standard "
    "input, it is refused. Files that come to one name are one conversation: give "
    "\\-\\-conversation where chats of different people have the same name.\n"
    ".TP\n.B jsonl\nJSON Lines, as export writes them. A message is an object with conversation, "
    "sender, ts_ms (Unix milliseconds) and text (or text_hex, its bytes), and may have id, type "
    "(text, image, file, audio, video, system, or a number), media_url (or media_url_hex) with "
    "media_bytes and "
    "media_hash, reply_to (an id of Columba\\(aqs; another is left out), mentions (a list of "
    "users), mentions_everybody and lifetime_s "
    "(seconds from its time on). A time more than a minute ahead makes a bad line. Where the id is "
    "one of Columba\\(aqs, the time in it counts for both, and ts_ms is what the sender has said. "
    "An object with "
    "conversation and members, a list of names or of objects with name and read_up_to, names "
    "members who need not write; without read_up_to members have read everything. "
    "Senders are made members, too, unless that object has members_are_all: true, as an export's "
    "has. Its kind (direct, group, broadcast), title and history (joining) are given to a "
    "conversation that the import makes; one that is there keeps its own. An object with error, as "
    "an export ends that has failed, is a bad line.\n"
    ".TP\n.B slack\nThe folder of an export, unpacked: channels, direct conversations, members, "
    "files by URL. Reactions, attachments and second files of a message are left out.\n"
    ".TP\n.B telegram\nresult.json of Telegram Desktop, of one chat or all. People and chats are "
    "called by name and id: Ann (user7), Garden (99). A private chat has the id of the other "
    "person, so the chats of two accounts with one person have the same name: give each account "
    "its own \\-\\-conversation.\n"
    ".TP\n.B whatsapp\nThe text file of one chat, of Android or iOS, in any order of day and "
    "month. A message whose time has other words than am and pm is a bad line. The conversation is "
    "called by \\-\\-conversation, else by the file.\n"
    ".TP\n.B irc\nLogs of irssi, WeeChat, HexChat, ZNC and what looks like them. The day comes "
    "from "
    "the lines, the file\\(aqs name, or \\-\\-date.\n"
    ".SH \"THE TERMINAL CHAT\"\n"
    "chat shows the conversations of a user and the one that is open; in fewer than 60 columns one "
    "or the other. Enter sends, Alt+Enter breaks a line, Page Up scrolls back through the history, "
    "Escape leads to the conversations: what is typed there finds one by its name, and messages of "
    "all of them that are on this device. F2 begins a conversation, F3 searches in one, F4 pins, "
    "mutes, archives it or marks it as unread, F1 shows all keys, Ctrl+C ends. Behind a message of "
    "one\\(aqs own stands how far it has come: on its way, stored, read by all. What has not been "
    "sent "
    "when the chat ends is kept, and sent when it is opened again.\n"
    ".SH EXAMPLES\n.nf\n"
    "columba import \\-\\-format whatsapp \\-\\-timezone Europe/Berlin \"WhatsApp Chat with "
    "Ann.txt\"\n"
    "columba import \\-\\-format slack \\-\\-dry\\-run export/\n"
    "columba export \\-\\-user ann | gzip >ann.jsonl.gz\n"
    "date | columba send \\-\\-from ann \\-\\-to garden \\-\n.fi";

int main(int argc, char **argv)
{
    static const struct tool_manual manual = {
        .section = "1",
        .purpose = "the client of Columba on the command line",
        .description =
            "Sends and reads messages of a Columba cluster, and brings chat logs into it "
            "and out of it. Names of users and conversations are UTF\\-8. Text that "
            "begins with a dash comes after \\-\\-.",
        .more = more,
    };
    static const struct tool_command commands[] = {
#define X(name, function, arguments, text) {name, arguments, text, function},
        COLUMBA_COMMANDS(X)
#undef X
    };
    struct tool tool = {.program = "columba", .manual = &manual};
    return (int)tool_run(&tool, argc, (const char **)(void *)argv, commands,
                         sizeof(commands) / sizeof(commands[0]));
}
