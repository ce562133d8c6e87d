#include "bench/channel.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/progress.h"

#define NAME_BYTES 128
#define PAGE_MEMBERS 10000u

struct members {
    char (*names)[NAME_BYTES];
    const char **pointers;
};

/* Waits for it; false: said. */
static bool is_done(const struct workload *workload, struct columba_future *future,
                    const char *doing)
{
    bool is_good = future && columba_future_wait(future) == COLUMBA_ERROR_OK;
    if (!is_good) {
        tool_say_error(workload->tool, doing, columba_future_error(future));
        columba_future_destroy(future);
    }
    return is_good;
}

static bool page_add(const struct workload *workload, const struct members *members, uint32_t from,
                     uint32_t count)
{
    char name[NAME_BYTES];
    snprintf(name, sizeof(name), "%s-0", workload->prefix);
    for (uint32_t i = 0; i < count; i++) {
        snprintf(members->names[i], NAME_BYTES, "%s-0-%u", workload->prefix, from + i);
        members->pointers[i] = members->names[i];
    }
    const struct columba_conversation_new page = {.name = name,
                                                  .members = members->pointers,
                                                  .member_count = count,
                                                  .kind = COLUMBA_KIND_BROADCAST,
                                                  .may_join = true};
    struct columba_future *future = columba_conversation_create(
        workload->client, &page, &(struct columba_call){.timeout_ms = 120000});
    bool is_good = is_done(workload, future, "creating the channel");
    if (is_good) {
        columba_future_destroy(future);
    }
    return is_good;
}

bool channel_make(const struct workload *workload, uint32_t followers)
{
    struct members members = {.names = calloc(PAGE_MEMBERS, NAME_BYTES),
                              .pointers = calloc(PAGE_MEMBERS, sizeof(members.pointers[0]))};
    bool is_good = members.names && members.pointers;
    if (!is_good) {
        tool_say(workload->tool, "out of memory");
    }
    progress_begin("followers", followers);
    for (uint32_t from = 0; is_good && from < followers; from += PAGE_MEMBERS) {
        uint32_t left = followers - from;
        is_good = page_add(workload, &members, from, left < PAGE_MEMBERS ? left : PAGE_MEMBERS);
        progress_set(from);
    }
    progress_end();
    free(members.names);
    free(members.pointers);
    return is_good;
}

bool channel_inbox_shows(const struct push *push, uint32_t follower, uint64_t *out_us)
{
    const struct workload *workload = push->workload;
    char user[NAME_BYTES];
    snprintf(user, sizeof(user), "%s-0-%u", workload->prefix, follower);
    uint64_t begin_us = load_now_us();
    struct columba_future *future = columba_inbox(
        workload->client,
        &(struct columba_inbox_read){.user = user, .limit = 20, .with_previews = true}, NULL);
    if (!is_done(workload, future, "reading an inbox")) {
        return false;
    }
    *out_us = load_now_us() - begin_us;
    const struct columba_inbox_page *page = columba_future_inbox(future);
    const struct columba_message *newest = page->count > 0 ? page->entries[0].preview : NULL;
    bool shows = newest && push_is_newest(push, newest);
    columba_future_destroy(future);
    if (!shows) {
        tool_say(workload->tool, "the inbox of %s does not show the newest message", user);
    }
    return shows;
}
