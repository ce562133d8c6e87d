/*
 * Prints what the fixture's users see: dump CONTACT KEY. It is written against b20b72c7's header
 * and shows only what a conversion keeps (of a message id the first 96 bits), so it prints the same
 * for the old cluster and for the converted one.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <columba.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const char *const users[] = {"ann", "ben", "cat", "dan", "eve"};
static const char *const conversations[] = {"archive", "direct:ann,ben", "flood",
                                            "garden",  "news",           "silent"};
static struct columba_client *client;

static struct columba_future *done(struct columba_future *future)
{
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_future_error(future)->text);
        exit(1);
    }
    return future;
}

static void id_print(const char *label, const struct columba_id *id)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(id, text);
    printf(" %s %.28s", label, text);
}

static void members_print(const char *conversation)
{
    const struct columba_members_read read = {.conversation = conversation};
    struct columba_future *future = done(columba_members(client, &read, NULL));
    const struct columba_member_page *page = columba_future_members(future);
    for (size_t i = 0; i < page->count; i++) {
        printf("member %s %s", conversation, page->members[i].name);
        id_print("read", &page->members[i].read_up_to);
        putchar('\n');
    }
    columba_future_destroy(future);
}

static void message_print(const char *conversation, const struct columba_message *message)
{
    printf("message %s", conversation);
    id_print("id", &message->id);
    printf(" from %s at %" PRIu64 " type %u url '%s' sealed %d %s '", message->from,
           message->created_at_ms, message->type, message->media_url, message->is_encrypted,
           columba_error_name(message->problem));
    for (size_t i = 0; i < message->body_bytes; i++) {
        uint8_t byte = ((const uint8_t *)message->body)[i];
        printf(byte >= ' ' && byte <= '~' ? "%c" : "\\x%02x", byte);
    }
    puts("'");
}

static void history_print(const char *conversation)
{
    struct columba_id after;
    struct columba_history_read read = {
        .conversation = conversation, .limit = COLUMBA_PAGE_MAX_ROWS, .oldest_first = true};
    for (bool more = true; more; read.after = &after) {
        struct columba_future *future = done(columba_history(client, &read, NULL));
        const struct columba_history_page *page = columba_future_history(future);
        for (size_t i = 0; i < page->count; i++) {
            message_print(conversation, &page->messages[i]);
            after = page->messages[i].id;
        }
        more = page->more;
        columba_future_destroy(future);
    }
}

static void inbox_print(const char *user)
{
    struct columba_id after;
    struct columba_inbox_read read = {.user = user, .limit = 2};
    for (bool more = true; more; read.after = &after) {
        struct columba_future *future = done(columba_inbox(client, &read, NULL));
        const struct columba_inbox_page *page = columba_future_inbox(future);
        for (size_t i = 0; i < page->count; i++) {
            const struct columba_inbox_entry *entry = &page->entries[i];
            printf("inbox %s %s unread %u%s", user, entry->name, entry->unread,
                   entry->unread_is_at_least ? "+" : "");
            id_print("last", &entry->last);
            id_print("marker", &entry->marker);
            putchar('\n');
            after = entry->conversation;
        }
        more = page->more;
        columba_future_destroy(future);
    }
}

int main(int argc, char **argv)
{
    struct columba_options *options = columba_options_create();
    if (argc != 3 || columba_options_set_contacts(options, argv[1]) != COLUMBA_ERROR_OK ||
        columba_options_set_key_file(options, argv[2]) != COLUMBA_ERROR_OK) {
        return 1;
    }
#ifdef COLUMBA_KEYSPACE_MAX_BYTES
    const char *keyspace = getenv("COLUMBA_KEYSPACE");
    columba_options_set_keyspace(options, keyspace != NULL ? keyspace : "");
#endif
    columba_options_set_consistency(options, COLUMBA_CONSISTENCY_ALL);
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    for (size_t i = 0; i < COUNT(conversations); i++) {
        struct columba_future *future =
            done(columba_conversation_get(client, conversations[i], NULL));
        const struct columba_conversation *found = columba_future_conversation(future);
        printf("conversation %s kind %d at %" PRIu64 " channel %d\n", found->name, found->kind,
               found->created_at_ms, found->is_channel);
        columba_future_destroy(future);
        members_print(conversations[i]);
        history_print(conversations[i]);
    }
    for (size_t i = 0; i < COUNT(users); i++) {
        inbox_print(users[i]);
    }
    columba_client_destroy(client);
    return 0;
}
