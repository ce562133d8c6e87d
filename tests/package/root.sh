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
    mmdebstrap --quiet --variant=apt --aptopt=<(apt-config dump Acquire | grep -v '::Index\|::Compr') \
        --dpkgopt=force-unsafe-io "${@:3}" "$2" "$1.unfinished" "deb $mirror $2 main"
    mv -T "$1.unfinished" "$1"
}
