#include "client/calls/watched.h"

#include <stdlib.h>
#include <string.h>

#include "base/name.h"

/* Who is watched is asked for so often at most. */
#define WATCH_MS 15000u

static struct watched_user *watched_find(struct watched *watched, const char *name)
{
    for (uint32_t i = 0; i < watched->count; i++) {
        if (strcmp(watched->users[i].name, name) == 0) {
            return &watched->users[i];
        }
    }
    return NULL;
}

enum columba_error_code watched_add(struct watched *watched, const char *name)
{
    size_t size = strnlen(name, COLUMBA_NAME_MAX_BYTES + 1);
    if (size > COLUMBA_NAME_MAX_BYTES || name_problem(slice_of(name, size)) != NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    if (watched_find(watched, name) != NULL) {
        return COLUMBA_ERROR_OK;
    }
    if (watched->count == COLUMBA_WATCHED_MAX) {
        return COLUMBA_ERROR_TOO_LARGE;
    }
    struct watched_user user = {.user = id_of_name(ID_USER, slice_of(name, size)),
                                .name = strdup(name)};
    if (user.name == NULL) {
        return COLUMBA_ERROR_NO_MEMORY;
    }
    watched->users[watched->count++] = user;
    return COLUMBA_ERROR_OK;
}

enum columba_error_code watched_remove(struct watched *watched, const char *name)
{
    struct watched_user *user = watched_find(watched, name);
    if (user == NULL) {
        return COLUMBA_ERROR_NOT_FOUND;
    }
    free(user->name);
    *user = watched->users[--watched->count];
    return COLUMBA_ERROR_OK;
}

void watched_clear(struct watched *watched)
{
    while (watched->count > 0) {
        free(watched->users[--watched->count].name);
    }
}

bool watched_user_is_due(const struct watched_user *user, uint64_t now_ms)
{
    return user->asked_ms == 0 || now_ms - user->asked_ms >= WATCH_MS;
}

void watched_user_ask(struct watched_user *user, uint64_t now_ms, struct part *part)
{
    user->asked_ms = now_ms;
    part->request.message =
        (struct message){.type = MESSAGE_PRESENCE_READ, .presence_read = {.user = user->user}};
    call_route(part, PARTITION_USER, &user->user);
}

void watched_user_hear(struct watched_user *user, const struct message_presence *presence)
{
    user->is_known = true;
    user->is_online = presence->is_online;
    user->seen_ms = presence->seen_ms;
}

bool watched_user_is_news(const struct watched_user *user)
{
    return user->is_known && (!user->is_told || user->was_online != user->is_online);
}

void watched_told(struct watched *watched)
{
    for (uint32_t i = 0; i < watched->count; i++) {
        watched->users[i].is_told = watched->users[i].is_known;
        watched->users[i].was_online = watched->users[i].is_online;
    }
}
