/*
 * secure devices USER [OTHER]: {"user", "devices": [{"device", "since_ms"}], "digits", "linked",
 *     "verified", "problem": null if there is none}
 * secure verify USER OTHER [DIGITS …]: the same
 * secure compare USER CONVERSATION: {"conversation", "epoch", "devices", "digits"}
 * secure refused USER: {"rosters", "packages", "commits", "replays", "splits", "forgeries",
 *     "welcomes", "withheld", "last_ms": null if there was none}
 * secure link USER DEVICE DIGITS …, secure unlink USER DEVICE, secure reset|unlink-all USER: as
 * devices USER
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/printable.h"
#include "tools/columba/encryption/qr_code.h"
#include "tools/columba/encryption/secure_device.h"

/* Those of a device or of two, with room for what people write between them. */
#define DIGITS_MAX_BYTES 400u

static void person_json(struct tool *tool, const struct columba_secure_user *person)
{
    json_t *devices = json_array();
    for (size_t i = 0; i < person->device_count; i++) {
        json_array_append_new(devices,
                              json_pack("{s:s, s:o}", "device", person->devices[i].name, "since_ms",
                                        command_time_json(person->devices[i].since_ms)));
    }
    tool_print_json(tool,
                    json_pack("{s:s, s:o, s:s, s:b, s:b, s:o}", "user", person->user, "devices",
                              devices, "digits", person->digits, "linked", person->is_linked,
                              "verified", person->is_verified, "problem",
                              person->problem[0] ? json_string(person->problem) : json_null()));
}

static void nobody_print(const char *user)
{
    printable_put(stdout, user);
    printf(" has no device that can read encrypted messages yet\n");
}

static void devices_print(const struct columba_secure_user *person)
{
    char time[COMMAND_TIME_BYTES];
    if (person->device_count == 0) {
        nobody_print(person->user);
    }
    for (size_t i = 0; i < person->device_count; i++) {
        command_time_text(person->devices[i].since_ms, time);
        printable_put(stdout, person->devices[i].name);
        printf("  since %s\n", time);
    }
}

/* NULL: said. The caller's to destroy, as `out_future`. */
static const struct columba_secure_user *person_ask(struct tool *tool,
                                                    struct columba_secure *secure, const char *user,
                                                    struct columba_future **out_future)
{
    *out_future = columba_secure_person(secure, user, NULL);
    if (!tool_wait(tool, *out_future, "reading the devices of %s", user)) {
        return NULL;
    }
    const struct columba_secure_user *person = columba_future_secure_person(*out_future);
    if (person->problem[0]) {
        tool_say(tool, "rejected the device list that the nodes returned for %s: %s", user,
                 person->problem);
    }
    return person;
}

static bool devices_show(struct tool *tool, struct columba_secure *secure, const char *user)
{
    struct columba_future *future;
    const struct columba_secure_user *person = person_ask(tool, secure, user, &future);
    if (person && tool->is_json) {
        person_json(tool, person);
    } else if (person) {
        devices_print(person);
    }
    columba_future_destroy(future);
    return person != NULL;
}

bool secure_devices_run(struct tool *tool, struct columba_secure *secure)
{
    return devices_show(tool, secure, tool->arguments[tool->argument_count - 1]);
}

/* People type them in groups. */
static bool digits_join(struct tool *tool, size_t first, char *out)
{
    size_t size = 0;
    for (size_t i = first; i < tool->argument_count; i++) {
        size_t more = strlen(tool->arguments[i]);
        if (more > DIGITS_MAX_BYTES - 1 - size) {
            tool_say(tool, "too many digits");
            return false;
        }
        memcpy(out + size, tool->arguments[i], more);
        size += more;
    }
    out[size] = '\0';
    return true;
}

static bool changed_wait(struct tool *tool, struct columba_secure *secure,
                         struct columba_future *changed, const char *doing, const char *whom)
{
    bool is_done = tool_wait(tool, changed, "%s %s", doing, whom);
    columba_future_destroy(changed);
    return is_done && devices_show(tool, secure, tool->arguments[1]);
}

bool secure_link_run(struct tool *tool, struct columba_secure *secure)
{
    const char *device = tool->arguments[2];
    char digits[DIGITS_MAX_BYTES];
    return digits_join(tool, 3, digits) &&
           changed_wait(tool, secure, columba_secure_link(secure, device, digits, NULL), "linking",
                        device);
}

bool secure_unlink_run(struct tool *tool, struct columba_secure *secure)
{
    const char *device = tool->arguments[2];
    return changed_wait(tool, secure, columba_secure_unlink(secure, device, NULL), "unlinking",
                        device);
}

bool secure_unlink_all_run(struct tool *tool, struct columba_secure *secure)
{
    return changed_wait(tool, secure, columba_secure_unlink_all(secure, NULL),
                        "unlinking the devices of", tool->arguments[1]);
}

bool secure_reset_run(struct tool *tool, struct columba_secure *secure)
{
    bool is_done = changed_wait(tool, secure, columba_secure_reset(secure, NULL),
                                "resetting the devices of", tool->arguments[1]);
    if (is_done) {
        tool_say(
            tool,
            "the next sender in each conversation removes the other devices first. A thief with a "
            "valid identity can delay that by 60 s per 16 members, so have the identity revoked");
        tool_say(tool,
                 "in a cluster without keys, senders do that only after comparing digits with you");
    }
    return is_done;
}

/* ---- comparing ---- */

/* Two lines of six groups, as they are read out. */
static void number_print(const struct columba_secure_user *person, const char *user)
{
    size_t half = strlen(person->digits) / 2;
    if (!person->digits[0]) {
        nobody_print(person->user);
        return;
    }
    printf("    %.*s\n   %s\n", (int)half, person->digits, person->digits + half);
    qr_code_print(stdout, person->digits);
    printable_put(stdout, person->user);
    if (person->is_verified) {
        printf(": verified, and no device has changed since\n");
    } else {
        printf(" sees the same digits (secure verify %s %s) unless someone is intercepting. If "
               "they match, run:\n    columba secure verify %s %s DIGITS\n",
               person->user, user, user, person->user);
    }
}

static bool verified(struct tool *tool, struct columba_secure *secure, const char *other)
{
    char digits[DIGITS_MAX_BYTES];
    if (tool->argument_count == 3) {
        return true;
    }
    if (!digits_join(tool, 3, digits)) {
        return false;
    }
    struct columba_future *future = columba_secure_verify(secure, other, digits, NULL);
    bool is_done = tool_wait(tool, future, "verifying %s", other);
    columba_future_destroy(future);
    return is_done;
}

bool secure_verify_run(struct tool *tool, struct columba_secure *secure)
{
    const char *other = tool->arguments[2];
    if (strcmp(other, tool->arguments[1]) == 0) {
        tool_say(tool, "%s cannot verify themselves: name another user", other);
        return false;
    }
    if (!verified(tool, secure, other)) {
        return false;
    }
    struct columba_future *future;
    const struct columba_secure_user *person = person_ask(tool, secure, other, &future);
    if (person && tool->is_json) {
        person_json(tool, person);
    } else if (person) {
        number_print(person, tool->arguments[1]);
    }
    columba_future_destroy(future);
    return person != NULL;
}

bool secure_compare_run(struct tool *tool, struct columba_secure *secure)
{
    const char *conversation = tool->arguments[2];
    struct columba_future *future = columba_secure_compare(secure, conversation, NULL);
    bool is_done = tool_wait(tool, future, "reading the group of %s", conversation);
    const struct columba_secure_group *group = columba_future_secure_group(future);
    if (is_done && tool->is_json) {
        json_t *waiting = json_array();
        for (size_t i = 0; i < group->waiting_count; i++) {
            json_array_append_new(waiting, tool_json_text(group->waiting[i]));
        }
        tool_print_json(tool, json_pack("{s:s, s:I, s:I, s:s, s:o}", "conversation", conversation,
                                        "epoch", (json_int_t)group->epoch, "devices",
                                        (json_int_t)group->device_count, "digits", group->digits,
                                        "waiting", waiting));
    } else if (is_done) {
        printf("    %s\n%zu devices, epoch %" PRIu64
               ". Every member sees the same, unless the nodes have split the group\n",
               group->digits, group->device_count, group->epoch);
        for (size_t i = 0; i < group->waiting_count; i++) {
            printable_put(stdout, group->waiting[i]);
            printf(" cannot read yet: no device in the group\n");
        }
    }
    columba_future_destroy(future);
    return is_done;
}

/* ---- what was refused ---- */

static void refusals_print(struct tool *tool, const struct columba_secure_refusals *refused)
{
    const struct {
        const char *name;
        uint64_t count;
        const char *text;
    } kinds[] = {
        {"rosters", refused->rosters, "forged or outdated device lists"},
        {"packages", refused->packages,
         "key packages that are invalid or belong to another device"},
        {"commits", refused->commits, "invalid group changes"},
        {"replays", refused->replays, "messages that reuse a key"},
        {"splits", refused->splits, "messages that were altered or come from a split group"},
        {"forgeries", refused->forgeries, "messages and changes with a forged sender"},
        {"welcomes", refused->welcomes, "invitations that are invalid or lead to another group"},
        {"withheld", refused->withheld, "messages that are missing although later ones arrived"},
    };
    const size_t count = sizeof(kinds) / sizeof(kinds[0]);
    if (tool->is_json) {
        json_t *object = json_object();
        for (size_t i = 0; i < count; i++) {
            json_object_set_new(object, kinds[i].name, json_integer((json_int_t)kinds[i].count));
        }
        json_object_set_new(object, "last_ms",
                            refused->last_ms ? command_time_json(refused->last_ms) : json_null());
        tool_print_json(tool, object);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        printf("%6" PRIu64 " %-9s  %s\n", kinds[i].count, kinds[i].name, kinds[i].text);
    }
    if (refused->last_ms > 0) {
        char time[COMMAND_TIME_BYTES];
        command_time_text(refused->last_ms, time);
        printf("Most recent: %s\n", time);
    }
}

bool secure_refused_run(struct tool *tool, struct columba_secure *secure)
{
    struct columba_secure_refusals refused;
    enum columba_error_code code = columba_secure_refused(secure, &refused);
    if (code == COLUMBA_ERROR_OK) {
        refusals_print(tool, &refused);
    } else {
        tool_say(tool, "cannot read this device's keys: %s", columba_error_name(code));
    }
    return code == COLUMBA_ERROR_OK;
}
