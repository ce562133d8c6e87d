# Sourced instead of common.sh by the tests that need S3: SeaweedFS behind a proxy that injects
# faults, and clusters from `columbactl init` that back up to it.
# shellcheck shell=bash disable=SC2034,SC2317

# SeaweedFS opens many ports, so the test gets a network of its own. Its processes end with it.
if [[ -z ${S3_ISOLATED:-} ]]; then
    isolation=(unshare --net --pid --mount-proc --kill-child)
    ((EUID == 0)) || isolation+=(--map-root-user)
    "${isolation[@]}" true || { echo "skipped: no namespaces can be made here"; exit 77; }
    # shellcheck disable=SC2016
    S3_ISOLATED=1 exec "${isolation[@]}" bash -c 'ip link set lo up && "$@"; exit $?' - "$0" "$@"
fi

# shellcheck source=tests/cluster/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"
PATH+=:${XDG_CACHE_HOME:-$HOME/.cache}/columba/seaweedfs/bin
command -v weed >/dev/null || skip "SeaweedFS is missing: install micromamba, then run cluster-scripts/packages"
must cd "$work"
key_id=TESTKEYIDCANARY secret=test/secret+canary
backups=s3://bucket/chat
nodes=() servers=()

cleanup_more() {
    touch "$work/stop" # or `wait` would wait for a sender
    kill -KILL "${nodes[@]}" "${servers[@]}"
    wait
} 2>/dev/null

# object PATH [CURL OPTION…]: a request that bypasses the proxy.
object() {
    curl -fsS --noproxy '*' --max-time 60 --aws-sigv4 aws:amz:us-east-1:s3 --user "$key_id:$secret" \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "http://127.0.0.1:21004/bucket$1" "${@:2}"
}

# largest_table NODE LABEL: its path for `object`.
largest_table() {
    echo "/chat/$1/files/$(object "/chat/$1/$2.json" |
        jq -r '[.files[] | select(.name | endswith(".sst"))] | max_by(.bytes).hash')"
}

object_damage() {
    must object "$1" -o damaged
    flip damaged 5000 0 # behind the header of an encrypted file
    must object "$1" -T damaged
}

# profile ID SECRET
profile() { printf '[default]\naws_access_key_id = %s\naws_secret_access_key=%s\r\n' "$@"; }

# s3_start [WEED OPTION…]
# shellcheck disable=SC2120
s3_start() {
    jq -n --arg id $key_id --arg secret $secret '{identities: [{name: "test",
        credentials: [{accessKey: $id, secretKey: $secret}], actions: ["Admin"]}]}' >weed.json
    "$root/tests/cluster/operations/seaweed" weed -s3.config weed.json "$@" &>weed.log &
    servers+=($!)
    echo none >faults
    python3 "$root/tests/cluster/operations/s3_proxy.py" 21005 21004 faults >>requests &
    servers+=($!)
    profile $key_id $secret >credentials
    eventually 120 object "" -X PUT 2>/dev/null || fail "no bucket: $(tail weed.log)"
    eventually 120 object /probe -T faults 2>/dev/null || fail "no object: $(tail weed.log)"
}

# cluster_init FOLDER ARGUMENT…
cluster_init() {
    must columbactl init --in-place --port 21411 --memory 256MiB --backup-directory $backups \
        --s3-endpoint http://127.0.0.1:21005 --s3-credentials credentials --out "$@" >/dev/null
}

nodes_start() {
    local config
    for config in "$1"/hosts/*/columbad.yaml; do
        columbad --config "$config" 2>>nodes.log &
        nodes+=($!)
    done
    # shellcheck source=/dev/null
    source "$1/env"
    eventually 90 format_is_current || fail "$(tail -n 30 nodes.log)"
}

nodes_kill() {
    kill -KILL "${nodes[@]}"
    wait "${nodes[@]}"
    nodes=()
} 2>/dev/null
