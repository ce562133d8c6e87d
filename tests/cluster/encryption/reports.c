/*
 * report-calls EVE ANN EVE_OF_ANOTHER_KEYSPACE CONTACTS, of which the first three are identities.
 *
 * Eve writes to "club" with a modified client, and Ann, who
 * has a session and no store, reports her to the backend ($COLUMBA_IDENTITY).
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/secure/job.h"
#include "client/secure/reports/evidence.h"
#include "client/secure/reports/verdict.h"
#include "proto/content.h"

#define WITH(type, ...)                                                                            \
    (&(struct columba_##type){.size = sizeof(struct columba_##type), __VA_ARGS__})
#define CHECK(condition) check(condition, #condition, __LINE__)
#define EXPECT(code, future) expect(COLUMBA_ERROR_##code, future, __LINE__)
#define TEXT "pay me or not"
#define EVIDENCE_BYTES 4096U

static const char *contacts;
static struct columba_client *backend;
static struct columba_future *last; /* its result is valid until the next EXPECT */

static void check(bool holds, const char *text, int line)
{
    if (!holds) {
        (void)fprintf(stderr, "reports.c:%d: failed: %s\n", line, text);
        _Exit(1);
    }
}

static struct columba_future *expect(enum columba_error_code code, struct columba_future *future,
                                     int line)
{
    check(columba_future_wait(future) == code, columba_future_error(future)->text, line);
    columba_future_destroy(last);
    last = future;
    return future;
}

static struct columba_client *client_open(const char *identity)
{
    struct columba_options *options = columba_options_create();
    CHECK(columba_options_set_timeout_ms(options, 60000) == 0);
    CHECK(columba_options_set_contacts(options, contacts) == 0);
    CHECK(columba_options_set_keyspace(options, "shop") == 0);
    CHECK(identity == NULL || columba_options_set_identity_file(options, identity) == 0);
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    EXPECT(OK, columba_connect(client, NULL));
    return client;
}

static struct columba_secure *phone_open(const char *user, const char *identity)
{
    struct columba_client *client = client_open(identity);
    struct columba_secure *phone =
        columba_secure_open(client,
                            WITH(secure_new, .path = user, .user = user, .device = "phone",
                                 .allows_moderation = true, .flags = COLUMBA_SECURE_PLAIN_FILE),
                            NULL);
    EXPECT(OK, columba_session_next(columba_secure_session(phone), NULL));
    return phone;
}

static void phone_close(struct columba_secure *phone)
{
    struct columba_client *client = phone->client;
    columba_secure_close(phone);
    columba_client_destroy(client);
}

/* Returns the event's index in `last`. */
static size_t event_await(struct columba_secure *phone, enum columba_session_event_type type)
{
    for (;;) {
        const struct columba_session_page *page = columba_future_session(
            EXPECT(OK, columba_session_next(columba_secure_session(phone), NULL)));
        for (size_t i = 0; i < page->count; i++) {
            if (page->events[i].type == type) {
                CHECK(page->events[i].message.problem == COLUMBA_ERROR_OK);
                return i;
            }
        }
    }
}

static void on_sent(struct task *task, const struct columba_error_info *error)
{
    job_end(container_of(task, struct job, task), error);
}

/* Readers change its type, so what they keep is not what she has signed. */
static struct columba_id system_message_send(struct columba_secure *eve)
{
    const struct content content = {
        .type = CONTENT_TYPE_SYSTEM, .sender = slice_of_text("eve"), .body = slice_of_text(TEXT)};
    const struct id sender = id_of_name(ID_USER, content.sender);
    const struct id id = client_message_id(eve->client->core, &sender);
    uint8_t bytes[100];
    content_encode(&content, bytes);
    struct columba_future *future = call_begin_own(eve->client, NULL);
    struct job *job = job_new(eve, message_send, on_sent);
    job->task.conversation = "club";
    job->task.conversation_id = id_of_name(ID_CONVERSATION, slice_of_text("club"));
    job->task.message = id_out(&id);
    job->task.body = slice_of(bytes, content_size(&content));
    job_wait(future, job);
    job_begin(job);
    EXPECT(OK, call_end(future));
    return id_out(&id);
}

static bool verifies(const struct stored_report *report)
{
    struct columba_future *future = future_create(backend);
    const bool is_verified = verdict_is_verified(verdict_create(future, report));
    columba_future_destroy(future);
    return is_verified;
}

static bool verifies_with(struct stored_report report, struct evidence evidence)
{
    uint8_t bytes[EVIDENCE_BYTES];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    writer_u8(&writer, 1);
    for (size_t i = 0; i < EVIDENCE_VERSIONS; i++) {
        writer_sized(&writer, evidence.versions[i].content);
        writer_sized(&writer, evidence.versions[i].proof);
        writer_sized(&writer, evidence.versions[i].device_list);
    }
    report.evidence = writer_done(&writer);
    return verifies(&report);
}

/* A list in Eve's name with the signing device, for which `identity` vouches. */
static bool verifies_vouched_by(const struct stored_report *report, const struct device *signer,
                                const struct identity *identity)
{
    uint8_t list[ROSTER_ACT_MAX_BYTES];
    struct roster empty;
    CHECK(roster_read(report->user, slice_of(NULL, 0), &signer->judge, &empty) == NULL);
    const struct roster_step step = {.kind = ROSTER_BEGIN,
                                     .key = mls_identity_signature_key(signer->identity),
                                     .name = slice_of_text("phone"),
                                     .seed = mls_identity_seed(signer->identity),
                                     .identity = identity};
    struct evidence evidence = evidence_decode(report->evidence);
    evidence.versions[0].device_list = slice_of(list, roster_grow(&empty, &step, list));
    return verifies_with(*report, evidence);
}

static void no_alteration_verifies(const struct columba_report_new *filed, const struct device *eve,
                                   const struct device *ann, const char *namesake_identity)
{
    uint8_t bytes[EVIDENCE_BYTES];
    size_t size;
    CHECK(sodium_base642bin(bytes, sizeof(bytes), filed->evidence, strlen(filed->evidence), NULL,
                            &size, NULL, sodium_base64_VARIANT_ORIGINAL) == 0);
    struct stored_report report = {.message = id_in(&filed->message),
                                   .user = slice_of_text("eve"),
                                   .conversation = slice_of_text("club"),
                                   .evidence = slice_of(bytes, size)};
    for (size_t i = 0; i < size; i++) {
        bytes[i] ^= 1U << i % 8;
        CHECK(!verifies(&report));
        bytes[i] ^= 1U << i % 8;
    }
    const struct evidence evidence = evidence_decode(report.evidence);
    CHECK(verifies_with(report, evidence));
    CHECK(!verifies_with(report, (struct evidence){.versions[1] = evidence.versions[0]}));
    for (size_t i = 0; i < evidence.versions[0].proof.size; i++) {
        struct evidence cut = evidence;
        cut.versions[0].proof.size = i;
        CHECK(!verifies_with(report, cut));
    }

    struct columba_options *namesake = columba_options_create();
    CHECK(columba_options_set_identity_file(namesake, namesake_identity) == 0);
    CHECK(verifies_vouched_by(&report, eve, eve->speaks_as));
    CHECK(!verifies_vouched_by(&report, eve, ann->speaks_as));
    CHECK(!verifies_vouched_by(&report, eve, namesake->identity));
    CHECK(!verifies_vouched_by(&report, eve, NULL));
    columba_options_destroy(namesake);

    report.conversation = slice_of_text("another");
    CHECK(!verifies(&report));
}

static void the_backend_alone_resolves(struct columba_client *user)
{
    const struct columba_reports_read all = {0};
    const struct columba_report_page *page =
        columba_future_reports(EXPECT(OK, columba_reports(backend, &all, NULL)));
    CHECK(page->count == 1 && page->reports[0].is_verified);
    CHECK(strcmp(page->reports[0].versions[0].message.body, TEXT) == 0);
    const struct columba_report_entry report = page->reports[0];
    EXPECT(FORBIDDEN, columba_reports(user, &all, NULL));
    EXPECT(FORBIDDEN, columba_report_resolve(user, &report.id, NULL));
    EXPECT(FORBIDDEN, columba_message_remove(user, "club", &report.message, NULL));
    columba_future_destroy(columba_reports(backend, &all, NULL));
    EXPECT(OK, columba_report_resolve(backend, &report.id, NULL));
    CHECK(columba_future_reports(EXPECT(OK, columba_reports(backend, &all, NULL)))->count == 0);
}

int main(int count, char **arguments)
{
    CHECK(count == 5);
    contacts = arguments[4];
    backend = client_open(NULL);
    struct columba_secure *eve = phone_open("eve", arguments[1]);
    struct columba_secure *ann = phone_open("ann", arguments[2]);
    const struct columba_id message = system_message_send(eve);
    const size_t index = event_await(ann, COLUMBA_SESSION_MESSAGE);
    struct columba_future *evidence = columba_secure_evidence(ann, last, index);
    EXPECT(NOT_FOUND, columba_secure_evidence(ann, last, SIZE_MAX));

    /* After this no moderator could delete it again, so Ann's device must accept it. */
    EXPECT(OK, columba_delete(eve->client,
                              WITH(message_delete, .from = "eve", .conversation = "club",
                                   .message = message, .flags = COLUMBA_DELETE_UNSIGNED),
                              NULL));
    event_await(ann, COLUMBA_SESSION_DELETED);

    const struct columba_report_new report = {.from = "ann",
                                              .conversation = "club",
                                              .message = message,
                                              .evidence = columba_future_evidence(evidence)};
    EXPECT(FORBIDDEN, columba_report(eve->client, &report, NULL));
    EXPECT(OK, columba_report(ann->client, &report, NULL));
    the_backend_alone_resolves(eve->client);
    EXPECT(OK, columba_report(ann->client, &report, NULL)); /* for the script to erase */
    no_alteration_verifies(&report, eve->device, ann->device, arguments[3]);

    columba_future_destroy(evidence);
    columba_future_destroy(last);
    phone_close(eve);
    phone_close(ann);
    columba_client_destroy(backend);
    return 0;
}
