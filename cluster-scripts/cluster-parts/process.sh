# Of columba-cluster: the processes that it has started.
#
# A pid file holds the process id and the time that process was started at, so that a number used
# again by somebody else is never taken for a node: only processes that the script started are ever
# signalled. Whoever waits asks many times a second, so results are left in variables: no subshells.
# shellcheck shell=bash

# process_read PID: leaves $process_state, a letter, and $process_start, in clock ticks since the
# machine was started (proc(5)); fails if there is no such process. The name in brackets may hold
# anything, so fields are counted from its end. A process whose first thread is a zombie holds its
# files (and the lock on its data) as long as it has others.
process_read() {
    local stat=''
    read -rd '' stat 2>/dev/null <"/proc/$1/stat" || [[ -n $stat ]] || return
    # shellcheck disable=SC2086
    set -- ${stat##*) }
    process_state=$1 process_start=${20}
    [[ $process_state != Z || ${18} -gt 1 ]]
}

# process_note PID FILE
process_note() {
    process_read "$1" || process_start=
    echo "$1 $process_start" >"$2"
}

# process_find FILE: is its process running? Then it leaves $process_id, and what process_read does.
process_find() {
    local started
    [[ -f $1 ]] && read -r process_id started <"$1" && process_read "$process_id" &&
        [[ $process_start == "$started" ]]
}
