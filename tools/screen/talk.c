#include "tools/screen/talk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

struct talk *talk_create(const char *name)
{
    struct talk *talk = calloc(1, sizeof(*talk));
    char *copy = strdup(name);
    if (!talk || !copy) {
        free(talk);
        free(copy);
        return NULL;
    }
    talk->name = copy;
    talk->is_counted = true;
    return talk;
}

/* Its texts are in one block, which begins with `from`. */
static void post_clear(struct post *post)
{
    free((void *)(uintptr_t)post->from);
}

void talk_destroy(struct talk *talk)
{
    if (talk) {
        talk_trim(talk, 0);
        free(talk->posts);
        draft_clear(&talk->draft);
        draft_clear(&talk->aside);
        free(talk->reply);
        free(talk->preview);
        free(talk->title);
        free(talk->added_by);
        free(talk->members);
        free(talk->writer);
        free(talk->name);
        free(talk);
    }
}

static const char *append(char **end, const char *text, size_t bytes)
{
    char *begin = *end;
    memcpy(begin, text, bytes);
    begin[bytes] = '\0';
    *end += bytes + 1;
    return begin;
}

static bool post_copy(struct post *out_copy, const struct post *post)
{
    const char *remark = post->remark ? post->remark : "";
    const char *reactions = post->reactions ? post->reactions : "";
    const char *reply = post->reply ? post->reply : "";
    size_t from_bytes = strlen(post->from);
    size_t remark_bytes = strlen(remark);
    size_t reactions_bytes = strlen(reactions);
    size_t reply_bytes = strlen(reply);
    char *end =
        malloc(from_bytes + post->text_bytes + remark_bytes + reactions_bytes + reply_bytes + 5);
    if (!end) {
        return false;
    }
    *out_copy = *post;
    out_copy->from = append(&end, post->from, from_bytes);
    out_copy->text = append(&end, post->text_bytes > 0 ? post->text : "", post->text_bytes);
    out_copy->remark = append(&end, remark, remark_bytes);
    out_copy->reactions = append(&end, reactions, reactions_bytes);
    out_copy->reply = append(&end, reply, reply_bytes);
    return true;
}

/* Where a message of this id stands, or would. Most are the newest. */
static size_t place_of(const struct talk *talk, const struct columba_id *id)
{
    size_t low = 0;
    size_t high = talk->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (memcmp(&talk->posts[middle].id, id, sizeof(*id)) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct post *talk_find(const struct talk *talk, const struct columba_id *id)
{
    size_t place = place_of(talk, id);
    bool is_there = place < talk->count && memcmp(&talk->posts[place].id, id, sizeof(*id)) == 0;
    return is_there ? &talk->posts[place] : NULL;
}

struct post *talk_post(const struct talk *talk, uint64_t number)
{
    for (size_t i = talk->count; i-- > 0 && number > 0;) {
        if (talk->posts[i].number == number) {
            return &talk->posts[i];
        }
    }
    return NULL;
}

static bool make_room(struct talk *talk)
{
    if (talk->count < talk->capacity) {
        return true;
    }
    size_t capacity = talk->capacity > 0 ? 2 * talk->capacity : 64;
    struct post *posts = realloc(talk->posts, capacity * sizeof(*posts));
    if (posts) {
        talk->posts = posts;
        talk->capacity = capacity;
    }
    return posts != NULL;
}

bool talk_put(struct talk *talk, const struct post *post)
{
    struct post copy;
    if (!make_room(talk) || !post_copy(&copy, post)) {
        return false;
    }
    struct post *known = talk_find(talk, &post->id);
    if (known) {
        post_clear(known);
        *known = copy;
        return true;
    }
    size_t place = place_of(talk, &post->id);
    memmove(&talk->posts[place + 1], &talk->posts[place],
            (talk->count - place) * sizeof(*talk->posts));
    talk->posts[place] = copy;
    talk->count++;
    return true;
}

/* What was there before stays if there is no memory. */
static void replace(char **text, const char *new_text)
{
    char *copy = strdup(new_text);
    if (copy) {
        free(*text);
        *text = copy;
    }
}

void talk_set_title(struct talk *talk, const char *title)
{
    replace(&talk->title, title);
}

void talk_set_added_by(struct talk *talk, const char *user)
{
    replace(&talk->added_by, user ? user : "");
}

const char *talk_title(const struct talk *talk)
{
    return talk->title ? talk->title : talk->name;
}

void talk_set_preview(struct talk *talk, const char *text)
{
    replace(&talk->preview, text);
}

void talk_set_members(struct talk *talk, const char *names)
{
    replace(&talk->members, names);
}

void talk_set_reply(struct talk *talk, const struct post *post)
{
    char *text = NULL;
    free(talk->reply);
    talk->reply = NULL;
    talk->replied = (struct columba_id){0};
    if (post && asprintf(&text, "%s: %s", post->from, post->text) >= 0) {
        talk->reply = text;
        talk->replied = post->id;
    }
}

void talk_edit(struct talk *talk, const struct post *post)
{
    if (talk->editing) {
        draft_clear(&talk->draft);
        talk->draft = talk->aside;
        talk->aside = (struct draft){0};
    }
    talk->editing = post ? post->number : 0;
    if (post) {
        talk->aside = talk->draft;
        talk->draft = (struct draft){0};
        draft_insert(&talk->draft, slice_of(post->text, post->text_bytes), COLUMBA_BODY_MAX_BYTES);
    }
}

void talk_set_writer(struct talk *talk, const char *name, uint64_t until_ms)
{
    if (name) {
        replace(&talk->writer, name);
    }
    talk->writes_until_ms = name && talk->writer ? until_ms : 0;
}

void talk_trim(struct talk *talk, size_t kept)
{
    size_t gone = talk->count > kept ? talk->count - kept : 0;
    for (size_t i = 0; i < gone; i++) {
        post_clear(&talk->posts[i]);
    }
    if (gone > 0) {
        memmove(talk->posts, talk->posts + gone, kept * sizeof(*talk->posts));
        talk->count = kept;
        talk->has_older = true;
    }
}
