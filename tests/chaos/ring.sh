# The fault `ring`: a node joins, leaves, moves, or is lost and then replaced or taken out; two join at once, the
# factor changes, or a move is taken back; and at some step of that a node is killed and started again. Needs faults.sh.
# shellcheck shell=bash disable=SC2154

replicas=3
change_seconds=180 # for each, the kill included
kills_in_time=0 # that met a change that was not over
agreement_ms=0 # after the last change
slowest_agreement_ms=0

# ring_says I FILTER: of jq, holds for the ring as node I shows it.
ring_says() { ask_node "$1" topology show | jq -e "$2" >/dev/null 2>&1; }

# ring_is FILTER: as the first node that answers shows it.
ring_is() {
    local i ring
    for i in "${members[@]}"; do
        ring=$(ask_node "$i" topology show) || continue
        jq -e "$1" <<<"$ring" >/dev/null
        return
    done
    return 1
}

ring_names() {
    local i
    for i in "${members[@]}"; do
        echo "${names[i]}"
    done | jq -Rsc 'split("\n")[:-1] | sort'
}

# The filter for a ring that has the members, and nothing left to do.
at_rest() { echo "([.nodes[].name] | sort) == $(ring_names) and (.changing | not) and .waits_for == null"; }

# … and not just because the change has not begun yet, which may leave the members as they are.
is_over() { echo ".version > $version_before and $(at_rest)"; }

ring_version() { ask_node "$1" topology show | jq -e .version; }

# All have one version, and are at rest in it.
ring_is_agreed() {
    local i version
    version=$(ring_version "${members[0]}") || return
    for i in "${members[@]}"; do
        ring_says "$i" ".version == $version and $(at_rest)" || return
    done
}

ring_fail() { fail "$1: $(columbactl --contact "$(contacts)" topology show 2>&1)"; }

member_drop() {
    local i kept=()
    for i in "${members[@]}"; do
        [[ $i == "$1" ]] || kept+=("$i")
    done
    members=("${kept[@]}")
}

# newcomer I [GONE]: a node of a new name starts in that place.
newcomer() {
    rm -rf "$(disk "$1")/data"
    node_name "$1" "node$1-$((changes_made + 1))"
    node_configure_joining "$@"
    node_start "$1"
}

lose_for_good() {
    node_end "$1" KILL
    member_drop "$1"
}

# ask_for_change I COMMAND…: of node I, until the ring has changed.
ask_for_change() {
    eventually "$change_seconds" is_asked_for "$@" || ring_fail "no ${*:2}"
}
is_asked_for() { ask_node "$@" >/dev/null || ring_is ".version > $version_before"; }

# --- each begins a change, and leaves `members` as they will be afterwards ---------------------------

change_join() {
    local i=$((RANDOM % places + 1))
    while [[ " ${members[*]} " == *" $i "* ]]; do
        i=$((i % places + 1))
    done
    note "a node joins as node $i"
    members+=("$i")
    newcomer "$i"
}

change_decommission() {
    any_node
    leaving=$chosen
    note "node $leaving leaves"
    member_drop "$leaving"
    ask_for_change "$leaving" decommission
}

change_removenode() {
    any_node
    note "node $chosen is lost, and taken out"
    lose_for_good "$chosen"
    ask_for_change "${members[0]}" removenode "${names[chosen]}"
}

change_move() {
    local tokens=$((RANDOM % 17 + 8))
    any_node
    # As many as it has would be refused.
    while ! ask_node "$chosen" move "${names[chosen]}" "$tokens" --dry-run >/dev/null && ((tokens < 40)); do
        tokens=$((tokens + 1))
    done
    note "node $chosen moves to $tokens tokens"
    ask_for_change "$chosen" move "${names[chosen]}" "$tokens"
}

change_two() {
    change_join
    change_join
}

change_alter() {
    any_node
    replicas=$((replicas == 3 ? 4 : 3))
    note "there are to be $replicas replicas"
    ask_for_change "$chosen" alter replication "dc1=$replicas"
}

# Now and then it is over first.
change_abort() {
    change_move
    note "that is taken back"
    eventually "$change_seconds" is_taken_back || ring_fail "no abort"
}
is_taken_back() {
    ask_node "$chosen" topology abort >/dev/null || ring_is ".version > $version_before + 1"
}

change_replace() {
    any_node
    note "node $chosen is lost, and replaced"
    lose_for_good "$chosen"
    members+=("$chosen")
    newcomer "$chosen" "${names[chosen]}"
}

# -----------------------------------------------------------------------------------------------------

# kill_at_some_step VERSIONS: while one of the change's versions is taken up, or worked by. Whoever
# joins or leaves is as likely as any other.
kill_at_some_step() {
    local step=$((RANDOM % $1 + 1)) victims=("${members[@]}" ${leaving:+"$leaving"}) victim
    victim=${victims[RANDOM % ${#victims[@]}]}
    eventually "$change_seconds" ring_is ".version >= $version_before + $step or ($(is_over))" ||
        ring_fail "the change does not come to its step $step"
    hold 0 10
    ring_is "$(is_over)" || kills_in_time=$((kills_in_time + 1))
    note "kill node $victim in step $step"
    node_end "$victim" KILL
    hold 0 20
    note "start node $victim"
    node_start "$victim"
}

change_await() {
    local began_ms
    eventually "$change_seconds" ring_is "$(is_over)" || ring_fail "the change does not end"
    began_ms=$(date +%s%3N)
    eventually 60 ring_is_agreed || ring_fail "the nodes do not agree on the ring"
    agreement_ms=$(($(date +%s%3N) - began_ms))
    ((agreement_ms <= slowest_agreement_ms)) || slowest_agreement_ms=$agreement_ms
    [[ -z $leaving ]] || eventually 60 node_has_ended "$leaving" || fail "node $leaving does not end"
    [[ -z $leaving ]] || pids[leaving]=
}

fault_ring() {
    local kinds=(replace move abort) kind leaving='' version_before
    local -A versions=([replace]=1 [join]=2 [two]=2 [move]=2 [alter]=2 [abort]=2 [decommission]=3 [removenode]=3)
    # With a node that is lost no other one may lack anything.
    [[ -z $rotten ]] || eventually 180 is_sound "$rotten" || fail "node $rotten does not mend its store"
    rotten=
    eventually "$change_seconds" ring_is_agreed || ring_fail "the ring is not at rest"
    version_before=$(ring_version "${members[0]}") || return
    ((${#members[@]} == places)) || kinds+=(join join)
    ((${#members[@]} == replicas)) || kinds+=(decommission decommission removenode)
    ((${#members[@]} > places - 2)) || kinds+=(two)
    ((${#members[@]} == 3)) || kinds+=(alter)
    kind=${kinds[RANDOM % ${#kinds[@]}]}
    "change_$kind"
    kill_at_some_step "${versions[$kind]}"
    change_await
    changes_made=$((changes_made + 1))
    note "change $changes_made is over: ${#members[@]} nodes, agreed in $agreement_ms ms"
}

ring_sum_up() {
    echo "- $changes_made changes of the ring, $kills_in_time with the kill before their end;" \
        "all nodes agreed within $slowest_agreement_ms ms of the first"
}
