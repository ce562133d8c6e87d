#include "request.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "browser.h"
#include "chat.h"
#include "json.h"

#define PAGE_MESSAGES 50u
#define MEMBERS_SHOWN 100u
#define MEMBERS_MAX 1000u
/* Of one browser, under way at once. */
#define REQUESTS_MAX 64u

struct request {
    struct request *next;
    struct browser *browser; /* NULL: it has gone, and nobody waits for the answer */
    json_t *asked;
    /* What the answer says beside "asked"; NULL: nothing, but the inbox has changed. */
    json_t *(*answer)(const struct columba_future *future, const char *user);
};

/* --- answers ---------------------------------------------------------------------------------- */

static void answer_failed(struct browser *browser, json_t *asked, const char *text, bool again)
{
    browser_send(browser, json_pack("{s:s, s:O, s:s, s:b}", "type", "failed", "asked", asked,
                                    "text", text, "again", again));
}

static void request_unlink(struct request *request)
{
    struct request **link = &request->browser->requests;
    while (*link != request) {
        link = &(*link)->next;
    }
    *link = request->next;
    request->browser->request_count--;
}

static void answer_done(const struct request *request, const struct columba_future *future)
{
    struct person *person = request->browser->person;
    json_t *result = request->answer ? request->answer(future, person->name) : json_null();
    browser_send(request->browser, json_pack("{s:s, s:O, s:o}", "type", "done", "asked",
                                             request->asked, "result", result));
    if (!request->answer) {
        chat_read_inbox(person);
    }
}

static void on_answer(struct columba_future *future, void *user)
{
    struct request *request = user;
    const struct columba_error_info *error = columba_future_error(future);
    if (request->browser) {
        request_unlink(request);
        if (error->code == COLUMBA_ERROR_OK) {
            answer_done(request, future);
        } else {
            answer_failed(request->browser, request->asked, error->text, error->retryable);
        }
    }
    json_decref(request->asked);
    free(request);
    columba_future_destroy(future);
}

static void request_start(struct browser *browser, json_t *asked, struct columba_future *future,
                          json_t *(*answer)(const struct columba_future *future, const char *user))
{
    struct request *request = malloc(sizeof(*request));
    if (!request || !future) {
        answer_failed(browser, asked, "the server is out of memory", true);
        columba_future_destroy(future);
        free(request);
        return;
    }
    *request = (struct request){.next = browser->requests,
                                .browser = browser,
                                .asked = json_incref(asked),
                                .answer = answer};
    browser->requests = request;
    browser->request_count++;
    columba_future_set_callback(future, on_answer, request);
}

void request_forget_all(struct browser *browser)
{
    for (struct request *request = browser->requests; request; request = request->next) {
        request->browser = NULL;
    }
}

/* Those who are told of the change by their session, too, learn of it there. */
static json_t *answer_nothing(const struct columba_future *future, const char *user)
{
    (void)future;
    (void)user;
    return json_null();
}

/* --- reading ---------------------------------------------------------------------------------- */

static json_t *answer_history(const struct columba_future *future, const char *user)
{
    const struct columba_history_page *page = columba_future_history(future);
    json_t *messages = json_array();
    for (size_t i = 0; i < page->count; i++) {
        json_array_append_new(messages, json_of_message(&page->messages[i], user));
    }
    return json_pack("{s:o, s:b, s:o}", "messages", messages, "more", page->more, "next",
                     json_of_id(&page->next));
}

static void take_history(struct columba_client *client, struct browser *browser, json_t *asked)
{
    struct columba_id before;
    const struct columba_history_read read = {.conversation = json_text(asked, "conversation"),
                                              .before = json_id(asked, "before", &before) ? &before
                                                                                          : NULL,
                                              .limit = PAGE_MESSAGES,
                                              .reader = browser->person->name};
    request_start(browser, asked, columba_history(client, &read, NULL), answer_history);
}

static json_t *answer_members(const struct columba_future *future, const char *user)
{
    (void)user;
    return json_of_members(columba_future_members(future));
}

static void take_members(struct columba_client *client, struct browser *browser, json_t *asked)
{
    const struct columba_members_read read = {.conversation = json_text(asked, "conversation"),
                                              .limit = MEMBERS_SHOWN,
                                              .reader = browser->person->name};
    request_start(browser, asked, columba_members(client, &read, NULL), answer_members);
}

/* --- messages --------------------------------------------------------------------------------- */

static json_t *answer_send(const struct columba_future *future, const char *user)
{
    struct columba_id id = columba_future_message(future);
    (void)user;
    return json_of_id(&id);
}

/* The page chooses what the id is made of: when it does not know whether its message has arrived,
 * it sends it again, and there is one. */
static void take_send(struct columba_client *client, struct browser *browser, json_t *asked)
{
    const char *text = json_text(asked, "text");
    struct columba_envelope envelope = {.reply_to = {{0}}};
    struct columba_id id = columba_message_id_make(
        (uint64_t)json_integer_value(json_object_get(asked, "at")),
        (uint64_t)json_integer_value(json_object_get(asked, "bits")), browser->person->name);
    const struct columba_message_send send = {.from = browser->person->name,
                                              .to = json_text(asked, "conversation"),
                                              .body = text,
                                              .body_bytes = strlen(text),
                                              .message = &id,
                                              .envelope = &envelope};
    json_id(asked, "reply_to", &envelope.reply_to);
    request_start(browser, asked, columba_send(client, &send, NULL), answer_send);
}

static void take_edit(struct columba_client *client, struct browser *browser, json_t *asked)
{
    const char *text = json_text(asked, "text");
    struct columba_message_edit edit = {.from = browser->person->name,
                                        .conversation = json_text(asked, "conversation"),
                                        .body = text,
                                        .body_bytes = strlen(text)};
    json_id(asked, "id", &edit.message);
    request_start(browser, asked, columba_edit(client, &edit, NULL), answer_nothing);
}

static void take_delete(struct columba_client *client, struct browser *browser, json_t *asked)
{
    struct columba_message_delete delete_ = {
        .from = browser->person->name,
        .conversation = json_text(asked, "conversation"),
        .only_for_me = json_is_true(json_object_get(asked, "only_for_me"))};
    json_id(asked, "id", &delete_.message);
    request_start(browser, asked, columba_delete(client, &delete_, NULL), answer_nothing);
}

static void take_react(struct columba_client *client, struct browser *browser, json_t *asked)
{
    struct columba_message_react react = {.from = browser->person->name,
                                          .conversation = json_text(asked, "conversation"),
                                          .reaction = json_text(asked, "reaction")};
    json_id(asked, "id", &react.message);
    request_start(browser, asked, columba_react(client, &react, NULL), answer_nothing);
}

static void take_typing(struct columba_client *client, struct browser *browser, json_t *asked)
{
    request_start(
        browser, asked,
        columba_typing(client, browser->person->name, json_text(asked, "conversation"), NULL),
        answer_nothing);
}

/* --- conversations ---------------------------------------------------------------------------- */

static void take_read(struct columba_client *client, struct browser *browser, json_t *asked)
{
    struct columba_id up_to;
    bool has_id = json_id(asked, "up_to", &up_to);
    request_start(browser, asked,
                  columba_mark_read(client, browser->person->name, json_text(asked, "conversation"),
                                    has_id ? &up_to : NULL, NULL),
                  NULL);
}

static void take_choose(struct columba_client *client, struct browser *browser, json_t *asked)
{
    static const struct {
        const char *key;
        uint32_t set;
    } choices[] = {{"pinned", COLUMBA_INBOX_SET_PINNED},
                   {"archived", COLUMBA_INBOX_SET_ARCHIVED},
                   {"marked", COLUMBA_INBOX_SET_MARKED_UNREAD},
                   {"muted_until", COLUMBA_INBOX_SET_MUTED},
                   {"draft", COLUMBA_INBOX_SET_DRAFT}};
    struct columba_inbox_choice choice = {
        .user = browser->person->name,
        .conversation = json_text(asked, "conversation"),
        .is_pinned = json_is_true(json_object_get(asked, "pinned")),
        .is_archived = json_is_true(json_object_get(asked, "archived")),
        .is_marked_unread = json_is_true(json_object_get(asked, "marked")),
        .muted_until_ms = (uint64_t)json_integer_value(json_object_get(asked, "muted_until")),
        .draft = json_text(asked, "draft")};
    for (size_t i = 0; i < sizeof(choices) / sizeof(choices[0]); i++) {
        choice.set |= json_object_get(asked, choices[i].key) ? choices[i].set : 0;
    }
    request_start(browser, asked, columba_inbox_set(client, &choice, NULL), NULL);
}

static void take_create(struct columba_client *client, struct browser *browser, json_t *asked)
{
    char direct[COLUMBA_NAME_MAX_BYTES + 1];
    const char *members[MEMBERS_MAX] = {browser->person->name, ""};
    const json_t *others = json_object_get(asked, "members");
    size_t count = 1;
    for (size_t i = 0; i < json_array_size(others) && count < MEMBERS_MAX; i++) {
        const char *name = json_string_value(json_array_get(others, i));
        members[count++] = name ? name : "";
    }
    /* Two need no name for theirs: it has one that follows from those of both. */
    bool is_direct = count == 2 && json_text(asked, "conversation")[0] == '\0';
    if (is_direct && columba_direct_name(members[0], members[1], direct)) {
        json_object_set_new(asked, "conversation", json_string(direct));
    }
    const struct columba_conversation_new create = {.name = json_text(asked, "conversation"),
                                                    .members = members,
                                                    .member_count = count,
                                                    .kind = is_direct ? COLUMBA_KIND_DIRECT
                                                                      : COLUMBA_KIND_GROUP,
                                                    .by = browser->person->name};
    request_start(browser, asked, columba_conversation_create(client, &create, NULL), NULL);
}

/* --- all of them ------------------------------------------------------------------------------ */

static void take_hello(struct chat *chat, struct browser *browser, json_t *asked)
{
    struct columba_error_info error;
    struct timespec now;
    const char *name = json_text(asked, "user");
    if (!chat_join(chat, browser, name, &error)) {
        answer_failed(browser, asked, error.text, false);
        return;
    }
    clock_gettime(CLOCK_REALTIME, &now);
    browser_send(browser, json_pack("{s:s, s:s, s:I}", "type", "welcome", "user", name, "now",
                                    (json_int_t)now.tv_sec * 1000 + now.tv_nsec / 1000000));
    if (browser->person->is_live) {
        browser_send(browser, json_pack("{s:s}", "type", "live"));
    }
    chat_read_inbox(browser->person);
}

static const struct {
    const char *type;
    void (*take)(struct columba_client *client, struct browser *browser, json_t *asked);
} requests[] = {{"history", take_history}, {"members", take_members}, {"send", take_send},
                {"edit", take_edit},       {"delete", take_delete},   {"react", take_react},
                {"read", take_read},       {"choose", take_choose},   {"typing", take_typing},
                {"create", take_create}};

void request_take(struct chat *chat, struct browser *browser, json_t *message)
{
    const char *type = json_text(message, "type");
    if (!browser->person) {
        take_hello(chat, browser, message);
        return;
    }
    if (browser->request_count >= REQUESTS_MAX) {
        answer_failed(browser, message, "too many requests at once", true);
        return;
    }
    for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++) {
        if (strcmp(requests[i].type, type) == 0) {
            requests[i].take(chat->client, browser, message);
            return;
        }
    }
    answer_failed(browser, message, "there is no such request", false);
}
