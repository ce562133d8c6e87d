/* Methods for users' profiles and contact rules, which the nodes answer. */
#include "client/bridge/internal.h"
#include "client/include/columba_profile.h"
#include "client/store/internal.h"

static void profile_set(struct bridge_call *call, const struct input *input)
{
    const struct columba_profile_change change = {.user = call->bridge->user,
                                                  .display_name = input->name.text,
                                                  .avatar = input->avatar.text,
                                                  .fields = input->fields.attributes,
                                                  .sets_presence = input->hide_presence.is_set,
                                                  .hides_presence = input->hide_presence.flag};
    bridge_await(call, columba_profile_set(call->bridge->client, &change, NULL), NULL);
}

static void profiles_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_profile_list *list = columba_future_profiles(call->future);
    output_open(&call->result, "profiles", '[');
    for (size_t i = 0; i < list->count; i++) {
        const struct columba_profile *profile = &list->profiles[i];
        output_open(&call->result, NULL, '{');
        output_text(&call->result, "user", profile->user);
        output_text(&call->result, "name", profile->display_name);
        render_details(&call->result, profile->avatar, profile->fields);
        output_bool(&call->result, "hidePresence", profile->hides_presence);
        output_close(&call->result, '}');
    }
    output_close(&call->result, ']');
}

static void profiles_get(struct bridge_call *call, const struct input *input)
{
    const struct input_field *users = &input->users;
    bridge_await(call, columba_profiles(call->bridge->client, users->names, users->count, NULL),
                 profiles_render);
}

static const char *const rule_names[] = {[COLUMBA_CONTACT_UNSET] = "unset",
                                         [COLUMBA_CONTACT_ALLOWED] = "allowed",
                                         [COLUMBA_CONTACT_ASKS] = "asks",
                                         [COLUMBA_CONTACT_BLOCKED] = "blocked"};

/* The store hides blocked users' messages, and would learn of the change only minutes later. */
static void rule_stored(struct bridge_call *call, const struct input *input)
{
    (void)input;
    if (!call->bridge->is_suspended) {
        blocked_wake(call->bridge->store);
    }
}

/* `other` NULL: for strangers. */
static void rule_set(struct bridge_call *call, const char *other)
{
    const struct columba_bridge *bridge = call->bridge;
    for (enum columba_contact_rule rule = 0; rule <= COLUMBA_CONTACT_BLOCKED; rule++) {
        if (strcmp(call->input.rule.text, rule_names[rule]) == 0) {
            bridge_await(call,
                         other != NULL
                             ? columba_contact_set(bridge->client, bridge->user, other, rule, NULL)
                             : columba_strangers_set(bridge->client, bridge->user, rule, NULL),
                         rule_stored);
            return;
        }
    }
    bridge_fail(call, ERR_INVALID, "\"rule\" must be unset, allowed, asks or blocked");
}

static void contact_set(struct bridge_call *call, const struct input *input)
{
    rule_set(call, input->user.text);
}

static void strangers_set(struct bridge_call *call, const struct input *input)
{
    (void)input;
    rule_set(call, NULL);
}

/* Runs first without a page, and then once for each. */
static void contacts_list(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_contact_page *page = columba_future_contacts(call->future);
    if (page == NULL) {
        output_open(&call->result, "contacts", '[');
    }
    for (size_t i = 0; page != NULL && i < page->count; i++) {
        const struct columba_contact *contact = &page->contacts[i];
        if (contact->rule > COLUMBA_CONTACT_BLOCKED) {
            continue; /* of a newer cluster */
        }
        if (contact->name[0] == '\0') {
            call->strangers = contact->rule;
            continue;
        }
        output_open(&call->result, NULL, '{');
        output_text(&call->result, "user", contact->name);
        output_text(&call->result, "rule", rule_names[contact->rule]);
        output_close(&call->result, '}');
    }
    if (page == NULL || page->more) {
        const struct columba_contacts_read read = {
            .user = call->bridge->user,
            .after = page != NULL ? page->next : (struct columba_id){{0}}};
        bridge_await(call, columba_contacts(call->bridge->client, &read, NULL), contacts_list);
    } else {
        output_close(&call->result, ']');
        output_text(&call->result, "strangers", rule_names[call->strangers]);
    }
}

const struct bridge_method bridge_profiles[] = {
    {"setProfile", "", profile_set},          {"profiles", "users", profiles_get},
    {"setContact", "user rule", contact_set}, {"setStrangers", "rule", strangers_set},
    {"contacts", "", contacts_list},          {.name = NULL},
};
