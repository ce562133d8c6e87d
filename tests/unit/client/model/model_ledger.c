#include "tests/unit/client/model/model_ledger.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

/* Devices look for requests and for changed device lists every five minutes: one round to ask, and
 * one to answer. */
constexpr uint64_t PATIENCE_MS = 11 * MINUTE_MS;

struct ledger ledger;
static bool has_approved;

/* ---- what a device has ---- */

struct sighting {
    uint8_t version; /* 0: no text */
    uint8_t count;
    uint64_t number;
};

void note_text(const struct note *note, char out_text[NOTE_TEXT_BYTES])
{
    snprintf(out_text, NOTE_TEXT_BYTES, "note n%03u v%u", note->index, note->version);
}

static void list_read(struct columba_list *list, struct sighting sightings[NOTES_MAX])
{
    COLUMBA_ASSERT(list != nullptr);
    columba_list_update(list, nullptr);
    for (size_t i = 0; i < columba_list_count(list); i++) {
        const struct columba_stored_message *row = columba_list_message(list, i);
        const char *text = row->message.body;
        if (row->message.body_bytes == 0 || strcmp(text, SHARING_TEXT) == 0) {
            continue;
        }
        char *rest = nullptr;
        const size_t index = strncmp(text, "note n", 6) == 0 ? strtoul(text + 6, &rest, 10) : 0;
        if (rest == nullptr || index >= ledger.note_count || !row->message.is_encrypted ||
            strcmp(row->message.from, user_names[ledger.notes[index].sender]) != 0) {
            story_fail("a device shows \"%.40s\" from %s", text, row->message.from);
        }
        sightings[index] = (struct sighting){.version = (uint8_t)strtoul(rest + 2, nullptr, 10),
                                             .count = (uint8_t)(sightings[index].count + 1),
                                             .number = row->number};
    }
}

static void file_read(const struct device *device, struct sighting sightings[NOTES_MAX])
{
    struct columba_list *found = columba_store_search(device->store, "note", nullptr, NOTES_MAX);
    list_read(found, sightings);
    columba_list_destroy(found);
}

static struct sighting sighting_of(const struct note *note, const struct device *device)
{
    struct sighting sightings[NOTES_MAX] = {};
    if (device->store != nullptr) {
        file_read(device, sightings);
    }
    return sightings[note->index];
}

uint64_t note_number(const struct note *note, const struct device *device)
{
    return sighting_of(note, device).number;
}

/* ---- what users do ---- */

static void debt_cancel(struct note *note, unsigned user)
{
    note->users[user].owed = 0;
    FOR_EACH_DEVICE(device)
    {
        if (device->user == user) {
            note->devices[device->index].owed = 0;
        }
    }
}

/* Each device is owed only what it has now. Whether an archive has that too is not known. */
static void debt_freeze(struct note *note, unsigned user)
{
    note->users[user].owed = 0;
    FOR_EACH_DEVICE(device)
    {
        struct note_holder *holder = &note->devices[device->index];
        if (device->user != user) {
            continue;
        }
        const uint8_t version = sighting_of(note, device).version;
        holder->owed = holder->owed > 0 ? version : 0;
        holder->must_forget = (holder->must_forget || note->users[user].must_forget) &&
                              device->state == DEVICE_ONLINE && version == 0;
    }
    note->users[user].must_forget = false;
}

static void version_add(struct note *note, const struct device *author)
{
    COLUMBA_ASSERT(note->version < VERSIONS_MAX && !note->is_deleted);
    const bool is_first = note->version == 0;
    note->authors[++note->version] = author;
    note->changed_ms = world_now_ms();
    for (unsigned user = 0; user < USERS; user++) {
        struct note_reader *reader = &note->users[user];
        if (note->chat->is_member[user] && (is_first || reader->readable != 0)) {
            reader->readable |= (uint16_t)(1U << note->version);
        }
        reader->needs_author |= ledger.was_restored[user];
        if (reader->follows && (is_first || reader->owed > 0)) {
            reader->owed = note->version;
        }
    }
    FOR_EACH_DEVICE(device)
    {
        struct note_holder *holder = &note->devices[device->index];
        if (device_is_linked(device) && note->users[device->user].follows &&
            (is_first || holder->owed > 0)) {
            holder->owed = note->version;
            holder->may_ask |= is_first;
        }
        holder->must_forget |= is_first && device->state == DEVICE_UNLINKED;
    }
}

struct note *ledger_send(struct chat *chat, const struct device *author)
{
    COLUMBA_ASSERT(ledger.note_count < NOTES_MAX);
    struct note *note = &ledger.notes[ledger.note_count];
    *note = (struct note){.index = ledger.note_count++,
                          .chat = chat,
                          .sender = author->user,
                          .is_shareable = device_allows_sharing(author, chat->name),
                          .sent_ms = world_now_ms()};
    for (unsigned user = 0; user < USERS; user++) {
        note->users[user].follows = chat->is_member[user];
    }
    version_add(note, author);
    return note;
}

void ledger_edit(struct note *note, const struct device *author)
{
    version_add(note, author);
}

void ledger_hide(struct note *note, unsigned user)
{
    debt_cancel(note, user);
    note->users[user].must_forget = note->users[user].has_hidden = true;
    note->has_lost_author |= user == note->sender;
}

void ledger_delete(struct note *note)
{
    note->is_deleted = true;
    note->changed_ms = world_now_ms();
    for (unsigned user = 0; user < USERS; user++) {
        debt_cancel(note, user);
        note->users[user].must_forget |= note->chat->is_member[user];
    }
}

void ledger_leave(struct chat *chat, unsigned user)
{
    chat->is_member[user] = false;
    chat->left_ms[user] = world_now_ms();
    FOR_EACH_NOTE(note)
    {
        if (note->chat == chat) {
            note->users[user].follows = false;
            note->has_lost_author |= user == note->sender;
            debt_freeze(note, user);
        }
    }
}

void ledger_share(const struct chat *chat, const struct device *sharer, unsigned user)
{
    FOR_EACH_NOTE(note)
    {
        struct note_reader *reader = &note->users[user];
        const uint8_t version =
            note->chat == chat && note->is_shareable ? sighting_of(note, sharer).version : 0;
        if (version == 0) {
            continue;
        }
        reader->readable |= (uint16_t)(1U << version);
        if (version < note->version || note->is_lost || note->is_deleted || reader->has_hidden) {
            continue;
        }
        reader->follows = true;
        reader->owed = version;
        FOR_EACH_DEVICE(device)
        {
            if (device->user == user && device_is_linked(device)) {
                note->devices[device->index].owed = version;
                note->devices[device->index].withheld = 0;
            }
        }
    }
}

void ledger_lose_keys(unsigned user, uint64_t since_ms)
{
    FOR_EACH_NOTE(note)
    {
        note->users[user].needs_author |= note->changed_ms >= since_ms;
    }
}

/* ---- what happens to devices and the cluster ---- */

void ledger_inherit(const struct device *device)
{
    FOR_EACH_NOTE(note)
    {
        note->devices[device->index].owed = note->users[device->user].owed;
    }
}

/* Its successors do not ask for what was sent before they were linked, and the approval may come
 * only after this device has gone. So they inherit nothing. */
void ledger_begin_again(const struct device *device, uint64_t lost_ms)
{
    FOR_EACH_NOTE(note)
    {
        struct note_reader *reader = &note->users[device->user];
        note->devices[device->index] =
            (struct note_holder){.owed = note->sent_ms >= lost_ms ? reader->owed : 0,
                                 .withheld = note->version,
                                 .may_ask = true};
        reader->owed = 0;
    }
    ledger_lose_keys(device->user, lost_ms);
    ledger.has_reset[device->user] = true;
}

void ledger_restore_device(const struct device *device, uint64_t copied_ms, bool has_archive)
{
    FOR_EACH_NOTE(note)
    {
        struct note_holder *holder = &note->devices[device->index];
        bool was_author = false;
        for (unsigned version = 1; version <= note->version; version++) {
            was_author |= note->authors[version] == device && note->changed_ms >= copied_ms;
        }
        note->has_lost_author |= was_author;
        if (note->is_lost || note->chat->left_ms[device->user] >= copied_ms) {
            *holder = (struct note_holder){};
        } else if (was_author && !has_archive) {
            holder->owed = 0;
        }
    }
    ledger_lose_keys(device->user, copied_ms);
    ledger.was_restored[device->user] = true;
}

void ledger_restore_cluster(uint64_t backup_ms)
{
    for (unsigned user = 0; user < USERS; user++) {
        ledger.was_restored[user] = true;
    }
    FOR_EACH_NOTE(note)
    {
        if (note->changed_ms < backup_ms) {
            continue;
        }
        note->is_lost = true;
        for (unsigned user = 0; user < USERS; user++) {
            debt_freeze(note, user);
        }
    }
}

/* ---- the comparison ---- */

static bool is_beyond_repair(const struct note *note, unsigned user)
{
    bool lacks_author = note->has_lost_author;
    for (unsigned version = 1; version <= note->version; version++) {
        lacks_author |= !device_is_linked(note->authors[version]);
    }
    bool has_asker = false;
    FOR_EACH_DEVICE(device)
    {
        has_asker |= device->user == user && device_is_linked(device) &&
                     note->devices[device->index].may_ask;
    }
    return (lacks_author || !has_asker) && note->users[user].needs_author;
}

/* nullptr: all is well. A store need not have a message until a list shows its conversation. */
static const char *fault_of(const struct note *note, const struct device *device,
                            struct sighting seen, bool is_listed)
{
    const struct note_reader *reader = &note->users[device->user];
    const struct note_holder *holder = &note->devices[device->index];
    const bool is_linked = device_is_linked(device);
    const uint8_t owed = is_linked && !is_beyond_repair(note, device->user) ? holder->owed : 0;
    if (seen.version == 0) {
        return owed > 0 && is_listed ? "lacks" : nullptr;
    }
    if ((reader->readable & (1U << seen.version)) == 0 || (!is_linked && holder->must_forget)) {
        return "must not read";
    }
    if (is_linked && (reader->must_forget || holder->must_forget)) {
        return "keeps the deleted";
    }
    if (seen.version <= holder->withheld && !has_approved) {
        return "has got without approval";
    }
    if (seen.count > 1) {
        return "has two of";
    }
    return seen.version < owed ? "lacks the last edit of" : nullptr;
}

static void placeholders_print(struct columba_list *list)
{
    for (size_t i = 0; list != nullptr && i < columba_list_count(list); i++) {
        const struct columba_message *message = &columba_list_message(list, i)->message;
        if (message->problem != COLUMBA_ERROR_OK) {
            story_add("    it shows a message of %s in %s, at %.1f s, as: %s", message->from,
                      columba_list_conversation(list, i)->name,
                      world_story_s(message->created_at_ms), message->problem_text);
        }
    }
}

/* Each open device's list of each conversation, once they are shown. */
static struct columba_list *lists[DEVICES_MAX][CHATS_MAX];

static unsigned device_compare(const struct device *device, bool is_listed, bool prints)
{
    struct sighting sightings[NOTES_MAX] = {};
    bool is_wrong[CHATS_MAX] = {};
    unsigned faults = 0;
    if (!is_listed) {
        file_read(device, sightings);
    }
    for (unsigned i = 0; is_listed && i < ledger.chat_count; i++) {
        list_read(lists[device->index][i], sightings);
    }
    FOR_EACH_NOTE(note)
    {
        const char *fault = fault_of(note, device, sightings[note->index], is_listed);
        faults += fault != nullptr;
        if (fault != nullptr && prints) {
            story_add("  %s %s n%03u in %s (it has v%u)", device->label, fault, note->index,
                      note->chat->name, sightings[note->index].version);
            is_wrong[note->chat - ledger.chats] = true;
        }
    }
    for (unsigned i = 0; i < ledger.chat_count; i++) {
        placeholders_print(is_wrong[i] ? lists[device->index][i] : nullptr);
    }
    return faults;
}

static unsigned devices_compare(bool is_listed, bool prints)
{
    unsigned faults = 0;
    FOR_EACH_DEVICE(device)
    {
        faults += device->store != nullptr ? device_compare(device, is_listed, prints) : 0;
    }
    return faults;
}

static void requests_approve(void)
{
    FOR_EACH_DEVICE(device)
    {
        for (unsigned user = 0; device->state == DEVICE_ONLINE && user < USERS; user++) {
            if (ledger.has_reset[user] && device_approve(device, user)) {
                has_approved = true;
            }
        }
    }
}

static void notices_print(void)
{
    FOR_EACH_DEVICE(device)
    {
        const struct columba_secure_notice *notice;
        while (device->secure != nullptr &&
               (notice = columba_secure_next_notice(device->secure)) != nullptr) {
            story_add("notice on %s: %s %s", device->label, notice->user, notice->text);
        }
    }
}

static void agreement_await(bool is_listed)
{
    const uint64_t end_ms = world_now_ms() + PATIENCE_MS;
    uint64_t pause_ms = 5 * SECOND_MS;
    for (world_pass(pause_ms); devices_compare(is_listed, false) > 0; world_pass(pause_ms)) {
        if (world_now_ms() > end_ms) {
            notices_print();
            story_fail("%u differences in the devices' %s", devices_compare(is_listed, true),
                       is_listed ? "lists" : "files");
        }
        if (is_listed) {
            requests_approve();
        }
        pause_ms += 5 * SECOND_MS;
    }
}

void ledger_check(void)
{
    agreement_await(false);
    story_add("every device shows every conversation");
    FOR_EACH_DEVICE(device)
    {
        for (unsigned i = 0; device->store != nullptr && i < ledger.chat_count; i++) {
            lists[device->index][i] =
                columba_store_messages(device->store, ledger.chats[i].name, NOTES_MAX);
            columba_list_update(lists[device->index][i], nullptr);
        }
    }
    agreement_await(true);
    agreement_await(false); /* the lists have fetched more */
    FOR_EACH_DEVICE(device)
    {
        for (unsigned i = 0; i < ledger.chat_count; i++) {
            columba_list_destroy(lists[device->index][i]);
            lists[device->index][i] = nullptr;
        }
    }
}
