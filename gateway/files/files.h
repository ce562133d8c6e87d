/* Files over HTTP: the route, and the sweeps that remove files that nothing refers to. */
#ifndef COLUMBA_GATEWAY_FILES_FILES_H
#define COLUMBA_GATEWAY_FILES_FILES_H

#include <columba_files.h>
#include <sodium.h>

#include "gateway/files/sweeper.h"
#include "gateway/http/http.h"

#define FILES_PATH "/files"

struct files_config {
    struct columba_bucket bucket; /* without a URL, files go to the nodes */
    uint64_t quota_bytes;
    uint64_t unsent_s;
    uint64_t sweep_s; /* 0: never */
};

struct files {
    struct list exchanges;
    size_t count;
    uint8_t link_key[crypto_secretbox_KEYBYTES];
    uint64_t link_key_until_ms;
    struct sweeper sweeper;
    bool is_sweep_wanted; /* a full one, before its time */
    uint64_t received_bytes;
    uint64_t sent_bytes;
};

struct gateway;

static inline const struct columba_bucket *files_bucket(const struct files_config *config)
{
    return config->bucket.url != NULL ? &config->bucket : NULL;
}

void files_init(struct gateway *gateway);
void files_clear(struct files *files);
/* For http_server.streams_body. */
bool files_is_upload(const struct http_request *request);
/* Answers a request for FILES_PATH. */
void files_route(struct gateway *gateway, struct http_request *request);
/* Starts a sweep that is due, and ends the transfers that outlast a shutdown's deadline. */
void files_tick(struct gateway *gateway);

#endif
