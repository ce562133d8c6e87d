#include "client/runtime/loads.h"

#include "client/runtime/library.h"
#include "trust/certify.h"

static struct user_loads *user_find(struct loads *loads, const struct id *user)
{
    for (uint32_t i = 0; i < loads->count; i++) {
        if (id_equal(&loads->users[i].user, user)) {
            return &loads->users[i];
        }
    }
    return NULL;
}

/* NULL: there is no room. */
static struct user_loads *user_add(struct loads *loads, const struct id *user)
{
    struct user_loads *entry = user_find(loads, user);
    if (entry == NULL && loads->count < LOADS_USERS_MAX) {
        entry = &loads->users[loads->count];
        loads->count++;
        /* The user may have been among the others while the table was full. */
        *entry = (struct user_loads){.user = *user, .first_ms = loads->others_first_ms};
    }
    return entry;
}

static struct id loads_note(struct loads *loads, const struct id *user, uint64_t now_ms)
{
    struct user_loads *entry = user_add(loads, user);
    uint64_t *first_ms = entry != NULL ? &entry->first_ms : &loads->others_first_ms;
    if (*first_ms == 0) {
        *first_ms = now_ms > 0 ? now_ms : 1;
    }
    return entry != NULL ? entry->opening : (struct id){{0}};
}

static struct id speaker_of(const struct columba_future *future)
{
    const struct identity *identity = future->client->identity;
    struct certificate certificate;
    if (id_is_zero(&future->delegation.user) && identity != NULL &&
        certificate_view(identity->credentials, &certificate) &&
        certificate.kind == CERTIFICATE_USER) {
        return certificate.subject;
    }
    return future->delegation.user;
}

struct id call_load_device(struct columba_future *future, struct id user)
{
    if (!id_is_zero(&future->delegation.device)) {
        return future->delegation.device;
    }
    if (id_is_zero(&user)) {
        user = speaker_of(future);
    }
    if (id_is_zero(&user)) {
        return user;
    }
    return loads_note(&future->client->loads, &user, library_now(future->client));
}

uint64_t loads_poll_begin(struct loads *loads, const struct id *user, const struct id *device)
{
    struct user_loads *entry = user_add(loads, user);
    if (entry == NULL) {
        return loads->others_first_ms;
    }
    entry->opening = *device;
    return entry->first_ms;
}

void loads_poll_end(struct loads *loads, const struct id *user, const struct id *device)
{
    struct user_loads *entry = user_find(loads, user);
    if (entry == NULL || !id_equal(&entry->opening, device)) {
        return;
    }
    entry->opening = (struct id){{0}};
    if (entry->first_ms == 0) {
        loads->count--;
        *entry = loads->users[loads->count];
    }
}
