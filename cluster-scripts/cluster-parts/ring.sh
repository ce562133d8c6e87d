# Of columba-cluster: nodes that come into the ring and leave it.
# shellcheck shell=bash disable=SC2154

# ring FILTER: of jq, on who is in the ring. Fails if no node says.
ring() {
    local shown
    shown=$("$bin/columbactl" --contact "$(contacts)" --format json topology show 2>/dev/null) &&
        jq -r "$1" <<<"$shown"
}

# Who has left, as those say that are there: a command may have been cut off before it wrote it down.
left_note() {
    local name
    for name in $(ring '.left[]'); do
        [[ ! -d $dir/$name ]] || touch "$dir/$name/left"
    done
}

# has_left I: it may have ended before the others have heard why.
has_left() {
    local deadline=$((SECONDS + news_seconds))
    until left_note && [[ -e $dir/node$1/left ]]; do
        ((SECONDS < deadline)) || return 1
        sleep 0.2
    done
}

are_all_awake() { [[ -z $(comm -23 <(members | sort) <(awake | sort)) ]]; }

# Becomes a process that ends with the change. `topology wait` also waits for nodes that are down.
change_await() {
    ! are_all_awake ||
        exec "$bin/columbactl" --contact "$(contacts)" --timeout $((ring_seconds * 1000)) topology wait
    local deadline=$((SECONDS + ring_seconds))
    # shellcheck disable=SC2016
    until [[ $(ring '.version as $version | .confirmed and (.changing | not) and
        all(.nodes[] | select(.there); .settled >= $version)') == true ]]; do
        ((SECONDS < deadline)) || exit 2
        sleep 0.2
    done
    exec "$bin/columbactl" --contact "$(contacts)" topology show
}

# comes_to_rest [I…]: waits until no change of the ring is under way; fails if one of these nodes ends.
comes_to_rest() {
    change_await 9>&- &
    local waiting=$! i
    (
        trap 'kill "$waiting" 2>/dev/null || true' EXIT
        while kill -0 "$waiting" 2>/dev/null; do
            for i; do
                is_running "$i" || exit 1
            done
            sleep 0.1
        done
    ) || return 1
    wait "$waiting" || die "the ring change has not finished: see columbactl topology show"
}

# at_rest [I…]: with these nodes in the ring.
at_rest() {
    local i
    comes_to_rest "$@" || true
    left_note
    for i; do
        [[ ! -e $dir/node$i/left ]] || die "the join of node $i was aborted: it has left"
    done
    must_run "$@"
}

# newcomer PLACE CONTACTS [GONE]: makes one node more, in that data centre and rack.
newcomer() {
    local i=$((nodes + 1))
    ((i <= nodes_max)) || die "a cluster can have at most $nodes_max nodes"
    must_be_free "$i"
    "$bin/columbactl" keys node "node$i" --in "$dir/keys" >/dev/null || exit 2
    mkdir -p "$dir/node$i"
    echo "$1" >"$dir/node$i/place"
    configure "$i" "${@:2}"
    nodes_write "$i"
    nodes=$i
    distance_route
}

# must_be_welcome FIRST: a join that needs a node which is down would wait for it without end. If so,
# the newcomers from FIRST on are unmade. Each try has other tokens, which may need other nodes.
must_be_welcome() {
    local said i deadline=$((SECONDS + down_seconds))
    until said=$("$bin/columbad" --config "$dir/node$1/columbad.yaml" --dry-run 2>&1); do
        if ((SECONDS >= deadline)); then
            nodes_write $(($1 - 1))
            for ((i = $1; i <= nodes; i++)); do
                rm -rf "$dir/node$i" "$dir/keys/node$i.node"
            done
            die "no node was added: ${said#*columbad.yaml: }"
        fi
        sleep 0.2
    done
}

command_add() {
    local n known dc=dc1 rack='' count=1 added=()
    repeats_warn "$@"
    while (($# > 0)); do
        [[ ${2:-} =~ ^[A-Za-z0-9_.-]{1,64}$ ]] || wrong_usage "add: $1 needs a name"
        case $1 in
        --dc) dc=$2 ;;
        --rack) rack=$2 ;;
        --count) count=$2 ;;
        *) wrong_usage "add: unexpected argument '$1'" ;;
        esac
        shift 2
    done
    [[ $count =~ ^[1-9][0-9]?$ ]] || wrong_usage "add: --count needs a number"
    lock
    left_note
    ((nodes + count <= nodes_max)) || die "a cluster can have at most $nodes_max nodes"
    local is_whole=true
    are_all_awake || is_whole=false
    known=$(for n in $(awake); do address "$n"; done | paste -sd,)
    [[ -n $known ]] || die "no node is running: start them with 'columba-cluster up'"
    while ((${#added[@]} < count)); do
        newcomer "$dc ${rack:-rack$((nodes + 1))}" "$known"
        added+=("$nodes")
    done
    $is_whole || must_be_welcome "${added[0]}"
    for n in "${added[@]}"; do
        spawn "$n"
    done
    settle "${added[@]}"
    at_rest "${added[@]}"
}

command_replace() {
    node_argument "${1:-}"
    [[ ${2:---accept-data-loss} == --accept-data-loss ]] || wrong_usage "replace: unexpected argument '$2'"
    lock
    left_note
    ! is_running "$1" ||
        die "node $1 is running: to swap a live node, use 'columba-cluster add' and 'remove $1'"
    newcomer "$(place_of "$1")" "$(contacts "$1")" "$1"
    spawn "$nodes" "${@:2}"
    (settle "$nodes") || {
        # One that was refused is none of the nodes; one that has died in its place is.
        ! grep -q "start_failed: cannot join" "$dir/node$nodes/log" || touch "$dir/node$nodes/left"
        exit 2
    }
    touch "$dir/node$1/left"
    at_rest "$nodes"
    echo "node $nodes has replaced node $1"
}

# decommission I: that it ends does not say that it has left.
decommission() {
    "$bin/columbactl" --contact "$(address "$1")" decommission || exit 2
    comes_to_rest "$1" >/dev/null || true
    if ! has_left "$1"; then
        ! is_running "$1" || die "node $1 stays: its decommission was aborted"
        die "node $1 exited before it had left: 'columba-cluster start $1' resumes the decommission"
    fi
    ended "$1" "$stop_seconds" || die "node $1 has left but is still running: columba-cluster logs $1"
}

is_outside() { [[ $(ring "any(.nodes[]; .name == \"node$1\")") == false ]]; }

# never_got_in I: what it asked for just before its end may still be agreed on.
never_got_in() { is_outside "$1" && sleep "$news_seconds" && is_outside "$1"; }

joiners() { ring '.nodes[] | select(.state == "joining") | .name | ltrimstr("node")'; }

# dead_remove I: a join is taken back; what a member had is copied from the other replicas.
dead_remove() {
    local how=(removenode)
    ! grep -qx "$1" <<<"$(joiners)" || how=(topology abort)
    "$bin/columbactl" --contact "$(contacts)" "${how[@]}" "node$1" || exit 2
}

command_remove() {
    node_argument "${1:-}"
    lock
    ! is_paused "$1" || die "node $1 is paused: 'columba-cluster resume $1' or 'kill $1' first"
    if is_running "$1"; then
        decommission "$1"
    elif ! never_got_in "$1"; then
        dead_remove "$1"
    fi
    touch "$dir/node$1/left"
    local i
    for i in $(joiners); do
        ((i == $1)) || is_running "$i" ||
            die "node $1 was removed, but the ring is waiting for node $i, which exited while" \
                "joining: 'columba-cluster start $i', or in a minute 'remove $i'"
    done
    at_rest
}
