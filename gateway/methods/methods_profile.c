/* Users' profiles. */
#include <columba_profile.h>

#include "gateway/methods/methods.h"

static struct columba_future *update_start(struct call *call, const void *input)
{
    const Columba__V1__UpdateProfileRequest *request = input;
    const struct columba_profile_change change = {
        .user = *request->user != '\0' ? request->user : call->claims.user,
        .display_name = request->new_display_name_case != 0 ? request->display_name : NULL,
        .avatar = request->new_avatar_case != 0 ? request->avatar : NULL,
        .fields = input_attributes(call, request->fields, request->n_fields, request->clear_fields),
        .sets_presence = request->new_hide_presence_case != 0,
        .hides_presence = request->new_hide_presence_case != 0 && request->hide_presence,
    };
    return input_is_valid(call) ? columba_profile_set(call->client, &change, &call->options.call)
                                : NULL;
}

static struct columba_future *get_start(struct call *call, const void *input)
{
    const Columba__V1__GetProfilesRequest *request = input;
    return columba_profiles(call->client, input_names(request->users, request->n_users),
                            request->n_users, &call->options.call);
}

static void get_fill(struct call *call, void *output)
{
    Columba__V1__GetProfilesResponse *response = output;
    const struct columba_profile_list *list = columba_future_profiles(call->future);
    response->profiles =
        output_list(call, &columba__v1__profile__descriptor, list->count, &response->n_profiles);
    for (size_t i = 0; i < response->n_profiles; i++) {
        const struct columba_profile *profile = &list->profiles[i];
        Columba__V1__Profile *out = response->profiles[i];
        out->user = output_text(call, profile->user);
        out->display_name = output_text(call, profile->display_name);
        out->avatar = output_text(call, profile->avatar);
        out->fields = output_attributes(call, profile->fields, &out->n_fields);
        out->hide_presence = profile->hides_presence;
        out->suspended = profile->is_suspended;
    }
}

const struct method profile_methods[] = {
    {.name = "UpdateProfile", .repeat = REPEAT_CALL_TIME, .start = update_start},
    {.name = "GetProfiles", .repeat = REPEAT_READ, .start = get_start, .fill = get_fill},
    {.name = NULL},
};
