/*
 * In the device's file: from which epoch on a group's messages may have still to be read.
 */
#include "client/secure/file.h"

void file_epoch_left(struct member_group *group, uint64_t epoch)
{
    struct device *device = group->device;
    device->is_behind = true;
    database_do(&device->database,
                "UPDATE groups SET read_epoch = ?2 WHERE number = ?1 AND read_epoch IS NULL",
                VALUES(of_number((uint64_t)group->number), of_number(epoch)));
}

bool file_read_epoch(struct device *device, uint64_t *out_epoch)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database, "SELECT read_epoch FROM groups WHERE number = ?1 AND read_epoch IS NOT NULL",
        VALUES(of_number((uint64_t)device->group->number)));
    *out_epoch =
        database_row(database, row) ? column_number(row, 0) : mls_group_epoch(device->group->mls);
    database_enough(row);
    return task_file_end(device);
}

enum columba_error file_all_read(struct device *device)
{
    if (!device->is_behind) {
        return COLUMBA_OK;
    }
    database_begin(&device->database, DATABASE_MAKE_SURE);
    database_do(&device->database, "UPDATE groups SET read_epoch = NULL", NO_VALUES);
    enum columba_error error = database_end(&device->database);
    device->is_behind = error != COLUMBA_OK;
    return error;
}
