# Sourced by every transcript. `columba`, `columbactl` and `columbad` show what the program has
# written, with "! " before each line of standard error, and with names for what differs from run
# to run (steady). The files `out` and `err` have it as it was. `command columba` is the program.
# shellcheck shell=bash

export HOME=$PWD XDG_STATE_HOME=$PWD/state XDG_DATA_HOME=$PWD/share LC_ALL=C.UTF-8
export COLUMBA_PLAIN_FILES=1
# Node I is at $net.I, on the usual port: addresses that no other test has, all of one length.
net=127.$((100 + RANDOM % 150)).$((100 + RANDOM % 150))
node_pids=()

steady() { perl "$TRANSCRIPTS/steady" "$net" "$HOME" "$@"; }

shown() {
    local code=0
    command "$@" >"$HOME/out" 2>"$HOME/err" || code=$?
    steady "$HOME/out" "$HOME/err"
    return "$code"
}
columba() { shown columba "$@"; }
columbactl() { shown columbactl "$@"; }
columbad() { shown columbad "$@"; }

# quietly COMMAND…: it sets the scene, and is shown only if it fails.
quietly() {
    command "$@" >"$HOME/out" 2>"$HOME/err" || steady "$HOME/out" "$HOME/err"
}

# misused COMMAND…: it has to end with 1; shows why, without the lines of the usage.
misused() {
    local code=0 why
    command "$@" 2>"$HOME/err" || code=$?
    IFS= read -r why <"$HOME/err"
    echo "! $why"
    ((code == 1)) || echo "ended with $code"
}

# eventually COMMAND…: waits until it succeeds. Nodes acknowledge before they have told everybody.
eventually() {
    local deadline=$((SECONDS + 20))
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < deadline)) || { echo "never: $*"; return 1; }
        sleep 0.02
    done
}

# says PATTERN PROGRAM…: for `eventually`.
says() { command "${@:2}" 2>&1 | grep -qE -- "$1"; }

# A node that has ended is not waited for.
is_ready() { command columba ping "$net.$1" --timeout 200 || ! kill -0 "${node_pids[$1]}"; }

# node_start I [OPTION…]: by nodeI.yaml; its log is nodeI.log.
node_start() {
    "$(type -P columbad)" --config "$HOME/node$1.yaml" "${@:2}" </dev/null >>"$HOME/node$1.log" 2>&1 &
    node_pids[$1]=$!
}

# node_stop I [SIGNAL]
node_stop() {
    kill -s "${2:-TERM}" "${node_pids[$1]}"
    wait "${node_pids[$1]}" 2>/dev/null
    unset "node_pids[$1]"
}

nodes_end() {
    local i
    for i in "${!node_pids[@]}"; do
        node_stop "$i" KILL 2>/dev/null
    done
}
trap nodes_end EXIT

# node_configure I COUNT [LINE…]: the lines take the place of those with the same key.
node_configure() {
    local line i
    local -A lines
    for line in "cluster_name: local" "node_name: node$1" "data_directory: $HOME/data$1" \
        "engine: memory" "num_tokens: 4" "probe_interval: 200ms" \
        "keyspace: {name: chat, replication: {dc1: $2}}" "${@:3}"; do
        lines[${line%%:*}]=$line
    done
    if [[ -d $HOME/keys ]]; then
        quietly columbactl keys node "node$1" --in "$HOME/keys"
        echo "identity: $HOME/keys/node$1.node"
    else
        echo "insecure_listen: true"
    fi
    printf '%s\n' "${lines[@]}" nodes:
    for ((i = 1; i <= $2; i++)); do
        echo "  - {name: node$i, address: \"$net.$i:7411\", datacenter: dc1, rack: rack$i}"
    done
} >"$HOME/node$1.yaml"

# Before `up`: nodes get identities from the folder `keys`, and commands are an operator's.
trusted() {
    mkdir -m 700 "$HOME/keys"
    quietly columbactl keys init --in "$HOME/keys"
    quietly columbactl keys operator local --in "$HOME/keys"
    export COLUMBA_IDENTITY=$HOME/keys/local.operator
}

# up [COUNT [LINE…]]: so many nodes (1), each a replica of everything; commands ask the first.
up() {
    local count=${1:-1} i
    for ((i = 1; i <= count; i++)); do
        node_configure "$i" "$count" "${@:2}"
        node_start "$i"
    done
    export COLUMBA_CONTACT=$net.1
    for ((i = 1; i <= count; i++)); do
        eventually is_ready "$i"
        ((count == 1)) || eventually command columba --contact "$net.$i" --consistency ALL inbox nobody
    done
}
