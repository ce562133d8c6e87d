# A network of the test's own: node I at 10.7.I.2, the applications at 10.7.0.2, and between them a
# router, where packets from one to another can be lost without a word to either. Where namespaces
# do not work, everybody is on the loopback interface and nobody can be cut off.
# shellcheck shell=bash

port=7411
hub_rule=100 # priority of the rules that lose packets
has_network=false

address() {
    if $has_network; then echo "10.7.$1.2"; else echo "127.0.0.$1"; fi
}

# at I COMMAND…: runs in the place of node I, or of the applications (0), and is replaced by it.
at() {
    local place=$1
    shift
    if $has_network; then
        exec nsenter "--net=/run/netns/place$place" "$@"
    fi
    exec "$@"
}

# The same, and comes back.
in_place() { (at "$@"); }

place_make() {
    ip netns add "place$1" &&
        ip link add "hub$1" type veth peer name wire netns "place$1" &&
        ip address add "10.7.$1.1/24" dev "hub$1" &&
        ip link set "hub$1" up &&
        ip -n "place$1" address add "10.7.$1.2/24" dev wire &&
        ip -n "place$1" link set wire up &&
        ip -n "place$1" link set lo up &&
        ip -n "place$1" route add default via "10.7.$1.1"
}

# network_make PLACES: for the namespaces that unshare has made for this process.
network_make() {
    local i
    mount -t tmpfs tmpfs /run && mkdir /run/netns && ip link set lo up || return
    echo 1 >/proc/sys/net/ipv4/ip_forward || return
    for ((i = 0; i <= $1; i++)); do
        place_make "$i" || return
    done
    has_network=true
}

# lose FROM TO: what FROM sends to TO does not arrive. "all" for anybody.
lose() {
    local from=all to=all
    [[ $1 == all ]] || from=$(address "$1")
    [[ $2 == all ]] || to=$(address "$2")
    ip rule add pref $hub_rule from "$from" to "$to" blackhole
}

network_heal() {
    while ip rule del pref $hub_rule 2>/dev/null; do :; done
}
