# Sourced by the tests of compatibility, on top of the cluster tests' words.
# shellcheck shell=bash disable=SC2034,SC2317
# shellcheck source=tests/cluster/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../cluster/common.sh"
compat=$root/tests/compat

# release COMMIT: leaves its folder in $release; ends the test if it cannot be had.
release() {
    release=$("$compat/release" "$1") || exit
}

# release_extract PATH…: these files of the last release, in the folder $released.
release_extract() {
    released=$work/released
    must mkdir "$released"
    "$compat/release" --extract "$released" "$@" || exit
}

# allow_plain_files: the changelog's step for the extracted examples that create a device without a secret.
allow_plain_files() {
    must sed -i '/_store_new open/,/;/s/};/, .flags = COLUMBA_STORE_WITHOUT_KEYS | COLUMBA_STORE_PLAIN_FILE};/' \
        "$released/examples/store.c"
    must sed -i '/_secure_new open/,/;/s/};/, .flags = COLUMBA_SECURE_PLAIN_FILE};/' "$released/examples/secure.c"
    find "$released" -type f \( -name '*.md' -o -name '*.py' -o -name '*.kt' \) -exec sed -i -E \
        -e 's/(columba\.(Async)?Device\([^,]+, [^,]+),/\1, plain_files=True,/' \
        -e 's/openDevice\(\{ /&plainFiles: true, /' \
        -e 's/DeviceOptions\(File\("\w+"\), url\) \{ \w+ \}/&.apply { plainFiles = true }/' {} + ||
        fail "cannot edit the release's files"
}

# compile SOURCES BUILD OUTPUT ARGUMENT…: against the headers and libraries of that tree. Warnings fail.
compile() {
    local sources=$1 build=$2 output=$3
    shift 3
    must cc -Wall -Wextra -Werror -I"$sources/client/include" -I"$build/include" \
        -I"$build/packaging" -o "$output" "$@" \
        -L"$build/lib" -Wl,-rpath,"$build/lib" -lcolumba
}

# old_cluster COMMAND…: columba-cluster of $release, in a folder of its own on the test's port.
old_cluster() {
    COLUMBA_BUILD_DIR=$release/build COLUMBA_CLUSTER_DIR=$work/old \
        "$release/cluster-scripts/columba-cluster" "$@"
}

cleanup_more() {
    [[ ! -f $work/old/cluster ]] || old_cluster destroy
}

# dumped PROGRAM KEY…: format1/dump.c's lines under each key, sorted, the long conversation's as a sum.
dumped() {
    local program=$1 each
    shift
    for each in "$@"; do
        "$program" "$(address 1)" "$each" || echo "dump failed"
    done | LC_ALL=C sort -u >"$work/dump"
    grep -v '^message flood' "$work/dump"
    echo "flood $(grep -c '^message flood' "$work/dump") $(grep '^message flood' "$work/dump" | sha256sum)"
}
