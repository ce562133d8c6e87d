# A disk of its own for each node: a file with a file system that can lose its power and be full.
# Only root can mount one; else the nodes' data lie in plain folders. Needs nodes.sh.
# shellcheck shell=bash disable=SC2154

has_disks=false
# Sparse; what an hour of work needs.
disk_size=4G

disk() { echo "$(node_folder "$1")/disk"; }

disk_mount() { mount -o loop "$(node_folder "$1")/image" "$(disk "$1")"; }

disk_make() {
    local image
    image=$(node_folder "$1")/image
    mkdir -p "$(disk "$1")" &&
        truncate -s "$disk_size" "$image" &&
        mkfs.ext4 -q -E lazy_itable_init=1,lazy_journal_init=1 "$image" &&
        disk_mount "$1"
}

# disks_make PLACES
disks_make() {
    local i
    for ((i = 1; i <= $1; i++)); do
        disk_make "$i" 2>/dev/null || return
    done
    has_disks=true
}

disks_away() {
    local i
    for ((i = 1; i <= places; i++)); do
        ! mountpoint -q "$(disk "$i")" || umount "$(disk "$i")" 2>/dev/null || return 1
    done
}

# power_off I…: these nodes end, and what they had not synced is gone.
power_off() {
    local i
    # Nothing may be acknowledged between the cut and the kill.
    for i in "$@"; do
        ! node_is_running "$i" || kill -STOP "${pids[$i]}"
    done
    for i in "$@"; do
        cut_power "$(disk "$i")"
    done
    for i in "$@"; do
        node_end "$i" KILL
        must umount "$(disk "$i")"
        must disk_mount "$i"
    done
}
