/*
 * columba_token and columba_token_use: an identity that is made beforehand, and lies ready for
 * whoever has the token to it. It is taken by compare-and-set, so there is one who gets it.
 */
#include <sodium.h>
#include <stdio.h>

#include "client/runtime/library.h"
#include "proto/sharing.h"
#include "trust/certify.h"

#define MINUTE_MS (UINT64_C(60) * 1000)
#define DAY_MS (24 * 60 * MINUTE_MS)
#define MINUTES_DEFAULT 15u

/* ---- making one ---- */

static void token_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    if (!answer->register_state.was_changed) {
        future_refuse(future, ERR_INTERNAL, "the token's random key was in use");
        return;
    }
    future->result_kind = RESULT_IDENTITY;
    future_done(future);
}

static void register_ask(struct columba_future *future, const struct identity *token,
                         const struct message_register_change *change)
{
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message =
        (struct message){.type = MESSAGE_REGISTER_CHANGE, .register_change = *change};
    part->request.message.register_change.id = sharing_token_id(token->pair.public);
    randombytes_buf(part->request.message.register_change.operation.bytes, ID_BYTES);
    call_route(part, PARTITION_REGISTER, &part->request.message.register_change.id);
    call_submit(future, part);
}

static bool somebody_make(const struct identity *issuer, const struct certify_wish *wish,
                          struct identity *out_made)
{
    uint8_t seed[CERTIFY_SEED_BYTES];
    randombytes_buf(seed, sizeof(seed));
    bool is_made = certify(issuer, wish, seed, out_made);
    sodium_memzero(seed, sizeof(seed));
    return is_made;
}

static void identity_lay(struct columba_future *future, const struct identity *token,
                         const struct identity *identity, const char *user)
{
    char comment[IDENTITY_PROBLEM_BYTES], text[IDENTITY_FILE_MAX_BYTES];
    snprintf(comment, sizeof(comment),
             "Identity of user %.400s. Anyone who has this file can act as that user.", user);
    identity_format(identity, comment, text);
    struct slice plain = slice_of_text(text);
    uint8_t sealed[IDENTITY_FILE_MAX_BYTES + ENROLMENT_SEAL_BYTES];
    enrolment_seal(token, plain, sealed);
    sodium_memzero(text, sizeof(text));
    const void *value = call_copy(future, slice_of(sealed, plain.size + ENROLMENT_SEAL_BYTES));
    if (value != NULL) {
        register_ask(future, token,
                     &(struct message_register_change){
                         .value = slice_of(value, plain.size + ENROLMENT_SEAL_BYTES)});
    }
}

static void token_make(struct columba_future *future, const struct columba_token_wish *wish,
                       const struct identity *issuer)
{
    struct identity token, identity;
    char text[ENROLMENT_TEXT_BYTES], key[COLUMBA_IDENTITY_PUBLIC_BYTES];
    uint64_t now_ms = library_wall_ms();
    uint64_t minutes = wish->minutes == 0 ? MINUTES_DEFAULT : wish->minutes;
    const struct slice keyspace = client_keyspace_asked(future->client->core);
    const uint64_t scope = keyspace.size == 0 ? 0 : certificate_scope(keyspace);
    const struct certify_wish for_token = {.kind = CERTIFICATE_TOKEN,
                                           .name = slice_of_text(wish->user),
                                           .issued_ms = now_ms,
                                           .expires_ms = now_ms + minutes * MINUTE_MS,
                                           .scope = scope};
    const struct certify_wish for_user = {.kind = CERTIFICATE_USER,
                                          .name = for_token.name,
                                          .issued_ms = now_ms,
                                          .expires_ms =
                                              wish->days == 0 ? 0 : now_ms + wish->days * DAY_MS,
                                          .scope = scope};
    if (!somebody_make(issuer, &for_token, &token) ||
        !somebody_make(issuer, &for_user, &identity)) {
        future_refuse(future, ERR_INVALID,
                      issuer->has_signing
                          ? "the issuer is limited to another keyspace"
                          : "not an issuer identity: create one with `columbactl keys issuer`");
        return;
    }
    enrolment_format(&token, text);
    future->secret = call_copy(future, slice_of_text(text));
    sodium_bin2hex(key, sizeof(key), identity.pair.public, sizeof(identity.pair.public));
    future->public_key = future->secret == NULL ? NULL : call_copy(future, slice_of_text(key));
    if (future->public_key != NULL) {
        identity_lay(future, &token, &identity, wish->user);
    }
    sodium_memzero(text, sizeof(text));
    identity_wipe(&token);
    identity_wipe(&identity);
}

struct columba_future *columba_token(struct columba_client *client,
                                     const struct columba_token_wish *given,
                                     const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, token_done);
    struct columba_token_wish wish;
    struct identity issuer;
    char problem[IDENTITY_PROBLEM_BYTES] = "none was given";
    struct slice user;
    if (!call_is_begun(future) || !call_arguments(future, given, &wish, sizeof(wish)) ||
        !call_name(future, "user", wish.user, &user)) {
        return call_end(future);
    }
    if (sodium_init() < 0 || wish.issuer == NULL ||
        identity_parse(slice_of_text(wish.issuer), &issuer, problem) != COLUMBA_OK) {
        future_refuse(future, ERR_INVALID, "the issuer: %s", problem);
        return call_end(future);
    }
    token_make(future, &wish, &issuer);
    identity_wipe(&issuer);
    return call_end(future);
}

/* ---- using one ---- */

static void ready_told(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_register_state *state = &answer->register_state;
    if (!state->was_changed && state->revision < ENROLMENT_REVISION) {
        future_refuse(future, ERR_NOT_FOUND,
                      "the cluster has no enrolment for this token: request a new token");
        return;
    }
    if (!state->was_changed) {
        future_refuse(future, ERR_NOT_FOUND, "the token was already used: request a new token");
        return;
    }
    char *text = call_copy(future, state->value);
    if (text == NULL) {
        return;
    }
    if (!enrolment_open(future->client->identity, state->value, (uint8_t *)text)) {
        future_refuse(future, ERR_WRONG_KEY,
                      "the enrolment for this token was altered: request a new token");
        return;
    }
    text[state->value.size - ENROLMENT_SEAL_BYTES] = '\0';
    future->secret = text;
    future->result_kind = RESULT_IDENTITY;
    future_done(future);
}

/* NULL: it may be used by this client. */
static const char *token_problem(const struct identity *token, const char *user)
{
    struct certificate own;
    if (token == NULL || !identity_is_token(token) || !certificate_view(token->credentials, &own)) {
        return "the client has no token: pass one to columba_options_set_identity";
    }
    const struct id asked =
        user == NULL ? own.subject : certificate_subject(own.kind, slice_of_text(user));
    return id_equal(&asked, &own.subject) ? NULL : "the token is for another user";
}

struct columba_future *columba_token_use(struct columba_client *client, const char *user,
                                         const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, ready_told);
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    const char *problem = token_problem(client->identity, user);
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
        return call_end(future);
    }
    register_ask(future, client->identity,
                 &(struct message_register_change){.revision = ENROLMENT_REVISION, .takes = true});
    return call_end(future);
}

const char *columba_future_identity(const struct columba_future *future)
{
    return future != NULL && future->is_done && future->result_kind == RESULT_IDENTITY
               ? future->secret
               : NULL;
}

const char *columba_future_public_key(const struct columba_future *future)
{
    return columba_future_identity(future) != NULL ? future->public_key : NULL;
}
