# shellcheck shell=bash
# Functions for the scripts that build the jars and start servers. They run in the root of the repository.

MIN_JAVA_VERSION=25
FAST_START=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC)
# The servers run from this directory. The system tests add archives of their classes to it: see TestJars.
# shellcheck disable=SC2034 # The scripts use it.
CLASS_CACHE=$PWD/target/class-cache

# jdk_home <java>: prints the home of the JDK that the program starts, or fails if that is too old or has no compiler.
# Only the JVM knows its home, because the program may be the launcher of macOS or the shim of a version manager.
jdk_home() {
    local settings home version
    # With JAVA_HOME=/usr, the launcher of macOS would start itself forever.
    settings=$(env -u JAVA_HOME "$1" -XshowSettings:properties -version 2>&1 </dev/null) || return 1
    home=$(sed -n 's/^ *java\.home = //p' <<<"$settings")
    version=$(sed -n 's/^ *java\.specification\.version = \([0-9]*\).*/\1/p' <<<"$settings")
    [ "${version:-0}" -ge "$MIN_JAVA_VERSION" ] && [ -x "$home/bin/javac" ] && echo "$home"
}

# Prints the home of the first JDK that is recent enough. Searches JAVA_HOME, then PATH, then the usual installation
# directories, newest first.
find_jdk() {
    local java
    while read -r java; do
        jdk_home "$java" && return 0
    done < <(
        printf '%s\n' ${JAVA_HOME:+"$JAVA_HOME/bin/java"} java
        ls -d /usr/lib/jvm/*/ /opt/java/*/ /opt/*jdk*/ "$HOME"/.sdkman/candidates/java/*/ "$HOME"/.jdks/*/ \
            /Library/Java/JavaVirtualMachines/*/Contents/Home/ /opt/homebrew/opt/openjdk*/ 2>/dev/null |
            sed 's:/$::' | sort -rV | sed 's:$:/bin/java:'
    )
    echo "JDK $MIN_JAVA_VERSION or later was not found. Install one (Debian: apt install openjdk-25-jdk-headless) or set JAVA_HOME." >&2
    return 1
}

# Prints the installed Maven if it is 3.10 or later, and otherwise the wrapper.
find_maven() {
    if JAVA_HOME=$(find_jdk) mvn -B --version 2>/dev/null | grep -E '^Apache Maven (3\.[1-9][0-9]|[4-9])\.' >/dev/null; then
        echo mvn
    else
        echo ./mvnw
    fi
}

# is_outdated <file> <module>...: succeeds if the file is missing or older than a source file of the modules.
is_outdated() {
    local built=$1 module
    shift
    [ -f "$built" ] || return 0
    for module in "$@"; do
        [ -z "$(find pom.xml "$module/pom.xml" "$module/src/main" -newer "$built" -type f -print -quit)" ] || return 0
    done
    return 1
}

# extract <JDK> <jar> <directory>: extracts an executable jar, so that another program can use its libraries.
extract() {
    "$1/bin/java" "${FAST_START[@]}" -Djarmode=tools -jar "$2" extract --destination "$3"
}
