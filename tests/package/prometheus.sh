# Sourced: puts prometheus and promtool on PATH, or skips the test. Debian's package is unpacked
# into the user's cache, because installing it would start a server.
# shellcheck shell=bash

prometheus_home=${XDG_CACHE_HOME:-$HOME/.cache}/columba/prometheus
PATH=$PATH:$prometheus_home/root/usr/bin

prometheus_unpack() (
    mkdir -p "$prometheus_home" && cd "$prometheus_home" && exec 8>lock && flock 8 || exit
    [[ -d root ]] || {
        apt-get -q download prometheus && dpkg -x prometheus_*.deb new && mv new root &&
            rm prometheus_*.deb
    }
)

if ! { command -v promtool || { prometheus_unpack && command -v promtool; }; } >/dev/null; then
    echo "skipped: promtool is not installed, and 'apt-get download prometheus' did not provide it"
    exit 77
fi
