/*
 * A device that has begun anew is in none of its user's groups, and can put nobody out; one that
 * unlinks another may not be in all, and comes to them one after the other. Those who are in take
 * the roster that they know for fresh, for a while. But each of them reads the register of its
 * epoch before it sends: so an alert is written there, in all conversations of the user. Whoever
 * finds it looks at that user's roster, and replaces it by a commit (group.c).
 *
 * An alert is advice, and not signed: it is believed no further than to look.
 */
#include "client/runtime/library.h"
#include "client/secure/device.h"

/* The user's conversations, a page of the inbox each. */
struct alert_page {
    struct alert_page *next;
    size_t count;
    struct id conversations[];
};

static void conversation_next(struct device *device);
static void offer_told(struct device *device, const struct answer *answer);

/* `before`: what the register has, as far as we know. */
static void alert_offer(struct device *device, const struct columba_cas_value *before)
{
    const struct id user = id_of_name(ID_USER, slice_of_text(device->user));
    const char *name = group_register(device, device->alert.epoch);
    uint8_t *alert = name == NULL ? NULL : task_allocate(device, ALERT_MAX_BYTES);
    if (alert != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_REGISTER_CHANGE,
                                 .of.cas = {.name = name,
                                            .revision = before->revision,
                                            .value = alert,
                                            .value_bytes = alert_make(before, &user, alert)}},
                   offer_told);
    }
}

/* A group that is clogged goes without: anybody can make one with the user, and must not keep the
 * alert from all others by that. */
static void offer_told(struct device *device, const struct answer *answer)
{
    if (answer->value->was_changed || ++device->races > RACES_MAX) {
        conversation_next(device);
    } else if (change_is_vacant(answer->value)) {
        alert_offer(device, answer->value);
    } else {
        device->alert.epoch++;
        alert_offer(device, &(struct columba_cas_value){.revision = 0});
    }
}

/* A commit's row is there before it, so no later epoch than the newest row's has ended. Who founds
 * a group reads all rosters, and needs no alert. */
static void newest_told(struct device *device, const struct answer *answer)
{
    const struct columba_row *row = first_row(answer);
    if (row == NULL || row->row_bytes != CHANGE_KEY_BYTES) {
        conversation_next(device);
        return;
    }
    uint64_t epoch = change_epoch(slice_of(row->row, row->row_bytes));
    device->alert.epoch = epoch > 0 ? epoch : 1;
    alert_offer(device, &(struct columba_cas_value){.revision = 0});
}

static void conversation_next(struct device *device)
{
    static const char *const columns[] = {"by"};
    struct alert_page *page = device->alert.pages;
    while (page != NULL && page->count == 0) {
        page = page->next;
    }
    device->alert.pages = page;
    if (page == NULL) {
        task_finish(device);
        return;
    }
    device->conversation = page->conversations[--page->count];
    device->races = 0;
    device_ask(device,
               &(struct ask){.type = ASK_SCAN,
                             .renews_time = true,
                             .of.range = {.table = "mls changes",
                                          .partition = device->conversation.bytes,
                                          .partition_bytes = ID_BYTES,
                                          .backwards = true,
                                          .limit = 1,
                                          .columns = columns,
                                          .column_count = 1}},
               newest_told);
}

static void inbox_ask(struct device *device, const struct columba_inbox_cursor *cursor);

/* All pages before the first alert: what gets a message meanwhile moves to the first one. */
static void inbox_told(struct device *device, const struct answer *answer)
{
    const struct columba_inbox_page *inbox = answer->inbox;
    struct alert_page *page =
        task_allocate(device, sizeof(*page) + inbox->count * sizeof(page->conversations[0]));
    if (page == NULL) {
        return;
    }
    for (size_t i = 0; i < inbox->count; i++) {
        if (!inbox->entries[i].has_left) {
            page->conversations[page->count++] = id_in(&inbox->entries[i].conversation);
        }
    }
    page->next = device->alert.pages;
    device->alert.pages = page;
    device->alert.cursor = inbox->next;
    if (inbox->more) {
        inbox_ask(device, &device->alert.cursor);
    } else {
        conversation_next(device);
    }
}

static void inbox_ask(struct device *device, const struct columba_inbox_cursor *cursor)
{
    device_ask(
        device,
        &(struct ask){
            .type = ASK_INBOX,
            .of.inbox = {.user = device->user, .cursor = cursor, .limit = COLUMBA_INBOX_MAX_ROWS}},
        inbox_told);
}

void alerts_write(struct device *device)
{
    device->alert.pages = NULL;
    device_task(device)->shut_out = conversation_next;
    inbox_ask(device, NULL);
}
