/*
 * The program that wakes devices is given what it did not take again, however it ended, and nothing
 * is lost or cut in between.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/unit/support/directory.h"
#include "tests/unit/support/shell_cluster.h"

#define TRIES_MAX 4000u /* of 5 ms */

static char directory[64];

static int begin(void **state)
{
    (void)state;
    snprintf(directory, sizeof directory, "%s/columba-push-XXXXXX", directory_temporary());
    return mkdtemp(directory) == NULL ? -1 : 0;
}

static int end(void **state)
{
    char command[128];
    (void)state;
    snprintf(command, sizeof command, "rm -r '%s'", directory);
    return system(command);
}

/* What the program was given, all times together. */
static size_t lines_read(char *out_text, size_t size)
{
    char path[128];
    snprintf(path, sizeof path, "%s/given", directory);
    FILE *file = fopen(path, "r");
    size_t length = file == NULL ? 0 : fread(out_text, 1, size - 1, file);
    out_text[length] = '\0';
    if (file != NULL) {
        fclose(file);
    }
    size_t lines = 0;
    for (const char *at = out_text; (at = strchr(at, '\n')) != NULL; at++) {
        lines++;
    }
    return lines;
}

static void device_know(struct shell_client *client, const char *user)
{
    const struct message message = {.type = MESSAGE_DEVICE_SET,
                                    .device_set = {.user = slice_of_text(user),
                                                   .device = slice_of_text("phone"),
                                                   .push_token = slice_of_text("token")}};
    assert_int_equal(shell_client_ask(client, &message).status.error, COLUMBA_OK);
}

/* Overwrites the time of the line's badge with zeros, and returns it. */
static uint64_t badge_time_take(char *line)
{
    static const char key[] = "\"badge_ms\":";
    char *digits = strstr(line, key);
    char *after = NULL;
    assert_non_null(digits);
    digits += strlen(key);
    const uint64_t badge_ms = strtoull(digits, &after, 10);
    memset(digits, '0', (size_t)(after - digits));
    return badge_ms;
}

/* `first_end`: how the program ends the first time, in the shell's words. */
static void assert_is_given_again(const char *first_end)
{
    struct shell_cluster cluster;
    struct shell_client client;
    uint8_t buffer[256];
    char options[512], text[4096];
    snprintf(options, sizeof options,
             "push_command: \"cat >>%s/given; [ -e %s/again ] || { touch %s/again; %s; }\"",
             directory, directory, directory, first_end);
    shell_cluster_start(&cluster, 1, options);
    shell_client_connect(&client, cluster.nodes[0].port);
    shell_conversation_create(&client, "chat", "alice", "bob");
    device_know(&client, "bob");
    struct message send = shell_send_make("chat", "alice", "the secret sentence", buffer);
    assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    for (unsigned tries = 0; lines_read(text, sizeof text) < 2; tries++) {
        assert_true(tries < TRIES_MAX);
        usleep(5000);
    }
    size_t half = strlen(text) / 2;
    const uint64_t first_badge_ms = badge_time_take(text);
    assert_true(badge_time_take(text + half) > first_badge_ms); /* the repeat was rechecked */
    assert_memory_equal(text, text + half, half);
    assert_non_null(strstr(text, "\"user\":\"bob\",\"device\":\"phone\",\"token\":\"token\""));
    assert_null(strstr(text, "secret"));
    assert_int_equal(shell_counter(cluster.nodes[0].port, "pushes_failed"), 1);
    shell_client_close(&client);
    shell_cluster_stop(&cluster);
}

static void to_one_that_failed(void **state)
{
    (void)state;
    assert_is_given_again("exit 3");
}

static void to_one_that_was_ended(void **state)
{
    (void)state;
    assert_is_given_again("kill -9 $$");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(to_one_that_failed, begin, end),
        cmocka_unit_test_setup_teardown(to_one_that_was_ended, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
