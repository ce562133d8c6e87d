/*
 * The devices of bench/share: share FOLDER USER MODE COUNT
 *
 *   open    creates the device
 *   write   creates a group with "member" that allows sharing, and sends COUNT messages
 *   share   adds "newcomer", and shares COUNT messages
 *   read    catches up until the oldest message is readable, and prints the CPU's milliseconds and
 *           the peak memory in KiB. It then checks that COUNT messages are readable.
 */
#include <columba_app.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#define GROUP "team"
/* Messages that are queued at once, and that one search finds. */
#define BATCH 500U

static void require(bool is_met, const char *problem)
{
    if (!is_met) {
        fprintf(stderr, "bench/share: %s\n", problem);
        exit(2);
    }
}

static void await(struct columba_future *future)
{
    const bool is_done = columba_future_wait(future) == COLUMBA_ERROR_OK;
    require(is_done, columba_future_error(future)->text);
    columba_future_destroy(future);
}

static void synchronise(const struct columba_app_parts *parts)
{
    struct columba_store_status status;
    for (columba_store_status_get(parts->store, &status);
         status.state != COLUMBA_STORE_LIVE || status.queued > 0;
         columba_store_status_get(parts->store, &status)) {
        require(status.error.code == COLUMBA_ERROR_OK && status.failed == 0, status.error.text);
        columba_dispatch(parts->client, 100);
    }
}

static void messages_write(struct columba_app *app, uint32_t count)
{
    const struct columba_app_parts *parts = columba_app_parts_get(app);
    const char *member = "member";
    const struct columba_conversation_new group = {
        .name = GROUP, .by = parts->user, .members = &member, .member_count = 1};
    await(columba_conversation_create(parts->client, &group, nullptr));
    bool is_queued =
        columba_store_allow_sharing(parts->store, GROUP, true, nullptr) == COLUMBA_ERROR_OK;
    for (uint32_t i = 0; i < count && is_queued; i++) {
        char text[128];
        snprintf(text, sizeof(text), "Shall we meet at the gate at noon? I have batch%ux%s%s.",
                 i / BATCH, i == 0 ? " oldest" : "", i + 1 == count ? " newest" : "");
        is_queued = columba_app_send(app, GROUP, text) == COLUMBA_ERROR_OK;
        if (i % BATCH == 0) {
            synchronise(parts);
        }
    }
    require(is_queued, columba_store_error(parts->store));
    synchronise(parts);
}

static void history_share(const struct columba_app_parts *parts, uint32_t count)
{
    const struct columba_history_share share = {
        .conversation = GROUP, .user = "newcomer", .limit = count};
    const struct columba_members_change change = {
        .conversation = GROUP, .members = &share.user, .member_count = 1};
    await(columba_secure_add(parts->keys, &change, nullptr));
    await(columba_store_share_history(parts->store, &share));
}

static size_t found_count(const struct columba_app_parts *parts, const char *word)
{
    struct columba_list *list = columba_store_search(parts->store, word, nullptr, BATCH);
    columba_list_update(list, nullptr);
    const size_t count = columba_list_count(list);
    columba_list_destroy(list);
    return count;
}

/* getrusage would count the memory of the process that has started this one. */
static unsigned long peak_kib(void)
{
    char line[256] = "";
    FILE *status = fopen("/proc/self/status", "re");
    require(status != nullptr, "cannot open /proc/self/status");
    while (strncmp(line, "VmHWM:", 6) != 0) {
        require(fgets(line, sizeof(line), status) != nullptr, "the system reports no peak memory");
    }
    fclose(status);
    return strtoul(line + 6, nullptr, 10);
}

/* A session brings the oldest message first, and a bundle the newest. */
static void messages_read(const struct columba_app_parts *parts, uint32_t count)
{
    while (found_count(parts, "oldest") + found_count(parts, "newest") < 2) {
        columba_dispatch(parts->client, 100);
    }
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    printf("%ld %lu\n",
           ((usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000) +
               ((usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1000),
           peak_kib());
    size_t found = 0;
    for (uint32_t batch = 0; batch * BATCH < count; batch++) {
        char word[32];
        snprintf(word, sizeof(word), "batch%ux", batch);
        found += found_count(parts, word);
    }
    require(found == count, "messages are missing or unreadable");
}

int main(int argc, char **argv)
{
    static const uint8_t store_key[COLUMBA_KEY_BYTES] = {1};
    struct columba_error_info error;
    require(argc == 5, "run this program through bench/share");
    struct columba_app *app = columba_app_open(
        &(struct columba_app_new){.folder = argv[1], .user = argv[2], .store_key = store_key},
        &error);
    require(app != nullptr, error.text);
    const struct columba_app_parts *parts = columba_app_parts_get(app);
    const uint32_t count = (uint32_t)strtoul(argv[4], nullptr, 10);
    synchronise(parts);
    if (strcmp(argv[3], "write") == 0) {
        messages_write(app, count);
    } else if (strcmp(argv[3], "share") == 0) {
        history_share(parts, count);
    } else if (strcmp(argv[3], "read") == 0) {
        messages_read(parts, count);
    }
    columba_app_close(app);
    return 0;
}
