/*
 * community-calls EVE_IDENTITY: profiles, details, threads, bans and suspension through the public
 * library, as a backend ($COLUMBA_IDENTITY), as users behind it, and as eve with her own identity.
 */
#include <columba_moderation.h>
#include <columba_profile.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define POLLS_MAX 600
#define POLL_MS 100

#define AS(user) (&(struct columba_call_as)COLUMBA_CALL_AS(user, NULL).call)
#define NAMES(...) ((const char *const[]){__VA_ARGS__})
#define WITH(type, ...)                                                                            \
    (&(struct columba_##type){.size = sizeof(struct columba_##type), __VA_ARGS__})
#define CHECK(condition) check(condition, #condition, __LINE__)
#define EXPECT(code, future) expect(COLUMBA_ERROR_##code, future, __LINE__)
#define SAME(a, b) CHECK(strcmp(a, b) == 0)
#define MEMBER(verb, actor, user)                                                                  \
    columba_members_##verb(backend, WITH(members_change, actor, "club", NAMES(user), 1), AS(actor))

static struct columba_client *backend;
static struct columba_client *eve;
static struct columba_future *last; /* its result is valid until the next EXPECT */
static const struct columba_attribute fields[] = {{"city", "Zürich"}, {"note", ""}, {NULL, NULL}};

static void check(bool holds, const char *text, int line)
{
    if (!holds) {
        (void)fprintf(stderr, "community.c:%d: failed: %s\n", line, text);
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

static struct columba_session *session_open(struct columba_client *client, const char *user)
{
    struct columba_session *session =
        columba_session_open(client, WITH(session_new, user, "phone"), NULL);
    while (!columba_future_session(EXPECT(OK, columba_session_next(session, NULL)))->is_complete) {
    }
    return session;
}

static const struct columba_session_event *event_await(struct columba_session *session,
                                                       enum columba_session_event_type type)
{
    for (;;) {
        const struct columba_session_page *page =
            columba_future_session(EXPECT(OK, columba_session_next(session, NULL)));
        for (size_t i = 0; i < page->count; i++) {
            if (page->events[i].type == type) {
                return &page->events[i];
            }
        }
    }
}

static const struct columba_profile *profile_of(struct columba_client *client, const char *user)
{
    return columba_future_profiles(EXPECT(OK, columba_profiles(client, &user, 1, NULL)))->profiles;
}

static void profiles(void)
{
    const char *users[COLUMBA_BATCH_MAX + 1];
    for (int i = 0; i <= COLUMBA_BATCH_MAX; i++) {
        users[i] = i == 70 ? "ann" : "nobody";
    }
    EXPECT(OK, columba_profile_set(backend, WITH(profile_change, "ann", "Ann", "a.png", fields),
                                   AS("ann")));
    EXPECT(FORBIDDEN, columba_profile_set(eve, WITH(profile_change, "ann", "Fool"), NULL));
    EXPECT(OK, columba_profile_set(eve, WITH(profile_change, "eve", "Evelyn"), NULL));
    CHECK(columba_future_presence(EXPECT(OK, columba_presence_get(eve, "ann", NULL)))->is_online);
    EXPECT(OK, columba_profile_set(backend,
                                   WITH(profile_change, "ann", .avatar = "", .sets_presence = true,
                                        .hides_presence = true),
                                   NULL));
    CHECK(!columba_future_presence(EXPECT(OK, columba_presence_get(eve, "ann", NULL)))->is_online);
    EXPECT(TOO_LARGE, columba_profiles(eve, users, COLUMBA_BATCH_MAX + 1, NULL));
    const struct columba_profile *all =
        columba_future_profiles(EXPECT(OK, columba_profiles(eve, users, COLUMBA_BATCH_MAX, NULL)))
            ->profiles;
    SAME(all[70].display_name, "Ann");
    SAME(all[70].avatar, "");
    SAME(all[70].fields[0].value, "Zürich");
    CHECK(all[70].fields[2].name == NULL && !all[70].hides_presence &&
          all[99].fields->name == NULL);
    CHECK(profile_of(backend, "ann")->hides_presence);
}

static void details(struct columba_session *ann)
{
    EXPECT(OK, columba_conversation_create(backend,
                                           WITH(conversation_new, "club", NAMES("ben", "eve"), 2,
                                                .by = "ann", .title = "Club", .fields = fields),
                                           NULL));
    CHECK(event_await(ann, COLUMBA_SESSION_JOINED)->membership->user_count == 3);
    EXPECT(OK, columba_conversation_create(eve,
                                           WITH(conversation_new, "club", NAMES("cy"), 1,
                                                .by = "eve", .title = "Mine", .may_join = true),
                                           NULL));
    SAME(event_await(ann, COLUMBA_SESSION_MEMBERS)->membership->users[0], "cy");
    EXPECT(NOT_ALLOWED, columba_conversation_set(
                            eve, WITH(conversation_change, "eve", "club", .avatar = "e"), NULL));
    EXPECT(OK, columba_conversation_set(
                   backend, WITH(conversation_change, NULL, "club", .avatar = "c.png"), NULL));
    CHECK(event_await(ann, COLUMBA_SESSION_MEMBERS)->membership->kind ==
          COLUMBA_MEMBERSHIP_SETTINGS);
    const struct columba_conversation_list *list = columba_future_conversations(
        EXPECT(OK, columba_conversations(eve, NAMES("none", "club"), 2, NULL)));
    CHECK(list->count == 1);
    SAME(list->conversations->title, "Club");
    SAME(list->conversations->avatar, "c.png");
    SAME(list->conversations->fields[1].name, "note");
    CHECK(columba_future_conversations(
              EXPECT(OK, columba_conversations(backend, NAMES("club"), 1, AS("zed"))))
              ->count == 0);
}

#define HISTORY(...)                                                                               \
    columba_future_history(                                                                        \
        EXPECT(OK, columba_history(backend, WITH(history_read, "club", __VA_ARGS__), NULL)))

static void threads_and_clearing(struct columba_session *ann)
{
    const struct columba_id parent = columba_future_message(
        EXPECT(OK, columba_send(backend, WITH(message_send, "ben", "club", "?", 1), NULL)));
    const struct columba_envelope envelope = {.reply_to = parent};
    const struct columba_id reply = columba_future_message(EXPECT(
        OK, columba_send(backend, WITH(message_send, "ben", "club", "!", 1, .envelope = &envelope),
                         NULL)));
    CHECK(HISTORY(.replies_to = &parent, .oldest_first = true)->count == 1);
    CHECK(HISTORY(.with_reply_counts = true)->messages[1].reply_count == 1);
    EXPECT(FORBIDDEN, columba_conversation_clear(eve, "ann", "club", &reply, NULL));
    EXPECT(NOT_A_MEMBER, columba_conversation_clear(backend, "zed", "club", &reply, AS("zed")));
    EXPECT(OK, columba_conversation_clear(backend, "ann", "club", NULL, AS("ann")));
    CHECK(memcmp(&event_await(ann, COLUMBA_SESSION_CLEARED)->message.id, &reply, sizeof(reply)) ==
          0);
    CHECK(HISTORY(.reader = "ann")->count == 0);
    CHECK(HISTORY(.reader = "ann", .replies_to = &parent)->count == 0);
    CHECK(HISTORY(.reader = "eve")->count == 2);
    const struct columba_inbox_entry *entry =
        columba_future_inbox(
            EXPECT(OK,
                   columba_inbox(backend, WITH(inbox_read, "ann", .with_previews = true), NULL)))
            ->entries;
    CHECK(entry->unread == 0 && entry->preview == NULL && entry->cleared_up_to != NULL);
}

static void bans(struct columba_session *ann)
{
    EXPECT(NOT_ALLOWED, MEMBER(ban, "ben", "zed"));
    EXPECT(NOT_A_MEMBER, MEMBER(ban, "zed", "ben"));
    EXPECT(INVALID, MEMBER(ban, "ann", "ann"));
    EXPECT(OK, MEMBER(ban, "ann", "zed"));
    EXPECT(OK, MEMBER(ban, "ann", "eve"));
    const struct columba_membership *removal =
        event_await(ann, COLUMBA_SESSION_MEMBERS)->membership;
    CHECK(removal->kind == COLUMBA_MEMBERSHIP_REMOVED && removal->total == 1);
    SAME(removal->users[0], "eve");
    EXPECT(NOT_ALLOWED, MEMBER(add, "ben", "eve"));
    EXPECT(NOT_ALLOWED, MEMBER(add, NULL, "zed"));
    EXPECT(NOT_A_MEMBER, MEMBER(add, "eve", "eve"));
    EXPECT(NOT_A_MEMBER, MEMBER(unban, "eve", "eve"));
    EXPECT(NOT_A_MEMBER, columba_history(backend, WITH(history_read, "club"), AS("zed")));
    EXPECT(NOT_ALLOWED, columba_bans(backend, WITH(members_read, "club"), AS("ben")));
    const struct columba_ban_page *page = columba_future_bans(
        EXPECT(OK, columba_bans(backend, WITH(members_read, "club", .limit = 1), AS("ann"))));
    CHECK(page->count == 1 && page->more);
    page = columba_future_bans(
        EXPECT(OK, columba_bans(backend, WITH(members_read, "club", &page->next), NULL)));
    CHECK(page->count == 1 && !page->more);
    EXPECT(OK, columba_conversation_set(
                   backend, WITH(conversation_change, NULL, "club", .avatar = "new.png"), NULL));
    SAME(columba_future_conversation(EXPECT(OK, columba_conversation_get(eve, "club", NULL)))
             ->avatar,
         "");
    EXPECT(OK, MEMBER(unban, "ann", "zed"));
    EXPECT(OK, MEMBER(add, "ben", "zed"));
    CHECK(HISTORY(.reader = "zed")->count == 2);
}

static void blocks(void)
{
    EXPECT(OK, columba_contact_set(backend, "ann", "eve", COLUMBA_CONTACT_BLOCKED, NULL));
    SAME(profile_of(eve, "ann")->display_name, "");
    EXPECT(OK, columba_conversation_create(
                   backend, WITH(conversation_new, "ticket", NAMES("eve", "ann"), 2), NULL));
    EXPECT(NOT_ALLOWED, columba_send(eve, WITH(message_send, "eve", "ticket", "x", 1), NULL));
}

static void suspension_await(struct columba_client *client, const struct columba_call *call)
{
    enum columba_error_code code = COLUMBA_ERROR_OK;
    for (int i = 0; code == COLUMBA_ERROR_OK && i < POLLS_MAX; i++) {
        struct columba_future *future = columba_conversation_get(client, "club", call);
        code = columba_future_wait(future);
        columba_future_destroy(future);
        columba_dispatch(client, 0);
        columba_dispatch(client, POLL_MS);
    }
    CHECK(code == COLUMBA_ERROR_SUSPENDED);
}

static void suspension(void)
{
    const struct columba_call_as on_phone = COLUMBA_CALL_AS("eve", "phone");
    struct columba_session *session = session_open(eve, "eve");
    struct columba_future *waiting = columba_session_next(session, NULL);
    EXPECT(FORBIDDEN, columba_user_suspend(eve, "ann", true, NULL));
    EXPECT(OK, columba_user_suspend(backend, "eve", true, NULL));
    while (columba_future_wait(waiting) == COLUMBA_ERROR_OK) { /* a page from before */
        columba_future_destroy(waiting);
        waiting = columba_session_next(session, NULL);
    }
    EXPECT(SUSPENDED, waiting);
    CHECK(profile_of(backend, "eve")->is_suspended);
    suspension_await(eve, NULL);
    suspension_await(backend, AS("eve"));
    suspension_await(backend, &on_phone.call);
    EXPECT(OK, columba_send(backend, WITH(message_send, "ann", "ticket", "bye", 3), NULL));
    EXPECT(OK, columba_user_suspend(backend, "eve", false, NULL));
    SAME(event_await(session, COLUMBA_SESSION_MESSAGE)->message.body, "bye");
    columba_session_destroy(session);
    EXPECT(OK, columba_user_suspend(backend, "eve", true, NULL));
}

int main(int argc, char **argv)
{
    CHECK(argc == 2);
    struct columba_options *options = columba_options_create();
    columba_options_set_contacts(options, getenv("COLUMBA_CONTACT"));
    backend = columba_client_create(options, NULL);
    CHECK(columba_options_set_identity_file(options, argv[1]) == COLUMBA_ERROR_OK);
    eve = columba_client_create(options, NULL);
    columba_options_destroy(options);
    struct columba_session *ann = session_open(backend, "ann");
    profiles();
    details(ann);
    threads_and_clearing(ann);
    bans(ann);
    blocks();
    suspension();
    columba_future_destroy(last);
    columba_session_destroy(ann);
    columba_client_destroy(eve);
    columba_client_destroy(backend);
    return 0;
}
