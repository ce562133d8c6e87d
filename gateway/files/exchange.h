/*
 * One upload or download: an HTTP stream on one side, a library transfer on the other. It waits for
 * one of them at a time, and so holds one chunk, or one piece of a file in S3.
 */
#ifndef COLUMBA_GATEWAY_FILES_EXCHANGE_H
#define COLUMBA_GATEWAY_FILES_EXCHANGE_H

#include <columba_secure.h>

#include "gateway/files/body.h"
#include "gateway/files/message_file.h"
#include "gateway/gateway.h"

struct upload {
    struct upload_body body;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    char to_user[COLUMBA_NAME_MAX_BYTES + 1];
    bool is_dry_run;   /* it ends once it has claimed its space */
    bool has_claim;    /* and is unfinished */
    uint64_t asked_ms; /* for the next part of the body */
};

struct exchange {
    struct http_stream stream;
    struct list link; /* among the admitted ones */
    struct gateway *gateway;
    struct http_request *request; /* NULL: closed */
    struct claims claims;
    struct columba_call_as options; /* always on the user's behalf */
    struct columba_transfer *transfer;
    struct columba_future *future;
    bool is_waiting; /* for the future */
    bool has_responded;
    void (*next)(struct exchange *exchange);
    struct status status; /* the first error */
    unsigned key_step;    /* of link_key_continue */
    uint64_t offset;
    uint64_t end;
    bool is_partial;                 /* of a download */
    struct columba_attachment about; /* of a download */
    struct file_holder holder;       /* of a download */
    size_t version;                  /* of a download from a report */
    struct upload upload;
};

/* NULL: it has responded. */
struct exchange *exchange_create(struct gateway *gateway, struct http_request *request,
                                 struct http_stream stream);
/* Its request must be closed. */
void exchange_destroy(struct exchange *exchange);
/* Takes a slot for the user. False, here and below: see the status. */
bool exchange_admit(struct exchange *exchange, const struct claims *claims);
/* The same for the user of the request's token. */
bool exchange_login(struct exchange *exchange);
bool exchange_query(struct exchange *exchange, const char *name, char *out, size_t size);
/* `next` runs when the future is done, also after an error. */
void exchange_await(struct exchange *exchange, struct columba_future *future,
                    void (*next)(struct exchange *exchange));
void exchange_respond(struct exchange *exchange, struct http_response *response);
/* Responds with the status, or breaks off a response that has begun. */
void exchange_fail(struct exchange *exchange);

/* upload.c and download.c */
void file_upload_route(struct gateway *gateway, struct http_request *request);
void file_download_route(struct gateway *gateway, struct http_request *request);

#endif
