/* What the files of test_request_bounds ask of their three cores. */
#ifndef COLUMBA_TESTS_UNIT_REQUEST_BOUNDS_H
#define COLUMBA_TESTS_UNIT_REQUEST_BOUNDS_H

#include "tests/unit/support/rows.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/replica/page/dead_runs.h"
#include "node/core/replica/session/session.h"
#include "node/store/row/key.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "ring/token.h"
#include "tests/unit/node/core/support/stage_world.h"

static inline int open_stage_for_large_groups(void **state)
{
    (void)state;
    return open_stage_for(FANOUT_GROUP_MAX);
}

static inline struct id message_send_with(struct id conversation, size_t bytes, uint32_t lifetime_s)
{
    struct id id = stage_message_id(stage, &ann);
    uint8_t *body = calloc(1, bytes);
    uint8_t *buffer = malloc(bytes + 256);
    struct content content = {.type = CONTENT_TYPE_TEXT,
                              .created_at_ms = stage_unix_ms(stage),
                              .sender = slice_of_text("ann"),
                              .lifetime_s = lifetime_s,
                              .body = slice_of(body, bytes)};
    content_encode(&content, buffer);
    struct message send = {.type = MESSAGE_SEND};
    send.send.conversation = conversation;
    send.send.message = id;
    send.send.content = slice_of(buffer, content_size(&content));
    stage_ask(stage, 0, &send);
    free(buffer);
    free(body);
    return id;
}

static inline struct id message_send_to(struct id conversation, size_t bytes)
{
    return message_send_with(conversation, bytes, 0);
}

static inline struct id message_send(size_t bytes)
{
    return message_send_to(club, bytes);
}

static inline void conversation_make(const char *name, uint32_t kind,
                                     const struct message_member *members, uint32_t count)
{
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text(name);
    create.conversation_create.kind = kind;
    create.conversation_create.members = members;
    create.conversation_create.member_count = count;
    stage_ask(stage, 0, &create);
}

/* Ann, who owns the club, and as many others as one request may name with her. */
static struct message_member club_members[ACT_SUBJECTS_MAX];

static inline void club_fill(void)
{
    static char names[ACT_SUBJECTS_MAX][8];
    club_members[0].name = slice_of_text("ann");
    for (unsigned i = 1; i < ACT_SUBJECTS_MAX; i++) {
        snprintf(names[i], sizeof names[i], "m%u", i);
        club_members[i].name = slice_of_text(names[i]);
    }
    conversation_make("club", 0, club_members, ACT_SUBJECTS_MAX);
}

static inline struct message club_removal(uint32_t count)
{
    struct message leave = {.type = MESSAGE_MEMBERS_CHANGE};
    leave.members_change.conversation = club;
    leave.members_change.kind = ACT_REMOVE;
    leave.members_change.members = club_members;
    leave.members_change.member_count = count;
    return leave;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)

/* The other files of the program: each runs its tests, and says how many have failed. */
int test_request_bounds_pushes(void);
int test_request_bounds_memory(void);

#endif
