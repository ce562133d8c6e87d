# shellcheck shell=bash
# For the tests of recovery: the bridges of this build and of 0.4.0, and a cluster with their users.
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

export PYTHONDONTWRITEBYTECODE=1
release=$("$root/tests/compat/release" 2f8899fc) || exit
must flock "$release.lock" cmake --build "$release/build" --target columba-bridge >/dev/null

bridge_in() { find "$1" -name libcolumba-bridge.so -print -quit; }

# recovery_run NODES ARGUMENT…: runs the test's Python script.
recovery_run() {
    local user
    up "$1"
    must eventually 60 format_is_current
    for user in ann ben cat host; do
        must columbactl keys user $user --in "$(dirname "$COLUMBA_IDENTITY")"
    done
    must python3 -u "$0.py" "$(bridge_in "$COLUMBA_BUILD_DIR")" "$(bridge_in "$release/build")" "$work" "${@:2}"
}
