#include "tests/unit/client/model/model_events.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/random.h"
#include "tests/unit/client/model/model_ledger.h"

constexpr unsigned ANY_USER = USERS;
constexpr unsigned GUEST = USERS;
constexpr unsigned LINKED_MAX = 3;
/* Twice this is more than the eight epochs whose keys a device keeps. */
constexpr unsigned GUEST_VISITS = 5;
/* A store saves to its archive every ten seconds. */
constexpr uint64_t ARCHIVE_DELAY_MS = 12 * SECOND_MS;

static struct {
    const struct model_plan *plan;
    struct random random;
    char recovery_keys[USERS][COLUMBA_RECOVERY_KEY_TEXT_BYTES]; /* "": the user has no archive */
} model;

static void events_run(unsigned count, enum model_event last);

/* ---- choices ---- */

static unsigned draw(unsigned bound)
{
    return random_below(&model.random, bound);
}

static struct device *device_draw(unsigned user, enum device_state state)
{
    struct device *chosen = nullptr;
    unsigned count = 0;
    FOR_EACH_DEVICE(device)
    {
        if (device->state == state && (user == ANY_USER || device->user == user) &&
            draw(++count) == 0) {
            chosen = device;
        }
    }
    return chosen;
}

static struct chat *chat_draw(unsigned member, bool needs_group)
{
    struct chat *chosen = nullptr;
    unsigned count = 0;
    FOR_EACH_CHAT(chat)
    {
        if ((member == ANY_USER || chat->is_member[member]) && !(needs_group && chat->is_direct) &&
            draw(++count) == 0) {
            chosen = chat;
        }
    }
    return chosen;
}

enum whose : uint8_t { WHOSE_OWN, WHOSE_ANY, WHOSE_OTHERS_IN_GROUP };

/* A living message that the device has, and whose changes its user still gets. */
static struct note *note_draw(const struct device *device, enum whose whose)
{
    struct note *chosen = nullptr;
    unsigned count = 0;
    if (device == nullptr) {
        return nullptr;
    }
    FOR_EACH_NOTE(note)
    {
        const bool is_own = note->sender == device->user;
        const bool fits = whose == WHOSE_ANY || (whose == WHOSE_OWN && is_own) ||
                          (whose == WHOSE_OTHERS_IN_GROUP && !is_own && !note->chat->is_direct);
        if (fits && !note->is_lost && note->users[device->user].follows &&
            note->devices[device->index].owed > 0 && draw(++count) == 0) {
            chosen = note;
        }
    }
    return chosen != nullptr && note_number(chosen, device) != 0 ? chosen : nullptr;
}

static unsigned linked_count(unsigned user)
{
    unsigned count = 0;
    FOR_EACH_DEVICE(device)
    {
        count += device->user == user && device_is_linked(device);
    }
    return count;
}

static bool has_archive(unsigned user)
{
    return model.recovery_keys[user][0] != '\0';
}

/* ---- steps that events share ---- */

static void device_wake(struct device *device)
{
    story_add("%s comes online", device->label);
    device_open(device);
    device->state = DEVICE_ONLINE;
}

static void devices_wake(void)
{
    FOR_EACH_DEVICE(device)
    {
        if (device->state == DEVICE_OFFLINE) {
            device_wake(device);
        }
    }
}

static bool queue_empties(const struct device *device, uint64_t within_ms)
{
    const uint64_t end_ms = world_now_ms() + within_ms;
    for (world_pass(0); device_status(device).queued > 0; world_pass(500)) {
        if (world_now_ms() > end_ms) {
            return false;
        }
    }
    return true;
}

static void failures_print(const struct device *device, const struct chat *chat)
{
    struct columba_list *list = columba_store_messages(device->store, chat->name, NOTES_MAX);
    columba_list_update(list, nullptr);
    for (size_t i = 0; i < columba_list_count(list); i++) {
        const struct columba_stored_message *row = columba_list_message(list, i);
        if (row->failure != COLUMBA_ERROR_OK) {
            story_add("  \"%.12s\": %s: %s", (const char *)row->message.body,
                      columba_error_name(row->failure), row->failure_text);
        }
    }
    columba_list_destroy(list);
}

static struct columba_members_change change_of(const struct device *by, const struct chat *chat,
                                               unsigned user);

/* Limit 5. The message or edit is still owed to everybody. */
static void returns_confirm(const struct device *device, const struct chat *chat)
{
    struct columba_list *list = columba_store_messages(device->store, chat->name, NOTES_MAX);
    columba_list_update(list, nullptr);
    const struct columba_stored_message *row = nullptr;
    for (size_t i = 0; row == nullptr && i < columba_list_count(list); i++) {
        row = columba_list_message(list, i);
        row = row->failure == COLUMBA_ERROR_NOT_ALLOWED ? row : nullptr;
    }
    for (unsigned user = 0; row != nullptr && user < USERS; user++) {
        char words[64];
        snprintf(words, sizeof words, "a removed device of %s could", user_names[user]);
        if (chat->is_member[user] && chat->left_ms[user] > 0 && ledger.was_restored[user] &&
            strstr(row->failure_text, words) != nullptr) {
            story_add("%s confirms that %s is back", device->label, user_names[user]);
            const struct columba_members_change change = change_of(device, chat, user);
            world_call("confirming", columba_secure_add(device->secure, &change, nullptr));
            (void)columba_store_retry(device->store, row->number);
        }
    }
    columba_list_destroy(list);
}

/* A device that cannot join a group by itself waits for another member's. */
static void queue_flush(const struct device *device, const struct chat *chat)
{
    if (!queue_empties(device, 20 * SECOND_MS)) {
        story_add("%s is still sending", device->label);
        devices_wake();
    }
    if (device_status(device).failed > 0) {
        returns_confirm(device, chat);
    }
    if (!queue_empties(device, 6 * MINUTE_MS) || device_status(device).failed > 0) {
        failures_print(device, chat);
        story_fail("%s cannot send: %s", device->label, device_status(device).error.text);
    }
    world_pass(10);
}

static void store_expect(const struct device *device, enum columba_error_code code)
{
    if (code != COLUMBA_ERROR_OK) {
        story_fail("the store of %s returns %s: %s", device->label, columba_error_name(code),
                   columba_store_error(device->store));
    }
}

static void note_queue(const struct device *device, struct chat *chat, size_t padding_bytes)
{
    static char body[NOTE_TEXT_BYTES + UPLOAD_BYTES];
    COLUMBA_ASSERT(padding_bytes <= UPLOAD_BYTES);
    note_text(ledger_send(chat, device), body);
    story_add("%s sends \"%s\" to %s", device->label, body, chat->name);
    const size_t text_bytes = strlen(body);
    memset(body + text_bytes, ' ', padding_bytes);
    struct columba_message_send send = {.body = body, .body_bytes = text_bytes + padding_bytes};
    for (unsigned user = 0; chat->is_direct && user < USERS; user++) {
        if (chat->is_member[user] && user != device->user) {
            send.to_user = user_names[user];
        }
    }
    send.to = chat->is_direct ? nullptr : chat->name;
    store_expect(device, columba_store_send(device->store, &send, nullptr));
}

static void note_send(const struct device *device, struct chat *chat)
{
    note_queue(device, chat, 0);
    queue_flush(device, chat);
}

static void note_delete(const struct device *device, struct note *note, bool only_for_me)
{
    story_add("%s deletes n%03u%s", device->label, note->index, only_for_me ? " for its user" : "");
    store_expect(device,
                 columba_store_delete(device->store, note_number(note, device), only_for_me));
    if (only_for_me) {
        ledger_hide(note, device->user);
    } else {
        ledger_delete(note);
    }
    queue_flush(device, note->chat);
}

static struct columba_members_change change_of(const struct device *by, const struct chat *chat,
                                               unsigned user)
{
    return (struct columba_members_change){.by = user_names[by->user],
                                           .conversation = chat->name,
                                           .members = &user_names[user],
                                           .member_count = 1};
}

/* A device that is not in the group, or is behind, still makes the change on the nodes. The next
 * message completes it. */
static void members_call(const char *what, struct columba_future *future)
{
    const struct columba_error_info *error = world_await(future);
    if (error->code == COLUMBA_ERROR_STALE_MEMBERS ||
        strstr(error->text, "not in the encrypted conversation yet") != nullptr) {
        columba_future_destroy(future);
    } else {
        world_call(what, future);
    }
    world_pass(10);
}

static void guest_visits(const struct device *owner, const struct chat *chat)
{
    story_add("%s makes %u commits in %s", owner->label, 2 * GUEST_VISITS, chat->name);
    const struct columba_members_change change = change_of(owner, chat, GUEST);
    for (unsigned i = 0; i < GUEST_VISITS; i++) {
        members_call("adding", columba_secure_add(owner->secure, &change, nullptr));
        members_call("removing", columba_secure_remove(owner->secure, &change, nullptr));
    }
}

static void group_leave(const struct device *device, struct chat *chat)
{
    story_add("%s leaves %s", device->label, chat->name);
    const struct columba_members_change change = change_of(device, chat, device->user);
    ledger_leave(chat, device->user);
    world_call("leaving", columba_members_remove(device->client, &change, nullptr));
}

static void archive_create(const struct device *device)
{
    story_add("%s creates an archive", device->label);
    world_call("creating an archive", columba_archive_create(device->store, nullptr));
    store_expect(device, columba_archive_key(device->store, model.recovery_keys[device->user]));
}

static void device_link(const struct device *sponsor)
{
    struct device *device = device_install(sponsor->user, nullptr);
    story_add("%s links %s", sponsor->label, device->label);
    struct columba_future *own = columba_secure_person(device->secure, nullptr, nullptr);
    if (world_await(own)->code != COLUMBA_ERROR_OK) {
        story_fail("%s has no digits: %s", device->label, columba_future_error(own)->text);
    }
    const char *digits = columba_future_secure_person(own)->digits;
    world_call("linking", columba_secure_link(sponsor->secure, device->name, digits, nullptr));
    columba_future_destroy(own);
    device->state = DEVICE_ONLINE;
    if (has_archive(device->user)) {
        ledger_inherit(device);
    }
}

static void device_unlink(const struct device *by, struct device *device)
{
    story_add("%s unlinks %s", by->label, device->label);
    device_close(device, DEVICE_UNLINKED);
    world_call("unlinking", columba_secure_unlink(by->secure, device->name, nullptr));
}

static void device_reset(struct device *device)
{
    story_add("%s resets its user's devices", device->label);
    world_call("resetting", columba_secure_reset(device->secure, nullptr));
    device->state = DEVICE_ONLINE;
}

static void devices_lose(unsigned user)
{
    story_add("%s loses every device", user_names[user]);
    FOR_EACH_DEVICE(device)
    {
        if (device->user == user && device_is_linked(device)) {
            device_close(device, DEVICE_GONE);
        }
    }
    world_pass(10);
}

static void life_goes_on(void)
{
    events_run(1 + draw(4), MODEL_EVENT_commits);
}

/* ---- messages. Each event returns false if it does not apply now. ---- */

static bool event_send(void)
{
    const struct device *device = device_draw(ANY_USER, DEVICE_ONLINE);
    if (device != nullptr) {
        note_send(device, chat_draw(device->user, false));
    }
    return device != nullptr;
}

static bool event_edit(void)
{
    char text[NOTE_TEXT_BYTES];
    const struct device *device = device_draw(ANY_USER, DEVICE_ONLINE);
    struct note *note = note_draw(device, WHOSE_OWN);
    if (note == nullptr || note->version == VERSIONS_MAX) {
        return false;
    }
    ledger_edit(note, device);
    note_text(note, text);
    story_add("%s edits to \"%s\"", device->label, text);
    store_expect(device,
                 columba_store_edit(device->store, note_number(note, device), text, strlen(text)));
    queue_flush(device, note->chat);
    return true;
}

static bool event_delete(void)
{
    const struct device *device = device_draw(ANY_USER, DEVICE_ONLINE);
    struct note *note = note_draw(device, WHOSE_OWN);
    if (note != nullptr) {
        note_delete(device, note, false);
    }
    return note != nullptr;
}

static bool event_hide(void)
{
    const struct device *device = device_draw(ANY_USER, DEVICE_ONLINE);
    struct note *note = note_draw(device, WHOSE_ANY);
    if (note != nullptr) {
        note_delete(device, note, true);
    }
    return note != nullptr;
}

static bool event_moderate(void)
{
    const struct device *admin = device_draw(ANY_USER, DEVICE_ONLINE);
    struct note *note = note_draw(admin, WHOSE_OTHERS_IN_GROUP);
    const struct device *owner =
        note != nullptr ? device_draw(note->chat->owner, DEVICE_ONLINE) : nullptr;
    if (owner == nullptr) {
        return false;
    }
    if (admin->user != owner->user) {
        story_add("%s makes %s an admin", owner->label, user_names[admin->user]);
        struct columba_members_change change = change_of(owner, note->chat, admin->user);
        change.role = COLUMBA_ROLE_ADMIN;
        world_call("promoting", columba_members_set_role(owner->client, &change, nullptr));
        world_pass(SECOND_MS);
    }
    note_delete(admin, note, false);
    if (admin->user != owner->user && draw(2) == 0) {
        group_leave(admin, note->chat);
    }
    return true;
}

/* The sender's own backend, or a web page without keys, must not write into an encrypted chat. */
static bool event_plain(void)
{
    if (ledger.note_count == 0) {
        return false;
    }
    const struct note *note = &ledger.notes[draw(ledger.note_count)];
    const struct columba_message_send send = {
        .from = user_names[note->sender], .to = note->chat->name, .body = "plain", .body_bytes = 5};
    story_add("%s tries plain text in %s", send.from, send.to);
    struct columba_client *client = world_connect(send.from);
    struct columba_future *sent = columba_send(client, &send, nullptr);
    if (world_await(sent)->code == COLUMBA_ERROR_OK) {
        story_fail("the nodes accept plain text in %s", send.to);
    }
    columba_future_destroy(sent);
    world_disconnect(client);
    return true;
}

static bool event_late(void)
{
    struct chat *chat = chat_draw(ANY_USER, true);
    const struct device *owner = device_draw(chat->owner, DEVICE_ONLINE);
    const struct device *sender = device_draw(ANY_USER, DEVICE_ONLINE);
    if (owner == nullptr || sender == owner || !chat->is_member[sender->user]) {
        return false;
    }
    note_send(sender, chat); /* so that the large upload is no commit */
    const uint64_t sent_ms = world_now_ms();
    world_delay_upload(sender->client);
    note_queue(sender, chat, UPLOAD_BYTES);
    world_pass(SECOND_MS);
    story_add("its upload is %s", world_has_delayed_upload() ? "late" : "not under way yet");
    guest_visits(owner, chat);
    world_deliver_upload();
    queue_flush(sender, chat);
    for (unsigned user = 0; user < USERS; user++) {
        ledger_lose_keys(user, sent_ms);
    }
    return true;
}

/* ---- groups ---- */

static void group_create(const struct device *device)
{
    const char *members[USERS];
    struct chat *chat = &ledger.chats[ledger.chat_count];
    *chat = (struct chat){.owner = device->user};
    snprintf(chat->name, sizeof chat->name, "group%u", ledger.chat_count++);
    struct columba_conversation_new create = {
        .name = chat->name, .by = user_names[device->user], .members = members};
    const unsigned outsider = draw(2 * USERS);
    for (unsigned user = 0; user < USERS; user++) {
        chat->is_member[user] = user == device->user || user != outsider;
        if (chat->is_member[user]) {
            members[create.member_count++] = user_names[user];
        }
    }
    story_add("%s creates %s, without %s", device->label, chat->name,
              create.member_count < USERS ? user_names[outsider] : "the guest");
    world_call("creating", columba_conversation_create(device->client, &create, nullptr));
    world_pass(10);
    note_send(device, chat);
}

static bool event_create(void)
{
    const struct device *device = device_draw(ANY_USER, DEVICE_ONLINE);
    if (device == nullptr || ledger.chat_count == CHATS_MAX) {
        return false;
    }
    group_create(device);
    return true;
}

static bool event_commits(void)
{
    const struct chat *chat = chat_draw(ANY_USER, true);
    const struct device *owner = device_draw(chat->owner, DEVICE_ONLINE);
    if (owner != nullptr) {
        guest_visits(owner, chat);
    }
    return owner != nullptr;
}

/* The nodes can list anybody, as a backend does. */
static void group_join(const struct device *owner, struct chat *chat, unsigned user)
{
    const bool is_by_nodes = draw(3) == 0;
    struct columba_members_change change = change_of(owner, chat, user);
    story_add("%s adds %s to %s", is_by_nodes ? "a backend" : owner->label, user_names[user],
              chat->name);
    if (is_by_nodes) {
        struct columba_client *backend = world_connect(nullptr);
        change.by = nullptr;
        world_call("adding", columba_members_add(backend, &change, nullptr));
        world_disconnect(backend);
        world_pass(10);
    } else {
        members_call("adding", columba_secure_add(owner->secure, &change, nullptr));
    }
    chat->is_member[user] = true;
}

static bool event_join(void)
{
    struct chat *chat = chat_draw(ANY_USER, true);
    const struct device *owner = device_draw(chat->owner, DEVICE_ONLINE);
    const unsigned user = draw(USERS);
    if (owner == nullptr || chat->is_member[user]) {
        return false;
    }
    group_join(owner, chat, user);
    return true;
}

static void member_remove(const struct device *by, struct chat *chat, unsigned user)
{
    story_add("%s removes %s from %s", by->label, user_names[user], chat->name);
    const struct columba_members_change change = change_of(by, chat, user);
    ledger_leave(chat, user);
    members_call("removing", columba_secure_remove(by->secure, &change, nullptr));
}

static bool event_leave(void)
{
    struct chat *chat = chat_draw(ANY_USER, true);
    const unsigned user = draw(USERS);
    const struct device *device = device_draw(draw(2) == 0 ? user : chat->owner, DEVICE_ONLINE);
    if (device == nullptr || !chat->is_member[user] || user == chat->owner) {
        return false;
    }
    if (device->user == user) {
        group_leave(device, chat);
        return true;
    }
    member_remove(device, chat, user);
    return true;
}

static void sharing_choose(const struct device *device, const struct chat *chat, bool is_allowed)
{
    story_add("%s %s sharing in %s", device->label, is_allowed ? "allows" : "forbids", chat->name);
    device_choose_sharing(device, chat->name, is_allowed);
    queue_flush(device, chat);
}

static bool event_choose(void)
{
    const struct device *device = device_draw(ANY_USER, DEVICE_ONLINE);
    const struct chat *chat = device != nullptr ? chat_draw(device->user, true) : nullptr;
    if (chat != nullptr) {
        sharing_choose(device, chat, !device_allows_sharing(device, chat->name));
    }
    return chat != nullptr;
}

/* A user misses some messages and joins. Mostly a member then shares, and the messages change
 * before the user's offline devices load them. */
static bool event_share(void)
{
    struct chat *chat = chat_draw(ANY_USER, true);
    const struct device *owner = device_draw(chat->owner, DEVICE_ONLINE);
    const struct device *sharer = device_draw(ANY_USER, DEVICE_ONLINE);
    const unsigned user = draw(USERS);
    if (owner == nullptr || !chat->is_member[sharer->user] || user == owner->user ||
        user == sharer->user) {
        return false;
    }
    if (chat->is_member[user]) {
        member_remove(owner, chat, user);
    }
    note_send(sharer, chat);
    sharing_choose(sharer, chat, true);
    for (unsigned count = 1 + draw(3); count > 0; count--) {
        note_send(draw(2) == 0 ? owner : sharer, chat);
    }
    life_goes_on();
    group_join(owner, chat, user);
    if (draw(4) == 0 || !device_allows_sharing(sharer, chat->name)) {
        return true;
    }
    story_add("%s shares %s with %s", sharer->label, chat->name, user_names[user]);
    world_call("sharing", device_share(sharer, chat->name, user, NOTES_MAX));
    ledger_share(chat, sharer, user);
    life_goes_on();
    devices_wake();
    world_pass(MINUTE_MS);
    return true;
}

/* ---- devices ---- */

static struct device *device_draw_to_close(void)
{
    struct device *device = device_draw(ANY_USER, DEVICE_ONLINE);
    if (device != nullptr) {
        story_add("%s goes offline", device->label);
        device_close(device, DEVICE_OFFLINE);
    }
    return device;
}

static bool event_offline(void)
{
    return device_draw_to_close() != nullptr;
}

static bool event_online(void)
{
    struct device *device = device_draw(ANY_USER, DEVICE_OFFLINE);
    if (device != nullptr) {
        device_wake(device);
    }
    return device != nullptr;
}

/* Events enter a user's log, and begin to age, when the inbox is read. */
static void log_age(unsigned user, uint64_t duration_ms)
{
    struct columba_client *client = world_connect(user_names[user]);
    const struct columba_inbox_read read = {.user = user_names[user]};
    world_call("reading the inbox", columba_inbox(client, &read, nullptr));
    world_disconnect(client);
    world_pass(duration_ms);
}

static bool event_gap(void)
{
    struct device *device = device_draw_to_close();
    if (device == nullptr) {
        return false;
    }
    events_run(3 + draw(4), MODEL_EVENT_hide);
    story_add("the log of %s expires", user_names[device->user]);
    log_age(device->user, SHORT_RETENTION_MS + 20 * SECOND_MS);
    life_goes_on();
    log_age(device->user, 10 * SECOND_MS);
    if (device->state == DEVICE_OFFLINE) {
        device_wake(device);
    }
    return true;
}

static bool event_link(void)
{
    const struct device *sponsor = device_draw(ANY_USER, DEVICE_ONLINE);
    if (sponsor == nullptr || linked_count(sponsor->user) == LINKED_MAX) {
        return false;
    }
    device_link(sponsor);
    return true;
}

static bool event_unlink(void)
{
    const struct device *by = device_draw(ANY_USER, DEVICE_ONLINE);
    struct device *device =
        by != nullptr ? device_draw(by->user, draw(2) == 0 ? DEVICE_ONLINE : DEVICE_OFFLINE)
                      : nullptr;
    if (device == nullptr || device == by) {
        return false;
    }
    device_unlink(by, device);
    return true;
}

static bool event_replace(void)
{
    struct device *old = device_draw(ANY_USER, DEVICE_ONLINE);
    if (old == nullptr) {
        return false;
    }
    /* Its last act, which devices that are offline check only after it has gone. */
    struct note *note = note_draw(old, WHOSE_OWN);
    if (note != nullptr && !model.plan->is_off[MODEL_EVENT_delete] && draw(2) == 0) {
        note_delete(old, note, false);
    }
    device_link(old);
    const struct device *fresh = &devices.all[devices.count - 1];
    world_pass(draw(2) == 0 ? SECOND_MS : ARCHIVE_DELAY_MS);
    device_unlink(fresh, old);
    return true;
}

/* A second installation under a linked device's name, which its user never links. */
static bool event_stray(void)
{
    const struct device *real = device_draw(ANY_USER, DEVICE_ONLINE);
    if (real == nullptr) {
        return false;
    }
    story_add("%s is installed again elsewhere", real->label);
    struct device *stray = device_install(real->user, real->name);
    world_pass(2 * SECOND_MS);
    if (device_status(stray).state == COLUMBA_STORE_LIVE) {
        story_fail("%s is not linked, but calls itself live", stray->label);
    }
    device_close(stray, DEVICE_GONE);
    life_goes_on();
    return true;
}

/* Without the recovery key, under the old name or a new one. */
static bool event_reinstall(void)
{
    const struct device *old = device_draw(ANY_USER, DEVICE_ONLINE);
    if (old == nullptr) {
        return false;
    }
    devices_lose(old->user);
    const uint64_t lost_ms = world_now_ms();
    model.recovery_keys[old->user][0] = '\0';
    life_goes_on();
    struct device *device = device_install(old->user, draw(2) == 0 ? old->name : nullptr);
    story_add("%s is installed as %s", device->label, device->name);
    world_pass(2 * SECOND_MS);
    if (device_status(device).state != COLUMBA_STORE_NEEDS_LINK) {
        story_fail("%s does not say that it needs a link", device->label);
    }
    events_run(draw(2), MODEL_EVENT_commits);
    device_reset(device);
    ledger_begin_again(device, lost_ms);
    if (draw(2) == 0) {
        archive_create(device);
    }
    return true;
}

static bool event_recover(void)
{
    const unsigned user = draw(USERS);
    if (!has_archive(user)) {
        return false;
    }
    world_pass(ARCHIVE_DELAY_MS);
    devices_lose(user);
    life_goes_on();
    struct device *device = device_install(user, nullptr);
    story_add("%s recovers", device->label);
    world_call("recovering",
               columba_archive_join(device->store, model.recovery_keys[user], nullptr));
    events_run(draw(2), MODEL_EVENT_commits);
    device_reset(device);
    ledger_inherit(device);
    ledger.has_reset[user] = true;
    world_call("syncing the archive", columba_archive_sync(device->store, nullptr));
    return true;
}

static bool event_restore_phone(void)
{
    struct device *device = device_draw(ANY_USER, DEVICE_ONLINE);
    if (device == nullptr) {
        return false;
    }
    story_add("the files of %s are copied", device->label);
    device_close(device, DEVICE_ONLINE);
    device_copy_files(device);
    const uint64_t copied_ms = world_now_ms();
    device_open(device);
    events_run(2 + draw(5), MODEL_EVENT_leave);
    world_pass(ARCHIVE_DELAY_MS);
    story_add("%s is restored from its copy", device->label);
    device_close(device, DEVICE_ONLINE);
    device_restore_files(device);
    ledger_restore_device(device, copied_ms, has_archive(device->user));
    device_open(device);
    return true;
}

/* Nobody changes members after the backup, which the manual would have them repeat. */
static bool event_restore_cluster(void)
{
    world_pass(3 * ARCHIVE_DELAY_MS); /* a copy may have to be asked for, and then be saved */
    story_add("the cluster is backed up");
    world_back_up();
    const uint64_t backup_ms = world_now_ms();
    const unsigned chat_count = ledger.chat_count;
    events_run(2 + draw(5), MODEL_EVENT_create);
    story_add("the cluster is restored");
    ledger_restore_cluster(backup_ms);
    world_restore();
    world_pass(draw(20) * SECOND_MS);
    for (struct chat *lost = &ledger.chats[chat_count]; lost < ledger.chats + ledger.chat_count;
         lost++) {
        note_send(device_draw(lost->owner, DEVICE_ONLINE), lost);
    }
    return true;
}

/* ---- a run ---- */

#define EVENT_NAME(name, weight) #name,
#define EVENT_KIND(name, weight) {event_##name, weight},

const char *const model_event_names[MODEL_EVENT_COUNT] = {MODEL_EVENTS(EVENT_NAME)};

static const struct {
    bool (*run)(void);
    unsigned weight;
} kinds[MODEL_EVENT_COUNT] = {MODEL_EVENTS(EVENT_KIND)};

static bool event_try(enum model_event last)
{
    unsigned chosen = MODEL_EVENT_COUNT;
    unsigned total = 0;
    for (unsigned kind = 0; kind <= last; kind++) {
        total += kinds[kind].weight;
        chosen = draw(total) < kinds[kind].weight ? kind : chosen;
    }
    return !model.plan->is_off[chosen] && kinds[chosen].run();
}

static void events_run(unsigned count, enum model_event last)
{
    constexpr unsigned TRIES_MAX = 50;
    for (unsigned i = 0; i < count && devices.count < DEVICES_MAX; i++) {
        for (unsigned tries = 0; tries < TRIES_MAX && !event_try(last); tries++) {
        }
        world_pass(draw(4) == 0 ? draw(15) * SECOND_MS + 10 : 10);
    }
}

static void users_begin(void)
{
    device_close(device_install(GUEST, nullptr), DEVICE_GONE);
    for (unsigned user = 0; user < USERS; user++) {
        struct device *device = device_install(user, nullptr);
        const unsigned other = (user + 1) % USERS;
        struct chat *direct = &ledger.chats[ledger.chat_count++];
        device->state = DEVICE_ONLINE;
        direct->is_direct = direct->is_member[user] = direct->is_member[other] = true;
        columba_direct_name(user_names[user], user_names[other], direct->name);
        if (draw(3) != 0) {
            archive_create(device);
        }
    }
    group_create(device_draw(ANY_USER, DEVICE_ONLINE));
}

static void statuses_check(void)
{
    FOR_EACH_DEVICE(device)
    {
        char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
        struct columba_archive_status archive = {};
        if (device->state != DEVICE_ONLINE) {
            continue;
        }
        if (device_status(device).state != COLUMBA_STORE_LIVE) {
            story_fail("%s is not live: %s", device->label, device_status(device).error.text);
        }
        columba_archive_status_get(device->store, &archive);
        if (archive.has_archive != has_archive(device->user)) {
            story_fail("%s is wrong about its user's archive: %s", device->label,
                       archive.error.text);
        }
        if (columba_archive_key(device->store, key) == COLUMBA_ERROR_OK) {
            story_fail("%s keeps the recovery key", device->label);
        }
    }
}

/* Unlinked devices come back for a moment, one at a time, to get whatever they can. */
static void unlinked_check(void)
{
    FOR_EACH_DEVICE(device)
    {
        if (device->state == DEVICE_UNLINKED) {
            story_add("the unlinked %s is opened", device->label);
            device_open(device);
            ledger_check();
            device_close(device, DEVICE_GONE);
        }
    }
}

void model_run(const struct model_plan *plan, const char *folder)
{
    model.plan = plan;
    random_init(&model.random, plan->seed);
    devices.folder = folder;
    world_open(plan->seed, folder, !plan->is_off[MODEL_EVENT_gap]);
    users_begin();
    events_run(plan->steps, MODEL_EVENT_COUNT - 1);
    devices_wake();
    ledger_check();
    statuses_check();
    FOR_EACH_DEVICE(device)
    {
        device_close(device, device_is_linked(device) ? DEVICE_OFFLINE : device->state);
    }
    unlinked_check();
    world_close();
}
