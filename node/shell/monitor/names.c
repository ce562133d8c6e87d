#include "node/shell/monitor/names.h"

#include "base/id_buckets.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

static void entry_set(struct name_entry *entry, struct slice name)
{
    entry->size = name.size <= sizeof entry->text ? (uint16_t)name.size : 0;
    if (entry->size > 0) {
        memcpy(entry->text, name.data, entry->size);
    }
}

static const struct name_entry *entry_find(const struct names *names, const struct id *id)
{
    const struct name_entry *entry = &names->cache[id_bucket_number(NAMES_SLOTS, id)];
    return entry->size > 0 && id_equal(&entry->id, id) ? entry : NULL;
}

void names_put(struct names *names, const struct id *id, struct slice name)
{
    if (name.size > 0) {
        struct name_entry *entry = &names->cache[id_bucket_number(NAMES_SLOTS, id)];
        entry->id = *id;
        entry_set(entry, name);
    }
}

static enum columba_error entry_read(struct name_entry *entry, struct engine *engine,
                                     enum engine_tier tier)
{
    const struct key_bytes key = row_key_encode(
        &(struct row_key){.token = token_of_partition(PARTITION_CONVERSATION, &entry->id),
                          .partition = entry->id,
                          .table = TABLE_CONVERSATION});
    struct arena arena;
    struct slice row;
    struct cell cell;
    arena_init(&arena, memory_system(), (size_t)ROW_MAX_BYTES);
    const enum columba_error error =
        engine->table->get(engine, SPACE_ROWS, tier, key_slice(&key), &arena, &row);
    if (error == COLUMBA_OK && row_find(row, COLUMN_CONVERSATION_NAME, &cell)) {
        entry_set(entry, cell.value);
    }
    arena_clear(&arena);
    return error;
}

static void load_run(uv_work_t *work)
{
    struct names *names = container_of(work, struct names, work);
    (void)entry_read(&names->loaded, names->engine, TIER_ALL);
}

static void load_done(uv_work_t *work, int status)
{
    (void)status;
    struct names *names = container_of(work, struct names, work);
    names_put(names, &names->loaded.id, slice_of(names->loaded.text, names->loaded.size));
    names->engine = NULL;
}

void names_load(struct names *names, struct node *node, const struct id *conversation)
{
    if (id_is_zero(conversation) || entry_find(names, conversation) != NULL) {
        return;
    }
    struct name_entry entry = {.id = *conversation};
    if (entry_read(&entry, node->engine, TIER_MEMORY) != ERR_OVERLOADED) {
        names_put(names, conversation, slice_of(entry.text, entry.size));
    } else if (names->engine == NULL) {
        names->engine = node->engine;
        names->loaded = entry;
        uv_queue_work(&node->loop, &names->work, load_run, load_done);
    }
}

json_t *names_report(const struct names *names, const struct id *id)
{
    if (id_is_zero(id)) {
        return json_null();
    }
    char text[ID_TEXT_BYTES];
    const struct name_entry *entry = entry_find(names, id);
    id_to_text(id, text);
    return json_pack("{s:s, s:o}", "id", text, "name",
                     entry == NULL ? json_null() : report_text(slice_of(entry->text, entry->size)));
}
