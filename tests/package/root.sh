# shellcheck shell=bash disable=SC2034
# For the checks that need a Debian system of their own. They run as root.
source=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)

fail() {
    echo "FAILED: $*" >&2
    exit 1
}

# needs COMMAND PACKAGE
needs() {
    command -v "$1" >/dev/null || fail "$1 is missing: install $2"
}

# root_make FOLDER SUITE [OPTION…]: a minimal Debian from this machine's mirror, by mmdebstrap.
root_make() {
    local mirror
    needs mmdebstrap "the package mmdebstrap"
    ((EUID == 0)) || fail "run this as root"
    # shellcheck disable=SC2016 # apt expands it
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    [[ -n $mirror ]] || fail "apt knows no Debian mirror: run apt-get update"
    rm -rf --one-file-system "$1.unfinished"
    mmdebstrap --quiet --variant=apt --include=mount --aptopt=<(apt-config dump Acquire | grep -v '::Index\|::Compr') \
        --dpkgopt=force-unsafe-io "${@:3}" "$2" "$1.unfinished" "deb $mirror $2 main"
    mv -T "$1.unfinished" "$1"
}

# The variables that make pip and Node.js use the system's certificate authorities.
trust=({PIP_CERT,NODE_EXTRA_CA_CERTS}"=/etc/ssl/certs/ca-certificates.crt")

# authorities_share FOLDER: that system will trust what was added to this one, such as a proxy's authority.
authorities_share() {
    mkdir -p "$1/usr/local/share"
    [[ ! -d /usr/local/share/ca-certificates ]] || cp -r /usr/local/share/ca-certificates "$1/usr/local/share"
}

# online FOLDER COMMAND…: runs it in that system, with this machine's network. Its processes end with it.
online() {
    cp /etc/hosts /etc/resolv.conf "$1/etc"
    # shellcheck disable=SC2016 # the inner shell expands these
    unshare --mount --pid --fork --kill-child sh -ec '
        mount --bind "$0" "$0"
        cd "$0"
        mount --rbind /dev dev
        mount --rbind /sys sys
        mount -t proc proc proc
        mount -t tmpfs tmpfs dev/shm
        pivot_root . mnt
        umount --lazy /mnt
        env -i "$@"' "$1" PATH=/usr/local/bin:/usr/bin:/usr/sbin HOME=/root LANG=C.UTF-8 "${trust[@]}" "${@:2}"
}

# maven_copy FOLDER: copies this machine's Maven there.
maven_copy() {
    "$source/cluster-scripts/require" maven
    cp -aT "$(dirname "$(realpath "$(command -v mvn)")")/.." "$1"
}

# toolchains_add FOLDER TOOL…: puts these tools of packaging/toolchains, and this machine's Maven, into
# that system's /usr/local.
toolchains_add() {
    needs micromamba "it from https://mamba.readthedocs.io"
    install -t "$1/usr/local/bin" "$(command -v micromamba)" "$source/packaging/toolchains"
    authorities_share "$1"
    online "$1" sh -c 'apt-get -qq update && apt-get -qq install ca-certificates && update-ca-certificates' >/dev/null
    online "$1" toolchains /usr/local "${@:2}"
    maven_copy "$1/opt/maven"
    ln -sf /opt/maven/bin/mvn "$1/usr/local/bin"
}
