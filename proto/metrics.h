/*
 * Renders a node's `info` report in the Prometheus text format, for /metrics and `columbactl
 * metrics`. Every sample is labelled with the node's name. Units are seconds and bytes.
 */
#ifndef COLUMBA_PROTO_METRICS_H
#define COLUMBA_PROTO_METRICS_H

#include <jansson.h>
#include <stdio.h>

void metrics_write(FILE *out, const json_t *info);

#endif
