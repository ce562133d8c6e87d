/* What language bindings need of a store: release in any order, and a queue of incoming messages.
 */
#include "store_world.h"

#include <fcntl.h>

#include "columba_secure.h"

enum object { CLIENT, KEYS, STORE, LIST, SESSION, OBJECT_COUNT };
#define ORDER_COUNT 120u /* 5! */

static void release_all(unsigned order, const char *keys_path)
{
    struct columba_client *offline = client_to(1, NULL);
    const struct columba_secure_new keys = {
        .path = keys_path, .user = "alice", .device = "phone", .flags = COLUMBA_SECURE_PLAIN_FILE};
    struct columba_store_new file = alices();
    file.secure = columba_secure_open(offline, &keys, NULL);
    assert_non_null(file.secure); /* so the previous order has released the locks */
    store = columba_store_open(offline, &file, NULL);
    struct columba_list *list = columba_store_messages(store, "garden", 0);
    assert_non_null(list);
    struct columba_session *session = columba_session_open(
        offline, &(struct columba_session_new){.user = "bob", .device = "phone"}, NULL);
    struct columba_future *page = columba_session_next(session, NULL);
    const int fd = columba_fd(offline);

    enum object left[] = {CLIENT, KEYS, STORE, LIST, SESSION};
    for (unsigned count = OBJECT_COUNT; count > 0; order /= count--) {
        const enum object object = left[order % count];
        left[order % count] = left[count - 1];
        if (object == CLIENT) {
            columba_client_destroy(offline);
        } else if (object == KEYS) {
            columba_secure_close(file.secure);
        } else if (object == STORE) {
            columba_store_close(store);
        } else if (object == LIST) {
            assert_string_equal(shown(list), "");
            columba_list_destroy(list);
        } else {
            columba_session_destroy(session);
        }
    }
    assert_int_equal(columba_future_code(page), COLUMBA_ERROR_CANCELLED);
    columba_future_destroy(page);
    assert_int_equal(fcntl(fd, F_GETFD), -1);
}

static void objects_can_be_released_in_every_order(void **state)
{
    (void)state;
    char keys_path[128];
    file_begin();
    snprintf(keys_path, sizeof(keys_path), "%s.keys", path);
    for (unsigned order = 0; order < ORDER_COUNT; order++) {
        release_all(order, keys_path);
    }
    directory_destroy(strdup(folder));
}

static void incoming_messages_stay_until_acknowledged_and_history_is_not_incoming(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(3, false);
    garden_is_known(0);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    struct columba_list *incoming = columba_store_incoming(store, 0);
    until(garden, 3);
    assert_string_equal(shown(incoming), "");

    bob_writes(2, true);
    device_asks_again();
    until(incoming, 2);
    assert_string_equal(columba_list_conversation(incoming, 0)->name, "garden");
    assert_int_equal(columba_store_acknowledge(store, columba_list_message(incoming, 0)->number),
                     COLUMBA_ERROR_OK);
    assert_string_equal(shown(incoming), "b1< ");
    columba_list_destroy(garden);
    columba_list_destroy(incoming);
    columba_store_close(store);

    store = opened(client);
    incoming = columba_store_incoming(store, 0);
    assert_string_equal(shown(incoming), "b1< ");
    columba_list_destroy(incoming);
    store_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(objects_can_be_released_in_every_order),
        cmocka_unit_test(incoming_messages_stay_until_acknowledged_and_history_is_not_incoming),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
