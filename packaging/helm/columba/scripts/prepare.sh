#!/usr/bin/env bash
# Before Helm changes anything: refuses a change that would lose data, decommissions the nodes that
# are no longer wanted, and issues identities. It may be interrupted and repeated at any point.
# shellcheck source-path=SCRIPTDIR disable=SC2016
source "${0%/*}/hook.sh"
source "${0%/*}/keys.sh"
source "${0%/*}/config.sh"

# The most nodes that one ring change can hold.
change_nodes_max=16
# How long a cluster may be unhealthy before it is refused to shrink.
health_wait_s=60
fixed='($wanted.config | {clusterName: .cluster_name, datacenter, replicationFactor: .keyspace.replication_factor,
    "nodes.config.num_tokens": (.num_tokens // 16),
    "nodes.config.keyspace.name": (.keyspace.name // .["keyspace.name"] // "chat")})'

refuse() {
    echo "Refused: $*" >&2
    [[ $(query .formed) != false ]] || echo "The first install never completed. If the cluster holds no data yet," \
        "run 'helm uninstall $RELEASE', delete the volume claims data-$PREFIX-node*, and install again." >&2
    exit 1
}

values_check() {
    local secret config added=
    for secret in $(query '$wanted.secrets[]'); do
        ! is_gone "secrets/$secret" || refuse "the values name the Secret $secret: create it first."
    done
    secret=$(query '$wanted.configSecret // ""')
    if [[ -n $secret ]]; then
        added=$(api GET "secrets/$secret" | jq -er '.data["config.yaml"] | strings | @base64d') ||
            refuse "the Secret $secret needs the key config.yaml."
    fi
    config=$(query '$wanted | .config + {nodes, bootstrap: "auto"} + (.nodes[0] | {node_name: .name, advertise: .address, rack})')
    config_join "$config" "$added" >/tmp/nodes.config
    columbad --config /tmp/nodes.config --print-config >/dev/null || refuse "the nodes' configuration is invalid."
}

cluster_create() {
    [[ -z $(query '$wanted.restore.from // ""') || -e $keys/cluster.key ]] ||
        refuse "a restore needs the old cluster's keys: copy them into the Secret $PREFIX-keys."
    state_update '{founders: $wanted.nodes, nodes: $wanted.nodes, restore: $wanted.restore,
        formed: false, leaving: [], fixed: '"$fixed}"
}

change_check() {
    local problems storage
    [[ -e $keys/cluster.key ]] ||
        refuse "the nodes' volumes exist, but the Secret $PREFIX-keys has no cluster.key: restore it."
    [[ $state != null ]] ||
        refuse "the nodes' volumes exist, but the ConfigMap $PREFIX-state is gone: restore it."
    storage=$(jq -c '[.[].metadata.annotations["columba/storage"] | strings] | unique' <<<"$sets")
    problems=$(query "$fixed"' as $new
        | (.fixed | to_entries[] | select(.value != $new[.key])
            | "\(.key) cannot change from \(.value) to \($new[.key])."),
          (.nodes[] as $old | $wanted.nodes[] | select(.name == $old.name and .rack != $old.rack)
            | "nodes.zones would move \(.name) from \($old.rack) to \(.rack), away from its data."),
          (select(.nodes[0].address != $wanted.nodes[0].address)
            | "the namespace and clusterDomain cannot change: node1 is at \(.nodes[0].address)."),
          (select($wanted.restore != .restore and ((.formed | not) or ($wanted.restore.from // "") != ""))
            | "restore applies only to a new cluster: install it in another namespace."),
          (select(($wanted.hasCount | not) and (.nodes | length) > ($wanted.nodes | length))
            | "the cluster has \(.nodes | length) nodes, but nodes.count is not set: pass your values with -f."),
          (($storage - [$wanted.storage])[]
            | "nodes.storage cannot change from \(.) to \($wanted.storage) in a StatefulSet: see \"Enlarge the volumes\" in the manual."),
          (select(.image and .image != $wanted.image and (.nodes | length) < ($wanted.nodes | length))
            | "nodes cannot join during an upgrade: change the image and nodes.count one after the other.")' \
        --argjson storage "$storage")
    [[ -z $problems ]] || refuse "$problems"
}

# An earlier job would restart nodes while this one changes the ring.
finish_stop() {
    api DELETE "jobs/$PREFIX-finish?propagationPolicy=Background" >/dev/null
    await "earlier jobs to end" finish_has_ended
}

finish_has_ended() { [[ $(list pods finish) == "[]" ]]; }

# Deletes all that belongs to a node outside the ring, so that its name can be used again.
node_delete() {
    local claim=persistentvolumeclaims/data-$PREFIX-$1-0
    api DELETE "statefulsets/$PREFIX-$1" >/dev/null
    await "$1 to stop" is_gone "pods/$PREFIX-$1-0"
    # A node that had never started may have joined just now.
    ring_names $health_wait_s | jq -e --arg node "$1" 'all(. != $node)' >/dev/null ||
        die "Cannot confirm that $1 has left the ring, so its volume is kept. Repeat the upgrade."
    node_identity_revoke "$1"
    api DELETE "secrets/$PREFIX-$1" >/dev/null
    api DELETE "$claim" >/dev/null
    await "the deletion of $1's volume" is_gone "$claim"
    state_update '.nodes |= map(select(.name != $node)) | .leaving -= [$node]' --arg node "$1"
}

# A cluster that is down or stuck counts too, because this upgrade may be what repairs it.
decommission_has_ended() {
    ! columbactl --format json topology show | jq -e '.changing and all(.nodes[]; .there)' >/dev/null
}

# Completes a removal, even one that the values no longer ask for: a node that has left cannot return with its data.
leavers_delete() {
    local ring node
    ring=$(ring_names "$1") || return 0
    for node in $(query '(.leaving - $ring)[]' --argjson ring "$ring"); do
        node_delete "$node"
    done
    state_update '.leaving = []'
}

cluster_shrink() {
    local surplus ring members first
    surplus=$(query '[.nodes[].name] - [$wanted.nodes[].name]')
    [[ $surplus != "[]" ]] || return 0
    ring=$(ring_names $health_wait_s) ||
        refuse "$surplus can leave only a healthy cluster. Set nodes.count to $(query '.nodes | length') until it is."
    mapfile -t members < <(jq -r --argjson ring "$ring" '.[] | select(IN($ring[]))' <<<"$surplus")
    state_update '.leaving = $surplus' --argjson surplus "$surplus"
    for ((first = 0; first < ${#members[@]}; first += change_nodes_max)); do
        echo "Decommissioning ${members[*]:first:change_nodes_max}."
        columbactl decommission "${members[@]:first:change_nodes_max}" || refuse "the cluster cannot give up $surplus."
        ring_names "$WAIT_S" >/dev/null
    done
    leavers_delete "$WAIT_S"
    [[ $(query '.nodes - $wanted.nodes') == "[]" ]] ||
        die "The decommission did not complete: see 'columbactl topology history', and repeat the upgrade."
}

values_check
keys_load
state_load
# By name, as a StatefulSet finds them: a claim that was made from a snapshot has no labels.
claims=$(api GET persistentvolumeclaims | jq '[.items[].metadata.name | select(test("^data-\(env.PREFIX)-node[0-9]+-0$"))]')
sets=$(list statefulsets node)
if [[ $claims == "[]" && $sets == "[]" ]]; then
    finish_stop
    cluster_create
else
    change_check
    finish_stop
    state_load
    if [[ $(query .leaving) != "[]" ]]; then
        await "an earlier decommission to end" decommission_has_ended
        leavers_delete $health_wait_s
    fi
    cluster_shrink
    state_update '.nodes = $wanted.nodes'
fi
mapfile -t nodes < <(query '.nodes[].name')
keys_distribute "${nodes[@]}"
