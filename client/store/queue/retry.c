#include <sodium.h>
#include <stdio.h>

#include "client/store/internal.h"

#define DELAY_MIN_MS 200u
#define DELAY_MAX_MS 30000u

static void retry_ring(struct alarm *alarm)
{
    struct retry *retry = container_of(alarm, struct retry, alarm);
    retry->again(retry);
}

void retry_init(struct retry *retry, struct columba_store *store,
                void (*again)(struct retry *retry))
{
    *retry = (struct retry){.store = store, .again = again};
    alarm_init(&retry->alarm, retry_ring);
    retry->alarm.is_retry = true;
    list_append(&store->retries, &retry->link);
}

void retry_later(struct retry *retry)
{
    uint32_t doublings = retry->failures < 8 ? retry->failures : 8;
    uint32_t delay_ms = DELAY_MIN_MS << doublings;
    delay_ms = delay_ms < DELAY_MAX_MS ? delay_ms : DELAY_MAX_MS;
    retry->failures++;
    alarm_set(retry->store->client, &retry->alarm,
              delay_ms / 2 + randombytes_uniform(delay_ms / 2 + 1));
}

void retry_reached(struct retry *retry)
{
    struct columba_store *store = retry->store;
    retry->failures = 0;
    list_for_each(link, &store->retries)
    {
        struct retry *other = container_of(link, struct retry, link);
        if (!list_is_empty(&other->alarm.link)) {
            other->failures = 0;
            alarm_set(store->client, &other->alarm, 0);
        }
    }
}

void store_changed(struct columba_store *store)
{
    store->changes++;
    trim_look(store);
    if (store->callback != NULL) {
        alarm_set(store->client, &store->bell, 0);
    }
}

void store_trouble(struct columba_store *store, const struct columba_error_info *error)
{
    bool is_news = store->trouble.code != error->code;
    store->trouble = *error;
    if (is_news) {
        store_changed(store);
    }
}

void store_file_trouble(struct columba_store *store)
{
    struct columba_error_info error;
    error_fill(&error, store->database.error, "%s", store->database.text);
    store_trouble(store, &error);
}

void store_file_well(struct columba_store *store)
{
    switch (store->trouble.code) {
    case COLUMBA_ERROR_DISK_FULL:
    case COLUMBA_ERROR_IO:
    case COLUMBA_ERROR_IN_USE:
    case COLUMBA_ERROR_NO_MEMORY:
        store_trouble(store, &(struct columba_error_info){.code = COLUMBA_ERROR_OK});
        break;
    default:
        break;
    }
}
