/* columba_contact_set, _strangers_set and _contacts: what a user takes from whom. */
#include "client/runtime/library.h"

_Static_assert((int)COLUMBA_CONTACT_BLOCKED == CONTACT_BLOCKED, "rules travel as they are given");

static void contact_submit(struct columba_future *future, struct slice user,
                           const struct message *message)
{
    struct part *part = &future->first;
    struct id id = id_of_name(ID_USER, user);
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = *message;
    call_route(part, PARTITION_USER, &id);
    call_submit(future, part);
}

static void rule_submit(struct columba_future *future, const char *user, struct slice other,
                        enum columba_contact_rule rule)
{
    struct slice name;
    const char *user_copy = call_name(future, "user", user, &name) ? call_copy(future, name) : NULL;
    const char *other_copy = user_copy == NULL ? NULL : call_copy(future, other);
    if (other_copy != NULL) {
        const struct message message = {.type = MESSAGE_CONTACT_SET,
                                        .contact_set = {.user = slice_of_text(user_copy),
                                                        .other = slice_of_text(other_copy),
                                                        .rule = (uint32_t)rule,
                                                        .consistency = future->consistency}};
        contact_submit(future, name, &message);
    }
}

struct columba_future *columba_contact_set(struct columba_client *client, const char *user,
                                           const char *other, enum columba_contact_rule rule,
                                           const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct slice name;
    if (call_is_begun(future) && call_name(future, "other user", other, &name)) {
        rule_submit(future, user, name, rule);
    }
    return call_end(future);
}

struct columba_future *columba_strangers_set(struct columba_client *client, const char *user,
                                             enum columba_contact_rule rule,
                                             const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (call_is_begun(future)) {
        rule_submit(future, user, slice_of_text(""), rule);
    }
    return call_end(future);
}

static void contacts_told(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_contacts *page = &answer->contacts;
    struct columba_contact *contacts =
        call_allocate(future, page->row_count + 1, sizeof(contacts[0]));
    for (uint32_t i = 0; !future->is_done && i < page->row_count; i++) {
        contacts[i] =
            (struct columba_contact){.name = call_copy(future, page->rows[i].name),
                                     .rule = (enum columba_contact_rule)page->rows[i].rule};
    }
    if (!future->is_done) {
        future->result_kind = RESULT_CONTACTS;
        future->result.contacts = (struct columba_contact_page){.contacts = contacts,
                                                                .count = page->row_count,
                                                                .more = page->more,
                                                                .next = id_out(&page->next)};
        future_done(future);
    }
}

struct columba_future *columba_contacts(struct columba_client *client,
                                        const struct columba_contacts_read *given,
                                        const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, contacts_told);
    struct columba_contacts_read read;
    struct slice user;
    if (call_is_begun(future) && call_arguments(future, given, &read, sizeof(read)) &&
        call_name(future, "user", read.user, &user)) {
        const struct message message = {.type = MESSAGE_CONTACTS_READ,
                                        .contacts_read = {.user = id_of_name(ID_USER, user),
                                                          .after = id_in(&read.after),
                                                          .limit = read.limit,
                                                          .consistency = future->consistency}};
        contact_submit(future, user, &message);
    }
    return call_end(future);
}
