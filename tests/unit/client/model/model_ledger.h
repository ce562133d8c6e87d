/*
 * What each device of test_device_model must show, may show and must have forgotten. The events
 * report what users did, and the ledger never asks a node.
 *
 * A message is owed, in its last edit, to every linked device of those who were members when it was
 * sent. An archive passes that debt on to later devices. A user who was no member may not read it,
 * unless its author saw that sharing was allowed, and a member shares it. Then it is owed too.
 * Only these inherent limits cancel a debt:
 *
 *   1. Without an archive, a new device has no history, and a restored one lacks what it sent.
 *   2. A user who leaves keeps what their devices have, and learns nothing more.
 *   3. A restored cluster cannot deliver what it has lost.
 *   4. A device that lacks a text's key needs the device that wrote it, which must still have it
 *      and be a member. A device that was linked later may not ask for it. Keys can be lacking only
 *      after a late upload, a reset or a restore.
 *   5. After a cluster's restore, a member who was removed and is back may be back by mistake. A
 *      sender's user confirms the member, and sends again.
 */
#ifndef COLUMBA_TESTS_UNIT_MODEL_LEDGER_H
#define COLUMBA_TESTS_UNIT_MODEL_LEDGER_H

#include "tests/unit/client/model/model_device.h"

constexpr unsigned NOTES_MAX = 500;
constexpr unsigned CHATS_MAX = 8;
constexpr unsigned VERSIONS_MAX = 8;
constexpr size_t NOTE_TEXT_BYTES = 32;

struct chat {
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    bool is_direct;
    bool is_member[USERS];
    unsigned owner; /* of a group, who never leaves it */
    uint64_t left_ms[USERS];
};

/* A message. Its texts are "note n007 v1", "note n007 v2" and so on. */
struct note {
    unsigned index;
    struct chat *chat;
    unsigned sender;
    uint8_t version;
    bool is_deleted;
    bool is_shareable;
    bool is_lost; /* by a restore of the cluster, or its deletion is */
    uint64_t sent_ms;
    uint64_t changed_ms;
    const struct device *authors[VERSIONS_MAX + 1];
    bool has_lost_author; /* or its author has lost it */
    struct note_reader {
        uint16_t readable; /* a bit for each version */
        uint8_t owed;      /* the version that the archive must give; 0: none */
        bool follows;      /* the user has been a member ever since */
        bool needs_author; /* limit 4 applies */
        bool must_forget;
        bool has_hidden;
    } users[USERS];
    struct note_holder {
        uint8_t owed;
        uint8_t withheld; /* versions up to this one need their author's approval */
        bool may_ask;     /* it was linked at the time, or has reset its user's devices */
        bool must_forget;
    } devices[DEVICES_MAX];
};

struct ledger {
    struct chat chats[CHATS_MAX];
    unsigned chat_count;
    struct note notes[NOTES_MAX];
    unsigned note_count;
    /* After a restore, a device can be added to a group with keys that it does not have. */
    bool was_restored[USERS];
    bool has_reset[USERS];
};
extern struct ledger ledger;

/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is declared. */
#define FOR_EACH_NOTE(note)                                                                        \
    for (struct note *note = ledger.notes; note < ledger.notes + ledger.note_count; note++)
#define FOR_EACH_CHAT(chat)                                                                        \
    for (struct chat *chat = ledger.chats; chat < ledger.chats + ledger.chat_count; chat++)
/* NOLINTEND(bugprone-macro-parentheses) */

void note_text(const struct note *note, char out_text[NOTE_TEXT_BYTES]);
/* Its number in the device's store, by a search, which fetches nothing. 0: it has no such text. */
uint64_t note_number(const struct note *note, const struct device *device);

struct note *ledger_send(struct chat *chat, const struct device *author);
void ledger_edit(struct note *note, const struct device *author);
void ledger_delete(struct note *note);
void ledger_hide(struct note *note, unsigned user);
void ledger_leave(struct chat *chat, unsigned user);
/* The sharer has given the user all that it can share. */
void ledger_share(const struct chat *chat, const struct device *sharer, unsigned user);
/* The user's devices may lack the keys of what was written from then until now. */
void ledger_lose_keys(unsigned user, uint64_t since_ms);

/* The device has the user's archive. */
void ledger_inherit(const struct device *device);
/* The user begins again on this device, whose predecessors were all lost at that time. */
void ledger_begin_again(const struct device *device, uint64_t lost_ms);
void ledger_restore_device(const struct device *device, uint64_t copied_ms, bool has_archive);
/* Before the cluster goes back to that time. */
void ledger_restore_cluster(uint64_t backup_ms);

/* Lets time pass until all open devices agree with the ledger, and fails if they never do. It looks
 * at their files first. Only then does it open every conversation, and approve the requests of
 * users who have reset their devices. */
void ledger_check(void);

#endif
