/*
 * The text file that WhatsApp exports for one chat. A message begins with
 *
 *     31/12/2020, 23:59 - Ann: text              Android; also with dots or dashes, 11:59 pm
 *     [31.12.20, 23:59:59] Ann: text             iOS
 *
 * with the date in any locale (date_text.h), and goes on over the lines that begin with no stamp.
 * The file is read twice: first for the order of day and month, then for its messages. A line
 * without "name:" is one of WhatsApp's own, and left out; so is one whose colon stands within
 * quotation marks, and on iOS a notice in the name of the chat or of the member that it is about.
 *
 * A pasted line can look exactly like a message, so a line of the same minute as the one above
 * leaves undecided whether its sender is a member. So do both sides of a break in the order. Only
 * the first message cannot be pasted, so a line that is older than it counts as quoted.
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"
#include "tools/import/chat_format.h"
#include "tools/import/chat_names.h"
#include "tools/import/chat_presence.h"
#include "tools/import/line_reader.h"
#include "tools/import/whatsapp_marker.h"

#define NAME_BYTES (COLUMBA_NAME_MAX_BYTES + 1)
#define OWN_MARK WHATSAPP_OWN_MARK
/* In place of every space, in a chat that was copied from a web page. */
#define NBSP "\u00a0"

enum whatsapp_style { STYLE_NONE, STYLE_ANDROID, STYLE_IOS, STYLE_OLD_IOS };

/* The line that starts a message. */
struct whatsapp_head {
    struct written_date date;
    enum whatsapp_style style;
    bool may_be_notice; /* of iOS, and no medium */
    bool may_be_pasted;
    uint64_t line;
    const char *text; /* the whole behind the stamp */
    size_t name_end;  /* of the sender in the text; 0: nobody's */
    size_t body;
};

struct whatsapp {
    struct chat_reading *reading;
    struct date_evidence dates;
    enum date_order order;
    char conversation[NAME_BYTES];
    char notice_sender[NAME_BYTES]; /* iOS begins with a notice in the name of the chat */
    struct whatsapp_head head;      /* the last one */
    struct text_buffer text;        /* of its message, so far */
    struct text_buffer caption;
    struct whatsapp_folder folder;
    void (*visit_file)(void *user, struct export_file *file); /* in chat_whatsapp_files_visit */
    void *user;
    json_t *votes;   /* in words_learn */
    int64_t last_ms; /* of the last one that was handed over */
    int64_t newest_ms;
    int64_t first_ms;
    json_t *admissions;        /* by user, the time of the line that their membership rests on */
    int64_t admitted_until_ms; /* no admission is later */
    bool is_in_message;        /* a line without a stamp belongs to the last one */
    bool is_at_end;
    bool has_crlf;
    bool follows_bare_lf; /* iOS ends messages with CRLF, and lines within them with LF */
    bool has_mixed_forms;
};

/* ---- stamps ------------------------------------------------------------------------------------
 */

static size_t count_quotes(const char *text)
{
    static const char *const quotes[] = {"\"", "“", "”", "„", "«", "»", "「", "」"};
    size_t count = 0;
    for (size_t i = 0; i < sizeof(quotes) / sizeof(quotes[0]); i++) {
        for (const char *at = text; (at = strstr(at, quotes[i])) != NULL; at++) {
            count++;
        }
    }
    return count;
}

/* Ann changed the subject to "Trip: Rome". The words differ by language, the marks hardly. */
static bool is_quoted(const char *text, const char *at)
{
    size_t behind = count_quotes(at);
    return behind % 2 == 1 && (count_quotes(text) - behind) % 2 == 1;
}

/* "ann, quitting. (Quit: Leaving.)", from an IRC bot that writes the same stamps. */
static bool is_in_parentheses(const char *text, const char *at)
{
    const char *open = memrchr(text, '(', (size_t)(at - text));
    return open && open > text && open[-1] == ' ' && isalpha((unsigned char)open[1]) &&
           !memchr(open, ')', (size_t)(at - open)) && text[strlen(text) - 1] == ')';
}

static void sender_find(struct whatsapp_head *head)
{
    const char *text = head->text;
    const char *colon = strstr(text, ": ");
    colon = strchr(text, ' ') ? colon : strstr(text, ":" NBSP);
    size_t size = strlen(text);
    /* In Chinese, iOS has its mark in place of the space, or a file's marker follows at once. */
    const char *marked = head->style == STYLE_IOS ? strstr(text, ":" OWN_MARK) : NULL;
    const char *bare = head->style == STYLE_IOS ? strstr(text, ":<") : NULL;
    marked = bare && (!marked || bare < marked) ? bare : marked;
    if (marked && (!colon || marked < colon) && !is_quoted(text, marked)) {
        head->name_end = (size_t)(marked - text);
        head->body = head->name_end + 1;
        return;
    }
    if (!colon && size > 1 && text[size - 1] == ':') {
        colon = &text[size - 1]; /* an empty message */
    }
    if (colon && !is_quoted(text, colon) && !is_in_parentheses(text, colon)) {
        head->name_end = (size_t)(colon - text);
        head->body = head->name_end + 1 + utf8_length(slice_of_text(colon + 1));
    }
}

/* `known`: the style of the lines before. The old one of iOS is too like ordinary text to be
 * accepted among others. */
static enum date_parse_result head_parse(const char *line, enum whatsapp_style known,
                                         struct whatsapp_head *head)
{
    static const struct {
        const char *text;
        enum whatsapp_style style;
    } ends[] = {{"]", STYLE_IOS},
                {" - ", STYLE_ANDROID},
                {" – ", STYLE_ANDROID},
                {NBSP "-" NBSP, STYLE_ANDROID},
                {": ", STYLE_OLD_IOS}};
    const char *stamp = whatsapp_skip_marks(line);
    bool is_bracketed = *stamp == '[';
    head->may_be_notice =
        is_bracketed && !memmem(line, (size_t)(stamp - line), OWN_MARK, strlen(OWN_MARK));
    stamp += is_bracketed;
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        const char *end = strstr(stamp, ends[i].text);
        bool is_old = ends[i].style == STYLE_OLD_IOS;
        if (!end || is_bracketed != (ends[i].style == STYLE_IOS) ||
            (is_old && known && known != STYLE_OLD_IOS)) {
            continue;
        }
        enum date_parse_result result =
            date_text_parse(slice_of(stamp, (size_t)(end - stamp)), &head->date);
        if (result == DATE_UNKNOWN_WORD ||
            (result == DATE_PARSED && head->date.clock_fields >= (is_old ? 3 : 2))) {
            head->style = ends[i].style;
            head->text = end + strlen(ends[i].text);
            head->text += is_bracketed && head->text[0] == ' ';
            sender_find(head);
            return result;
        }
    }
    return DATE_INVALID;
}

bool chat_whatsapp_recognises(const char *line)
{
    return head_parse(line, STYLE_NONE, &(struct whatsapp_head){0}) == DATE_PARSED;
}

/* ---- what is handed over -----------------------------------------------------------------------
 */

/* A place and a file are marked as notices are, but somebody has sent them. */
static bool is_marked_notice(const char *body)
{
    return strncmp(body, OWN_MARK, strlen(OWN_MARK)) == 0 && !whatsapp_has_ios_marker(body) &&
           !strstr(body, "://");
}

static bool is_notice(const struct whatsapp_head *head)
{
    return head->may_be_notice && is_marked_notice(head->text + head->body);
}

/* Blank lines at the end of the file are an editor's. */
static struct slice without_blank_lines(const char *text)
{
    const char *end = text + strlen(text);
    for (const char *last; (last = memrchr(text, '\n', (size_t)(end - text))) != NULL &&
                           whatsapp_skip_marks(last + 1) == end;) {
        end = last;
    }
    return slice_of(text, (size_t)(end - text));
}

/* iOS puts a tilde before a sender who is not a contact, but not always in a notice. */
static const char *without_tilde(const char *name)
{
    return name[0] == '~' ? name + 1 + (name[1] == ' ') : name;
}

/* "Ann: Ann created this group". A poll is marked too, but has several lines. */
static bool is_about(const char *body, const char *sender)
{
    char notice[NAME_BYTES];
    chat_name_clean(slice_of_text(body), notice);
    const char *at = sender[0] && !memchr(body, '\n', without_blank_lines(body).size)
                         ? strstr(notice, sender)
                         : NULL;
    return at && (at == notice || !isalnum((unsigned char)at[-1])) &&
           !isalnum((unsigned char)at[strlen(sender)]);
}

static bool is_own(const struct whatsapp *chat, const char *sender)
{
    const struct whatsapp_head *head = &chat->head;
    const char *body = head->text + head->body;
    /* A chat of two has the other person's name. Each option of a poll is marked. */
    const bool is_of_chat =
        strcmp(sender, chat->notice_sender) == 0 && !strstr(body, "\n" OWN_MARK);
    return head->name_end == 0 ||
           (is_notice(head) && (is_of_chat || is_about(body, without_tilde(sender))));
}

/* The first comma, or else a conjunction. NULL: there is one name. */
static char *separator_find(char *names, size_t *out_size)
{
    static const char *const separators[] = {", ", " and ", " und ", " y ", " e "};
    char *found = NULL;
    for (size_t i = 0; !found && i < sizeof(separators) / sizeof(separators[0]); i++) {
        found = strstr(names, separators[i]);
        *out_size = strlen(separators[i]);
    }
    return found;
}

static bool user_note(struct whatsapp *chat, const char *user, enum chat_presence presence,
                      int64_t ts_ms)
{
    const bool admits = presence == PRESENCE_WRITES || presence == PRESENCE_RETURNS;
    if (presence == PRESENCE_LEAVES) {
        json_object_del(chat->admissions, user);
    } else if (admits && !json_object_get(chat->admissions, user)) {
        if (json_object_set_new_nocheck(chat->admissions, user, json_integer(ts_ms)) != 0) {
            return chat_reading_fail(chat->reading, "out of memory");
        }
        chat->admitted_until_ms = ts_ms > chat->admitted_until_ms ? ts_ms : chat->admitted_until_ms;
    }
    return chat_presence_note_at(chat->reading, chat->conversation, user, presence, ts_ms);
}

static bool subject_note(struct whatsapp *chat, const char *name, enum chat_presence presence,
                         int64_t ts_ms)
{
    char user[NAME_BYTES];
    chat_name_clean(slice_of_text(name), user);
    chat_name_replace(chat->reading, chat->reading->options->user_names, user);
    return user_note(chat, user, presence, ts_ms);
}

/* For a name in a notice. Unless it is the notice's own sender, it may be written with a tilde or
 * without: so all of those senders leave, and only the exact one returns. */
static bool presence_note(struct whatsapp *chat, const char *name, enum chat_presence presence,
                          int64_t ts_ms)
{
    static const char *const tildes[] = {"", "~", "~ "};
    char user[NAME_BYTES + sizeof("~ ")];
    chat_name_clean(slice_of(chat->head.text, chat->head.name_end), user);
    if (strcmp(without_tilde(user), without_tilde(name)) == 0) {
        return subject_note(chat, user, presence, ts_ms);
    }
    if (presence != PRESENCE_LEAVES) {
        return subject_note(chat, name, presence, ts_ms);
    }
    for (size_t i = 0; i < sizeof(tildes) / sizeof(tildes[0]); i++) {
        snprintf(user, sizeof(user), "%s%s", tildes[i], without_tilde(name));
        if (!subject_note(chat, user, presence, ts_ms)) {
            return false;
        }
    }
    return true;
}

/* If the current line is genuine, the lines above it that have a later time were pasted. */
static bool later_admissions_doubt(struct whatsapp *chat, enum chat_presence line, int64_t ts_ms)
{
    const char *user;
    const json_t *admitted_ms;
    void *next;
    if (line == PRESENCE_UNCERTAIN || ts_ms >= chat->admitted_until_ms) {
        return true;
    }
    chat->admitted_until_ms = ts_ms;
    json_object_foreach_safe(chat->admissions, next, user, admitted_ms)
    {
        if (json_integer_value(admitted_ms) <= ts_ms) {
            continue;
        }
        if (!chat_presence_note(chat->reading, chat->conversation, user, PRESENCE_DOUBTED)) {
            return false;
        }
        json_object_del(chat->admissions, user);
    }
    return true;
}

/* "Ann", or "Ann, Ben and Cy". */
static bool names_note(struct whatsapp *chat, char *names, enum chat_presence presence,
                       int64_t ts_ms)
{
    bool is_noted = true;
    while (is_noted && names) {
        is_noted = presence_note(chat, names, presence, ts_ms);
        size_t separator_size = 0;
        char *end = separator_find(names, &separator_size);
        if (!end) {
            break;
        }
        *end = '\0';
        is_noted = is_noted && presence_note(chat, names, presence, ts_ms);
        names = end + separator_size;
        names += strncmp(names, "and ", strlen("and ")) == 0 ? strlen("and ") : 0;
    }
    return is_noted;
}

/* What the current line, with this time, says about its sender. Nobody pastes a line within its own
 * second, and the line ends of iOS show where a message ends. */
static enum chat_presence line_presence(const struct whatsapp *chat, int64_t ts_ms)
{
    const struct whatsapp_head *head = &chat->head;
    if (head->may_be_pasted || ts_ms < chat->first_ms) {
        return PRESENCE_UNCERTAIN;
    }
    if (ts_ms < chat->newest_ms) {
        return PRESENCE_MAY_WRITE;
    }
    const bool is_exact =
        head->date.clock_fields >= 3 || (head->style == STYLE_IOS && chat->has_crlf);
    return ts_ms > chat->newest_ms || is_exact ? PRESENCE_WRITES : PRESENCE_MAY_WRITE;
}

static enum chat_presence notice_presence(const struct whatsapp *chat, int64_t *out_ts_ms)
{
    int64_t local_s;
    if (!date_resolve(&chat->head.date, chat->order, chat->dates.now_s, &local_s)) {
        return PRESENCE_UNCERTAIN;
    }
    *out_ts_ms = chat_local_time_ms(local_s, chat->last_ms);
    return line_presence(chat, *out_ts_ms);
}

/* Notes who leaves or returns by one of WhatsApp's own lines. */
static bool notice_read(struct whatsapp *chat, const char *text)
{
    static const struct {
        const char *before; /* the names; "": they come first */
        const char *after;
        enum chat_presence presence;
    } forms[] = {{"", " left", PRESENCE_LEAVES},
                 {"", " was removed", PRESENCE_LEAVES},
                 {" removed ", "", PRESENCE_LEAVES},
                 {" added ", "", PRESENCE_RETURNS},
                 {"", " joined using ", PRESENCE_RETURNS},
                 {"", " hat die Gruppe verlassen", PRESENCE_LEAVES},
                 {" hat ", " entfernt", PRESENCE_LEAVES},
                 {"Du hast ", " entfernt", PRESENCE_LEAVES},
                 {"", " wurde entfernt", PRESENCE_LEAVES},
                 {"", " salió", PRESENCE_LEAVES},
                 {" eliminó a ", "", PRESENCE_LEAVES},
                 {"Eliminaste a ", "", PRESENCE_LEAVES},
                 {"", " saiu", PRESENCE_LEAVES},
                 {"", " foi removid", PRESENCE_LEAVES},
                 {" removeu ", "", PRESENCE_LEAVES}};
    char notice[NAME_BYTES];
    chat_name_clean(slice_of(text, strcspn(text, "\n")), notice);
    int64_t ts_ms = 0;
    const enum chat_presence line = notice_presence(chat, &ts_ms);
    if (!later_admissions_doubt(chat, line, ts_ms)) {
        return false;
    }
    for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
        char *names = strstr(notice, forms[i].before);
        const bool returns = forms[i].presence == PRESENCE_RETURNS;
        if (!names || (returns && line == PRESENCE_UNCERTAIN)) {
            continue;
        }
        const enum chat_presence presence =
            returns && line == PRESENCE_MAY_WRITE ? PRESENCE_MAY_RETURN : forms[i].presence;
        names += strlen(forms[i].before);
        char *end = forms[i].after[0] ? strstr(names, forms[i].after) : names + strlen(names);
        if (end && end > names && !is_quoted(notice, names)) {
            *end = '\0';
            /* A final period may belong to the name, or to the sentence. */
            const bool is_noted = presence_note(chat, names, presence, ts_ms);
            end[end[-1] == '.' ? -1 : 0] = '\0';
            return is_noted && names_note(chat, names, presence, ts_ms);
        }
    }
    return true;
}

static bool entry_take(struct whatsapp *chat, const struct chat_entry *entry)
{
    struct chat_reading *reading = chat->reading;
    const uint64_t taken = reading->log->total_messages;
    if (!chat_reading_take(reading, entry) || reading->log->total_messages == taken) {
        return !reading->log->has_failed;
    }
    const enum chat_presence presence = line_presence(chat, entry->ts_ms);
    if (presence == PRESENCE_WRITES) {
        chat->first_ms = chat->first_ms ? chat->first_ms : entry->ts_ms;
        chat->newest_ms = entry->ts_ms;
    }
    return later_admissions_doubt(chat, presence, entry->ts_ms) &&
           user_note(chat, (const char *)entry->sender.data, presence, entry->ts_ms);
}

/* `body` goes on to the end of the entry's text, or further. False: no memory (reported). */
static bool file_take(struct whatsapp *chat, const char *body, struct whatsapp_marker *marker,
                      struct chat_entry *entry)
{
    *marker = whatsapp_marker_find(&chat->folder, body);
    entry->may_be_medium = marker->has_name || whatsapp_may_be_medium(body);
    if (marker->has_name) {
        entry->type = chat_type_of_file(marker->name);
        entry->media_url = slice_of_text(marker->name);
        entry->media = CHAT_MEDIA_TYPED_NAME;
        entry->may_lack_url = true;
    }
    if (marker->end == 0) {
        return true;
    }
    if (!whatsapp_marker_remove(marker, entry->text, &chat->caption)) {
        return chat_reading_fail(chat->reading, "out of memory");
    }
    entry->caption = slice_of(chat->caption.bytes, chat->caption.size);
    entry->stores_caption = marker->is_confirmed;
    return true;
}

static void mentions_find(struct chat_reading *reading, const char *body,
                          struct chat_mentions *mentions)
{
    for (const char *at = body; (at = strstr(at, WHATSAPP_MENTION_BEGIN)) != NULL;) {
        char name[NAME_BYTES];
        at += strlen(WHATSAPP_MENTION_BEGIN);
        const char *end =
            memmem(at, strnlen(at, NAME_BYTES), WHATSAPP_MENTION_END, strlen(WHATSAPP_MENTION_END));
        if (end) {
            chat_name_clean(slice_of(at, (size_t)(end - at)), name);
            chat_name_replace(reading, reading->options->user_names, name);
            chat_mentions_add(mentions, name);
        }
    }
}

/* Ends the current message, if there is one. False: failed (said). */
static bool hand_over(struct whatsapp *chat)
{
    struct chat_reading *reading = chat->reading;
    struct whatsapp_head *head = &chat->head;
    char sender[NAME_BYTES];
    int64_t local_s;
    if (!chat->is_in_message) {
        return true;
    }
    chat->is_in_message = false;
    head->text = chat->text.bytes;
    chat_name_clean(slice_of(head->text, head->name_end), sender);
    if (is_own(chat, sender)) {
        chat_reading_leave_out(reading, head->line, "a WhatsApp system line");
        return notice_read(chat, head->text + head->body);
    }
    if (!date_resolve(&head->date, chat->order, chat->dates.now_s, &local_s)) {
        chat_reading_bad(reading, head->line, "invalid date");
        return true;
    }
    chat_name_replace(reading, reading->options->user_names, sender);
    chat->last_ms = chat_local_time_ms(local_s, chat->last_ms);
    struct chat_entry entry = {.conversation = slice_of_text(chat->conversation),
                               .sender = slice_of_text(sender[0] ? sender : "(no name)"),
                               .text = slice_of_text(head->text + head->body),
                               .ts_ms = chat->last_ms,
                               .line = head->line};
    entry.text = chat->is_at_end ? without_blank_lines(head->text + head->body) : entry.text;
    struct whatsapp_marker marker;
    struct chat_mentions mentions = {.count = 0};
    struct columba_envelope envelope;
    mentions_find(reading, head->text + head->body, &mentions);
    chat_mentions_attach(reading, &mentions, &envelope, &entry);
    return file_take(chat, head->text + head->body, &marker, &entry) && entry_take(chat, &entry);
}

/* ---- lines -------------------------------------------------------------------------------------
 */

/* A phone writes all stamps in one form, which "1.5.24 at 10:00 - meeting" may not have. */
static bool has_other_form(const struct whatsapp *chat, const struct whatsapp_head *head)
{
    const struct written_date *last = &chat->head.date;
    return head->date.has_filler != last->has_filler || !head->date.separator != !last->separator ||
           (head->name_end == 0 && head->date.separator != last->separator);
}

/* Android copies messages to the clipboard with the stamps of iOS. */
static bool has_other_style(const struct whatsapp *chat, const struct whatsapp_head *head)
{
    return head->style != chat->head.style || has_other_form(chat, head);
}

/* Whether somebody typed or pasted this stamp into the current message. */
static bool is_typed(const struct whatsapp *chat, const struct whatsapp_head *head)
{
    const struct written_date *last = &chat->head.date;
    int64_t last_s;
    int64_t this_s;
    if (has_other_style(chat, head)) {
        return true;
    }
    return chat->follows_bare_lf && chat->head.style == STYLE_IOS &&
           (!date_resolve(last, chat->order, chat->dates.now_s, &last_s) ||
            !date_resolve(&head->date, chat->order, chat->dates.now_s, &this_s) || this_s < last_s);
}

static bool survey_line(struct whatsapp *chat, uint64_t number, const char *line)
{
    struct whatsapp_head head = {.line = number};
    if (line && head_parse(line, chat->head.style, &head) == DATE_PARSED &&
        (!chat->head.style || !is_typed(chat, &head))) {
        /* A notice is often dated when it was shown, long after the messages below it. */
        date_evidence_add(&chat->dates, &head.date, head.name_end > 0 && !is_notice(&head));
        chat->head = head;
    }
    return true;
}

static bool text_add(struct whatsapp *chat, const char *text)
{
    /* Beyond this it is refused for its size, whatever else it has. */
    return chat->text.size > COLUMBA_BODY_MAX_BYTES + NAME_BYTES + 2 ||
           text_buffer_append(&chat->text, slice_of_text(text)) ||
           chat_reading_fail(chat->reading, "out of memory");
}

static bool message_begin(struct whatsapp *chat, const struct whatsapp_head *head)
{
    bool is_first = !chat->head.style;
    if (is_first ? !chat_conversation_name(chat->reading, chat->conversation) : !hand_over(chat)) {
        return false;
    }
    if (is_first && is_notice(head)) {
        chat_name_clean(slice_of(head->text, head->name_end), chat->notice_sender);
    }
    chat->head = *head;
    chat->is_in_message = true;
    chat->text.size = 0;
    chat->head.may_be_pasted = chat->follows_bare_lf && head->style == STYLE_IOS;
    return text_add(chat, head->text);
}

static bool take_line(struct whatsapp *chat, uint64_t number, const char *line)
{
    struct whatsapp_head head = {.line = number};
    enum date_parse_result result = line ? head_parse(line, chat->head.style, &head) : DATE_INVALID;
    if (result == DATE_PARSED && !(chat->is_in_message && is_typed(chat, &head))) {
        return message_begin(chat, &head);
    }
    if (result == DATE_PARSED && head.name_end > 0 && has_other_style(chat, &head) &&
        !chat->has_mixed_forms) {
        chat->has_mixed_forms = true;
        chat_reading_note(chat->reading,
                          "lines with another date format are kept as text of the message above, "
                          "first line %" PRIu64,
                          number);
    }
    bool may_begin_message = !line || (result == DATE_UNKNOWN_WORD && head.name_end > 0);
    if (chat->is_in_message && !may_begin_message) {
        return text_add(chat, "\n") && text_add(chat, line);
    }
    bool goes_on = hand_over(chat);
    if (!line || *whatsapp_skip_marks(line) != '\0') {
        chat_reading_bad(chat->reading, number,
                         line ? "not the start of a WhatsApp message"
                              : "longer than 2 MiB, too long for a message");
    }
    return goes_on;
}

/* `visit` gets NULL for a line that is too long. */
static bool read_lines(struct whatsapp *chat,
                       bool (*visit)(struct whatsapp *chat, uint64_t number, const char *line))
{
    struct line_reader lines;
    bool goes_on = line_reader_open_file(&lines, chat->reading->file) == 0;
    chat->head.style = STYLE_NONE;
    chat->has_crlf = chat->follows_bare_lf = false;
    while (goes_on) {
        char *line = NULL;
        size_t size = 0;
        enum line_result result = line_reader_next(&lines, &line, &size);
        bool ends_with_cr = size > 0 && line[size - 1] == '\r';
        if (ends_with_cr) {
            line[size - 1] = '\0';
        }
        if (line) {
            chat_line_strip_nul(line, size);
        }
        goes_on = (result == LINE_OK || result == LINE_TOO_LONG) && visit(chat, lines.number, line);
        chat->has_crlf |= ends_with_cr;
        chat->follows_bare_lf = chat->has_crlf && !ends_with_cr;
    }
    if (lines.source.problem[0]) {
        chat_reading_fail(chat->reading, "%s", lines.source.problem);
    }
    line_reader_close(&lines);
    return !chat->reading->log->has_failed;
}

/* The part of a line that may have a marker. Only iOS has them below a message's first line. */
static const char *line_marker_text(const char *line)
{
    struct whatsapp_head head = {0};
    if (line && head_parse(line, STYLE_NONE, &head) == DATE_PARSED) {
        return head.text + head.body;
    }
    return line && whatsapp_has_ios_marker(line) ? line : "";
}

static bool line_words_vote(struct whatsapp *chat, uint64_t number, const char *line)
{
    (void)number;
    return whatsapp_words_vote(&chat->folder, line_marker_text(line), chat->votes) ||
           chat_reading_fail(chat->reading, "out of memory");
}

static bool line_files_visit(struct whatsapp *chat, uint64_t number, const char *line)
{
    (void)number;
    struct export_file *file = whatsapp_marker_find(&chat->folder, line_marker_text(line)).file;
    if (file) {
        chat->visit_file(chat->user, file);
    }
    return true;
}

static bool words_learn(struct whatsapp *chat)
{
    chat->votes = json_object();
    const bool is_read = read_lines(chat, line_words_vote);
    chat->folder.words_hash = whatsapp_words_elect(chat->votes);
    json_decref(chat->votes);
    chat->votes = NULL;
    return is_read;
}

bool chat_whatsapp_files_visit(struct chat_reading *reading,
                               void (*visit)(void *user, struct export_file *file), void *user)
{
    struct whatsapp chat = {.reading = reading,
                            .folder = {.input = reading->input, .log = reading->file},
                            .visit_file = visit,
                            .user = user};
    return words_learn(&chat) && read_lines(&chat, line_files_visit);
}

bool chat_whatsapp_read(struct chat_reading *reading)
{
    struct whatsapp chat = {.reading = reading,
                            .folder = {.input = reading->input, .log = reading->file},
                            .admissions = json_object(),
                            .dates = {.now_s = (int64_t)(reading->options->now_ms / 1000)},
                            .order = reading->options->date_order};
    const uint64_t taken = reading->log->total_messages;
    bool is_read = (!reading->input->is_collection || words_learn(&chat)) &&
                   (chat.order || (read_lines(&chat, survey_line) &&
                                   chat_reading_date_order(reading, &chat.dates, &chat.order))) &&
                   read_lines(&chat, take_line);
    chat.is_at_end = true;
    is_read = is_read && hand_over(&chat) &&
              (reading->log->total_messages == taken ||
               chat_name_claim_for_file(reading, chat.conversation));
    reading->has_local_times = true;
    json_decref(chat.admissions);
    free(chat.text.bytes);
    free(chat.caption.bytes);
    return is_read;
}
