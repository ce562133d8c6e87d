#!/bin/sh
# Checks the checker. Each file in bugs/ is a patch that puts one known bug into a copy of the
# sources; its line "Found-by:" names the test that must then fail:
#
#     sim SEEDS NODES   the simulator, within so many seeds (0 nodes: the seed decides)
#     with EXTRA        the simulator with that option
#     race NAME         a unit test that tries every order of a few messages
#     scene NAME        a scene of tests/golden
#     unit NAME         a unit test, for what the simulator lacks (days, one certain token)
#     rocksdb NAME      a unit test that needs RocksDB
#
#     check_bugs.sh SOURCE_DIR BUILD_DIR [BUG …]
#     check_bugs.sh applies SOURCE_DIR              only checks that every patch still applies
set -eu

if [ "$1" = applies ]; then
    failed=0
    for file in "$2"/tests/sim/bugs/*.patch; do
        if ! grep -qE '^Found-by: (sim [0-9]+|with|race|scene|unit|rocksdb) [^ ]+$' "$file" ||
            ! patch --dry-run --quiet --force --fuzz=0 -p1 -d "$2" <"$file"; then
            echo "$file no longer applies, or names no test: update it to today's source"
            failed=1
        fi
    done
    exit "$failed"
fi

# As xargs calls it, for one that was built: run PROGRAMS BUG FINDER….
if [ "$1" = run ]; then
    program=$2/$3
    code=0
    found=2
    case $4 in
    race)
        found=1
        "$program" 1 6000 >"$program.out" 2>&1 || code=$?
        ;;
    unit | rocksdb)
        "$program" >"$program.out" 2>&1 || code=$?
        if grep -q -F '[  FAILED  ]' "$program.out"; then
            echo "$3: found, $(sed -n 's/^\[  FAILED  \] //p' "$program.out" | head -n 1)"
            exit 0
        fi
        ;;
    scene) "$program" "$5" >"$program.out" 2>&1 || code=$? ;;
    with) "$program" --seed 1 --seeds 1500 --with "$5" --stop >"$program.out" 2>&1 || code=$? ;;
    sim) "$program" --seed 1 --seeds "$5" --nodes "$6" --stop >"$program.out" 2>&1 || code=$? ;;
    esac
    if [ "$code" -eq "$found" ]; then
        echo "$3: found, $(grep -m 1 -E 'seed|expected' "$program.out")"
    elif [ "$code" -eq 134 ] || [ "$code" -eq 139 ]; then # not what another process has killed
        echo "$3: found, it crashes"
    else
        echo "$3: NOT found by $4 $5 ${6:-} (exit code $code)"
        exit 1
    fi
    exit 0
fi

source_dir=$(cd "$1" && pwd)
mkdir -p "$2"
work=$(cd "$2" && pwd)
shift 2
copy=$work/source
programs=$work/programs
failed=0

bug_patch() {
    patch --quiet --force --fuzz=0 --no-backup-if-mismatch -p1 -d "$copy" "$@"
}

# build BUG FINDER…: a bug changes few files, so one build folder serves all.
build() {
    bug=$1
    shift
    finder=$*
    case $1 in
    race | unit | rocksdb) target=test_$2 ;;
    scene)
        target=columba-golden
        finder="scene $source_dir/tests/golden/scenes/$2.txt"
        ;;
    *) target=columba-sim ;;
    esac
    bug_patch -i "$source_dir/tests/sim/bugs/$bug.patch"
    if cmake --build "$copy/build" --target "$target" >"$work/$bug.log" 2>&1; then
        cp "$copy/build/bin/$target" "$programs/$bug"
        echo "$programs $bug $finder" >>"$programs/list"
    else
        echo "$bug: does not build, see $work/$bug.log" >&2
        failed=1
    fi
    bug_patch -R -i "$source_dir/tests/sim/bugs/$bug.patch"
}

rm -rf "$copy" "$programs"
mkdir "$copy" "$programs"
git -C "$source_dir" ls-files -z --cached --others --exclude-standard |
    tar -C "$source_dir" --null -T - -cf - | tar -C "$copy" -xf -
cmake -S "$copy" --preset release >"$work/configure.log"

: >"$programs/list"
[ $# -gt 0 ] || set -- "$source_dir"/tests/sim/bugs/*.patch
for wanted; do
    name=$(basename "$wanted" .patch)
    # shellcheck disable=SC2046  # the finder is several words
    build "$name" $(sed -n 's/^Found-by: //p' "$source_dir/tests/sim/bugs/$name.patch")
done
xargs -r -P "$(nproc)" -L 1 "$0" run <"$programs/list" || failed=1
exit $((failed * 2))
