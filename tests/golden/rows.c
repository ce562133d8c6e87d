#include "tests/golden/rows.h"

#include <stdlib.h>
#include <string.h>

#include "proto/wide.h"
#include "ring/consistency.h"
#include "tests/golden/script.h"

/* Of one partition: put (two columns), removed, or read. */
void play_row(struct scene *scene)
{
    struct id partition = id_of_name(ID_WIDE, slice_of_text("rows"));
    struct slice key = slice_of_text(word_at(scene, 2));
    uint8_t columns[256];
    struct writer writer = writer_of(columns, sizeof columns);
    const struct wide_column city = {.kind = WIDE_LAST,
                                     .name = slice_of_text("city"),
                                     .value = slice_of_text(word_at(scene, 3))};
    const struct wide_column seen = {
        .kind = WIDE_GREATEST, .name = slice_of_text("seen"), .value = city.value};
    bool is_removal = strcmp(word_at(scene, 3), "-") == 0;
    struct message request = {.type = MESSAGE_WIDE_WRITE,
                              .wide_write = {.partition = partition, .key = key}};
    request.wide_write.removal = is_removal ? WIDE_REMOVES_ROW : WIDE_REMOVES_NOTHING;
    if (!is_removal) {
        wide_column_write(&writer, &city);
        wide_column_write(&writer, &seen);
        request.wide_write.columns = writer_done(&writer);
    }
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

static struct slice city_write(const char *city, struct writer writer)
{
    wide_column_write(&writer, &(struct wide_column){.kind = WIDE_LAST,
                                                     .name = slice_of_text("city"),
                                                     .value = slice_of_text(city)});
    return writer_done(&writer);
}

/* Its city is put if it is the one that is expected; -: if there is no row. Or it is read. */
void play_row_if(struct scene *scene)
{
    const struct id partition = id_of_name(ID_WIDE, slice_of_text("rows"));
    const struct slice key = slice_of_text(word_at(scene, 2));
    struct message request = {.type = MESSAGE_WIDE_READ,
                              .wide_read = {.partition = partition,
                                            .from = key,
                                            .to = slice_of(key.data, key.size + 1),
                                            .consistency = CONSISTENCY_SERIAL}};
    uint8_t expected[128], put[128];
    if (scene->word_count > 3) {
        const bool is_new = strcmp(word_at(scene, 3), "-") == 0;
        request = (struct message){
            .type = MESSAGE_WIDE_CHANGE,
            .wide_change = {.partition = partition,
                            .key = key,
                            .columns = city_write(word_at(scene, 4), writer_of(put, sizeof put)),
                            .presence = is_new ? WIDE_IS_ABSENT : WIDE_IS_EITHER}};
        if (!is_new) {
            request.wide_change.has =
                city_write(word_at(scene, 3), writer_of(expected, sizeof expected));
        }
    }
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}

void play_rows(struct scene *scene)
{
    const struct message request = {
        .type = MESSAGE_WIDE_READ,
        .wide_read = {.partition = id_of_name(ID_WIDE, slice_of_text("rows")),
                      .limit = (uint32_t)strtoul(word_at(scene, 2), NULL, 10),
                      .from = slice_of_text(scene->word_count > 3 ? word_at(scene, 3) : "")}};
    stage_ask(stage_of(scene), node_at(scene, 1), &request);
}
