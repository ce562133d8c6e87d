/*
 * contacts USER: {"user", "strangers": RULE, "contacts": {NAME: RULE, …}}
 * contacts USER RULE OTHER|--strangers: {"user", "other": null for strangers, "rule"}
 */
#include <stdio.h>
#include <string.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"

static const char *const rules[] = {[COLUMBA_CONTACT_UNSET] = "unset",
                                    [COLUMBA_CONTACT_ALLOWED] = "allow",
                                    [COLUMBA_CONTACT_ASKS] = "ask",
                                    [COLUMBA_CONTACT_BLOCKED] = "block"};

static bool rule_parse(const char *word, enum columba_contact_rule *out_rule)
{
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        if (strcmp(word, rules[i]) == 0) {
            *out_rule = (enum columba_contact_rule)i;
            return true;
        }
    }
    return false;
}

static void page_add(json_t *list, const struct columba_contact_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_contact *contact = &page->contacts[i];
        json_t *rule = json_string(rules[contact->rule]);
        if (contact->name[0] == '\0') {
            json_object_set_new(list, "strangers", rule);
        } else {
            json_object_set_new(json_object_get(list, "contacts"), contact->name, rule);
        }
    }
}

/* False: said. */
static bool pages_read(struct tool *tool, const char *user, json_t *list)
{
    struct columba_contacts_read read = {.user = user};
    bool is_read = true;
    for (bool more = true; is_read && more;) {
        struct columba_future *listed = columba_contacts(tool->client, &read, NULL);
        is_read = tool_wait(tool, listed, "reading the contacts of %s", user);
        if (is_read) {
            const struct columba_contact_page *page = columba_future_contacts(listed);
            page_add(list, page);
            more = page->more;
            read.after = page->next;
        }
        columba_future_destroy(listed);
    }
    return is_read;
}

static void list_print(const json_t *list)
{
    const char *name;
    json_t *rule;
    json_object_foreach(json_object_get(list, "contacts"), name, rule)
    {
        printf("%-5s  ", json_string_value(rule));
        printable_put(stdout, name);
        printf("\n");
    }
    printf("strangers: %s\n", json_string_value(json_object_get(list, "strangers")));
}

static enum tool_exit contacts_list(struct tool *tool, const char *user)
{
    json_t *list = json_pack("{s:s, s:s, s:{}}", "user", user, "strangers",
                             rules[COLUMBA_CONTACT_ALLOWED], "contacts");
    bool is_read = pages_read(tool, user, list);
    if (is_read && tool->is_json) {
        tool_print_json(tool, json_incref(list));
    } else if (is_read && list != NULL) {
        list_print(list);
    }
    json_decref(list);
    return is_read ? TOOL_DONE : TOOL_FAILED;
}

/* `other` NULL: strangers. */
static enum tool_exit rule_set(struct tool *tool, const char *user, const char *other,
                               enum columba_contact_rule rule)
{
    struct columba_future *set = other == NULL
                                     ? columba_strangers_set(tool->client, user, rule, NULL)
                                     : columba_contact_set(tool->client, user, other, rule, NULL);
    bool is_done = tool_wait(tool, set, "setting the contact rule of %s for %s", user,
                             other == NULL ? "strangers" : other);
    columba_future_destroy(set);
    if (is_done && tool->is_json) {
        tool_print_json(
            tool, json_pack("{s:s, s:s?, s:s}", "user", user, "other", other, "rule", rules[rule]));
    }
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit contacts_command(struct tool *tool, int argc, const char **argv)
{
    int strangers = 0;
    const struct poptOption table[] = {
        {"strangers", 0, POPT_ARG_NONE, &strangers, 0,
         "set the rule for all users without a rule of their own", NULL},
        POPT_TABLEEND,
    };
    enum columba_contact_rule rule = COLUMBA_CONTACT_UNSET;
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, table, 1, 3, &result)) {
        return result;
    }
    bool lists = tool->argument_count == 1 && !strangers;
    if (!lists &&
        (tool->argument_count != (strangers ? 2 : 3) || !rule_parse(tool->arguments[1], &rule))) {
        return tool_wrong(tool, "expected USER alone, or USER, one of block, ask, allow or unset, "
                                "and another user or --strangers");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    return lists ? contacts_list(tool, tool->arguments[0])
                 : rule_set(tool, tool->arguments[0], strangers ? NULL : tool->arguments[2], rule);
}
