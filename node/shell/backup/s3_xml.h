/* The XML of S3's responses, as paths such as "/Error/Code" and their texts. */
#ifndef COLUMBA_NODE_SHELL_S3_XML_H
#define COLUMBA_NODE_SHELL_S3_XML_H

#include <stdbool.h>

/* A key has at most 1,024 bytes, and a continuation token may encode one. */
#define S3_XML_TEXT_BYTES 2048u

typedef bool s3_xml_visit(void *context, const char *path, const char *text);

/* Visits each element at its end. False: `xml` is NULL or malformed, or a visit returned false. */
bool s3_xml_each(const char *xml, s3_xml_visit *visit, void *context);
/* False, also if the element is missing or empty. */
bool s3_xml_find(const char *xml, const char *path, char out_text[S3_XML_TEXT_BYTES]);

#endif
