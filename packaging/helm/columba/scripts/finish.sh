#!/usr/bin/env bash
# After Helm has applied the objects: restarts the nodes whose pods are out of date, one at a time,
# and waits until all nodes are in the ring and healthy. It may be interrupted and repeated at any point.
# shellcheck source-path=SCRIPTDIR disable=SC2016
source "${0%/*}/hook.sh"
source "${0%/*}/keys.sh"
: "${PAUSE_S:?}"

# Prints "current" or "outdated", and "ready" or "unready". Fails while Kubernetes is catching up.
pod_condition() {
    local set pod
    set=$(api GET "statefulsets/$PREFIX-$1") || return
    pod=$(api GET "pods/$PREFIX-$1-0") || return
    jq -ers '. as [$set, $pod]
        | select($set and $set.status.observedGeneration == $set.metadata.generation)
        | select($pod and $pod.metadata.deletionTimestamp == null)
        | if $pod.metadata.labels["controller-revision-hash"] == $set.status.updateRevision
            then "current " else "outdated " end
        + if any($pod.status.conditions[]?; .type == "Ready" and .status == "True")
            then "ready" else "unready" end' <<<"$set $pod"
}

pod_is_done() { [[ $(pod_condition "$1") == "current ready" ]]; }

# Succeeds once the pod is known to be current or to serve clients. A pod that does neither may need
# the new settings to start at all, so it does not wait for its turn.
broken_pod_replace() {
    local condition
    condition=$(pod_condition "$1") || return
    [[ $condition == "outdated unready" ]] || return 0
    # A node with a wrong clock is unready, but still counts in quorums.
    if [[ $(query .formed) == true ]] && columbactl version --node "$1" --timeout 5000 &>/dev/null; then
        columbactl ok-to-stop "$1" || return
    fi
    api DELETE "pods/$PREFIX-$1-0" >/dev/null
}

# An eviction respects the disruption budget, so it cannot coincide with the drain of a machine.
pod_evict() {
    [[ $(pod_condition "$1") != current* ]] || return 0
    # With fewer than three replicas, every restart interrupts a quorum.
    if ((replicas >= 3)); then
        columbactl ok-to-stop "$1" || return
    fi
    api POST "pods/$PREFIX-$1-0/eviction" --retry 0 --json \
        "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$PREFIX-$1-0\"}}"
}

ring_is_complete() {
    local ring missing
    ring=$(ring_names 10) || return
    missing=$(query '[$wanted.nodes[].name] - $ring | join(", ")' --argjson ring "$ring") || return
    [[ -z $missing ]] || die "Not yet in the ring: $missing"
}

keys_load
state_load
mapfile -t nodes < <(query '$wanted.nodes[].name')
for node in "${nodes[@]}"; do
    await "the pod of $node" broken_pod_replace "$node"
done
await "all nodes to be healthy" ring_is_complete
state_update '.formed = true'

replicas=$(columbactl --format json describecluster | jq '[.keyspaces[].replication | add] | min')
for node in "${nodes[@]}"; do
    if [[ $(pod_condition "$node") != current* ]]; then
        # Also before the first restart, because a node may have just started or joined.
        sleep "$PAUSE_S"
        await "a safe moment to restart $node" pod_evict "$node"
    fi
    await "$node to be ready" pod_is_done "$node"
    await "all nodes to be healthy" ring_is_complete
done
state_update '.image = $wanted.image'
columbactl status
