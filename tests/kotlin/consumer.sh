# shellcheck shell=bash
# For the manual's example: Maven has only what tests/kotlin/build installed, and C compilers fail.
source tests/kotlin/maven.sh
mvn() { command mvn --offline "$@"; }
no_compilers=$(mktemp -d)
for compiler in cc gcc clang cmake ld; do
    ln -s /bin/false "$no_compilers/$compiler"
done
PATH=$no_compilers:$PATH
