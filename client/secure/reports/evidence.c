#include "client/secure/reports/evidence.h"

#include <sodium.h>

#include "base/assert.h"
#include "client/include/columba_report.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/job.h"
#include "client/secure/reports/proof.h"
#include "proto/content.h"

#define EVIDENCE_FORMAT 1U
/* The format and six lengths. */
#define ENVELOPE_BYTES 32U

struct evidence evidence_decode(struct slice bytes)
{
    struct reader reader = reader_of(bytes);
    struct evidence evidence;
    const uint8_t format = reader_u8(&reader);
    for (size_t i = 0; i < EVIDENCE_VERSIONS; i++) {
        evidence.versions[i].content = reader_sized(&reader);
        evidence.versions[i].proof = reader_sized(&reader);
        evidence.versions[i].device_list = reader_sized(&reader);
    }
    return reader_is_done(&reader) && format == EVIDENCE_FORMAT ? evidence : (struct evidence){0};
}

/* NULL: the future has failed. */
static char *evidence_encode(struct columba_future *future, const struct evidence *evidence)
{
    size_t size = ENVELOPE_BYTES;
    for (size_t i = 0; i < EVIDENCE_VERSIONS; i++) {
        const struct evidence_version *version = &evidence->versions[i];
        size += version->content.size + version->proof.size + version->device_list.size;
    }
    const size_t text_size = sodium_base64_encoded_len(size, sodium_base64_VARIANT_ORIGINAL);
    uint8_t *bytes = call_allocate(future, size + text_size, 1);
    if (bytes == NULL) {
        return NULL;
    }
    struct writer writer = writer_of(bytes, size);
    writer_u8(&writer, EVIDENCE_FORMAT);
    for (size_t i = 0; i < EVIDENCE_VERSIONS; i++) {
        writer_sized(&writer, evidence->versions[i].content);
        writer_sized(&writer, evidence->versions[i].proof);
        writer_sized(&writer, evidence->versions[i].device_list);
    }
    COLUMBA_ASSERT(!writer.failed);
    const size_t used = size > ENVELOPE_BYTES ? writer_done(&writer).size : 0;
    return sodium_bin2base64((char *)bytes + size, text_size, bytes, used,
                             sodium_base64_VARIANT_ORIGINAL);
}

/* Drops a ciphertext, and adds the device list to a proof. It may fail the future. */
static void version_complete(struct columba_future *future, struct columba_secure *secure,
                             struct evidence_version *version)
{
    struct content content;
    if (content_decode(version->content, &content) != COLUMBA_OK ||
        (content.type == COLUMBA_TYPE_SECURE && version->proof.size == 0)) {
        *version = (struct evidence_version){0};
    } else if (secure != NULL && version->proof.size > 0) {
        const enum columba_error error =
            known_list_with(secure->device, content.sender, proof_key(version->proof),
                            &future->arena, &version->device_list);
        if (error != COLUMBA_OK) {
            future_refuse(future, error, "%s", secure->device->database.text);
        }
    }
}

void evidence_deliver(struct columba_future *future, struct columba_secure *secure,
                      const struct message_history_row *row)
{
    struct evidence evidence = {{{.content = row->content, .proof = row->proof},
                                 {.content = row->edited, .proof = row->edit_proof}}};
    for (size_t i = 0; i < EVIDENCE_VERSIONS && !future->is_done; i++) {
        version_complete(future, secure, &evidence.versions[i]);
    }
    future->state = future->is_done ? NULL : evidence_encode(future, &evidence);
    if (future->state != NULL) {
        future->result_kind = RESULT_EVIDENCE;
        future_done(future);
    }
}

struct columba_future *columba_secure_evidence(struct columba_secure *secure,
                                               const struct columba_future *page, size_t index)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, NULL);
    const struct columba_session_page *events = columba_future_session(page);
    struct message_history_row row;
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    if (events == NULL || index >= events->count ||
        !session_row(page, &events->events[index], &row)) {
        future_refuse(future, ERR_NOT_FOUND, "the page has no message at index %zu", index);
    } else {
        evidence_deliver(future, secure, &row);
    }
    return call_end(future);
}

const char *columba_future_evidence(const struct columba_future *future)
{
    return future != NULL && future->result_kind == RESULT_EVIDENCE ? future->state : NULL;
}
