/*
 * What the screen asks of the nodes, beside the store: members, new conversations, that somebody
 * writes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/chat/chat.h"

/* That somebody writes is told so often. */
#define TYPING_TELL_MS 5000
#define MEMBERS_MAX 1000u
/* Beside a conversation's name. */
#define MEMBERS_SHOWN 50u

struct request {
    struct request *next;
    struct columba_future *future;
    struct chat *chat;
    struct talk *talk; /* NULL: it is to be made */
    char *name;        /* then */
};

static void ask(struct chat *chat, struct request request, struct columba_future *future,
                columba_callback callback)
{
    struct request *kept = malloc(sizeof(*kept));
    if (!kept) {
        columba_future_destroy(future);
        free(request.name);
        return;
    }
    *kept = request;
    kept->chat = chat;
    kept->future = future;
    kept->next = chat->requests;
    chat->requests = kept;
    columba_future_set_callback(future, callback, kept);
}

static void request_end(struct request *request)
{
    struct request **link = &request->chat->requests;
    while (*link != request) {
        link = &(*link)->next;
    }
    *link = request->next;
    columba_future_destroy(request->future);
    free(request->name);
    free(request);
}

/* The others' names. */
static void show_members(struct chat *chat, struct talk *talk,
                         const struct columba_member_page *page)
{
    char *names = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&names, &bytes);
    for (size_t i = 0; out && i < page->count; i++) {
        if (strcmp(page->members[i].name, chat->user) != 0) {
            fprintf(out, "%s%s", ftell(out) > 0 ? ", " : "", page->members[i].name);
        }
    }
    if (out && fclose(out) == 0) {
        chat_know_members(talk, names);
    }
    free(names);
}

static void on_members(struct columba_future *future, void *user)
{
    struct request *request = user;
    const struct columba_member_page *page = columba_future_members(future);
    if (page) {
        show_members(request->chat, request->talk, page);
    }
    request_end(request);
}

void chat_load_members(struct chat *chat, struct talk *talk)
{
    const struct columba_members_read read = {
        .conversation = talk->name, .limit = MEMBERS_SHOWN, .reader = chat->user};
    ask(chat, (struct request){.talk = talk}, columba_members(chat->client, &read, NULL),
        on_members);
}

static void on_created(struct columba_future *future, void *user)
{
    struct request *request = user;
    struct chat *chat = request->chat;
    struct talk *talk = NULL;
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        screen_notice(chat->screen, true, "%s", columba_future_error(future)->text);
    } else if ((talk = screen_talk(chat->screen, columba_future_conversation_name(future))) !=
               NULL) {
        talk->at_ms = talk->at_ms > 0 ? talk->at_ms : chat_now_ms();
        screen_changed(chat->screen, talk);
    }
    screen_created(chat->screen, talk);
    request_end(request);
}

/* Takes `name`. NULL: there is none, and a notice says why. */
static char *direct_name(struct chat *chat, char *name, const char *other)
{
    char direct[COLUMBA_NAME_MAX_BYTES + 1];
    if (!name || name[0]) {
        return name;
    }
    free(name);
    if (!columba_direct_name(chat->user, other, direct)) {
        screen_notice(chat->screen, true, "not the name of another user: %s", other);
        return NULL;
    }
    return strdup(direct);
}

void chat_create(struct chat *chat, char *name, char *others)
{
    const char *members[MEMBERS_MAX] = {chat->user, ""};
    size_t count = 1;
    char *rest = NULL;
    for (char *other = strtok_r(others, ",", &rest); other; other = strtok_r(NULL, ",", &rest)) {
        other += strspn(other, " ");
        for (size_t end = strlen(other); end > 0 && other[end - 1] == ' '; end--) {
            other[end - 1] = '\0';
        }
        if (other[0] && count == MEMBERS_MAX) {
            screen_notice(chat->screen, true, "too many names: at most %u", MEMBERS_MAX - 1);
            screen_created(chat->screen, NULL);
            free(name);
            return;
        }
        if (other[0]) {
            members[count++] = other;
        }
    }
    bool is_direct = name && !name[0];
    name = direct_name(chat, name, members[1]);
    if (!name) {
        screen_created(chat->screen, NULL);
        return;
    }
    const struct columba_conversation_new new = {.name = name,
                                                 .members = count > 0 ? members : NULL,
                                                 .member_count = count,
                                                 .kind = is_direct ? COLUMBA_KIND_DIRECT
                                                                   : COLUMBA_KIND_GROUP,
                                                 .by = chat->user};
    ask(chat, (struct request){.name = name}, columba_conversation_create(chat->client, &new, NULL),
        on_created);
}

static void put_names(FILE *out, const struct columba_receipt_list *list,
                      enum columba_receipt_status status, const char *title)
{
    const char *before = title;
    for (size_t i = 0; i < list->count; i++) {
        if (list->receipts[i].status == status) {
            fprintf(out, "%s%s", before, list->receipts[i].name);
            before = ", ";
        }
    }
}

static void on_receipts(struct columba_future *future, void *user)
{
    struct request *request = user;
    struct screen *screen = request->chat->screen;
    const struct columba_receipt_list *list = columba_future_receipts(future);
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = list ? open_memstream(&text, &bytes) : NULL;
    if (out) {
        put_names(out, list, COLUMBA_RECEIPT_READ, "read: ");
        put_names(out, list, COLUMBA_RECEIPT_DELIVERED,
                  ftell(out) > 0 ? " · delivered: " : "delivered: ");
        put_names(out, list, COLUMBA_RECEIPT_SENT, ftell(out) > 0 ? " · not yet: " : "not yet: ");
    }
    if (out && fclose(out) == 0) {
        screen_notice(screen, false, "%s", text[0] ? text : "no other members");
    } else {
        screen_notice(screen, true, "%s", columba_future_error(future)->text);
    }
    free(text);
    request_end(request);
}

void chat_tell_receipts(struct chat *chat, struct talk *talk, const struct columba_id *message)
{
    ask(chat, (struct request){.talk = talk},
        columba_receipts(chat->client, talk->name, message, NULL), on_receipts);
}

static void on_typing(struct columba_future *future, void *user)
{
    (void)future;
    request_end(user);
}

void chat_tell_typing(struct chat *chat, struct talk *talk)
{
    if (chat_now_ms() >= chat->typing_told_ms + TYPING_TELL_MS) {
        chat->typing_told_ms = chat_now_ms();
        ask(chat, (struct request){.talk = talk},
            columba_typing(chat->client, chat->user, talk->name, NULL), on_typing);
    }
}

void chat_forget_requests(struct chat *chat)
{
    while (chat->requests) {
        request_end(chat->requests);
    }
}
