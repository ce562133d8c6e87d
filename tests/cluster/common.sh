# Sourced by every test of whole clusters: a cluster of its own (folder, port), taken down at the
# end whatever happens, and the words the tests are written in.
# shellcheck shell=bash disable=SC2034,SC2317
set -uo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
export COLUMBA_BUILD_DIR=${COLUMBA_BUILD_DIR:-$root/build}
export PATH=$COLUMBA_BUILD_DIR/bin:$PATH
work=$(mktemp -d "${TMPDIR:-/tmp}/columba-test-XXXXXX")
export COLUMBA_CLUSTER_DIR=$work/cluster
export COLUMBA_PLAIN_FILES=1
key=$work/key
sample=$root/examples/sample-chat.jsonl

# shellcheck source=tests/cluster/ports.sh
source "$root/tests/cluster/ports.sh"
COLUMBA_CLUSTER_PORT=$(free_port)
export COLUMBA_CLUSTER_PORT

cluster() { "$root/cluster-scripts/columba-cluster" "$@"; }

# Debian's jq takes 35 ms to start, a sixth of all that these tests compute. This one speaks the same
# language, and always sorts an object's keys.
jq() { gojq "$@"; }
export -f jq

# Run at the end, before the cluster goes: processes and mounts a test has made besides.
cleanup_more() { :; }

cleanup() {
    local code=$?
    # Before anything goes: the logs may lie on a disk that the test itself takes down.
    if ((code != 0 && code != 77)) && [[ -f $COLUMBA_CLUSTER_DIR/cluster ]]; then
        echo "--- the nodes' logs"
        tail -n 100 "$COLUMBA_CLUSTER_DIR"/node*/log
    fi
    cleanup_more
    if [[ -f $COLUMBA_CLUSTER_DIR/cluster ]]; then
        cluster destroy
    fi
    rm -rf "$work"
    exit "$code"
}
trap cleanup EXIT

fail() {
    echo "FAILED: $*"
    exit 1
}

skip() {
    echo "skipped: $*"
    exit 77
}

# must COMMAND…: it succeeds.
must() {
    "$@" || fail "exit $? of: $*"
}

# must_exit CODE COMMAND…: it ends with that code; what it said is left in $said (both streams).
must_exit() {
    local expected=$1 code
    shift
    said=$("$@" 2>&1)
    code=$?
    ((code == expected)) || fail "exit $code, not $expected, of: $*
$said"
}

# must_say TEXT: $said has it (a pattern of grep -iE).
must_say() {
    grep -qiE -- "$1" <<<"$said" || fail "'$1' is not in: $said"
}

# must_equal EXPECTED ACTUAL WHAT
must_equal() {
    [[ $1 == "$2" ]] || fail "$3: expected '$1', got '$2'"
}

# must_print_nothing WHAT COMMAND…: it succeeds, with nothing on standard output.
must_print_nothing() {
    local output
    output=$("${@:2}") || fail "$1: exit $? of: ${*:2}"
    must_equal '' "$output" "$1"
}

# eventually SECONDS COMMAND…: it succeeds within that time.
eventually() {
    local deadline=$((SECONDS + $1))
    shift
    until "$@"; do
        ((SECONDS < deadline)) || return 1
        sleep 0.1
    done
}

new_key() { head -c 32 /dev/urandom >"$key"; }

up() {
    must cluster up "$@"
    environment=$(cluster env) || fail "columba-cluster env"
    eval "$environment"
}

# Gossip has activated the newest cluster format.
format_is_current() { [[ $(columbactl --format json upgrade status 2>/dev/null) == *'"done"'* ]]; }

# The address of node I.
address() { echo "127.0.0.$1:$COLUMBA_CLUSTER_PORT"; }

# The process of node I.
process() {
    local pid rest
    # shellcheck disable=SC2034
    read -r pid rest <"$COLUMBA_CLUSTER_DIR/node$1/pid"
    echo "$pid"
}

# seen_dead I NODE…: waits until each of these nodes holds node I to be dead.
seen_dead() {
    local node
    # `status` also shows an unreachable node as down, while writes still count on it.
    shows_dead() {
        columbactl --contact "$(address "$2")" --format json gossipinfo |
            jq --arg name "node$1" '.nodes[] | select(.name == $name) | .state' | grep -E 'down|left' >/dev/null
    }
    for node in "${@:2}"; do
        eventually 60 shows_dead "$1" "$node" || fail "node $node does not see that node $1 is dead"
    done
}

# unavailable ARGUMENT…: columba fails for lack of replicas, without waiting for its timeout.
unavailable() {
    must_exit 2 timeout 30 columba --timeout 3600000 "$@"
    must_say UNAVAILABLE
}

# verified FILE [OPTION…]: nothing missing, extra or different.
verified() {
    local result
    result=$(columba --format json "${@:2}" verify "$1") || fail "verify: $result"
    must_equal "0 0 0" "$(jq -r '"\(.missing) \(.extra) \(.different)"' <<<"$result")" "verify $1"
}

# gets USER DEVICE "WORD …": these are the texts and other events that the device is told, each once.
# They may still be on their way to it when a send is acknowledged, and the order is mostly that of the
# messages, not always.
gets() {
    local came=''
    all_have_come() {
        came+=" $(must columba --format json sync "$1" --device "$2" | jq -r '.text // .event | gsub(" "; "_")' | xargs)"
        (($(wc -w <<<"$came") >= $(wc -w <<<"$3")))
    }
    eventually 10 all_have_come "$@" || fail "device $2 of $1 was told:$came"
    must_equal "$3" "$(xargs -n 1 <<<"$came" | sort -V | xargs)" "what device $2 of $1 was told"
}

# settled: waits until the three nodes have finished every fan-out, which follows the acknowledgement.
settled() {
    local node
    has_delivered() {
        columbactl --format json info --node "$1" | jq -e '.counters.outbox_entries == 0' >/dev/null
    }
    for node in node1 node2 node3; do
        eventually 30 has_delivered $node || fail "$node still has messages to deliver"
    done
}

# replicated: waits until all three replicas have every write, which a quorum had acknowledged. What
# reaches the last replica after a device's session has ended is delivered again in the next one.
replicated() {
    local node
    is_idle() {
        columbactl --format json info --node "$1" |
            jq -e '.counters | .outbox_entries + .operations + .hints == 0' >/dev/null
    }
    for node in node1 node2 node3; do
        eventually 60 is_idle $node || fail "$node still has writes to replicate"
    done
}

# Sends until it is told to stop; what was acknowledged stands in a file, and what was not as well.
sender() {
    local n=0
    while [[ ! -e $work/stop ]]; do
        n=$((n + 1))
        if columba --timeout 20000 send --from ann --to club "live $n" >/dev/null 2>>"$work/failures"; then
            echo "live $n" >>"$work/acknowledged"
        fi
        sleep 0.02 # else starting programs takes a core from the nodes
    done
}

# cut_power FOLDER: from now on nothing reaches the disk that is mounted there (EXT4_IOC_SHUTDOWN
# with EXT4_GOING_FLAGS_NOLOGFLUSH).
cut_power() {
    perl -e 'open(my $d, "<", $ARGV[0]) or die; my $f = pack("L", 2);
             ioctl($d, 0x8004587d, $f) or die "ioctl: $!"' "$1"
}

# place_in FILE…: somewhere in them, each byte as likely; left in $file and $place.
place_in() {
    local total=0 size
    for file in "$@"; do
        total=$((total + $(stat -c %s "$file")))
    done
    place=$(((RANDOM << 15 | RANDOM) % total))
    for file in "$@"; do
        size=$(stat -c %s "$file")
        ((place >= size)) || return 0
        place=$((place - size))
    done
}

# flip FILE PLACE BIT: that bit of it is another one.
flip() {
    local byte
    byte=$(od -An -tu1 -j "$2" -N 1 "$1")
    printf '%b' "$(printf '\\x%02x' $((byte ^ 1 << $3)))" |
        dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

# How long a command takes, in ms; its exit code is left in $code, its words in $said.
timed() {
    local start end
    start=$(date +%s%N)
    said=$("$@" 2>&1)
    code=$?
    end=$(date +%s%N)
    elapsed_ms=$(((end - start) / 1000000))
}

# files_holding PATTERN PATH…: lists the files that match a Perl pattern, and fails if there are
# none. It also searches the rows of each table, whose compression hides them from grep.
files_holding() {
    local pattern=$1 table
    shift
    command -v sst_dump >/dev/null || { echo "sst_dump is missing: run cluster-scripts/packages" && return; }
    {
        LC_ALL=C grep -rlasP -- "$pattern" "$@"
        while read -r table; do
            sst_dump --file="$table" --command=scan --output_hex 2>/dev/null |
                LC_ALL=C sed -n "s/^'//; s/' seq:[^=]*=> //p" | basenc --base16 --decode |
                LC_ALL=C grep -laP --label="$table" -- "$pattern"
        done < <(find "$@" -name '*.sst*' -type f)
        true
    } | grep .
}

# noise_text BYTES: always the same text, which LZ4 cannot compress and Zstandard only by a quarter.
noise_text() {
    python3 -c 'import base64, random, sys
size = int(sys.argv[1])
sys.stdout.buffer.write(base64.b64encode(random.Random(1).randbytes(size))[:size])' "$1"
}
