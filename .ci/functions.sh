# shellcheck shell=bash
# Functions for the scripts in this directory. They run in the root of the repository.

# report <command> [list]...: evaluates the test reports. The class comment of TestReport describes the commands.
report() {
    java testing/system-tests/src/main/java/io/assent/system/report/TestReport.java "$@"
}

# require_parts <names> [argument]...: exits with the usage unless each argument is one of the names. For --help, it
# prints the comment at the top of the script.
require_parts() {
    local part
    if [ "${2:-}" = --help ]; then
        sed -En '2,/^set /s/^# ?//p' ".ci/${0##*/}"
        exit 0
    fi
    for part in "${@:2}"; do
        if [[ $part = *" "* || " $1 " != *" $part "* ]]; then
            printf '%s\n' "There is no part '$part'. Usage: $0 [part]..." "The parts are: $1" >&2
            exit 2
        fi
    done
}

# Prints the CPU time of all commands of this script that have ended. See proc_pid_stat(5).
cpu_seconds() {
    awk '{ print int(($16 + $17) / 100) }' /proc/$$/stat
}

running=
interrupt() {
    trap '' INT TERM HUP
    kill -TERM -- "-$running" 2>/dev/null || true
    wait || true
    exit 130
}

stages=()
# stage <title> <command>...: runs the command, records its time, and returns its status.
stage() {
    local title=$1 start=$SECONDS result=passed status=0 cpu
    cpu=$(cpu_seconds)
    shift
    echo "== $title"
    # Each stage gets a process group of its own, so that an interrupt reaches all of its processes.
    set -m
    trap interrupt INT TERM HUP
    "$@" </dev/null &
    running=$!
    wait "$running" || { status=$? result=FAILED; }
    stages+=("$(printf '%5d s  %5d s of CPU  %-6s  %s' $((SECONDS - start)) $(($(cpu_seconds) - cpu)) "$result" "$title")")
    return "$status"
}

print_stages() {
    printf '%s\n' "Stages:" "${stages[@]}"
    printf '%5d s  in total, on %s cores of %s\n' "$SECONDS" "$(nproc)" \
        "$(sed -n '/^model name/{s/.*: //p;q}' /proc/cpuinfo)"
}
