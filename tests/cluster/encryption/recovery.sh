# shellcheck shell=bash
# For the tests of recovery: the bridges of this build and of the last release, and a cluster with
# their users. A test may set `log_retention`.
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

export PYTHONDONTWRITEBYTECODE=1
release=$("$root/tests/compat/release") || exit
must flock "$release.lock" cmake --build "$release/build" --target columba-bridge >/dev/null

bridge_in() { find "$1" -name libcolumba-bridge.so -print -quit; }

# recovery_run NODES ARGUMENT…: runs the test's Python script.
recovery_run() {
    local user
    up "$1"
    if [[ -n ${log_retention:-} ]]; then
        must cluster down
        echo "log_retention: $log_retention" | tee -a "$COLUMBA_CLUSTER_DIR"/node?/columbad.yaml >/dev/null
        up "$1"
    fi
    must eventually 60 format_is_current
    for user in ann ben cat host; do
        must columbactl keys user $user --in "$(dirname "$COLUMBA_IDENTITY")"
    done
    must python3 -u "$0.py" "$(bridge_in "$COLUMBA_BUILD_DIR")" "$(bridge_in "$release/build")" "$work" "${@:2}"
}
