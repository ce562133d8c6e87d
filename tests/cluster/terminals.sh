# shellcheck shell=bash
# In place of common.sh, for tests whose programs run in terminals of tmux.
# shellcheck source=common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"
command -v tmux >/dev/null || skip "a terminal chat needs tmux to be tried"

export XDG_DATA_HOME=$work/data
terminals() { tmux -u -S "$work/tmux" -f /dev/null "$@"; }
# A chat that ends by a hang-up can spin for ever in the sanitizer's search for leaks.
cleanup_more() {
    terminals list-panes -a -F '#{?pane_dead,,-#{pane_pid}}' 2>/dev/null | xargs -r kill -s KILL --
    terminals kill-server 2>/dev/null
}
