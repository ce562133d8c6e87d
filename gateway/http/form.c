#include "gateway/http/form.h"

#include <stdio.h>
#include <strings.h>

#include "base/assert.h"

#define SPACES " \t"
#define HEAD_END "\r\n\r\n"

/* ---- headers, which are cut into texts in place ---- */

static char *trim(char *text)
{
    text += strspn(text, SPACES);
    size_t size = strlen(text);
    while (size > 0 && strchr(SPACES, text[size - 1]) != NULL) {
        size--;
    }
    text[size] = '\0';
    return text;
}

/* Browsers do not escape backslashes, so one counts as an escape only before a quote that does not
 * end the parameter. Returns what follows the closing quote. */
static char *unquote(char *text)
{
    COLUMBA_ASSERT(*text == '"');
    char *to = text;
    char *from = text + 1;
    while (*from != '"' && *from != '\0') {
        if (from[0] == '\\' && from[1] == '"' && from[2] != ';' && from[2] != '\0') {
            from++;
        }
        *to++ = *from++;
    }
    *to = '\0';
    return *from == '"' ? from + 1 : from;
}

/* Takes the next `name=value` from `*rest`, which becomes NULL after the last. Returns the name. */
static const char *parameter_take(char **rest, const char **out_value)
{
    char *name = *rest;
    char *equals = name + strcspn(name, "=;");
    *out_value = "";
    if (*equals != '=') {
        return trim(strsep(rest, ";"));
    }
    *equals = '\0';
    *rest = equals + 1 + strspn(equals + 1, SPACES);
    if (**rest == '"') {
        *out_value = *rest;
        *rest = unquote(*rest);
        (void)strsep(rest, ";");
    } else {
        *out_value = trim(strsep(rest, ";"));
    }
    return trim(name);
}

static void disposition_read(struct form_part *part, char *rest)
{
    while (rest != NULL) {
        const char *value;
        const char *name = parameter_take(&rest, &value);
        if (strcasecmp(name, "name") == 0) {
            part->field = value;
        } else if (strcasecmp(name, "filename") == 0) {
            part->filename = value;
        }
    }
}

/* The head begins with the rest of the boundary's line, which may hold only spaces. */
static bool head_read(struct form *form)
{
    char *rest = form->head;
    form->part = (struct form_part){0};
    if (*trim(strsep(&rest, "\r\n")) != '\0') {
        return false;
    }
    while (rest != NULL) {
        char *value = strsep(&rest, "\r\n");
        const char *name = strsep(&value, ":");
        if (value == NULL) {
            continue;
        }
        if (strcasecmp(name, "Content-Disposition") == 0) {
            disposition_read(&form->part, trim(value));
        } else if (strcasecmp(name, "Content-Type") == 0) {
            form->part.type = trim(value);
        } else if (strcasecmp(name, "Content-Transfer-Encoding") == 0) {
            form->part.encoding = trim(value);
        }
    }
    return true;
}

/* ---- the body ---- */

static struct slice input_take(struct slice *input, size_t bytes)
{
    COLUMBA_ASSERT(bytes <= input->size);
    const struct slice taken = slice_of(input->data, bytes);
    *input = slice_of(input->data + bytes, input->size - bytes);
    return taken;
}

static enum form_event head_next(struct form *form, struct slice *input)
{
    const char byte = (char)*input_take(input, 1).data;
    if (byte == '\0' || form->head_bytes == FORM_HEAD_MAX_BYTES) {
        return FORM_MALFORMED;
    }
    form->head[form->head_bytes++] = byte;
    form->head[form->head_bytes] = '\0';
    if (strcmp(form->head, "--") == 0) {
        form->stage = FORM_ENDED;
    }
    if (form->head_bytes < strlen(HEAD_END) ||
        strcmp(form->head + form->head_bytes - strlen(HEAD_END), HEAD_END) != 0) {
        return FORM_NOTHING;
    }
    form->stage = FORM_IN_CONTENT;
    return head_read(form) ? FORM_PART : FORM_MALFORMED;
}

/* Only the delimiter's first byte is a carriage return, so none begins inside a failed match. */
static enum form_event content_next(struct form *form, struct slice *input,
                                    struct slice *out_content)
{
    if (*input->data == (uint8_t)form->delimiter[form->matched_bytes]) {
        (void)input_take(input, 1);
        form->matched_bytes++;
        if (form->delimiter[form->matched_bytes] == '\0') {
            form->stage = FORM_IN_HEAD;
            form->matched_bytes = 0;
            form->head_bytes = 0;
        }
        return FORM_NOTHING;
    }
    if (form->matched_bytes > 0) {
        *out_content = slice_of(form->delimiter, form->matched_bytes);
        form->matched_bytes = 0;
    } else {
        const uint8_t *end = memchr(input->data, '\r', input->size);
        *out_content = input_take(input, end != NULL ? (size_t)(end - input->data) : input->size);
    }
    COLUMBA_ASSERT(out_content->size > 0);
    return FORM_CONTENT;
}

enum form_event form_next(struct form *form, struct slice *input, struct slice *out_content)
{
    COLUMBA_ASSERT(input->size > 0);
    if (form->stage == FORM_ENDED) { /* RFC 2046 says to ignore the epilogue */
        (void)input_take(input, input->size);
        return FORM_NOTHING;
    }
    return form->stage == FORM_IN_HEAD ? head_next(form, input)
                                       : content_next(form, input, out_content);
}

bool form_init(struct form *form, const char *content_type)
{
    /* The first boundary needs no line break before it. */
    *form = (struct form){.stage = FORM_IN_CONTENT, .matched_bytes = strlen("\r\n")};
    snprintf(form->head, sizeof(form->head), "%s", content_type);
    for (char *rest = form->head; rest != NULL;) {
        const char *value;
        if (strcasecmp(parameter_take(&rest, &value), "boundary") == 0) {
            const int size = snprintf(form->delimiter, sizeof(form->delimiter), "\r\n--%s", value);
            return *value != '\0' && strchr(value, '\r') == NULL &&
                   size < (int)sizeof(form->delimiter);
        }
    }
    return false;
}
