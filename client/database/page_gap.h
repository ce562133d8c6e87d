/*
 * When SQLite moves rows between the pages of a b-tree, copies of them can stay in a page's unused
 * middle, where secure_delete never looks: about one deleted row in several thousand survives so.
 * That gap is therefore zeroed in every page that a checkpoint writes to the file. The log's pages
 * have checksums and are left alone (https://sqlite.org/fileformat2.html#b_tree_pages).
 */
#ifndef COLUMBA_CLIENT_DATABASE_PAGE_GAP_H
#define COLUMBA_CLIENT_DATABASE_PAGE_GAP_H

#include <sqlite3.h>

struct page_gap {
    sqlite3_io_methods methods; /* the file's, but for its xWrite */
    const sqlite3_io_methods *below;
};

/* For a database without auto_vacuum. `gap` stays in its place until the database is closed. */
void page_gap_begin(struct page_gap *gap, sqlite3 *handle);

#endif
