#include "tests/golden/abuse.h"

#include <stdlib.h>

#include "base/hlc.h"
#include "proto/sharing.h"
#include "proto/wide.h"
#include "tests/golden/script.h"

/* Among names that end with NULL; what is none of them has the place of that. */
static uint32_t place_of(const char *const *names, const char *word)
{
    uint32_t place = 0;
    while (names[place] != NULL && strcmp(names[place], word) != 0) {
        place++;
    }
    return place;
}

static uint32_t number_at(const struct scene *scene, unsigned word)
{
    return scene->word_count > word ? (uint32_t)strtoul(word_at(scene, word), NULL, 10) : 0;
}

void play_contact(struct scene *scene)
{
    static const char *const rules[] = {"unset", "allow", "ask", "block", NULL};
    const char *other = word_at(scene, 4);
    struct message request = {.type = MESSAGE_CONTACT_SET};
    request.contact_set.user = slice_of_text(word_at(scene, 2));
    request.contact_set.rule = place_of(rules, word_at(scene, 3));
    request.contact_set.other = slice_of_text(strcmp(other, "-") == 0 ? "" : other);
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

void play_contacts(struct scene *scene)
{
    struct message request = {.type = MESSAGE_CONTACTS_READ};
    request.contacts_read.user = user(word_at(scene, 2));
    request.contacts_read.limit = number_at(scene, 3);
    if (scene->word_count > 4) {
        request.contacts_read.after = user(word_at(scene, 4));
    }
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

void play_typing(struct scene *scene)
{
    struct message request = {.type = MESSAGE_TYPING};
    request.typing.from = slice_of_text(word_at(scene, 2));
    request.typing.conversation = conversation(word_at(scene, 3));
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

void play_limit(struct scene *scene)
{
    static const char *const kinds[] = {"user",    "connection", "conversation",
                                        "member",  "created",    "invited",
                                        "claimed", "reported",   NULL};
    uint32_t kind = place_of(kinds, word_at(scene, 1));
    COLUMBA_ASSERT(scene->stage == NULL && kind < QUOTA_KINDS);
    scene->limits.quotas.rate[kind][QUOTA_REQUESTS] = number_at(scene, 2);
}

void play_as(struct scene *scene)
{
    const struct id id = user(word_at(scene, 1));
    stage_user(stage_of(scene), &id);
}

static void group_register_write(struct scene *scene, const struct id *group)
{
    char id[ID_TEXT_BYTES], text[96];
    id_to_text(group, id);
    snprintf(text, sizeof text, "mls %s %s 0", word_at(scene, 2), id);
    const struct slice name = slice_of_text(text);
    const struct message request = {
        .type = MESSAGE_REGISTER_CHANGE,
        .register_change = {.id = sharing_id(ID_REGISTER, name),
                            .operation = stage_message_id(stage_of(scene), group),
                            .name = name}};
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static void group_row_write(struct scene *scene, const char *table, struct slice partition,
                            struct slice key)
{
    uint8_t buffer[64];
    struct writer writer = writer_of(buffer, sizeof buffer);
    writer_bytes(&writer, slice_of(table, strlen(table) + 1));
    writer_bytes(&writer, partition);
    const struct slice name = writer_done(&writer);
    const struct id id = sharing_id(ID_WIDE, name);
    const struct message write = {
        .type = MESSAGE_WIDE_WRITE,
        .wide_write = {.partition = id, .key = key, .removal = WIDE_REMOVES_ROW, .name = name}};
    const struct message clear = {
        .type = MESSAGE_WIDE_CLEAR,
        .wide_clear = {.partition = id,
                       .stamp = hlc_of_unix_ms(stage_unix_ms(stage_of(scene))),
                       .name = name}};
    stage_ask(stage_of(scene), node_at(scene, 1), scene->word_count > 4 ? &clear : &write);
}

void play_group(struct scene *scene)
{
    const struct id group = conversation(word_at(scene, 3));
    const struct slice id = slice_of(group.bytes, ID_BYTES);
    if (strcmp(word_at(scene, 2), "changes") == 0) {
        group_row_write(scene, "mls changes", id, slice_of_text("commit"));
    } else if (strcmp(word_at(scene, 2), "welcomes") == 0) {
        group_row_write(scene, "mls welcomes", slice_of_text("device"), id);
    } else {
        group_register_write(scene, &group);
    }
}
