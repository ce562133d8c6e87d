/*
 * The client of bench/deleted. It uses only the public interface of 0.1.0, so that the script can
 * compile it against any build.
 *
 *   deleted fill COUNT    stores LIVE messages and COUNT newer ones, and deletes the newer ones
 *   deleted read PAGES    prints milliseconds and requests for each newest page of live messages
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <columba.h>

#define CONVERSATION "deleted"
#define USER "ann"
#define LIVE 100u
#define PAGE 50u
#define BATCH 256u
#define FIRST_MS UINT64_C(1700000000000)

static void require(bool holds, const char *problem)
{
    if (!holds) {
        fprintf(stderr, "%s\n", problem);
        exit(2);
    }
}

static struct columba_future *awaited(struct columba_future *future)
{
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        require(false, columba_future_error(future)->text);
    }
    return future;
}

static double now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static struct columba_id id_of(uint64_t number)
{
    return columba_message_id_make(FIRST_MS + number, 1, USER);
}

static void batch_store(struct columba_client *client, uint64_t first, uint64_t end)
{
    static const char body[] = "a message of ordinary length, which is about sixty characters";
    struct columba_import_message messages[BATCH];
    size_t count = 0;
    for (uint64_t i = first; i < end && count < BATCH; i++) {
        messages[count++] = (struct columba_import_message){.id = id_of(i),
                                                            .from = USER,
                                                            .body = body,
                                                            .body_bytes = sizeof(body) - 1,
                                                            .created_at_ms = FIRST_MS + i};
    }
    columba_future_destroy(
        awaited(columba_history_import(client, CONVERSATION, messages, count, NULL)));
}

static void batch_delete(struct columba_client *client, uint64_t first, uint64_t end)
{
    struct columba_future *futures[BATCH];
    size_t count = 0;
    for (uint64_t i = first; i < end && count < BATCH; i++) {
        const struct columba_message_delete deletion = {
            .from = USER, .conversation = CONVERSATION, .message = id_of(i)};
        futures[count++] = columba_delete(client, &deletion, NULL);
    }
    for (size_t i = 0; i < count; i++) {
        columba_future_destroy(awaited(futures[i]));
    }
}

static void fill(struct columba_client *client, uint64_t count)
{
    const char *members[] = {USER, "bob"};
    const struct columba_conversation_new conversation = {
        .name = CONVERSATION, .members = members, .member_count = 2, .may_join = true};
    columba_future_destroy(awaited(columba_conversation_create(client, &conversation, NULL)));
    for (uint64_t first = 0; first < LIVE + count; first += BATCH) {
        batch_store(client, first, LIVE + count);
    }
    for (uint64_t first = LIVE; first < LIVE + count; first += BATCH) {
        batch_delete(client, first, LIVE + count);
    }
}

/* A response may be empty and only say where to continue. Returns the number of requests. */
static unsigned page_read(struct columba_client *client)
{
    struct columba_id next;
    struct columba_history_read read = {.conversation = CONVERSATION, .without_deleted = true};
    unsigned requests = 0;
    for (uint32_t found = 0; found < PAGE; requests++) {
        read.limit = PAGE - found;
        struct columba_future *future = awaited(columba_history(client, &read, NULL));
        const struct columba_history_page *page = columba_future_history(future);
        for (size_t i = 0; i < page->count; i++, found++) {
            const struct columba_id expected = id_of(LIVE - 1 - found);
            require(memcmp(&page->messages[i].id, &expected, sizeof(expected)) == 0,
                    "the page does not hold the newest live messages");
        }
        require(page->more, "the history ends before the oldest live message");
        next = page->next;
        read.before = &next;
        columba_future_destroy(future);
    }
    return requests;
}

static void pages_time(struct columba_client *client, uint64_t pages)
{
    /* Connects, without touching the conversation. */
    columba_future_destroy(
        awaited(columba_inbox(client, &(struct columba_inbox_read){.user = "nobody"}, NULL)));
    for (uint64_t i = 0; i < pages; i++) {
        const double start_ms = now_ms();
        const unsigned requests = page_read(client);
        printf("%.3f %u\n", now_ms() - start_ms, requests);
    }
}

int main(int argc, char **argv)
{
    const char *contacts = getenv("COLUMBA_CONTACT");
    require(argc == 3 && contacts != NULL, "run this program through bench/deleted");
    struct columba_error_info error;
    struct columba_options *options = columba_options_create();
    columba_options_set_contacts(options, contacts);
    struct columba_client *client = columba_client_create(options, &error);
    columba_options_destroy(options);
    require(client != NULL, error.text);
    (strcmp(argv[1], "fill") == 0 ? fill : pages_time)(client, strtoull(argv[2], NULL, 10));
    columba_client_destroy(client);
    return 0;
}
