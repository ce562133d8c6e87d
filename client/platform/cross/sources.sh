# shellcheck shell=bash
# The dependencies' sources, for `build`.
#
# sources.txt pins each upstream archive. Debian's patches cannot be pinned, because each security
# update replaces their archive. apt checks that one against Debian's signature instead.

# debian_download FOLDER PACKAGE PART: from this machine's mirrors, without changing its apt setup.
debian_download() {
    local apt=$1/apt
    local options=(-qq -o "Dir::Etc::SourceList=$apt/sources.list" -o Dir::Etc::SourceParts=-
        -o "Dir::State::Lists=$apt/lists" -o "Dir::Cache=$apt" -o "APT::Sandbox::User=$(id -un)")
    command -v apt-get >/dev/null ||
        fail "this is not Debian: put the archives of sources.txt into a folder, and set COLUMBA_SOURCES"
    if [[ -z ${has_package_lists:-} ]]; then
        mkdir -p "$apt/lists/partial"
        # shellcheck disable=SC2016 # apt expands these
        apt-get indextargets --no-release-info --format '$(REPO_URI) $(RELEASE)' |
            sed -nE 's#^(.*/debian[^/]*/) (bookworm|trixie|forky|sid|[a-z]*stable|testing)(-security)?$#deb-src \1 bookworm\3 main#p' |
            grep -v /linux/debian/ | sort -u >"$apt/sources.list" ||
            fail "apt has no Debian mirror: put the archives of sources.txt into a folder, and set COLUMBA_SOURCES"
        # A vendor's repository can look like a mirror. apt rejects it, and keeps the other lists.
        apt-get "${options[@]}" update || echo "build: skipping the repositories that apt rejected" >&2
        has_package_lists=yes
    fi
    (cd "$1" && apt-get "${options[@]}" source --download-only --only-source "--$3-only" "$2" >/dev/null) ||
        fail "cannot download the source of $2: check apt's Debian mirror, or set COLUMBA_SOURCES"
}

# patches_apply TREE ARCHIVE
patches_apply() {
    local name
    tar -xf "$2" -C "$1"
    [[ -f $1/debian/patches/series ]] || return 0
    while read -r name _; do
        [[ -z $name || $name == \#* ]] || patch -s -d "$1" -p1 -i "debian/patches/$name"
    done <"$1/debian/patches/series"
}

# source_unpack LIST PACKAGE TREE DOWNLOADS
source_unpack() {
    local package=$2 tree=$3 folder=${COLUMBA_SOURCES:-$4} archive hash mode patches
    [[ ! -d $tree ]] || return 0
    read -r _ archive hash mode < <(grep "^$package " "$1")
    if [[ -z ${COLUMBA_SOURCES:-} && ! -f $folder/$archive ]]; then
        [[ $mode == unpatched ]] || debian_download "$folder" "$package" diff
        debian_download "$folder" "$package" tar
    fi
    [[ -f $folder/$archive ]] || fail "$folder has no $archive: get it from Debian 12's source package $package"
    sha256sum --check --status <<<"$hash  $folder/$archive" ||
        fail "$folder/$archive does not have the SHA-256 of sources.txt: delete it and get it again"
    rm -rf "$tree.part"
    mkdir -p "$tree.part"
    tar -xf "$folder/$archive" -C "$tree.part" --strip-components=1
    patches=$(find "$folder/" -maxdepth 1 -name "${archive%.orig.*}-*.debian.tar.*" | sort -V | tail -n 1)
    if [[ -n $patches ]]; then
        patches_apply "$tree.part" "$patches"
    elif [[ $mode != unpatched ]]; then
        echo "build: $folder has no patches for $package, so it lacks Debian's security fixes" >&2
    fi
    if [[ $package == sqlite3 ]]; then
        make -s -C "$tree.part" -f Makefile.linux-gcc TOP="$tree.part" BCC=cc sqlite3.c \
            OPTS="-DSQLITE_OMIT_ANALYZE -DSQLITE_OMIT_REINDEX -DSQLITE_OMIT_WINDOWFUNC" >/dev/null
    fi
    mv "$tree.part" "$tree"
}
