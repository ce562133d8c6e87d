# shellcheck shell=bash
# The tests install the package in a Maven repository of their own. These runs are too short for the
# JVM's optimising compiler to pay off.
quick_jvm=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC)
export MAVEN_OPTS="${MAVEN_OPTS:-} ${quick_jvm[*]} -Dmaven.repo.local=${COLUMBA_BUILD_DIR:?}/kotlin/repository"
