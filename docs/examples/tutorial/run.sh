#!/usr/bin/env bash
# Builds both services, and runs them with a coordinator until you press Ctrl-C.
set -eu
cd "$(dirname "$0")"

java=${JAVA_HOME:+$JAVA_HOME/bin/}java
running=

# Usage: start NAME TEXT COMMAND...
# Runs the command in the background, and waits until NAME.log contains the text.
start() {
    echo "Starting $1..."
    "${@:3}" >"$1.log" 2>&1 &
    running="$! $running"
    until grep -qs "$2" "$1.log"; do
        if ! kill -0 $! 2>/dev/null; then
            cat "$1.log"
            exit 1
        fi
        sleep 0.2
    done
}

# Stops the latest process first, so that the coordinator outlives the services.
stop() {
    for process in $running; do
        kill "$process" 2>/dev/null || continue
        wait "$process" || true
    done
}
trap stop EXIT

for service in stock shop; do
    echo "Building $service..."
    mvn --quiet -f $service/pom.xml -Dmaven.test.skip package
done

# Each run begins with new databases.
rm -rf target
mkdir target
cd target

start coordinator 'Ready\.' assent dev
start stock 'Started StockApplication' "$java" -jar ../stock/target/stock.jar
start shop 'Started ShopApplication' "$java" -jar ../shop/target/shop.jar

echo "Ready. The logs are in $PWD. Press Ctrl-C to stop."
wait
