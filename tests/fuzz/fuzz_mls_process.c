/*
 * Any bytes to a group: as a message, as the content of a message that a member has signed, as a
 * welcome, a group info or a stored state. No crash, and a group that refused is as it was.
 * The first byte chooses.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "client/mls/group/group.h"
#include "tests/fuzz/mls_pair.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void put_back(void)
{
    mls_group_destroy(bob.group);
    bob.group = NULL;
    must(mls_group_load(bob.identity, mls_buffer_done(&bob_before), NULL, &bob.group));
}

/* What was taken can be looked at. */
static void look_around(void)
{
    struct mls_staged_view staged;
    struct mls_proposal_view view;
    size_t pending = 0;
    size_t index = 0;
    size_t covered = 0;
    while (mls_group_next_proposal(bob.group, &pending, &view)) {
        must(mls_group_set_aside(bob.group, view.reference, !view.is_aside));
    }
    if (mls_group_look_at_staged(bob.group, MLS_STAGED_RECEIVED, &staged) == MLS_OK) {
        while (mls_group_next_staged_proposal(bob.group, MLS_STAGED_RECEIVED, &index, &view)) {
            covered++;
        }
        COLUMBA_ASSERT(covered == staged.proposal_count);
    }
}

static void process(struct slice message)
{
    struct mls_event event;
    struct mls_buffer after;
    enum mls_error error = mls_group_process(bob.group, message, &event);
    mls_event_clear(&event);
    if (error == MLS_OK) {
        look_around();
        if (mls_group_has_staged(bob.group, MLS_STAGED_RECEIVED)) {
            (void)mls_group_merge(bob.group, MLS_STAGED_RECEIVED);
        }
        put_back();
        return;
    }
    must(mls_group_save(bob.group, &after));
    COLUMBA_ASSERT(slice_equal(mls_buffer_done(&after), mls_buffer_done(&bob_before)));
    mls_buffer_clear(&after);
}

/* A public message with this content, rightly signed and tagged by ann. */
static void process_signed(enum mls_content_type type, struct slice content)
{
    struct mls_outgoing outgoing;
    struct mls_buffer message;
    struct mls_secret_step step;
    bool has_step;
    uint8_t tag[MLS_HASH_MAX_BYTES] = {0};
    mls_outgoing_init(&outgoing, ann.group, ann.group->current, type, MLS_COAT_PUBLIC,
                      slice_of(NULL, 0));
    mls_write_bytes(&outgoing.frame, content);
    must(mls_outgoing_sign(&outgoing, ann.group));
    must(mls_outgoing_protect(&outgoing, ann.group,
                              type == MLS_CONTENT_COMMIT ? slice_of(tag, sizeof(tag))
                                                         : slice_of(NULL, 0),
                              &message, &step, &has_step));
    process(mls_buffer_done(&message));
    mls_buffer_clear(&message);
    mls_outgoing_clear(&outgoing);
}

static void join(struct slice message)
{
    struct mls_group *group = NULL;
    if (mls_group_join(bob.identity, &bob.package, 1, message, NULL, &group) == MLS_OK) {
        mls_group_destroy(group);
    }
}

static void join_external(struct slice message)
{
    struct mls_group *group = NULL;
    struct mls_buffer commit;
    if (mls_group_join_external(bob.identity, message, NULL, &group, &commit) == MLS_OK) {
        mls_group_destroy(group);
    }
    mls_buffer_clear(&commit);
}

static void load(struct slice blob)
{
    struct mls_group *group = NULL;
    struct mls_buffer again;
    if (mls_group_load(bob.identity, blob, NULL, &group) == MLS_OK) {
        must(mls_group_save(group, &again));
        mls_buffer_clear(&again);
        mls_group_destroy(group);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    prepare();
    if (size < 1) {
        return 0;
    }
    struct slice input = slice_of(data + 1, size - 1);
    switch (data[0] % 6) {
    case 0:
        process(input);
        break;
    case 1:
        join(input);
        break;
    case 2:
        process_signed(MLS_CONTENT_COMMIT, input);
        break;
    case 3:
        process_signed(MLS_CONTENT_PROPOSAL, input);
        break;
    case 4:
        join_external(input);
        break;
    default:
        load(input);
        break;
    }
    return 0;
}
