#include "client/secure/reports/verdict.h"

#include "base/assert.h"
#include "client/secure/reports/evidence.h"
#include "client/secure/reports/proof.h"
#include "proto/content.h"
#include "ring/topology.h"

/* Only the user's own certificate counts, and not a namesake's from another keyspace. */
static bool list_certifies(const struct columba_client *client, struct slice user,
                           const struct evidence_version *version)
{
    if (client->identity == NULL || version->device_list.size > ROSTER_MAX_BYTES) {
        return false;
    }
    const struct roster_judge judge = {.cluster = &client->identity->cluster,
                                       .scope =
                                           certificate_scope(client_keyspace(client->core)->name)};
    struct roster roster;
    if (roster_read(user, version->device_list, &judge, &roster) != NULL) {
        return false;
    }
    return roster_had(user, &roster, &judge, proof_key(version->proof));
}

static struct proof_claim claim_of(const struct stored_report *report, uint8_t kind,
                                   struct slice content)
{
    return (struct proof_claim){.conversation = id_of_name(ID_CONVERSATION, report->conversation),
                                .message = report->message,
                                .kind = kind,
                                .content = content};
}

/* False: the content is not in the user's name, or the future has failed. */
static bool version_add(struct columba_future *future, struct slice user,
                        const struct proof_claim *claim, struct verdict *verdict)
{
    COLUMBA_ASSERT(verdict->count < VERDICT_VERSIONS_MAX);
    struct content content;
    if (future->is_done || content_decode(claim->content, &content) != COLUMBA_OK ||
        !slice_equal(content.sender, user)) {
        return false;
    }
    struct message_history_row row = {.message = claim->message, .content = claim->content};
    if (claim->kind == TEXT_EDIT) {
        row.edited = claim->content;
        const struct content bare = {.type = CONTENT_TYPE_TEXT, .sender = user};
        if (!call_content_put(future, &bare, &row.content)) {
            return false;
        }
    }
    struct columba_message *message = &verdict->versions[verdict->count].message;
    if (!call_message_fill(future, &claim->conversation, &row, message)) {
        return false;
    }
    message->created_at_ms = message_id_unix_ms(&claim->message);
    /* No version is a ciphertext, but a backend would hide one that its sender labelled so. */
    if (message->type == COLUMBA_TYPE_SECURE) {
        message->type = COLUMBA_TYPE_TEXT;
    }
    verdict->count++;
    return true;
}

static void signature_check(struct columba_future *future, struct slice user,
                            const struct proof_claim *claim, const struct evidence_version *given,
                            struct verdict *verdict)
{
    const size_t last = verdict->count - 1;
    const enum columba_error error = proof_verify(given->proof, claim, &future->arena);
    if (error == ERR_NO_MEMORY) {
        future_refuse(future, error, "%s", error_text(error));
    }
    if (error != COLUMBA_OK) {
        return;
    }
    verdict->versions[last].message.is_encrypted = true;
    if (list_certifies(future->client, user, given)) {
        verdict->versions[last].is_verified = true;
    } else {
        verdict->signers[last] = proof_key(given->proof);
        verdict->needs_device_list = true;
    }
}

static void versions_add(struct columba_future *future, const struct stored_report *report,
                         uint8_t kind, const struct evidence_version *given,
                         struct verdict *verdict)
{
    const struct slice copy = kind == TEXT_EDIT ? report->edited : report->content;
    struct proof_claim claim = claim_of(report, kind, copy);
    if (version_add(future, report->user, &claim, verdict)) {
        verdict->versions[verdict->count - 1].is_verified = true;
    }
    if (slice_equal(given->content, copy)) {
        return;
    }
    claim.content = given->content;
    if (version_add(future, report->user, &claim, verdict)) {
        signature_check(future, report->user, &claim, given, verdict);
    }
}

static void text_add(struct columba_future *future, const struct stored_report *report,
                     struct verdict *verdict)
{
    for (size_t i = 0; i < verdict->count; i++) {
        const struct columba_message *message = &verdict->versions[i].message;
        if (slice_equal(slice_of(message->body, message->body_bytes), report->text)) {
            return;
        }
    }
    const struct content content = {
        .type = CONTENT_TYPE_TEXT, .sender = report->user, .body = report->text};
    struct proof_claim claim = claim_of(report, TEXT_MESSAGE, slice_of(NULL, 0));
    if (call_content_put(future, &content, &claim.content)) {
        (void)version_add(future, report->user, &claim, verdict);
    }
}

struct verdict *verdict_create(struct columba_future *future, const struct stored_report *report)
{
    struct verdict *verdict = call_allocate(future, 1, sizeof(*verdict));
    if (verdict == NULL) {
        return NULL;
    }
    *verdict = (struct verdict){.count = 0};
    const struct evidence evidence = evidence_decode(report->evidence);
    versions_add(future, report, TEXT_MESSAGE, &evidence.versions[0], verdict);
    versions_add(future, report, TEXT_EDIT, &evidence.versions[1], verdict);
    if (!future->is_done && report->text.size > 0) {
        text_add(future, report, verdict);
    }
    return future->is_done ? NULL : verdict;
}

void verdict_add_device_list(struct verdict *verdict, struct slice device_list)
{
    struct roster_act act;
    while (roster_next_act(&device_list, &act)) {
        for (size_t i = 0; i < verdict->count; i++) {
            verdict->versions[i].is_verified |= slice_equal(act.key, verdict->signers[i]);
        }
    }
    verdict->needs_device_list = false;
}

bool verdict_is_verified(const struct verdict *verdict)
{
    for (size_t i = 0; i < verdict->count; i++) {
        if (!verdict->versions[i].is_verified) {
            return false;
        }
    }
    return verdict->count > 0;
}
