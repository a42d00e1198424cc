# shellcheck shell=bash
# Functions for the scripts in this directory. They run in the root of the repository.

# report <command> [list]...: evaluates the test reports. The class comment of TestReport describes the commands.
report() {
    java testing/system-tests/src/main/java/io/assent/system/report/TestReport.java "$@"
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
    local title=$1 start=$SECONDS result=passed status=0
    shift
    echo "== $title"
    # Each stage gets a process group of its own, so that an interrupt reaches all of its processes.
    set -m
    trap interrupt INT TERM HUP
    "$@" </dev/null &
    running=$!
    wait "$running" || { status=$? result=FAILED; }
    stages+=("$(printf '%5d s  %-6s  %s' $((SECONDS - start)) "$result" "$title")")
    return "$status"
}

print_stages() {
    printf '%s\n' "Stages:" "${stages[@]}"
    printf '%5d s  in total, on %s cores of %s\n' "$SECONDS" "$(nproc)" \
        "$(sed -n '/^model name/{s/.*: //p;q}' /proc/cpuinfo)"
}
