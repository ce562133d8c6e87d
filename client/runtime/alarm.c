#include "client/runtime/library.h"

void alarm_init(struct alarm *alarm, void (*ring)(struct alarm *alarm))
{
    list_init(&alarm->link);
    alarm->ring = ring;
    alarm->is_watching = false;
    alarm->is_retry = false;
}

void alarm_set(struct columba_client *client, struct alarm *alarm, uint64_t after_ms)
{
    alarm->due_ms = library_now(client) + after_ms;
    list_remove(&alarm->link);
    list_append(&client->alarms, &alarm->link);
    library_wake(client);
}

bool alarm_watch(struct columba_client *client, struct alarm *alarm, const struct poller *inner)
{
    alarm->is_watching = true;
    return poller_nest(&client->poller, inner, &client->alarms);
}

void alarms_hasten(struct columba_client *client)
{
    list_for_each(link, &client->alarms)
    {
        struct alarm *alarm = container_of(link, struct alarm, link);
        alarm->due_ms = alarm->is_watching ? 0 : alarm->due_ms;
    }
}

void alarms_retry(struct columba_client *client)
{
    list_for_each(link, &client->alarms)
    {
        struct alarm *alarm = container_of(link, struct alarm, link);
        alarm->due_ms = alarm->is_retry ? 0 : alarm->due_ms;
    }
}

void alarm_clear(struct alarm *alarm)
{
    list_remove(&alarm->link);
}

uint64_t alarms_due_ms(const struct columba_client *client)
{
    uint64_t due_ms = UINT64_MAX;
    list_for_each(link, &client->alarms)
    {
        const struct alarm *alarm = container_of(link, struct alarm, link);
        due_ms = alarm->due_ms < due_ms ? alarm->due_ms : due_ms;
    }
    return due_ms;
}

/* One that rings may set and clear others: those that are due are taken aside first. */
void alarms_ring(struct columba_client *client, uint64_t now_ms)
{
    struct list due;
    list_init(&due);
    list_for_each_safe(link, &client->alarms)
    {
        if (container_of(link, struct alarm, link)->due_ms <= now_ms) {
            list_remove(link);
            list_append(&due, link);
        }
    }
    while (!list_is_empty(&due)) {
        struct alarm *alarm = container_of(due.next, struct alarm, link);
        list_remove(&alarm->link);
        alarm->ring(alarm);
    }
}
