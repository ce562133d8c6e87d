/* Methods for users' profiles, which the nodes answer. */
#include "client/bridge/internal.h"
#include "client/include/columba_profile.h"

static void profile_set(struct bridge_call *call, const struct input *input)
{
    const struct columba_profile_change change = {.size = sizeof(change),
                                                  .user = call->bridge->user,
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

const struct bridge_method bridge_profiles[] = {
    {"setProfile", "", profile_set},
    {"profiles", "users", profiles_get},
    {.name = NULL},
};
