#include "client/runtime/held_files.h"

void held_files_release(struct columba_client *client)
{
    for (struct list *link = client->held_files.previous; link != &client->held_files;
         link = link->previous) {
        struct held_file *file = container_of(link, struct held_file, link);
        if (!file->is_released) {
            file->is_released = true;
            file->release(file);
        }
    }
}

bool held_files_take(struct columba_client *client, struct columba_error_info *out_error)
{
    list_for_each(link, &client->held_files)
    {
        struct held_file *file = container_of(link, struct held_file, link);
        if (file->is_released && !file->take(file, out_error)) {
            held_files_release(client);
            return false;
        }
        file->is_released = false;
    }
    return true;
}

bool held_files_are_released(const struct columba_client *client)
{
    return !list_is_empty(&client->held_files) &&
           container_of(client->held_files.next, struct held_file, link)->is_released;
}

bool held_files_bind(struct columba_client *client, struct slice cluster,
                     struct columba_error_info *out_error)
{
    list_for_each(link, &client->held_files)
    {
        struct held_file *file = container_of(link, struct held_file, link);
        if (!file->bind(file, cluster, out_error)) {
            return false;
        }
    }
    return true;
}
