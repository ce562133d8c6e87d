/* The commands of `columba`, with their help. */
#include "tools/columba/columba_commands.h"
#include "tools/records/records_commands.h"

const struct tool_command command_table[] = {
    {
        .heading = "Messages",
        .name = "send",
        .run = send_command,
        .summary = "send a message",
        .usage = "--from USER --to CONVERSATION [OPTION...] TEXT\n"
                 "--from USER --to-user USER [OPTION...] TEXT",
        .text = "Sends a message and prints its id. A TEXT of - is read from standard input. "
                "--to-user creates the direct conversation if it does not exist. If the outcome of "
                "a send is unknown, repeat it with --id: it is never stored twice.",
        .examples = "columba send --from ann --to garden \"The tomatoes are ripe\"\n"
                    "date | columba send --from ann --to-user bob --expires 24h -",
        .may_be_empty = {{NULL, 1}},
    },
    {
        .name = "history",
        .run = history_command,
        .summary = "print a conversation's messages",
        .usage = "CONVERSATION [OPTION...]",
        .text = "Prints the newest 50 messages, oldest first, or the messages before, after or "
                "around a given one. --thread, --sender, --type, --pinned and --without-deleted "
                "filter them.",
        .examples = "columba history garden --limit 20\n"
                    "columba history garden --sender ann --as bob",
    },
    {
        .name = "download",
        .run = download_command,
        .summary = "write a message's file to standard output",
        .usage = "URL",
        .text = "Downloads a file, given its message's media URL. "
                "'columba send --file' uploads one.",
        .examples = "columba download \"$URL\" >photo.jpg",
    },
    {
        .name = "files",
        .run = files_command,
        .summary = "list a user's files, delete one, or sweep",
        .usage = "list USER\n"
                 "delete USER ID\n"
                 "delete URL\n"
                 "sweep",
        .text = "'list' prints the files that count toward the user's quota, as JSON Lines.\n"
                "'delete' removes a file even if messages refer to it. An encrypted attachment "
                "from before version 0.4.0 is not listed, and needs its URL.\n"
                "'sweep' removes the files that nothing refers to. Nodes and gateways do so too.",
        .examples = "columba files list ann",
    },
    {
        .name = "edit",
        .run = edit_command,
        .summary = "replace a message's text",
        .usage = "--from USER --to CONVERSATION --message ID [--change ID] TEXT",
        .text = "Replaces the text of a message that USER sent, and prints the id of the change. "
                "If the outcome is unknown, repeat the edit with --change.",
        .examples = "columba edit --from ann --to garden --message \"$ID\" \"Almost ripe\"",
        .may_be_empty = {{NULL, 1}},
    },
    {
        .name = "delete",
        .run = delete_command,
        .summary = "delete a message",
        .usage = "--from USER --to CONVERSATION --message ID [--for-me | --moderator] [--unsigned] "
                 "[--change ID]",
        .text = "Deletes a message permanently for everyone, or with --for-me only for USER.\n"
                "Delete an end-to-end encrypted message with 'columba secure delete', which also "
                "removes it from devices. This command rejects such a message unless you pass "
                "--unsigned.",
        .examples = "columba delete --from bob --to garden --message \"$ID\" --for-me",
    },
    {
        .name = "react",
        .run = react_command,
        .summary = "add or remove a reaction",
        .usage = "--from USER --to CONVERSATION --message ID [--change ID] REACTION",
        .text = "Sets USER's reaction to a message, replacing any earlier one. An empty REACTION "
                "removes it.",
        .examples = "columba react --from bob --to garden --message \"$ID\" +1",
        .may_be_empty = {{NULL, 1}},
    },
    {
        .name = "pin",
        .run = pin_command,
        .summary = "pin or unpin a message",
        .usage = "--from USER --to CONVERSATION --message ID [--remove] [--change ID]",
        .text = "Pins a message for all members, or unpins it. 'columba history --pinned' lists "
                "pinned messages.",
        .examples = "columba pin --from ann --to garden --message \"$ID\"",
    },
    {
        .name = "column",
        .run = column_command,
        .summary = "set or remove an application column on a message",
        .usage = "set --from USER --to CONVERSATION --message ID [--change ID] NAME VALUE\n"
                 "remove --from USER --to CONVERSATION --message ID [--change ID] NAME",
        .text = "Stores an application-defined named value on a message, or removes it.",
        .examples = "columba column set --from ann --to garden --message \"$ID\" language en",
    },
    {
        .name = "receipts",
        .run = receipts_command,
        .summary = "show who has received and read a message",
        .usage = "CONVERSATION [MESSAGE]",
        .text = "Shows which members have received and read a message. The default is the newest "
                "message.",
        .examples = "columba receipts garden",
    },
    {
        .heading = "Conversations and inbox",
        .name = "conversation",
        .run = conversation_command,
        .summary = "create, inspect, configure or leave conversations",
        .usage = "create NAME [--join] [--by USER] --member USER...\n"
                 "create --generate-name [--by USER] --member USER...\n"
                 "show NAME\n"
                 "members|bans NAME [--as USER]\n"
                 "list USER\n"
                 "title NAME TITLE [--by USER]\n"
                 "set NAME [--by USER] [--history SINCE] [--may-send WHO] [--may-add WHO] "
                 "[--retention TIME]\n"
                 "leave|clear NAME --by USER",
        .text = "'create' creates a conversation, and fails if the name exists. 'show' "
                "prints its settings, 'members' its members with their read positions, and 'list' "
                "a user's conversations.\n"
                "'title' and 'set' change settings for all members. After 'leave', USER can still "
                "read the earlier messages. 'clear' permanently hides them from USER; for an "
                "end-to-end encrypted conversation use 'columba secure clear'.\n"
                "'create' and 'set' also take --title, --avatar and --field. 'bans' lists the "
                "banned users.",
        .examples = "columba conversation create garden --member ann --member bob\n"
                    "columba conversation set garden --retention 30d",
        .may_be_empty = {{"title", 3}},
    },
    {
        .name = "members",
        .run = members_command,
        .summary = "add, remove or ban members, or change their role",
        .usage = "add|remove|ban|unban CONVERSATION USER... [--by USER]\n"
                 "role CONVERSATION member|admin|owner USER... [--by USER]",
        .text = "Changes a conversation's members. With --by, that member makes the change and "
                "needs permission for it; without --by, the change is made as a cluster "
                "administrator. Removing yourself is the same as leaving. 'ban' removes users, and "
                "nobody can add them until 'unban'.",
        .examples = "columba members add garden carol\n"
                    "columba members role garden admin carol",
    },
    {
        .name = "inbox",
        .run = inbox_command,
        .summary = "list a user's conversations with unread counts",
        .usage = "USER [--unread|--main|--pinned|--archived|--requests] [--limit N]",
        .text = "Lists a user's conversations, most recent first, each with its last message. In "
                "the UNREAD column, 12 is the count, 12+ means at least 12, 12* means marked as "
                "unread, and @2 means that two messages mention the user.",
        .examples = "columba inbox bob --unread",
    },
    {
        .name = "inbox-set",
        .run = inbox_set_command,
        .summary = "mute, archive or pin a conversation for one user",
        .usage = "--user USER --conversation CONVERSATION OPTION...",
        .text = "Changes a user's own settings for a conversation: mute, archive, pin, mark as "
                "unread, save a draft, or accept a message request.",
        .examples = "columba inbox-set --user bob --conversation garden --muted 8h",
    },
    {
        .name = "mark-read",
        .run = mark_read_command,
        .summary = "mark a conversation as read",
        .usage = "--user USER --conversation CONVERSATION [--up-to ID]",
        .text = "Advances a user's read position to the given message, or to the newest one.",
        .examples = "columba mark-read --user bob --conversation garden",
    },
    {
        .name = "contacts",
        .run = contacts_command,
        .summary = "list or set who may contact a user",
        .usage = "USER\n"
                 "USER block|ask|allow|unset OTHER\n"
                 "USER block|ask|allow|unset --strangers",
        .text = "Lists or sets a user's contact rules. 'block' rejects new conversations and "
                "direct messages from OTHER. 'ask' turns OTHER's new conversations into message "
                "requests. --strangers sets the rule for all users who have no rule of their own.",
        .examples = "columba contacts ann block mallory\n"
                    "columba contacts ann",
    },
    {
        .name = "profile",
        .run = profile_command,
        .summary = "show or set display names and avatars",
        .usage = "show USER...\n"
                 "set USER OPTION...",
        .text = "Shows up to 100 profiles, or changes one. Every user of the keyspace can read a "
                "profile, unless its owner has blocked them.",
        .examples = "columba profile set ann --name \"Ann Lee\" --field city=Lisbon\n"
                    "columba profile show ann bob",
    },
    {
        .name = "suspend",
        .run = suspend_command,
        .summary = "suspend a user everywhere",
        .usage = "USER [--lift]",
        .text = "Rejects the user's logins, sessions and calls until the suspension is lifted. "
                "Nothing is deleted. Needs a service or operator identity.",
        .examples = "columba suspend mallory\n"
                    "columba suspend mallory --lift",
    },
    {
        .heading = "Devices and live events",
        .name = "chat",
        .run = chat_command,
        .summary = "chat in the terminal",
        .usage = "USER [--secure|--plain] [--device DEVICE] [--store FILE] [--no-mouse]",
        .text =
            "Opens a full-screen chat; F1 shows the keys. It also works offline: messages are "
            "queued on this device and sent later. Messages are end-to-end encrypted, unless "
            "the conversation is set to plain. --secure encrypts all conversations, --plain none.",
        .examples = "columba chat ann",
    },
    {
        .name = "listen",
        .run = listen_command,
        .summary = "print a user's events as they arrive",
        .usage = "USER [--device DEVICE] [--secure]",
        .text = "Prints the events that the device has not seen yet, then new events as they "
                "arrive, until interrupted.",
        .examples = "columba listen bob --device laptop",
    },
    {
        .name = "sync",
        .run = sync_command,
        .summary = "print a device's missed events and exit",
        .usage = "USER [--device DEVICE] [--secure]",
        .text = "Prints the events since the device last connected, then exits.",
        .examples = "columba sync bob --device laptop",
    },
    {
        .name = "devices",
        .run = devices_command,
        .summary = "list or unlink a user's devices",
        .usage = "USER [unlink DEVICE]",
        .text =
            "Lists the devices whose sync position the cluster tracks. 'unlink' removes one "
            "permanently: no events are kept for it, and its name cannot be used again. The device "
            "stays in encrypted conversations; 'columba secure unlink' removes it from those too.",
        .examples = "columba devices bob",
    },
    {
        .name = "presence",
        .run = presence_command,
        .summary = "show whether a user is online",
        .usage = "USER",
        .text = "Shows whether a user is online, or when the user was last seen.",
        .examples = "columba presence bob",
    },
    {
        .name = "typing",
        .run = typing_command,
        .summary = "send a typing notification",
        .usage = "--from USER --to CONVERSATION",
        .text = "Notifies the other members' connected devices that USER is typing.",
        .examples = "columba typing --from ann --to garden",
    },
    {
        .name = "push-token",
        .run = push_token_command,
        .summary = "set or clear a device's push token",
        .usage = "USER DEVICE [TOKEN]",
        .text = "Sets the token with which the push service notifies an offline device. Without "
                "TOKEN, turns push notifications off for the device.",
        .examples = "columba push-token bob laptop token-from-the-push-provider",
    },
    {
        .name = "fetch",
        .run = fetch_command,
        .summary = "print the message that a push notification names",
        .usage = "CONVERSATION-ID MESSAGE-ID",
        .text = "Prints one message, given the two ids in a push notification.",
        .examples = "columba fetch \"$CONVERSATION_ID\" \"$ID\"",
    },
    {
        .name = "search",
        .run = search_command,
        .summary = "search the messages stored on this device",
        .usage = "USER TEXT [--store FILE] [--in CONVERSATION] [--limit N]",
        .text = "Prints the messages in this device's store that contain all words of TEXT, newest "
                "first. 'columba chat' fills the store. No node is contacted.",
        .examples = "columba search ann \"ripe tomatoes\" --in garden",
    },
    {
        .heading = "Encryption and identities",
        .name = "secure",
        .run = secure_command,
        .summary = "send end-to-end encrypted messages; manage devices",
        .usage = "send USER CONVERSATION TEXT [--attach FILE]\n"
                 "save USER URL [PATH]\n"
                 "edit|react USER CONVERSATION ID TEXT\n"
                 "delete USER CONVERSATION ID [--for-me]\n"
                 "clear USER CONVERSATION ID\n"
                 "talk|compare USER CONVERSATION\n"
                 "add|remove|ban USER CONVERSATION OTHER...\n"
                 "devices USER [OTHER]\n"
                 "verify USER OTHER [DIGITS]\n"
                 "link USER DEVICE DIGITS\n"
                 "unlink USER DEVICE\n"
                 "reset|unlink-all|refused USER",
        .text =
            "Acts as one of USER's devices in end-to-end encrypted conversations, which only the "
            "members' devices can read. Read them with 'columba listen --secure'.\n"
            "Messages: 'send', 'edit', 'react' and 'delete' work like the commands of the same "
            "names. 'save' downloads and decrypts an attachment. 'talk' sends each line of "
            "standard input and prints incoming messages. 'clear' removes all messages up to ID "
            "from USER's devices. 'add', 'remove' and 'ban' change the members.\n"
            "Devices: 'devices' prints the signed device list of USER or OTHER. 'link' approves a "
            "new device, given the digits that it shows. 'unlink' removes a device and ends its "
            "session permanently. 'reset' starts over on this device when all others are lost. "
            "'unlink-all' leaves USER without a device, and needs no linked one.\n"
            "Checks: 'verify' prints the safety number that USER and OTHER compare; with DIGITS it "
            "records that they match. 'compare' prints digits that are the same for all members "
            "unless the nodes have split the group. 'refused' counts the forged or invalid data "
            "that this device has rejected.",
        .examples = "columba secure devices ann\n"
                    "columba secure send ann garden \"The key is under the pot\"",
        .may_be_empty = {{"send", 4}, {"edit", 5}, {"react", 5}},
    },
    {
        .name = "archive",
        .run = archive_command,
        .summary = "keep encrypted chat history for your other devices",
        .usage = "create|key|forget-key|sync|join|recover|delete USER\n"
                 "share USER DEVICE\n"
                 "resend USER OTHER",
        .text = "Manages an encrypted copy of the history of 'columba chat', stored on the nodes.\n"
                "'create' starts an archive and prints its recovery key, once. 'key' prints and "
                "erases a key that an earlier release has stored; 'forget-key' only erases it. "
                "'sync' uploads the messages that the archive lacks. 'share' gives a linked "
                "device access, and 'join' loads the archive there. 'recover' loads it with the "
                "recovery key. 'delete' deletes it. 'resend' approves that OTHER's new device, "
                "which has asked, gets USER's messages of the last 14 days.",
        .examples = "columba archive create ann",
    },
    {
        .name = "share",
        .run = share_command,
        .summary = "share encrypted history with a new member",
        .usage = "allow|forbid USER CONVERSATION\n"
                 "history USER CONVERSATION OTHER --limit N",
        .text = "Works on the device of 'columba chat'.\n"
                "'allow' tells the members that their messages from now on can be shared, and "
                "'forbid' ends that. 'history' tells the members, and gives OTHER the newest of "
                "those messages.",
        .examples = "columba share allow ann garden\n"
                    "columba share history ann garden cid --limit 100",
    },
    {
        .name = "seal",
        .run = seal_command,
        .summary = "encrypt this device's keys and store",
        .usage = "USER [--device DEVICE] [--store FILE]",
        .text = "Encrypts this device's key file and message store with a passphrase or a store "
                "key, or changes that passphrase or key.",
        .examples = "columba seal ann --new-passphrase-file passphrase.txt",
    },
    {
        .name = "token",
        .run = token_command,
        .summary = "create a one-time enrolment token for a user",
        .usage = "USER --issuer FILE",
        .text = "Prints a short-lived token with which one device obtains an identity for USER: "
                "see 'columba enrol'. Create the issuer with 'columbactl keys issuer'.",
        .examples = "columba token ann --issuer keys/signup.issuer",
    },
    {
        .name = "enrol",
        .run = enrol_command,
        .summary = "create an identity whose key stays on this device",
        .usage = "FILE --token TOKEN\n"
                 "FILE [CERTIFIED]",
        .text =
            "With --token, creates a key in FILE and exchanges the token for an identity.\n"
            "Without a token it takes three steps. 'columba enrol FILE' creates the key and prints "
            "its public half. An operator certifies that with 'columbactl keys user NAME --key "
            "PUBLIC'. 'columba enrol FILE CERTIFIED' adds the resulting certificate file to FILE.",
        .examples = "columba enrol ann.identity",
    },
    {
        .heading = "Application data",
        .name = "row",
        .run = row_command,
        .summary = "read and write rows in application tables",
        .usage = "put TABLE PARTITION ROW NAME=VALUE...\n"
                 "get TABLE PARTITION ROW [NAME...]\n"
                 "scan TABLE PARTITION [NAME...]\n"
                 "delete TABLE PARTITION [ROW [NAME...]]",
        .text = "'put' sets columns of a row. 'get' prints a row, and 'scan' a partition's rows in "
                "key order; NAME selects columns. 'delete' removes the named columns, a row, or "
                "with --from, --to or --all a range of rows.\n"
                "A row or partition key that is not plain text is printed as 0x and hexadecimal "
                "digits. You can pass it back in that form while the row or partition exists, "
                "and with --hex at any time.\n"
                "The table name 'columba reports', and names that begin with 'mls' and a space, "
                "are reserved.",
        .examples = "columba row put profiles ann main city=Lisbon\n"
                    "columba row scan profiles ann",
    },
    {
        .name = "batch",
        .run = batch_command,
        .summary = "write several rows of one partition atomically",
        .usage = "TABLE PARTITION CHANGE [and CHANGE]...",
        .text = "Applies all changes or none, to at most 100 rows. A CHANGE is 'put ROW "
                "NAME=VALUE...', 'replace ROW NAME=VALUE...', 'unset ROW NAME...' or 'delete ROW'.",
        .examples = "columba batch orders ann put paid-17 total=40 and delete open-17",
    },
    {
        .name = "table",
        .run = table_command,
        .summary = "list, measure, truncate and drop application tables",
        .usage = "list\n"
                 "partitions TABLE|--unnamed [--limit N] [--cursor CURSOR]\n"
                 "show TABLE|--unnamed\n"
                 "name TABLE PARTITION...\n"
                 "truncate|drop TABLE --yes",
        .text =
            "'list' prints the keyspace's tables, and 'partitions' the keys of a table's "
            "partitions. 'show' prints a table's size and traffic. A key that is not plain text "
            "is printed as 0x and hexadecimal digits, which you can pass back while the partition "
            "has rows.\n"
            "'truncate' deletes all rows, and 'drop' also removes the table from the list. "
            "Both need all nodes.\n"
            "A partition that only releases before 0.6.0 have written is unnamed, and belongs "
            "to no table until its next write, or until you 'name' it.",
        .examples = "columba table show profiles\n"
                    "columba table drop profiles --yes",
    },
    {
        .name = "cas",
        .run = cas_command,
        .summary = "read or compare-and-set a single value",
        .usage = "NAME\n"
                 "NAME VALUE --revision N\n"
                 "NAME --remove --revision N",
        .text =
            "Prints a value and its revision, or changes the value if it still has revision N. "
            "Revision 0 means never written. Of several concurrent changes, at most one succeeds.",
        .examples = "columba cas handle/ann user-17 --revision 0\n"
                    "columba cas handle/ann",
        .may_be_empty = {{NULL, 2}},
    },
    {
        .heading = "Import and export",
        .name = "import",
        .run = import_command,
        .summary = "import a chat log",
        .usage = "FILE [--format FORMAT] [--dry-run] [--live]\n"
                 "FILE --table NAME --partition-key NAME,... [OPTION...]",
        .text =
            "Imports the messages of a chat log of any size. FILE may be a folder, an archive or "
            "compressed; - is standard input. The format is detected: jsonl (one object per line, "
            "with conversation, sender, ts_ms and text), csv (a messages table), slack, telegram, "
            "whatsapp or irc. With --table, any CSV table is imported as rows.\n"
            "To resume an import, run it again: stored messages are kept. Import overlapping files "
            "one after the other, not concurrently.",
        .examples = "columba import chat.jsonl\n"
                    "columba import --format whatsapp --timezone Europe/Berlin --dry-run Ann.txt",
    },
    {
        .name = "verify",
        .run = verify_command,
        .summary = "compare a chat log with what the cluster stores",
        .usage = "FILE [--format FORMAT]",
        .text =
            "Reads every conversation of FILE back from the cluster and reports missing, extra "
            "and different messages, and missing and extra members. For a table with a status or "
            "--inbox, it also compares receipts and unread counts. With --table, it compares "
            "rows.",
        .examples = "columba verify chat.jsonl",
    },
    {
        .name = "export",
        .run = export_command,
        .summary = "export conversations as JSON Lines",
        .usage = "CONVERSATION... [--user USER] [--output FILE]\n"
                 "--user USER [--output FILE]\n"
                 "--all [--output FILE]",
        .text = "--all writes the whole keyspace as records, which 'columba import' restores with "
                "roles, settings, reactions, pins, inboxes, deletions, profiles, bans and the "
                "files that plain messages have on the nodes. Encrypted bodies stay encrypted.\n"
                "The other forms write a chat log that 'columba import' reads. Importing an "
                "export into the same keyspace changes nothing. --user exports all of that user's "
                "conversations, limited to what the user may read, and omits the members of "
                "conversations that the user has left. It adds the user's profile and files, "
                "which an import skips, as it does avatars and fields.\n"
                "A chat log has each message's current text and each conversation's kind, title "
                "and --history setting. It omits reactions, columns, pins, roles, other settings "
                "and when each member joined. After an import into a new keyspace, every member "
                "can therefore read the whole history, even with --history joining.",
        .examples = "columba export garden --output garden.jsonl\n"
                    "columba export --user ann\n"
                    "columba export --all --output everything.jsonl",
    },
    {
        .name = "list",
        .run = list_command,
        .summary = "list the keyspace's conversations or users",
        .usage = "conversations|users [--limit N] [--after NAME]",
        .text = "Prints names in byte order. Users are the current and former members of all "
                "conversations. Needs a service or operator identity.",
        .examples = "columba list conversations\n"
                    "columba list users --limit 100 --after ann",
    },
    {
        .name = "changes",
        .run = changes_command,
        .summary = "print the keyspace's changes as JSON Lines",
        .usage = "[--from POSITION] [--follow] [--types LIST]",
        .text = "Prints the current state of each record that changed, at least once, in the "
                "format of 'columba export --all'. A line with a position follows each batch. Save "
                "it after you have processed the lines before it, and resume with --from.\n"
                "Needs a service or operator identity, and change_retention in the configuration "
                "of every node.",
        .examples = "columba changes --types message,member",
    },
    {
        .heading = "Other",
        .name = "ping",
        .run = ping_command,
        .summary = "measure the round-trip time to a node",
        .usage = "[NODE] [--count N]",
        .text = "Measures the round-trip time to NODE, or to any node.",
        .examples = "columba ping --count 5",
    },
    {
        .name = "shell",
        .run = shell_command,
        .summary = "run commands on one connection, with history and completion",
        .usage = "[OPTION...]",
        .text = "Reads commands from the terminal or from standard input, one a line. The shell's "
                "global options apply to every command, and a command's options only to itself. "
                "'help' lists the commands, and 'exit' or Ctrl-D leaves.\n"
                "At a terminal, Tab completes commands and options, and Ctrl-C ends the running "
                "command. A script continues after a failed command, and exits with the highest "
                "exit code of its commands.",
        .examples = "columba shell --consistency ALL\n"
                    "printf '%s\\n' 'inbox ann' 'inbox bob' | columba shell --format json",
    },
    TOOL_COMPLETION_ROW("columba"),
    {.name = NULL},
};
