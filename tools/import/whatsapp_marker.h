/*
 * The marker that WhatsApp writes into a message in place of its file:
 *
 *     caption <attached: 00000003-PHOTO.jpg>     iOS; the name may also come before the words
 *     2017-03-15-PHOTO-00000003.jpg <attached>   older iOS
 *     IMG-20240315-WA0001.jpg (file attached)    Android; the caption follows in the next line
 *
 * The words differ by language, so a marker is recognised by naming a file of the export. Without
 * that file, only the forms that hardly anybody types count, and they stay in the text.
 */
#ifndef COLUMBA_TOOLS_IMPORT_WHATSAPP_MARKER_H
#define COLUMBA_TOOLS_IMPORT_WHATSAPP_MARKER_H

#include <jansson.h>

#include "tools/import/input.h"
#include "tools/import/text_buffer.h"

/* iOS puts it before words of its own, and before the stamp too where they stand for a medium. */
#define WHATSAPP_OWN_MARK "\u200e"
/* Around the name in a mention. */
#define WHATSAPP_MENTION_BEGIN "@\u2068"
#define WHATSAPP_MENTION_END "\u2069"
#define WHATSAPP_FILE_NAME_BYTES 256

/* Where one log's files are. */
struct whatsapp_folder {
    const struct input *input;
    const struct input_file *log;
    uint64_t words_hash; /* of its markers; 0: the next marker decides */
};

struct whatsapp_marker {
    /* What may be a marker, in bytes of the message. It does not depend on the export's files. */
    size_t begin;
    size_t end; /* 0: nothing */
    bool has_name;
    char name[WHATSAPP_FILE_NAME_BYTES];
    struct export_file *file; /* of that name; NULL: the export lacks it */
    bool is_confirmed;        /* by that file, so it can be removed from the text */
};

/* A typed line can name a file too, so a log's words are those that name the most files. `votes`
 * starts as an empty object, and gets each line's body. False: no memory. */
bool whatsapp_words_vote(const struct whatsapp_folder *folder, const char *body, json_t *votes);
/* The earliest of a tie. 0: no line has named a file. */
uint64_t whatsapp_words_elect(json_t *votes);
/* `folder` may be NULL. */
struct whatsapp_marker whatsapp_marker_find(struct whatsapp_folder *folder, const char *body);
/* Replaces the buffer's contents with the text around the marker. False: no memory. */
bool whatsapp_marker_remove(const struct whatsapp_marker *marker, struct slice body,
                            struct text_buffer *caption);
/* Whether the text has a marker of iOS. */
bool whatsapp_has_ios_marker(const char *body);
/* Whether the text may stand for a file, also for one that was not exported: "<Media omitted>". */
bool whatsapp_may_be_medium(const char *body);
/* Whether it begins as WhatsApp's own texts do. No edit turns a user's text into one of those. */
bool whatsapp_may_be_notice(const char *body);
/* Whether a few words in angle brackets follow the text, as "<This message was edited>" does. */
bool whatsapp_may_be_edited(const char *body);
/* Of what every export writes alike. It omits whom a mention names, which may be a number or a
 * contact, and the caption of a file that was not exported. */
uint64_t whatsapp_essence_hash(const char *body);
/* Skips marks of direction, a byte order mark, and spaces of any width. */
const char *whatsapp_skip_marks(const char *text);

#endif
