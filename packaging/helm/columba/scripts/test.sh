# For `helm test`, after api.sh, with the arguments NODES HAS_BACKUPS WORKLOADS URLS [--take-over]. All nodes are healthy, a read
# reaches every replica, the other parts run with their current values, and backups work. It stores no messages.
# shellcheck shell=bash disable=SC2317
deadline=$((SECONDS + 120))
status=0

# After a bad upgrade, a Service still answers through the old pods.
is_rolled_out() {
    api GET "$1" | jq -e '.spec.replicas as $count | .status as $status
        | select($status.observedGeneration == .metadata.generation)
        | all($status | .replicas, .updatedReplicas, .readyReplicas; . == $count)' >/dev/null
}

answers() { curl -fsS --noproxy '*' --max-time 10 -o /dev/null "$1"; }

# check PROBLEM COMMAND…: all checks share one deadline, and a failure does not hide the next.
check() {
    local said
    until said=$("${@:2}" 2>&1); do
        if ((SECONDS >= deadline)); then
            echo "Failed: $1 $said" >&2
            status=1
            return
        fi
        sleep 2
    done
}

# Only a backup shows that the nodes may write, so this takes one unless each node's last one has succeeded.
backups_work() {
    local node list is_needed=false
    for node in $(columbactl --format json topology show | jq -r '.nodes[].name'); do
        list=$(columbactl --format json backup list --node "$node") || return
        jq -e --arg node "$node" 'any(.backups[].nodes[]; . == $node)' <<<"$list" >/dev/null || is_needed=true
        columbactl --format json info --node "$node" | jq -e '.risk.backup_failed == false' >/dev/null || is_needed=true
    done
    [[ $is_needed == false ]] || columbactl backup "$@"
}

columbactl topology wait --timeout 60000
healthy=$(columbactl status | grep -c '^UN ')
((healthy >= $1)) || die "Only $healthy of $1 nodes are up and normal."
columba --consistency ALL inbox helm-test
for workload in $3; do
    check "not all pods of $workload are up to date and ready: read their logs." is_rolled_out "$workload"
done
for url in $4; do
    check "$url does not answer." answers "$url"
done
[[ $2 == false ]] || backups_work "${@:5}" || die "Failed: the nodes cannot back up."
exit $status
