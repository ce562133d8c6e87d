#include "node/shell/backup/s3_xml.h"

#include <expat.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"

struct walk {
    s3_xml_visit *visit;
    void *context;
    bool has_failed;
    char path[S3_XML_TEXT_BYTES];
    char text[S3_XML_TEXT_BYTES];
};

static void text_append(struct walk *walk, char *to, const char *bytes, size_t size)
{
    const size_t used = strlen(to);
    if (used + size >= S3_XML_TEXT_BYTES) {
        walk->has_failed = true;
        return;
    }
    memcpy(to + used, bytes, size);
    to[used + size] = '\0';
}

static void element_start(void *context, const char *name, const char **attributes)
{
    struct walk *walk = context;
    (void)attributes;
    text_append(walk, walk->path, "/", 1);
    text_append(walk, walk->path, name, strlen(name));
    *walk->text = '\0';
}

static void element_text(void *context, const char *bytes, int size)
{
    struct walk *walk = context;
    text_append(walk, walk->text, bytes, (size_t)size);
}

static void element_end(void *context, const char *name)
{
    struct walk *walk = context;
    if (walk->has_failed) {
        return;
    }
    COLUMBA_ASSERT(strlen(walk->path) > strlen(name));
    walk->has_failed = !walk->visit(walk->context, walk->path, walk->text);
    walk->path[strlen(walk->path) - strlen(name) - 1] = '\0';
    *walk->text = '\0';
}

bool s3_xml_each(const char *xml, s3_xml_visit *visit, void *context)
{
    struct walk walk = {.visit = visit, .context = context};
    XML_Parser parser = xml == NULL ? NULL : XML_ParserCreate(NULL);
    if (parser == NULL) {
        return false;
    }
    xml += strspn(xml, " \r\n"); /* sent to keep the connection of a slow request open */
    XML_SetUserData(parser, &walk);
    XML_SetElementHandler(parser, element_start, element_end);
    XML_SetCharacterDataHandler(parser, element_text);
    const enum XML_Status status = XML_Parse(parser, xml, (int)strlen(xml), XML_TRUE);
    XML_ParserFree(parser);
    return status == XML_STATUS_OK && !walk.has_failed;
}

struct search {
    const char *path;
    char *text;
};

static bool search_visit(void *context, const char *path, const char *text)
{
    const struct search *search = context;
    if (strcmp(path, search->path) == 0) {
        snprintf(search->text, S3_XML_TEXT_BYTES, "%s", text);
    }
    return true;
}

bool s3_xml_find(const char *xml, const char *path, char out_text[S3_XML_TEXT_BYTES])
{
    struct search search = {path, out_text};
    *out_text = '\0';
    return s3_xml_each(xml, search_visit, &search) && *out_text != '\0';
}
