/*
 * Whether a device encrypts what it writes in a conversation.
 *
 * Anybody's word turns encryption on, permanently. Only the application turns it off: for one
 * conversation, or by trusting the nodes' setting. A send founds the MLS group before the nodes
 * accept or reject its message, so a group without any message does not overrule the application.
 */
#include "base/assert.h"
#include "client/store/chat/chat.h"

/* The column `allows_plain`. */
enum consent { CONSENT_NONE, CONSENT_UNTIL_GROUP, CONSENT_DESPITE_GROUP, CONSENT_WITHDRAWN };

struct policy {
    struct id conversation;
    uint64_t secrecy;
    uint64_t consent;
    uint64_t setting;
    uint64_t evidence;
    bool is_current; /* the nodes have reported no change since the setting was read */
    bool is_unread;  /* it has never been read, and titles.c will do so */
};

static struct policy policy_load(struct columba_store *store, const struct id *conversation)
{
    struct policy policy = {.conversation = *conversation};
    sqlite3_stmt *row =
        database_ask(&store->database,
                     "SELECT secrecy, allows_plain, encryption, evidence, is_titled,"
                     " members_version = 0 AND activity != x''"
                     " FROM conversation WHERE id = ?1",
                     VALUES(of_id(conversation)));
    if (database_row(&store->database, row)) {
        policy.secrecy = column_number(row, 0);
        policy.consent = column_number(row, 1);
        policy.setting = column_number(row, 2);
        policy.evidence = column_number(row, 3);
        policy.is_current = column_number(row, 4) != 0;
        policy.is_unread = !policy.is_current && column_number(row, 5) != 0;
    }
    database_enough(row);
    return policy;
}

static bool has_consent(const struct policy *policy)
{
    return policy->consent == CONSENT_UNTIL_GROUP || policy->consent == CONSENT_DESPITE_GROUP;
}

/* Any member can make up a ciphertext. The setting `plain` is the admins' way out of that. */
static bool has_been_encrypted(const struct columba_store *store, const struct policy *policy)
{
    if (policy->evidence != EVIDENCE_CIPHERTEXT || policy->setting != ENCRYPTION_PLAIN) {
        return policy->evidence != EVIDENCE_NONE;
    }
    return store->secure != NULL && secure_has_group(store->secure, &policy->conversation);
}

static bool follows_plain_setting(const struct columba_store *store, const struct policy *policy)
{
    if (policy->setting != ENCRYPTION_PLAIN) {
        return false;
    }
    if (has_consent(policy)) {
        return !has_been_encrypted(store, policy);
    }
    return store->trusts_plain && policy->consent == CONSENT_NONE &&
           policy->evidence == EVIDENCE_NONE;
}

/* The keys may know more than the file, which can be younger. */
static bool must_encrypt(const struct columba_store *store, const struct policy *policy)
{
    COLUMBA_ASSERT(store->secure != NULL);
    if (policy->setting >= ENCRYPTION_END_TO_END) {
        return true;
    }
    const bool ignores_empty_group =
        follows_plain_setting(store, policy) ||
        (policy->consent == CONSENT_DESPITE_GROUP && !has_been_encrypted(store, policy));
    return ignores_empty_group ? secure_has_used_group(store->secure, &policy->conversation)
                               : secure_has_group(store->secure, &policy->conversation);
}

static bool encrypts(const struct columba_store *store, const struct policy *policy)
{
    if (store->is_read_only) { /* it has no keys */
        return policy->setting != ENCRYPTION_UNSET
                   ? policy->setting != ENCRYPTION_PLAIN || has_been_encrypted(store, policy)
                   : policy->secrecy == SECRECY_ENCRYPTED;
    }
    const bool may_be_plain = has_consent(policy) || follows_plain_setting(store, policy) ||
                              (store->leaves_plain && policy->secrecy == SECRECY_PLAIN);
    return store->secure != NULL && (!may_be_plain || must_encrypt(store, policy));
}

bool conversation_encrypts(struct columba_store *store, const struct id *conversation)
{
    const struct policy policy = policy_load(store, conversation);
    return encrypts(store, &policy);
}

enum columba_encryption encryption_to_show(struct columba_store *store,
                                           const struct id *conversation)
{
    const struct policy policy = policy_load(store, conversation);
    if (policy.setting == ENCRYPTION_PLAIN) {
        return has_been_encrypted(store, &policy) ? COLUMBA_ENCRYPTION_UNSET
                                                  : COLUMBA_ENCRYPTION_PLAIN;
    }
    return policy.setting == ENCRYPTION_UNSET ? COLUMBA_ENCRYPTION_UNSET
                                              : COLUMBA_ENCRYPTION_ENCRYPTED;
}

bool encryption_is_required(struct columba_store *store, const struct id *conversation)
{
    return policy_load(store, conversation).setting >= ENCRYPTION_END_TO_END;
}

bool encryption_is_rejected(struct columba_store *store, const struct id *conversation)
{
    const struct policy policy = policy_load(store, conversation);
    return policy.setting == ENCRYPTION_PLAIN && policy.is_current;
}

bool encryption_is_awaited(struct columba_store *store, const struct id *conversation)
{
    if (!store->trusts_plain) {
        return false;
    }
    database_begin(&store->database, DATABASE_READ);
    const struct policy policy = policy_load(store, conversation);
    return database_end(&store->database) == COLUMBA_OK && policy.is_unread;
}

/* ---- what changes it ---- */

static void attempt_abandon(struct columba_future **attempt, struct retry *retry)
{
    if (*attempt != NULL) {
        columba_future_destroy(*attempt);
        *attempt = NULL;
        retry_later(retry);
    }
}

/* A call stops repeating itself once the device must encrypt (call_may_go_on), but the store may
 * choose to before that. The next attempt asks for its way again (way.c). */
static void plain_attempts_abandon(struct columba_store *store, const struct id *conversation)
{
    for (unsigned i = 0; i < SENDERS_MAX; i++) {
        struct sender *sender = &store->senders[i];
        if (sender->is_plain && id_equal(&sender->conversation, conversation)) {
            attempt_abandon(&sender->sending, &sender->retry);
        }
    }
    if (id_equal(&store->choices.conversation, conversation)) {
        attempt_abandon(&store->choices.sending, &store->choices.retry);
    }
}

void conversation_heard(struct columba_store *store, const struct id *conversation,
                        enum secrecy secrecy)
{
    const int changed = database_do(
        &store->database, "UPDATE conversation SET secrecy = ?2 WHERE id = ?1 AND secrecy < ?2",
        VALUES(of_id(conversation), of_number(secrecy)));
    if (changed > 0 && secrecy == SECRECY_ENCRYPTED && store->leaves_plain) {
        plain_attempts_abandon(store, conversation);
    }
}

void encryption_note_evidence(struct database *database, const struct id *conversation,
                              enum evidence evidence)
{
    database_do(database, "UPDATE conversation SET evidence = ?2 WHERE id = ?1 AND evidence < ?2",
                VALUES(of_id(conversation), of_number(evidence)));
}

void encryption_note_setting(struct columba_store *store, const struct id *conversation,
                             uint32_t setting)
{
    if (setting == ENCRYPTION_UNSET) {
        return;
    }
    database_do(&store->database,
                "UPDATE conversation SET encryption = ?2, version = version + 1"
                " WHERE id = ?1 AND encryption < ?2",
                VALUES(of_id(conversation),
                       of_number(setting == ENCRYPTION_PLAIN ? setting : ENCRYPTION_END_TO_END)));
    const struct policy policy = policy_load(store, conversation);
    if (store->trusts_plain && policy.is_unread && !encrypts(store, &policy)) {
        /* These have waited for the setting, and have no id yet. The first message of a direct
         * conversation stays encrypted, because this device has just created that. */
        database_do(&store->database,
                    "UPDATE message SET is_sealed = 0, version = version + 1"
                    " WHERE conversation = ?1 AND id > x'ffffffffffffffff' AND state = 1"
                    " AND (EXISTS (SELECT 1 FROM message WHERE conversation = ?1 AND state = 0)"
                    " OR (SELECT name NOT GLOB 'direct:*' FROM conversation WHERE id = ?1))",
                    VALUES(of_id(conversation)));
    }
}

static void consent_set(struct columba_store *store, const struct id *conversation, bool is_given)
{
    const bool has_group = store->secure != NULL && secure_has_group(store->secure, conversation);
    const enum consent given = has_group ? CONSENT_DESPITE_GROUP : CONSENT_UNTIL_GROUP;
    database_do(&store->database,
                "UPDATE conversation SET allows_plain = ?2, version = version + 1 WHERE id = ?1",
                VALUES(of_id(conversation), of_number(is_given ? given : CONSENT_WITHDRAWN)));
}

void encryption_note_rejection(struct columba_store *store, const struct id *conversation)
{
    if (policy_load(store, conversation).consent == CONSENT_UNTIL_GROUP) {
        consent_set(store, conversation, true);
    }
}

/* A ciphertext prevents a new consent, but ends none. Otherwise any member could silence a channel
 * that is too large to encrypt. */
void conversation_allow_plain(struct columba_store *store, const struct id *conversation,
                              bool is_allowed)
{
    const struct policy before = policy_load(store, conversation);
    const bool is_too_late =
        !has_consent(&before) && store->secure != NULL && has_been_encrypted(store, &before);
    consent_set(store, conversation, is_allowed);
    if (!is_too_late && !conversation_encrypts(store, conversation)) {
        return;
    }
    if (is_allowed) {
        database_fail(&store->database, ERR_NOT_ALLOWED,
                      "this conversation is already encrypted: create another for plain messages");
    } else {
        plain_attempts_abandon(store, conversation);
    }
}

/* ---- for the calls of the store's client ---- */

static enum encryption guard_requires(struct text_policy *hooks, const struct id *conversation)
{
    struct columba_store *store = container_of(hooks, struct columba_store, text_policy);
    /* The store makes some of its own calls inside a transaction. */
    const bool is_outside = sqlite3_get_autocommit(store->database.handle) != 0;
    if (is_outside) {
        database_begin(&store->database, DATABASE_READ);
    }
    const struct policy policy = policy_load(store, conversation);
    const enum columba_error error =
        is_outside ? database_end(&store->database) : store->database.error;
    if (error != COLUMBA_OK || must_encrypt(store, &policy)) {
        return ENCRYPTION_END_TO_END;
    }
    return (enum encryption)policy.setting;
}

static bool guard_encrypts(struct text_policy *hooks, const struct id *conversation)
{
    struct columba_store *store = container_of(hooks, struct columba_store, text_policy);
    database_begin(&store->database, DATABASE_READ);
    const bool is_encrypted = conversation_encrypts(store, conversation);
    return database_end(&store->database) != COLUMBA_OK || is_encrypted;
}

static enum columba_error guard_proof_find(struct text_policy *hooks, const struct id *conversation,
                                           const struct id *message, struct arena *arena,
                                           struct slice *out_proof)
{
    struct columba_store *store = container_of(hooks, struct columba_store, text_policy);
    const bool is_outside = sqlite3_get_autocommit(store->database.handle) != 0;
    if (is_outside) {
        database_begin(&store->database, DATABASE_READ);
    }
    *out_proof = post_proof(store, conversation, message, arena);
    return is_outside ? database_end(&store->database) : store->database.error;
}

/* The application has chosen this setting, so it counts whatever the nodes report later. */
static void guard_learn(struct text_policy *hooks, const struct id *conversation,
                        enum encryption setting)
{
    struct columba_store *store = container_of(hooks, struct columba_store, text_policy);
    COLUMBA_ASSERT(setting != ENCRYPTION_UNSET);
    database_begin(&store->database, DATABASE_MAKE_SURE);
    conversation_know(&store->database, conversation, "");
    encryption_note_setting(store, conversation, setting);
    const struct policy policy = policy_load(store, conversation);
    consent_set(store, conversation,
                setting == ENCRYPTION_PLAIN && !has_been_encrypted(store, &policy));
    if (database_end(&store->database) != COLUMBA_OK) {
        store_file_trouble(store);
    }
    store_changed(store);
}

void encryption_begin(struct columba_store *store)
{
    store->text_policy = (struct text_policy){.user = store->user,
                                              .demands = guard_requires,
                                              .encrypts = guard_encrypts,
                                              .learn = guard_learn,
                                              .proof_find = guard_proof_find};
    secure_set_policy(store->secure, &store->text_policy);
    secure_lend_proofs(store->borrower, &store->text_policy, true);
}

void encryption_end(struct columba_store *store)
{
    secure_set_policy(store->secure, NULL);
    secure_lend_proofs(store->borrower, &store->text_policy, false);
}
