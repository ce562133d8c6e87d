/*
 * A log that is sorted on disk gives the same messages, ids and members as one held in memory.
 */
#include "chat_files.h"

#include "base/random.h"

enum { LINES = 3000, MEMORY_BYTES = 64 << 10 };

/* c0 is large and unordered, c1 large and newest first, and the others are small. */
static void log_write(void)
{
    static char content[LINES * 256];
    struct random random;
    int used = 0;
    random_init(&random, 1);
    for (unsigned i = 0; i < LINES; i++) {
        unsigned conversation = i % 3 < 2 ? i % 3 : 2 + random_below(&random, 50);
        unsigned time = conversation == 1 ? (LINES - i) / 20 : random_below(&random, 300);
        unsigned parent = random_below(&random, LINES);
        used += sprintf(content + used,
                        "{`conversation`:`c%u`,`sender`:`u%u`,`ts_ms`:%u,`text`:`%u`,`id`:%u,`"
                        "reply_to`:%u,`mentions`:[`u%u`],`media_url`:`m%u`}\n",
                        conversation, time / 10, time, i, i, parent, i, i);
    }
    for (unsigned c = 0; c < 60; c += 2) {
        used += sprintf(content + used,
                        "{`conversation`:`c%u`,`members`:[`o`,{`name`:`u1`,`read_up_to`:null}],`"
                        "members_are_all`:true,`title`:`t%u`}\n",
                        c, c);
    }
    write_file("log", content);
}

static void members_compare(const struct chat_conversation *a, const struct chat_conversation *b)
{
    size_t matches = 0;
    for (const struct chat_member *x = a->members; x < a->members + a->member_count; x++) {
        for (const struct chat_member *y = b->members; y < b->members + b->member_count; y++) {
            matches += strcmp(x->name, y->name) == 0 && x->has_left == y->has_left &&
                       x->has_marker == y->has_marker &&
                       (x->name == a->owner) == (y->name == b->owner);
        }
    }
    assert_true(matches == a->member_count && matches == b->member_count);
    assert_string_equal(a->settings.title ? a->settings.title : "",
                        b->settings.title ? b->settings.title : "");
}

/* Consumes the part's messages from `whole`. */
static void messages_compare(struct chat_conversation *whole, const struct chat_conversation *part)
{
    for (size_t i = 0; i < part->message_count; i++, whole->message_count--) {
        const struct chat_message *a = whole->messages++;
        const struct chat_message *b = &part->messages[i];
        assert_memory_equal(&a->id, &b->id, 16);
        assert_string_equal(a->text, b->text);
        assert_string_equal(a->media_url, b->media_url);
        assert_memory_equal(&a->envelope->reply_to, &b->envelope->reply_to, 16);
        assert_memory_equal(a->envelope->mentions, b->envelope->mentions, 16);
        assert_true(b->ts_ms >= part->from_ms &&
                    (part->until_ms == 0 || b->ts_ms < part->until_ms));
    }
    assert_int_equal(part->until_ms == 0, whole->message_count == 0);
}

static void parts_are_small_and_add_up_to_the_whole(void **state)
{
    (void)state;
    char path[512];
    char order_note[256];
    struct chat_log log;
    size_t conversations = 0;
    size_t messages = 0;
    log_write();
    assert_true(read_log(NULL, "log", (struct chat_log_options){0}));
    snprintf(order_note, sizeof(order_note), "%.250s", said + strcspn(said, "\n"));
    snprintf(path, sizeof(path), "%s/log", folder);
    said[0] = '\0';
    assert_true(chat_log_read(
        &log, &(struct chat_log_options){
                  .path = path, .now_ms = NOW_MS, .memory_bytes = MEMORY_BYTES, .say = complain}));
    do {
        assert_true(log.arena.used_bytes + log.message_count * sizeof(*log.messages) <
                    MEMORY_BYTES);
        for (size_t i = 0; i < log.conversation_count; i++) {
            uint32_t number;
            assert_true(name_index_add(&chat.names, log.conversations[i].name, &number));
            members_compare(&chat.conversations[number], &log.conversations[i]);
            messages_compare(&chat.conversations[number], &log.conversations[i]);
        }
        conversations += chat_log_new_conversations(&log);
        messages += log.message_count;
    } while (chat_log_next(&log));
    assert_true(!log.has_failed && messages == LINES && conversations == chat.conversation_count);
    assert_true(was_said("out of time order") && was_said(order_note));
    chat_log_clear(&log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parts_are_small_and_add_up_to_the_whole),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
