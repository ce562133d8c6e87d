# Of columba-cluster: partitions, and a distance between data centres.
#
# Between two addresses of the loopback interface packets are lost, or sent to a relay, by a rule of
# routing; but those for this machine itself are looked at first, unless their own rule comes later.
# shellcheck shell=bash disable=SC2154

rule_loss=1
rule_far=2
rule_clients=3
rule_local=4

# Tables of routes, of this cluster alone: the system's own have small numbers.
clients_table() { echo $((port + port_max)); }
far_table() { echo $((port + 2 * port_max)); }

can_route() { ((EUID == 0)) && command -v ip >/dev/null; }

# rules_begin WHAT: that needs rules.
rules_begin() {
    can_route || die "$1 needs root and 'ip' (iproute2): nothing was changed"
    [[ $(ip rule show pref $rule_local) == *local* ]] || ip rule add pref $rule_local lookup local ||
        die "this system does not support routing rules: nothing was changed"
    ip rule del pref 0 2>/dev/null || true
    [[ -n $(rules_at $rule_clients) ]] || clients_apart || true
}

# Clients are near to all: who has not chosen an address of its own would have node 1's.
clients_apart() {
    ip route replace local 127.0.0.0/8 dev lo src 127.0.0.$((nodes_max + 1)) table "$(clients_table)" &&
        ip rule add pref $rule_clients from 0.0.0.0/32 to 127.0.0.0/8 dport "$port" lookup "$(clients_table)"
}

# rule_add PREFERENCE A B ACTION…: for what node A sends to node B, as who asks and as who answers.
rule_add() {
    local side
    for side in dport sport; do
        ip rule add pref "$1" from "127.0.0.$2" to "127.0.0.$3" "$side" "$port" "${@:4}" || return
    done
}

# rules_at PREFERENCE: this cluster's. Others on this machine may have some of their own.
rules_at() {
    ip rule show pref "$1" 2>/dev/null | sed -n -E "/port $port\b/s/^$1:/pref $1/p" || true
}

rules_remove() {
    local rule
    while read -r rule; do
        # shellcheck disable=SC2086
        ip rule del $rule
    done < <(rules_at "$1")
}

# rules_end PREFERENCE: without those; and without any, the machine is as it was.
rules_end() {
    can_route || return 0
    rules_remove "$1"
    [[ -z $(rules_at $rule_loss)$(rules_at $rule_far) ]] || return 0
    rules_remove $rule_clients
    ip route flush table "$(clients_table)" 2>/dev/null || true
    if [[ $(ip rule show 2>/dev/null | head -n 1) == "$rule_local:"*local* ]]; then
        ip rule add pref 0 lookup local && ip rule del pref $rule_local
    fi
}

# ---- partitions ---------------------------------------------------------------------------------

# numbers LIST: of nodes, with commas.
numbers() {
    local i list
    IFS=, read -ra list <<<"$1"
    ((${#list[@]} > 0)) || wrong_usage "partition: each side needs a node, as in 'partition 1|2,3'"
    for i in "${list[@]}"; do
        node_argument "$i"
        echo "$i"
    done
}

command_partition() {
    local some others a b
    [[ ${1:-} == *"|"* ]] || wrong_usage "partition: expected two sides, as in 'partition 1|2,3'"
    some=$(numbers "${1%%|*}") || exit
    others=$(numbers "${1#*|}") || exit
    rules_begin "a partition"
    for a in $some; do
        for b in $others; do
            if ! rule_add $rule_loss "$a" "$b" blackhole || ! rule_add $rule_loss "$b" "$a" blackhole; then
                partition_end
                die "this kernel cannot drop packets by port: nothing was changed"
            fi
        done
    done
}

partition_end() { rules_end $rule_loss; }

# ---- distance -----------------------------------------------------------------------------------

# relay_start MS PERCENT: not netem, which many kernels lack.
relay_start() {
    local device=columba$port setting
    setsid python3 "$parts/relay.py" "$device" "$1" "$2" </dev/null >"$dir/relay.log" 2>&1 9>&- &
    process_note $! "$dir/relay"
    until ip link set "$device" up 2>/dev/null; do
        process_find "$dir/relay" || return 1
        sleep 0.05
    done
    # Addresses of this machine go out there, and come in.
    for setting in route_localnet accept_local; do
        echo 1 >"/proc/sys/net/ipv4/conf/$device/$setting" || return
    done
    ip route replace default dev "$device" table "$(far_table)"
}

# What nodes send to those of other data centres goes to the relay, if there is one.
distance_route() {
    local a b
    process_find "$dir/relay" || return 0
    rules_remove $rule_far
    for a in $(members); do
        for b in $(members); do
            [[ $(place_of "$a") == "$(place_of "$b" | cut -d ' ' -f 1) "* ]] ||
                rule_add $rule_far "$a" "$b" iif lo lookup "$(far_table)" || return
        done
    done
}

distance_end() {
    [[ -e $dir/relay ]] || return 0
    rules_end $rule_far
    ! process_find "$dir/relay" || kill -s KILL "$process_id"
    while process_find "$dir/relay"; do
        sleep 0.05
    done
    rm -f "$dir/relay" "$dir/relay.log"
}

# distance_make MS PERCENT: there and back; lost in each direction.
distance_make() {
    local said
    distance_end
    [[ $1$2 == *[1-9]* ]] || return 0
    rules_begin "a delay or loss between data centres"
    if ! relay_start "$(($1 / 2)).$(($1 % 2 * 5))" "$2" || ! distance_route; then
        said=$(tail -n 1 "$dir/relay.log")
        distance_end
        die "cannot start the relay between data centres: it needs python3, /dev/net/tun and routing rules by port. $said"
    fi
}
