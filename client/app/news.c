/*
 * A device's one stream of news. Nothing is queued here: each call looks at the store, in the order
 * of `sources`, so a slow application costs no memory and a message survives a crash.
 */
#include <stdio.h>

#include "base/assert.h"
#include "client/app/app.h"
#include "client/secure/device_lists/roster.h"
#include "client/secure/job.h"
#include "client/store/resend/resender.h"
#include "client/store/resend/sharing.h"

#define PATIENCE_MS 5000U

static void message_acknowledge(struct columba_app *app)
{
    struct news_desk *desk = &app->desk;
    if (desk->unacknowledged != 0 &&
        columba_store_acknowledge(app->parts.store, desk->unacknowledged) == COLUMBA_ERROR_OK) {
        desk->unacknowledged = 0;
    }
}

/* Each source returns whether it has filled the news. */

static bool token_look(struct columba_app *app, struct columba_news *news)
{
    news->kind = COLUMBA_NEWS_NEEDS_TOKEN;
    const bool is_due = app->desk.needs_token;
    app->desk.needs_token = false;
    return is_due;
}

/* Before the messages, because it may warn of their sender's new device. */
static bool notice_look(struct columba_app *app, struct columba_news *news)
{
    const struct columba_secure_notice *notice = columba_secure_next_notice(app->parts.keys);
    if (notice != nullptr) {
        news->kind = COLUMBA_NEWS_NOTICE;
        news->from = notice->user;
        news->text = notice->text;
    }
    return notice != nullptr;
}

static bool members_look(struct columba_app *app, struct columba_news *news)
{
    const struct columba_session_event *event = columba_store_next_membership(app->parts.store);
    if (event != nullptr) {
        news->kind = COLUMBA_NEWS_MEMBERS;
        news->conversation = event->name;
        news->from = event->by;
        news->membership = event->membership;
    }
    return event != nullptr;
}

/* None comes while the last one could not be acknowledged, as it would be that one again. */
static bool message_look(struct columba_app *app, struct columba_news *news)
{
    struct news_desk *desk = &app->desk;
    if (desk->incoming == nullptr) {
        desk->incoming = columba_store_incoming(app->parts.store, 1);
    }
    if (desk->incoming == nullptr || desk->unacknowledged != 0) {
        return false;
    }
    columba_list_update(desk->incoming, nullptr);
    const struct columba_stored_message *oldest = columba_list_message(desk->incoming, 0);
    if (oldest == nullptr || columba_store_error(app->parts.store)[0] != '\0') {
        return false;
    }
    desk->unacknowledged = oldest->number;
    *news =
        (struct columba_news){.kind = COLUMBA_NEWS_MESSAGE,
                              .conversation = columba_list_conversation(desk->incoming, 0)->name,
                              .from = oldest->message.from,
                              .text = oldest->message.body,
                              .number = oldest->number,
                              .message = &oldest->message};
    return true;
}

/* A message that is retried keeps its number, so the search begins again when the count falls. */
static bool failure_look(struct columba_app *app, struct columba_news *news)
{
    struct news_desk *desk = &app->desk;
    struct database *database = &app->parts.store->database;
    struct columba_store_status status;
    columba_store_status_get(app->parts.store, &status);
    if (status.failed == desk->failed_count) {
        return false;
    }
    if (status.failed < desk->failed_count) {
        desk->failed_count = 0;
        desk->failed_number = 0;
    }
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT m.number, ifnull(c.name, ''), failure_text FROM message AS m"
                     " LEFT JOIN conversation AS c ON c.id = m.conversation"
                     " WHERE m.state = ?1 AND m.number > ?2 ORDER BY m.number LIMIT 1",
                     VALUES(of_number(COLUMBA_MESSAGE_FAILED), of_number(desk->failed_number)));
    const bool is_found = database_row(database, row);
    if (is_found) {
        desk->failed_number = column_number(row, 0);
        (void)snprintf(desk->conversation, sizeof(desk->conversation), "%s",
                       (const char *)sqlite3_column_text(row, 1));
        (void)snprintf(desk->text, sizeof(desk->text), "%s",
                       (const char *)sqlite3_column_text(row, 2));
        news->kind = COLUMBA_NEWS_SEND_FAILED;
        news->conversation = desk->conversation;
        news->text = desk->text;
        news->number = desk->failed_number;
    }
    database_enough(row);
    if (database_end(database) == COLUMBA_OK && !is_found) {
        desk->failed_count = status.failed;
    }
    return is_found;
}

static bool change_look(struct columba_app *app, struct columba_news *news)
{
    news->kind = COLUMBA_NEWS_CHANGED;
    const bool has_changed = app->desk.changes != app->parts.store->changes;
    app->desk.changes = app->parts.store->changes;
    return has_changed;
}

static enum columba_news_kind mode_of(const struct columba_store_status *status)
{
    switch (status->state) {
    case COLUMBA_STORE_LIVE:
        return status->queued == status->waiting ? COLUMBA_NEWS_SYNCED : 0;
    case COLUMBA_STORE_OFFLINE: /* without an error it has yet to try */
        return status->error.code != COLUMBA_ERROR_OK ? COLUMBA_NEWS_OFFLINE : 0;
    case COLUMBA_STORE_NEEDS_LINK:
        return COLUMBA_NEWS_NEEDS_LINK;
    case COLUMBA_STORE_STOPPED:
        return COLUMBA_NEWS_STOPPED;
    case COLUMBA_STORE_CATCHING_UP:
        break;
    }
    return 0;
}

static void patience_end(struct alarm *alarm)
{
    container_of(alarm, struct news_desk, patience)->has_started = true;
}

/* A program may end at the first SYNCED, so that also waits for archived and shared history, and
 * for the requests and answers of texts that a device lacks. Other devices can hold those up. */
static bool start_is_over(struct columba_app *app)
{
    struct news_desk *desk = &app->desk;
    if (desk->has_started) {
        return true;
    }
    struct columba_store *store = app->parts.store;
    if (!archive_settle(store->archive)) {
        return false;
    }
    if (store_is_caught_up(store)) {
        resender_resume(store); /* no page of the session says that the device was linked */
        if (recipient_is_busy(store)) {
            return false;
        }
    }
    desk->has_started = !resender_is_busy(app->parts.store);
    if (!desk->has_started && list_is_empty(&desk->patience.link)) {
        alarm_set(app->parts.client, &desk->patience, PATIENCE_MS);
    }
    return desk->has_started;
}

/* Last, so that a program which ends on SYNCED or STOPPED has had all other news. */
static bool mode_look(struct columba_app *app, struct columba_news *news)
{
    struct news_desk *desk = &app->desk;
    struct columba_store_status status;
    columba_store_status_get(app->parts.store, &status);
    const enum columba_news_kind before = desk->mode;
    desk->mode = mode_of(&status);
    if (desk->mode == COLUMBA_NEWS_SYNCED && !start_is_over(app)) {
        desk->mode = 0;
    }
    if (desk->mode == COLUMBA_NEWS_NEEDS_LINK && app->is_leaving) {
        desk->mode = 0;
    }
    if (desk->mode == 0 || desk->mode == before) {
        return false;
    }
    news->kind = desk->mode;
    if (desk->mode == COLUMBA_NEWS_NEEDS_LINK) {
        char digits[ROSTER_DIGITS_BYTES];
        roster_device_digits(slice_of_text(app->parts.user), slice_of_text(app->parts.device),
                             mls_identity_signature_key(app->parts.keys->device->identity), digits);
        (void)snprintf(desk->text, sizeof(desk->text), "%s %s", app->parts.device, digits);
        news->text = desk->text;
    } else if (desk->mode != COLUMBA_NEWS_SYNCED) {
        (void)snprintf(desk->text, sizeof(desk->text), "%s", status.error.text);
        news->text = desk->text;
    }
    return true;
}

static const struct columba_news *news_find(struct columba_app *app)
{
    static bool (*const sources[])(struct columba_app * app, struct columba_news * news) = {
        token_look, notice_look, members_look, message_look, failure_look, change_look, mode_look};
    if (held_files_are_released(app->parts.client)) {
        return nullptr;
    }
    message_acknowledge(app);
    for (size_t i = 0; i < sizeof(sources) / sizeof(sources[0]); i++) {
        struct columba_news *news = &app->desk.news;
        *news = (struct columba_news){.conversation = "", .from = "", .text = ""};
        if (sources[i](app, news)) {
            COLUMBA_ASSERT(news->kind != 0 && news->conversation != nullptr);
            COLUMBA_ASSERT(news->from != nullptr && news->text != nullptr);
            return news;
        }
    }
    return nullptr;
}

const struct columba_news *columba_app_next(struct columba_app *app, int timeout_ms)
{
    if (app == nullptr || !library_is_own(app->parts.client)) {
        return nullptr;
    }
    struct columba_client *client = app->parts.client;
    if (app->desk.mode == COLUMBA_NEWS_STOPPED) {
        columba_dispatch(client, 0); /* calls may still be in flight */
        return nullptr;
    }
    const uint64_t end_ms = library_now(client) + (uint64_t)(timeout_ms < 0 ? 0 : timeout_ms);
    /* The first dispatch never waits, and lets sends leave even if news is ready. */
    for (int wait_ms = 0; columba_dispatch(client, wait_ms) >= 0;) {
        const struct columba_news *news = news_find(app);
        const uint64_t now_ms = library_now(client);
        if (news != nullptr || (timeout_ms >= 0 && now_ms >= end_ms)) {
            return news;
        }
        wait_ms = timeout_ms < 0 ? -1 : (int)(end_ms - now_ms);
    }
    return nullptr;
}

void news_begin(struct columba_app *app)
{
    alarm_init(&app->desk.patience, patience_end);
}

void news_end(struct columba_app *app)
{
    alarm_clear(&app->desk.patience);
    message_acknowledge(app);
    columba_list_destroy(app->desk.incoming);
}
