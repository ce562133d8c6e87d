# What the nemesis does: each fault_… chooses its victims, does it, and undoes it. Everything follows
# from RANDOM, whose seed is the run's. Needs nodes.sh.
# shellcheck shell=bash disable=SC2154

any_node() { chosen=${members[RANDOM % ${#members[@]}]}; }

# hold TENTHS…: for a while between these tenths of a second.
hold() {
    local tenths=$(($1 + RANDOM % ($2 - $1 + 1)))
    sleep "$((tenths / 10)).$((tenths % 10))"
}

# note WHAT: a line of the history, on the clock that the applications have.
note() {
    local up
    read -r up _ </proc/uptime
    up=${up/./}0
    echo "- $*"
    printf '{"call":"fault","outcome":"done","begin_ms":%s,"end_ms":%s,"text":"%s"}\n' \
        "$up" "$up" "$*" >>"$history"
}

fault_kill() {
    any_node
    note "kill node $chosen"
    node_end "$chosen" KILL
    hold 0 40
    note "start node $chosen"
    node_start "$chosen"
}

fault_stop() {
    any_node
    note "stop node $chosen in order"
    node_end "$chosen" TERM
    hold 0 30
    note "start node $chosen"
    node_start "$chosen"
}

fault_pause() {
    any_node
    note "pause node $chosen"
    kill -STOP "${pids[$chosen]}"
    hold 5 60
    note "resume node $chosen"
    kill -CONT "${pids[$chosen]}"
}

# All at once, one after the other, or again before it is up.
fault_storm() {
    local count=$((RANDOM % (2 * nodes) + nodes))
    note "a storm of $count kills"
    while ((count-- > 0)); do
        any_node
        node_end "$chosen" KILL
        hold 0 3
        node_start "$chosen"
        hold 0 6
    done
}

# --- the network -----------------------------------------------------------------------------------

# So long a fault lasts that others bear; sometimes one of `besides` comes on top.
meanwhile() {
    hold 10 60
    ((${#besides[@]} == 0 || RANDOM % 3 > 0)) || "fault_${besides[RANDOM % ${#besides[@]}]}"
}

cut() {
    lose "$1" "$2"
    lose "$2" "$1"
}

network_back() {
    network_heal
    note "the network is whole"
}

# Two sides, each with some of the nodes; the applications reach both.
fault_split() {
    local sides=$((RANDOM % ((1 << ${#members[@]}) - 2) + 1)) one other some=
    for one in "${!members[@]}"; do
        ((sides >> one & 1)) || continue
        some+=" ${members[one]}"
        for other in "${!members[@]}"; do
            ((sides >> other & 1)) || cut "${members[one]}" "${members[other]}"
        done
    done
    note "split:$some | the others"
    meanwhile
    network_back
}

fault_isolate() {
    any_node
    cut "$chosen" all
    note "isolate node $chosen"
    meanwhile
    network_back
}

# any_two: another one than `chosen` is $other.
any_two() {
    any_node
    other=$chosen
    while ((other == chosen)); do
        other=${members[RANDOM % ${#members[@]}]}
    done
}

fault_partial() {
    any_two
    cut "$chosen" "$other"
    note "cut nodes $chosen and $other off from each other"
    meanwhile
    network_back
}

fault_one_way() {
    any_two
    lose "$chosen" "$other"
    note "lose what node $chosen sends to node $other"
    meanwhile
    network_back
}

# The nodes have no trouble; the applications cannot reach one, or are not heard by it.
fault_unreachable() {
    any_node
    lose "$chosen" 0
    ((RANDOM % 2)) || lose 0 "$chosen"
    note "keep the applications from node $chosen"
    meanwhile
    network_back
}

# --- disks -----------------------------------------------------------------------------------------

fault_power() {
    any_node
    note "power off node $chosen"
    power_off "$chosen"
    hold 0 30
    note "power on node $chosen"
    node_start "$chosen"
}

fault_blackout() {
    local i
    note "power off all nodes"
    power_off "${members[@]}"
    note "power on all nodes"
    for i in "${members[@]}"; do
        node_start "$i"
    done
}

# A node whose disk is full, but for what it needs to open its store.
fault_full() {
    local filler free_kib victim
    any_node
    victim=$chosen
    filler=$(disk "$chosen")/filler
    free_kib=$(df --output=avail "$(disk "$chosen")" | tail -n 1)
    note "fill the disk of node $chosen"
    fallocate -l $((free_kib - 40 * 1024))K "$filler"
    meanwhile
    rm -f "$filler"
    note "there is room on the disk of node $victim"
}

# Syncs that take long, as on a worn or busy disk.
fault_slow() {
    local victim takes=$((RANDOM % 1500 + 20))
    any_node
    victim=$chosen
    note "syncs of node $victim take $takes ms"
    disturb "$victim" 0 $takes 0
    meanwhile
    disturb "$victim" 0 0 0
    note "syncs of node $victim are quick"
}

# A sync that fails: the node ends by itself, and what it could not sync is gone.
fault_sync() {
    any_node
    note "syncs of node $chosen fail"
    disturb "$chosen" 0 0 1
    eventually 20 node_has_ended "$chosen" || fail "node $chosen goes on although its syncs fail"
    disturb "$chosen" 0 0 0
    power_off "$chosen"
    note "start node $chosen"
    node_start "$chosen"
}

# The one node that may have rot that nobody has met yet: with another one's loss, as many replicas
# as make a quorum would lack the same.
rotten=

# A bit of a table that is another one when the node starts again.
fault_rot() {
    local tables table
    nodes_are_whole || return
    any_node
    chosen=${rotten:-$chosen}
    rotten=$chosen
    note "kill node $chosen"
    node_end "$chosen" KILL
    tables=("$(disk "$chosen")"/data/store/*.sst)
    table=${tables[RANDOM % ${#tables[@]}]}
    if [[ -f $table ]]; then
        # Two draws: tables are larger than one reaches.
        perl -e 'open(my $f, "+<", $ARGV[0]) or die; binmode($f);
                 my $at = $ARGV[1] % (-s $f); seek($f, $at, 0); read($f, my $byte, 1);
                 seek($f, $at, 0); print $f chr(ord($byte) ^ 1 << $ARGV[1] % 8)' \
            "$table" $((RANDOM << 15 | RANDOM))
        note "rot in ${table##*/} of node $chosen"
    fi
    note "start node $chosen"
    node_start "$chosen"
}

# A node comes back with nothing. Another one only when it has everything again: as many replicas as
# make a quorum may not be lost at once.
fault_wipe() {
    nodes_are_whole || return
    any_node
    chosen=${rotten:-$chosen}
    note "wipe node $chosen"
    node_end "$chosen" KILL
    rm -rf "$(disk "$chosen")/data"
    ((changes_made == 0)) || node_configure_joining "$chosen"
    hold 0 30
    note "rebuild node $chosen"
    node_start "$chosen" --rebuild
    eventually 20 answers "$chosen" || fail "node $chosen does not begin to be rebuilt"
}

# --- clocks ----------------------------------------------------------------------------------------

fault_clock() {
    local victim offsets=(-3600000 -600000 -4000 -1000 -200 200 1000 4000 600000 3600000)
    local ahead=${offsets[RANDOM % ${#offsets[@]}]}
    any_node
    victim=$chosen
    note "the clock of node $victim jumps by $ahead ms"
    disturb "$victim" "$ahead" 0 0
    meanwhile
    disturb "$victim" 0 0 0
    note "the clock of node $victim is right"
}
