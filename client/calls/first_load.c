#include "client/calls/first_load.h"

#include "client/runtime/library.h"
#include "trust/certify.h"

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
