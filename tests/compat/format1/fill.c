/*
 * Writes the fixture's data, with b20b72c7's header and library: fill CONTACT KEY KEY2 STEP.
 * Ids have fixed times in 2023, so the fixture is never ahead of a clock.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <columba.h>

#define EPOCH_MS UINT64_C(1700000000000)
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define CREATE(name, kind, ...)                                                                    \
    create(name, kind, (const char *[]){__VA_ARGS__}, COUNT(((const char *[]){__VA_ARGS__})))

static struct columba_client *plain, *sealing, *sealing_too;

static void done(struct columba_future *future)
{
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_future_error(future)->text);
        exit(1);
    }
    columba_future_destroy(future);
}

static struct columba_client *client_make(const char *contact, const char *key_file,
                                          enum columba_consistency level)
{
    struct columba_options *options = columba_options_create();
    columba_options_set_contacts(options, contact);
    columba_options_set_consistency(options, level);
    if (key_file != NULL && columba_options_set_key_file(options, key_file) != COLUMBA_ERROR_OK) {
        exit(1);
    }
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    return client;
}

static struct columba_id id_at(unsigned ms, const char *from)
{
    return columba_message_id_make(EPOCH_MS + ms, UINT64_C(0x2aaaaaaaaaa), from);
}

static void create(const char *name, enum columba_kind kind, const char **members, size_t count)
{
    const struct columba_conversation_create create = {.name = name,
                                                       .members = members,
                                                       .member_count = count,
                                                       .kind = kind,
                                                       .created_at_ms = EPOCH_MS - 1000};
    done(columba_conversation_create(plain, &create, NULL));
}

static struct columba_future *send_begin(struct columba_client *client, unsigned ms,
                                         const char *from, const char *to, const char *text)
{
    struct columba_id id = id_at(ms, from);
    const struct columba_send send = {
        .from = from, .to = to, .body = text, .body_bytes = strlen(text), .message = &id};
    return columba_send(client, &send, NULL);
}

static void say(unsigned ms, const char *from, const char *to, const char *text)
{
    done(send_begin(plain, ms, from, to, text));
}

static void mark(const char *user, const char *conversation, unsigned ms, const char *from)
{
    struct columba_id id = id_at(ms, from);
    done(columba_mark_read(plain, user, conversation, &id, NULL));
}

static void import(const char *conversation, unsigned ms, const char *from, const char *reader,
                   bool is_channel)
{
    const struct columba_import_message message = {
        .id = id_at(ms, from), .from = from, .body = "imported", .body_bytes = 8};
    const struct columba_import_inbox entry = {.user = reader,
                                               .conversation = conversation,
                                               .last = message.id,
                                               .marker = message.id,
                                               .is_channel = is_channel};
    done(columba_history_import(sealing, conversation, &message, 1, NULL));
    done(columba_inbox_import(plain, &entry, 1, NULL));
}

/* More unread messages than an inbox counts. */
static void flood(void)
{
    enum { AT_ONCE = 101, ROUNDS = 100 };
    CREATE("flood", COLUMBA_KIND_BY_MEMBERS, "ann", "ben");
    for (unsigned round = 0; round < ROUNDS; round++) {
        struct columba_future *sent[AT_ONCE];
        for (unsigned i = 0; i < AT_ONCE; i++) {
            sent[i] = send_begin(plain, 1000 + round * AT_ONCE + i, "ann", "flood", "x");
        }
        for (unsigned i = 0; i < AT_ONCE; i++) {
            done(sent[i]);
        }
    }
}

static void garden(void)
{
    CREATE("garden", COLUMBA_KIND_GROUP, "ann", "ben", "cat");
    import("garden", 1, "somebody who is no member", "ann", false);
    say(10, "ann", "garden", "plain");
    done(send_begin(sealing, 11, "ben", "garden", "sealed"));
    done(send_begin(sealing_too, 12, "cat", "garden", "sealed with the second key"));
    say(13, "ben", "garden", "");
    struct columba_id id = id_at(14, "ann");
    const struct columba_send picture = {.from = "ann",
                                         .to = "garden",
                                         .body = "a\0\xff",
                                         .body_bytes = 3,
                                         .type = COLUMBA_TYPE_IMAGE,
                                         .media_url = "https://example.org/rose.png",
                                         .message = &id,
                                         .created_at_ms = 1234567};
    done(columba_send(sealing, &picture, NULL));
    mark("ben", "garden", 12, "cat");
}

static void first(void)
{
    flood();
    garden();
    CREATE("silent", COLUMBA_KIND_GROUP, "ann", "cat");
    CREATE("archive", COLUMBA_KIND_GROUP, "ann", "ben");
    import("archive", 2, "ann", "ann", false);
    mark("ben", "archive", 2, "ann"); /* a marker without an inbox entry */
    CREATE("news", COLUMBA_KIND_BROADCAST, "ann", "ben");
    import("news", 3, "ann", "ben", true);
    say(4, "ann", "news", "to a channel");
    CREATE("direct:ann,ben", COLUMBA_KIND_BY_MEMBERS, "ann", "ben");
    say(5, "ben", "direct:ann,ben", "a name that is still allowed");

    /* Names that are no longer allowed; the first two collide in Normalization Form C. */
    CREATE("caf\xc3\xa9", COLUMBA_KIND_GROUP, "odd", "tab\there");
    CREATE("cafe\xcc\x81", COLUMBA_KIND_GROUP, "odd", "zoe\xcc\x88");
    CREATE("direct:sales", COLUMBA_KIND_GROUP, "odd", "zoe\xcc\x88");
    say(6, "tab\there", "caf\xc3\xa9", "composed");
    done(send_begin(sealing, 7, "zoe\xcc\x88", "cafe\xcc\x81", "decomposed"));
    say(8, "zoe\xcc\x88", "direct:sales", "reserved");
}

/* Members who join late do not count what was sent before. */
static void second(void)
{
    CREATE("garden", COLUMBA_KIND_GROUP, "dan");
    say(20, "ann", "garden", "welcome, dan");
    say(21, "dan", "garden", "thanks");
    CREATE("garden", COLUMBA_KIND_GROUP, "eve");
    say(22, "cat", "garden", "welcome, eve");
    mark("ann", "garden", 20, "nobody: not the id of a message");
}

int main(int argc, char **argv)
{
    if (argc != 5) {
        return 1;
    }
    bool is_alone = strcmp(argv[4], "alone") == 0;
    enum columba_consistency level = is_alone ? COLUMBA_CONSISTENCY_ONE : COLUMBA_CONSISTENCY_ALL;
    plain = client_make(argv[1], NULL, level);
    sealing = client_make(argv[1], argv[2], level);
    sealing_too = client_make(argv[1], argv[3], level);
    if (is_alone) {
        say(30, "ann", "garden", "on one replica, and not fanned out to all");
    } else {
        (strcmp(argv[4], "first") == 0 ? first : second)();
    }
    return 0;
}
