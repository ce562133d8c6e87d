/*
 * The formats of chat logs, one file each, and how they are recognised.
 *
 *   jsonl     {"conversation", "sender", "ts_ms", "text" or "text_hex"} and, where wanted, "id",
 *             "type", "media_url", "members"; a line with "members" and no "sender" only names
 *             members. Other keys make it a table, which is read like csv
 *   csv       a messages table from a database or a spreadsheet
 *   slack     the export of a workspace or an organisation
 *   telegram  result.json of Telegram Desktop, of one chat or of all
 *   whatsapp  the text file of one chat, in any of its date formats
 *   irc       a log of irssi, WeeChat, HexChat, ZNC, eggdrop
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_FORMAT_H
#define COLUMBA_CLIENT_TOOLS_CHAT_FORMAT_H

#include "tools/import/chat_reading.h"
#include "tools/import/input.h"

bool chat_format_exists(const char *name);
/* Reads options->path to its end. False: it cannot be read, or no memory (said). */
bool chat_format_read(struct chat_reading *reading);

/* These read reading->file … */
bool chat_jsonl_read(struct chat_reading *reading);
bool chat_telegram_read(struct chat_reading *reading);
bool chat_whatsapp_read(struct chat_reading *reading);
bool chat_irc_read(struct chat_reading *reading);
/* … and these all of reading->input. */
bool chat_csv_read(struct chat_reading *reading);
bool chat_json_table_read(struct chat_reading *reading);
bool chat_slack_read(struct chat_reading *reading);

/* Calls `visit` for each file of the export that a line of reading->file names. */
bool chat_whatsapp_files_visit(struct chat_reading *reading,
                               void (*visit)(void *user, struct export_file *file), void *user);

/* Whether the file lies where tools that download a Slack export's files put them. */
bool chat_slack_is_upload(const struct input *input, const struct input_file *file);
/* Whether it is one of Slack's lists, or a day's messages. */
bool chat_slack_reads(const struct input *input, const struct input_file *file);

/* Whether a line near the start of a file shows the format. */
bool chat_csv_recognises(const char *line);
bool chat_json_table_recognises(const char *line, const struct chat_log_options *options);
bool chat_whatsapp_recognises(const char *line);
bool chat_irc_recognises(const char *line);

/* Reports which --column options would make a table of JSON lines like this one. */
void chat_json_table_advise(struct chat_reading *reading, const char *line);

/* Of --column, --status and --dialect. */
bool chat_csv_status_is_valid(const char *mapping);
bool chat_csv_mapping_is_valid(const char *mapping);
bool chat_csv_dialect_exists(const char *name);

#define CHAT_DELETED_ROW "a message marked as \"deleted\""
/* Whether this value under a column's or key's name says that its message was deleted. */
bool chat_column_marks_deleted(struct slice name, struct slice value);

#endif
