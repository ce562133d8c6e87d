#include "tools/import/slack_text.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

/* Block Kit nests lists, elements and texts less deeply. */
#define DEPTH_MAX 12

struct rendering {
    const json_t *names;
    const char *text; /* of the message itself, which blocks often repeat */
    FILE *out;
    struct chat_mentions *mentions; /* NULL: references here mention nobody */
};

void slack_name(const json_t *names, const char *id, char *out_name)
{
    const char *name = json_string_value(json_object_get(names, id));
    chat_name_clean(slice_of_text(name ? name : id), out_name);
}

/* The first character, of which Slack escapes three. Returns how many bytes it was written in. */
static size_t take_character(const char *text, char *out_character)
{
    static const char *const escapes[] = {"&amp;", "&lt;", "&gt;"};
    for (size_t i = 0; i < sizeof(escapes) / sizeof(escapes[0]); i++) {
        if (strncmp(text, escapes[i], strlen(escapes[i])) == 0) {
            *out_character = "&<>"[i];
            return strlen(escapes[i]);
        }
    }
    *out_character = *text;
    return 1;
}

static bool is_everybody(const char *reference)
{
    return strcmp(reference, "!channel") == 0 || strcmp(reference, "!here") == 0 ||
           strcmp(reference, "!everyone") == 0;
}

/* What stands between < and >: "@U1", "#C1|garden", "!here", "https://x|label". */
static void put_reference(const struct rendering *rendering, const char *begin, size_t size)
{
    FILE *out = rendering->out;
    char reference[1024];
    if (size >= sizeof(reference)) {
        fwrite(begin, 1, size, out);
        return;
    }
    size_t used = 0;
    for (size_t at = 0; at < size;) {
        at += take_character(begin + at, &reference[used++]);
    }
    reference[used] = '\0';
    char *label = strchr(reference, '|');
    if (label) {
        *label++ = '\0';
    }
    if (reference[0] == '@' || reference[0] == '#') {
        char name[COLUMBA_NAME_MAX_BYTES + 1];
        slack_name(rendering->names, reference + 1, name);
        fprintf(out, "%c%s", reference[0], reference[0] == '#' && label && label[0] ? label : name);
        chat_mentions_add(reference[0] == '@' ? rendering->mentions : NULL, name);
    } else if (reference[0] == '!') {
        fprintf(out, "@%s", label ? label + (label[0] == '@') : reference + 1);
        if (rendering->mentions && is_everybody(reference)) {
            rendering->mentions->has_everybody = true;
        }
    } else if (label && strcmp(label, reference) != 0) {
        fprintf(out, "%s (%s)", label, reference);
    } else {
        fputs(reference, out);
    }
}

/* Code has colons too, as in "map<string:int>". A URL has "//" or a scheme that Slack links. */
static bool is_url(const char *text)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+.-";
    static const char *const schemes[] = {
        "mailto:", "tel:", "sms:", "callto:", "skype:", "sip:", "spotify:"};
    for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++) {
        if (strncmp(text, schemes[i], strlen(schemes[i])) == 0) {
            return true;
        }
    }
    return isalpha((unsigned char)text[0]) && strncmp(text + strspn(text, letters), "://", 3) == 0;
}

/* Slack does not escape the brackets of every edited text. `text` follows a '<', which
 * follows a word in "Either<A|B>". */
static bool is_reference(const char *text, bool follows_word)
{
    /* The format of a date has spaces. */
    const char *end = text + strcspn(text, strncmp(text, "!date^", 6) == 0 ? "<>|" : "<>| \t\n");
    if ((*end != '>' && *end != '|') || end == text) {
        return false;
    }
    if (text[0] == '#' && *end == '>') { /* a channel's id, unlike "<#fff>" */
        return isupper((unsigned char)text[1]) != 0;
    }
    if (text[0] == '@' || text[0] == '#' || text[0] == '!') {
        return isalnum((unsigned char)text[1]) != 0;
    }
    if (*end == '|' && end[1] != '|' && !follows_word) {
        return true;
    }
    return is_url(text);
}

static void put_paragraph(const struct rendering *rendering, const char *text)
{
    const char *start = text;
    const char *last_bracket = strrchr(text, '>');
    if (text[0] && ftell(rendering->out) > 0) {
        fputc('\n', rendering->out);
    }
    while (*text) {
        if (*text == '<' && last_bracket && text < last_bracket &&
            is_reference(text + 1, text > start && isalnum((unsigned char)text[-1]))) {
            size_t size = strcspn(text + 1, ">");
            put_reference(rendering, text + 1, size);
            text += size + 2;
        } else {
            char character;
            text += take_character(text, &character);
            fputc(character, rendering->out);
        }
    }
}

/* The message's text mirrors its rich text; buttons and link previews are nobody's words. */
static bool is_redundant(const struct rendering *rendering, const json_t *part)
{
    const char *type = json_string_value(json_object_get(part, "type"));
    bool is_preview = json_object_get(part, "from_url") && !json_object_get(part, "is_share");
    return (type && strcmp(type, "actions") == 0) ||
           (rendering->text[0] && (is_preview || (type && strcmp(type, "rich_text") == 0)));
}

/* Returns whether the part has any text. */
static bool put_part(const struct rendering *rendering, const json_t *part, int depth)
{
    static const char *const keys[] = {"pretext", "title",  "text",    "value",
                                       "fields",  "blocks", "elements"};
    bool has_text = false;
    if (!part || depth > DEPTH_MAX || is_redundant(rendering, part)) {
        return false;
    }
    if (json_is_string(part)) {
        if (strcmp(rendering->text, json_string_value(part)) != 0) {
            put_paragraph(rendering, json_string_value(part));
        }
        return json_string_length(part) > 0;
    }
    for (size_t i = 0; i < json_array_size(part); i++) {
        has_text |= put_part(rendering, json_array_get(part, i), depth + 1);
    }
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        has_text |= put_part(rendering, json_object_get(part, keys[i]), depth + 1);
    }
    return has_text || put_part(rendering, json_object_get(part, "fallback"), depth + 1);
}

char *slack_text_create(const json_t *names, const json_t *message, struct chat_mentions *mentions)
{
    const json_t *blocks = json_object_get(message, "blocks");
    const char *own = json_string_value(json_object_get(message, "text"));
    char *text = NULL;
    size_t size = 0;
    if (!own || (blocks && strcmp(own, "This content can't be displayed.") == 0)) {
        own = "";
    }
    struct rendering rendering = {names, own, open_memstream(&text, &size), mentions};
    if (!rendering.out) {
        return NULL;
    }
    put_paragraph(&rendering, own);
    put_part(&rendering, blocks, 0);
    rendering.mentions = NULL; /* attachments quote other messages */
    put_part(&rendering, json_object_get(message, "attachments"), 0);
    if (fclose(rendering.out) != 0) {
        free(text);
        return NULL;
    }
    return text;
}
