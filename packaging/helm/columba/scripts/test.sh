#!/usr/bin/env bash
# test.sh NODES GATEWAY_URL, for `helm test`: all nodes are healthy, a read reaches every replica,
# and the gateway reaches the nodes. It stores no messages.
set -euo pipefail
columbactl topology wait --timeout 60000
healthy=$(columbactl status | grep -c '^UN ')
if ((healthy < $1)); then
    echo "Only $healthy of $1 nodes are up and normal." >&2
    exit 1
fi
columba --consistency ALL inbox helm-test
[[ -z $2 ]] || curl -fsS --noproxy '*' --max-time 10 --retry 6 --retry-all-errors "$2/readyz"
