/* Three cores with a conversation of ann's; what they said is searched for the answers. */
#ifndef COLUMBA_TESTS_UNIT_STAGE_WORLD_H
#define COLUMBA_TESTS_UNIT_STAGE_WORLD_H

#include <stdlib.h>
#include <string.h>

#include "tests/golden/stage.h"

static struct stage *stage;
static FILE *transcript;
static char *said;
static size_t said_bytes;
static size_t heard_bytes; /* of them, before what is listened to */
static struct id ann;
static struct id club;

static inline int open_stage_for(uint32_t group_max)
{
    transcript = open_memstream(&said, &said_bytes);
    stage = stage_create(transcript,
                         &(struct stage_limits){.group_max = group_max, .wakes_devices = true});
    ann = id_of_name(ID_USER, slice_of_text("ann"));
    club = id_of_name(ID_CONVERSATION, slice_of_text("club"));
    const struct message_member members[] = {{.name = slice_of_text("ann")}};
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text("club");
    create.conversation_create.members = members;
    create.conversation_create.member_count = 1;
    stage_ask(stage, 0, &create);
    return 0;
}

static inline int open_stage(void **state)
{
    (void)state;
    return open_stage_for(100);
}

static inline int close_stage(void **state)
{
    (void)state;
    stage_destroy(stage);
    fclose(transcript);
    free(said);
    return 0;
}

static inline void listen_from_here(void)
{
    fflush(transcript);
    heard_bytes = said_bytes;
}

static inline unsigned times_said(const char *text)
{
    unsigned times = 0;
    fflush(transcript);
    for (const char *at = said + heard_bytes; (at = strstr(at, text)) != NULL; at++) {
        times++;
    }
    return times;
}

#endif
