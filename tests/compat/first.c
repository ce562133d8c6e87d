/*
 * first CONTACT [exact], valid C and C++ against the header of b20b72c7: prints what its calls do.
 * With BY_POSITION every struct is initialised by position. `exact` adds what only
 * -DCOLUMBA_FIRST_API keeps.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <columba.h>

#ifdef BY_POSITION
#define FIELD(name, value) value
#else
#define FIELD(name, value) .name = value
#endif
/* More than one page of the default size. */
#ifndef ROOMS
#define ROOMS 120
#endif

static struct columba_client *client;
static char user[32], garden[32];
static const struct columba_call call = {FIELD(consistency, COLUMBA_CONSISTENCY_ALL),
                                         FIELD(timeout_ms, 60000)};

static struct columba_future *done(struct columba_future *future)
{
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_future_error(future)->text);
        exit(1);
    }
    return future;
}

static void finish(struct columba_future *future)
{
    columba_future_destroy(done(future));
}

static void create(const char *name)
{
    const char *const members[] = {user, "ben"};
    const struct columba_conversation_create create = {name, members, 2, COLUMBA_KIND_GROUP, 1000};
    finish(columba_conversation_create(client, &create, &call));
}

static void send_and_read(void)
{
    struct columba_send send = {"ben", garden, "one", 3, COLUMBA_TYPE_FILE, "url", NULL, 77};
    struct columba_future *sent = columba_send(client, &send, &call);
    struct columba_id id = columba_future_message(sent);
    printf("id before any connection: %d\n", !columba_id_is_zero(&id));
    printf("to nowhere: %s\n", columba_error_name(columba_future_wait(sent)));
    columba_future_destroy(sent);

    create(garden);
    send.message = &id;
    finish(columba_send(client, &send, NULL));
    finish(columba_send(client, &send, NULL));
    send.message = NULL;
    send.body = "two";
    finish(columba_send(client, &send, NULL));
    finish(columba_mark_read(client, user, garden, &id, &call));

    const struct columba_history_read read = {FIELD(conversation, garden), FIELD(before, NULL),
                                              FIELD(after, NULL), FIELD(limit, 5),
                                              FIELD(oldest_first, true)};
    struct columba_future *future = done(columba_history(client, &read, &call));
    const struct columba_history_page *page = columba_future_history(future);
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_message *message = &page->messages[i];
        printf("%s: %s %u %s %u\n", message->from, (const char *)message->body, message->type,
               message->media_url, (unsigned)message->created_at_ms);
    }
    columba_future_destroy(future);

    const struct columba_members_read one = {FIELD(conversation, garden), FIELD(after, NULL),
                                             FIELD(limit, 1)};
    future = done(columba_members(client, &one, &call));
    printf("members: %zu, more %d\n", columba_future_members(future)->count,
           columba_future_members(future)->more);
    columba_future_destroy(future);
}

static void rooms_import(void)
{
    for (unsigned i = 0; i < ROOMS; i++) {
        char name[64];
        snprintf(name, sizeof(name), "%s %u", garden, i);
        create(name);
        struct columba_id id = columba_message_id_make(1000 + i / 2, 0, "ben");
        const struct columba_import_message message = {
            FIELD(id, id),         FIELD(from, "ben"),      FIELD(body, "old"),
            FIELD(body_bytes, 3),  FIELD(created_at_ms, 0), FIELD(type, 0),
            FIELD(media_url, NULL)};
        const struct columba_import_inbox entry = {FIELD(user, user), FIELD(conversation, name),
                                                   FIELD(last, id), FIELD(marker, id),
                                                   FIELD(is_channel, false)};
        finish(columba_history_import(client, name, &message, 1, &call));
        finish(columba_inbox_import(client, &entry, 1, &call));
    }
}

static void inbox_walk(uint32_t limit, bool is_exact)
{
#if defined(__cplusplus) && !defined(BY_POSITION)
    /* C++ wants the order of the declaration, where `after` now follows `limit`. */
    struct columba_inbox_read read = {FIELD(user, user), FIELD(limit, limit)};
#else
    struct columba_inbox_read read = {FIELD(user, user), FIELD(after, NULL), FIELD(limit, limit)};
#endif
    struct columba_id after = {{0}};
    unsigned seen[ROOMS] = {0}, once = 0, pages = 0;
    bool is_ascending = true;
    for (bool more = true; more && pages < 2 * ROOMS; pages++, read.after = &after) {
        struct columba_future *future = done(columba_inbox(client, &read, &call));
        const struct columba_inbox_page *page = columba_future_inbox(future);
        for (size_t i = 0; i < page->count; i++) {
            const struct columba_inbox_entry *entry = &page->entries[i];
            const char *number = strchr(entry->name, ' ');
            if (number != NULL) {
                seen[strtoul(number, NULL, 10) % ROOMS]++;
            }
            is_ascending = is_ascending && memcmp(&after, &entry->conversation, sizeof(after)) < 0;
            after = entry->conversation;
        }
        more = page->more;
        columba_future_destroy(future);
    }
    for (unsigned i = 0; i < ROOMS; i++) {
        once += seen[i] == 1;
    }
    printf("inbox by %u: %u rooms once\n", limit, once);
    if (is_exact) {
        printf("  in %u pages, by id %d\n", pages, is_ascending);
    }
}

static void on_done(struct columba_future *future, void *unused)
{
    (void)future;
    (void)unused;
    puts("a callback ran");
}

int main(int argc, char **argv)
{
    snprintf(user, sizeof(user), "ann%d", (int)getpid());
    snprintf(garden, sizeof(garden), "garden%d", (int)getpid());
    struct columba_options *options = columba_options_create();
    if (argc < 2 || columba_options_set_contacts(options, argv[1]) != COLUMBA_ERROR_OK) {
        return 1;
    }
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    send_and_read();
    rooms_import();
    inbox_walk(7, argc > 2);
    inbox_walk(0, argc > 2);
    finish(columba_connect(client, &call));
    finish(columba_conversation_get(client, garden, &call));
    finish(columba_admin(client, NULL, "version", NULL, 0, &call));

    struct columba_future *ping = columba_ping(client, NULL, &call);
    if (argc > 2) {
        columba_future_set_callback(ping, on_done, NULL);
    }
    columba_client_destroy(client);
    puts(columba_error_name(columba_future_code(ping)));
    columba_future_destroy(ping);
    return 0;
}
