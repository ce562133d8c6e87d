#include "node/shell/net/address_book.h"

#include <stdlib.h>

#include "node/shell/node.h"

#define ADDRESS_BOOK_FILE "addresses.json"

static const char *name_of(const struct node *node, uint16_t index)
{
    return (const char *)node->topology->nodes[index].name.data;
}

bool address_book_allows_moves(const struct node *node)
{
    return *node->config->identity != '\0';
}

const struct address *address_book_get(const struct node *node, uint16_t index)
{
    return node->addresses.entries[index].is_taken ? NULL : node_address(node, index);
}

/* A node may move to the address of one that is down, and clients reject a ring in which two nodes
 * share an address. */
static void address_claim(struct node *node, uint16_t index)
{
    struct address_entry *entries = node->addresses.entries;
    entries[index].is_taken = false;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (i != index && address_equal(node_address(node, i), node_address(node, index))) {
            entries[i == node->self ? index : i].is_taken = true;
        }
    }
}

static bool is_worth_saving(const struct node *node, uint16_t index)
{
    const struct address_entry *entry = &node->addresses.entries[index];
    return index != node->self && entry->ip.port != 0 &&
           (entry->listed.is_name || !address_equal(&entry->listed, node_address(node, index)));
}

static void move_log(struct node *node, uint16_t index, const struct address *from,
                     const struct address *to)
{
    char from_text[ADDRESS_TEXT_BYTES], to_text[ADDRESS_TEXT_BYTES];
    address_format(from, from_text);
    address_format(to, to_text);
    log_info(node->log, "peer_moved", "%s has moved from %s to %s", name_of(node, index), from_text,
             to_text);
}

void address_book_set(struct node *node, uint16_t index, const struct address *advertised,
                      const struct address *ip)
{
    struct address_book *book = &node->addresses;
    struct address_entry *entry = &book->entries[index];
    const bool has_new_address = !address_equal(advertised, node_address(node, index));
    const bool has_new_ip = advertised->is_name && !address_equal(ip, &entry->ip);
    if (has_new_address) {
        move_log(node, index, node_address(node, index), advertised);
    } else if (has_new_ip && entry->ip.port != 0 && index != node->self) {
        move_log(node, index, &entry->ip, ip);
    }
    book->version += has_new_address || entry->is_taken;
    book->is_unsaved |= (has_new_address || has_new_ip) && index != node->self;
    node->cluster.addresses[index] = *advertised;
    entry->ip = *ip;
    address_claim(node, index);
    address_book_save(node);
}

/* ---- the file ---- */

static json_t *address_to_json(const struct address *address)
{
    char text[ADDRESS_TEXT_BYTES];
    address_format(address, text);
    return json_string(text);
}

static json_t *book_to_json(const struct node *node)
{
    json_t *nodes = json_object();
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        const struct address_entry *entry = &node->addresses.entries[i];
        if (is_worth_saving(node, i)) {
            json_object_set_new(nodes, name_of(node, i),
                                json_pack("{s:o, s:o, s:o}", "listed",
                                          address_to_json(&entry->listed), "advertised",
                                          address_to_json(node_address(node, i)), "ip",
                                          address_to_json(&entry->ip)));
        }
    }
    return json_pack("{s:i, s:o}", "format", ADDRESS_BOOK_FORMAT, "nodes", nodes);
}

static bool save_prepare(struct node *node)
{
    struct address_book *book = &node->addresses;
    if (!book->is_unsaved || book->saving != NULL) {
        return false;
    }
    book->work.data = node;
    book->saving = book_to_json(node);
    book->is_unsaved = book->saving == NULL;
    return book->saving != NULL;
}

static void save_run(uv_work_t *work)
{
    struct node *node = work->data;
    struct address_book *book = &node->addresses;
    book->error = json_file_write(node->directory.path, ADDRESS_BOOK_FILE, book->saving, book->why);
}

static void save_done(uv_work_t *work, int status)
{
    struct node *node = work->data;
    struct address_book *book = &node->addresses;
    (void)status;
    if (book->error != COLUMBA_OK && !book->has_failed) {
        log_warning(node->log, "addresses", "%s: %s; a restart may forget where nodes have moved",
                    node->directory.path, book->why);
    }
    book->has_failed = book->error != COLUMBA_OK;
    book->is_unsaved |= book->has_failed;
    json_decref(book->saving);
    book->saving = NULL;
}

void address_book_save(struct node *node)
{
    if (save_prepare(node)) {
        uv_queue_work(&node->loop, &node->addresses.work, save_run, save_done);
    }
}

static bool address_of_json(const json_t *saved, const char *key, struct address *out_address)
{
    const char *text = json_string_value(json_object_get(saved, key));
    return text != NULL && address_parse_host(text, out_address) &&
           !address_is_wildcard(out_address);
}

static void entry_load(struct node *node, uint16_t index, const json_t *saved)
{
    struct address_entry *entry = &node->addresses.entries[index];
    struct address listed, advertised, ip;
    if (index != node->self && address_of_json(saved, "listed", &listed) &&
        address_equal(&listed, &entry->listed) &&
        address_of_json(saved, "advertised", &advertised) && address_of_json(saved, "ip", &ip) &&
        !ip.is_name) {
        node->cluster.addresses[index] = advertised;
        entry->ip = ip;
    }
}

static void book_load(struct node *node)
{
    json_t *saved = NULL;
    char why[NODE_FILE_TEXT_BYTES];
    if (json_file_read(node->directory.path, ADDRESS_BOOK_FILE, &saved, why) != COLUMBA_OK) {
        log_warning(node->log, "addresses",
                    "cannot read %s/" ADDRESS_BOOK_FILE ": using the configured addresses",
                    node->directory.path);
        node->addresses.is_unsaved = true;
        return;
    }
    if (json_integer_value(json_object_get(saved, "format")) == ADDRESS_BOOK_FORMAT) {
        const json_t *nodes = json_object_get(saved, "nodes");
        for (uint16_t i = 0; i < node->topology->node_count; i++) {
            entry_load(node, i, json_object_get(nodes, name_of(node, i)));
        }
    }
    json_decref(saved);
}

/* ---- opening ---- */

/* The ring keeps the address that a node had when it joined; the configuration is newer. */
static void configuration_apply(struct node *node)
{
    const struct config *config = node->config;
    for (uint32_t i = 0; i < config->node_count; i++) {
        const struct address *address =
            i == config->self ? &config->advertise_address : &config->nodes[i].address;
        const uint16_t index =
            topology_node_by_name(node->topology, slice_of_text(config->nodes[i].name));
        if (index != TOPOLOGY_NODE_NONE && !address_is_wildcard(address)) {
            node->cluster.addresses[index] = *address;
        }
    }
}

enum columba_error address_book_open(struct node *node)
{
    const uint16_t count = node->topology->node_count;
    struct address_entry *entries = calloc(count, sizeof *entries);
    if (entries == NULL) {
        return ERR_NO_MEMORY;
    }
    node->addresses.entries = entries;
    for (uint16_t i = 0; i < count; i++) {
        entries[i].in_ring = *node_address(node, i);
    }
    if (address_book_allows_moves(node)) {
        configuration_apply(node);
    }
    for (uint16_t i = 0; i < count; i++) {
        entries[i].listed = *node_address(node, i);
        if (!entries[i].listed.is_name) {
            entries[i].ip = entries[i].listed;
        }
    }
    if (address_book_allows_moves(node)) {
        book_load(node);
    }
    for (uint16_t i = 0; i < count; i++) {
        if (!address_equal(node_address(node, i), &entries[i].in_ring) ||
            node_address(node, i)->is_name) {
            address_claim(node, i);
        }
    }
    return COLUMBA_OK;
}

void address_book_close(struct node *node)
{
    if (save_prepare(node)) {
        save_run(&node->addresses.work);
        save_done(&node->addresses.work, 0);
    }
    free(node->addresses.entries);
}
