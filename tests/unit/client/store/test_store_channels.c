/* The device's store of a user who is in more channels than a session tells of. */
#include "client/store/internal.h"

#include "store_world.h"

/* The garden is one of those too many: it has three messages, and two more come untold. */
static struct columba_list *garden_goes_on_untold(void)
{
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(3, false);
    garden_is_known(0);
    node->inbox[0].has_unread = false;
    node->has_unfollowed = true;
    store = opened(client);
    struct columba_list *all = columba_store_conversations(store, 0);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    until(all, 1);
    columba_list_destroy(all);
    until(garden, 3);
    while (columba_list_has_more(garden)) {
        columba_dispatch(client, 1000);
        columba_list_update(garden, NULL);
    }
    pthread_mutex_lock(&node->lock);
    bob_writes(2, false);
    pthread_mutex_unlock(&node->lock);
    return garden;
}

static void a_mention_is_no_neighbour_of_what_was_read_before(void **state)
{
    (void)state;
    struct columba_list *garden = garden_goes_on_untold();
    bob_writes(1, true);
    device_asks_again();
    until(garden, 6);
    columba_list_destroy(garden);
    store_end();
}

static void a_channel_that_nobody_tells_of_is_read_anew_after_a_while(void **state)
{
    (void)state;
    struct columba_list *garden = garden_goes_on_untold();
    store->follower.doubt_due_ms = 1;
    pthread_mutex_lock(&node->lock);
    node->told[node->told_count++] = (struct id){{0, 1}}; /* any page */
    pthread_mutex_unlock(&node->lock);
    device_asks_again();
    until(garden, 5);
    columba_list_destroy(garden);
    store_end();
}

/* A node with a script lets no device wait: a new session becomes complete. */
static bool as_ever(struct fake_node *its, const struct message *request, struct message *answer)
{
    (void)its;
    (void)request;
    (void)answer;
    return false;
}

static void which_are_too_many_is_found_out_when_they_become_so(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(1, false);
    garden_is_known(0);
    store = opened(client);
    struct columba_list *all = columba_store_conversations(store, 0);
    until(all, 1);
    pthread_mutex_lock(&node->lock);
    node->inbox[0].has_unread = false;
    node->has_unfollowed = true;
    node->script = as_ever;
    pthread_mutex_unlock(&node->lock);
    device_asks_again();
    uint64_t patience_ms = fake_unix_ms() + 30000;
    while (columba_list_conversation(all, 0)->has_unread) {
        assert_true(fake_unix_ms() < patience_ms);
        columba_dispatch(client, 1000);
        columba_list_update(all, NULL);
    }
    columba_list_destroy(all);
    store_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mention_is_no_neighbour_of_what_was_read_before),
        cmocka_unit_test(a_channel_that_nobody_tells_of_is_read_anew_after_a_while),
        cmocka_unit_test(which_are_too_many_is_found_out_when_they_become_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
