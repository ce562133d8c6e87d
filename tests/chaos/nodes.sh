# The nodes of the cluster under faults. Needs network.sh, and a folder $work.
# shellcheck shell=bash disable=SC2154

# A node goes by the number of its place, which gives it its address, rack and disk.
places=0
members=() # the places that have one
names=()   # by place
preload=$COLUMBA_BUILD_DIR/lib/libcolumba_chaos_preload.so
pids=() # by place; empty: it is not to run

node_folder() { echo "$work/node$1"; }

# contacts [I]: all places, but that one.
contacts() {
    local i list=
    for ((i = 1; i <= places; i++)); do
        [[ $i == "${1:-}" ]] || list+=${list:+,}$(address "$i"):$port
    done
    echo "$list"
}

# The cluster's key, and the identity of the applications, who may do all.
keys_make() {
    mkdir "$work/keys"
    { columbactl keys init --in "$work/keys" && columbactl keys operator chaos --in "$work/keys"; } \
        >/dev/null || fail "no keys"
    export COLUMBA_IDENTITY=$work/keys/chaos.operator
}

# node_name I NAME: who is in place I from now on.
node_name() {
    names[$1]=$2
    must columbactl keys node "$2" --in "$work/keys" >/dev/null
}

# node_configure I: with the lines of standard input, and those of `config`.
node_configure() {
    mkdir -p "$(node_folder "$1")"
    {
        echo "cluster_name: chaos"
        echo "node_name: ${names[$1]}"
        echo "data_directory: \"$(disk "$1")/data\""
        echo "identity: \"$work/keys/${names[$1]}.node\""
        echo "probe_interval: 200ms"
        echo "memtable_size: 8MiB" # tables are written and merged during the run
        cat
        printf '%s\n' "${config[@]}"
    } >"$(node_folder "$1")/columbad.yaml"
    disturb "$1" 0 0 0
}

# node_configure_first I: one of those that the cluster begins with.
node_configure_first() {
    local n
    {
        echo "nodes:"
        for n in "${members[@]}"; do
            echo "  - {name: node$n, address: \"$(address "$n"):$port\", datacenter: dc1, rack: rack$n}"
        done
        echo "keyspace:"
        echo "  name: chat"
        echo "  replication: {dc1: 3}"
    } | node_configure "$1"
}

# node_configure_joining I [GONE]: it asks the others who is in the ring; to replace node GONE.
node_configure_joining() {
    {
        echo "listen: \"$(address "$1"):$port\""
        echo "datacenter: dc1"
        echo "rack: rack$1"
        echo "join: \"$(contacts "$1")\""
        [[ -z ${2:-} ]] || echo "replace: $2"
    } | node_configure "$1"
}

# disturb I AHEAD_MS SYNC_TAKES_MS SYNC_FAILS: what the system does to node I (preload.c).
disturb() {
    local file
    file=$(node_folder "$1")/system
    # In place: the node has it mapped.
    perl -e 'open(my $f, "+>>", $ARGV[0]); close($f); open($f, "+<", shift) or die;
             binmode($f); print $f pack("q3", @ARGV)' "$file" "${@:2}"
}

# node_start I OPTION…
node_start() {
    # In a session of its own: a stopped process whose shell ends is hung up on.
    (at "$1" setsid env "CHAOS_SYSTEM=$(node_folder "$1")/system" "LD_PRELOAD=$preload" \
        columbad --config "$(node_folder "$1")/columbad.yaml" "${@:2}") \
        </dev/null >>"$(node_folder "$1")/log" 2>&1 &
    pids[$1]=$!
    disown # the shell has nothing to say when it is killed
}

node_is_running() { [[ -n ${pids[$1]} ]] && kill -0 "${pids[$1]}" 2>/dev/null; }

node_has_ended() { ! node_is_running "$1"; }

# node_end I SIGNAL: it ends by that, and is gone.
node_end() {
    kill -s "$2" "${pids[$1]}" 2>/dev/null
    eventually 60 node_has_ended "$1" || fail "node $1 does not end"
    pids[$1]=
}

ask_node() { # ask_node I COMMAND…: columbactl's answer in JSON
    columbactl --contact "$(address "$1"):$port" --format json --timeout 2000 "${@:2}" 2>/dev/null
}

sees_all() {
    ask_node "$1" status | jq -e --argjson nodes "${#members[@]}" \
        '[.nodes[] | select(.state == "up" and (.is_self or .connected))] | length == $nodes' \
        >/dev/null 2>&1
}

nodes_see_each_other() {
    local i
    for i in "${members[@]}"; do
        sees_all "$i" || return
    done
}

# Nothing of what it has is damaged.
is_sound() {
    columbactl --contact "$(address "$1"):$port" verify --node "${names[$1]}" >/dev/null 2>&1
}

answers() { ask_node "$1" version >/dev/null; }

# No node is being rebuilt, as far as any says.
nodes_are_whole() {
    local i
    for i in "${members[@]}"; do
        ask_node "$i" status | jq -e '[.nodes[] | select(.rebuilding)] == []' \
            >/dev/null 2>&1 || return
    done
}

# Nothing is under way any more: deliveries, hints, events for inboxes.
nodes_are_quiet() {
    local i
    for i in "${members[@]}"; do
        [[ $(ask_node "$i" info | jq '.counters | .outbox_entries + .hints') == 0 ]] || return
    done
}

# How many rows all comparisons so far have found to differ.
differences() {
    local i sum=0 found
    for i in "${members[@]}"; do
        found=$(ask_node "$i" info | jq .counters.comparison_differences) || return
        sum=$((sum + found))
    done
    echo "$sum"
}

# Each node compares all that it has with the others.
nodes_repair() {
    local i
    for i in "${members[@]}"; do
        columbactl --contact "$(address "$i"):$port" repair --wait >/dev/null || return
    done
}
