# The script with which the manual of 0.0.10 sets a mark. It defines the plain format of a file of marks.
set -euo pipefail
mark=$(date -u +%Y%m%dT%H%M%SZ)-$RANDOM

position=$(assent pause --limit 2s -- bash -euo pipefail -c '
    psql -qX "$BANK_A" -c "$1" >/dev/null
    mariadb --defaults-file="$BANK_B" -NB -e "SHOW MASTER STATUS" | cut -f 1,2 | grep .' \
    bash "SELECT pg_create_restore_point('$mark')")

echo "$mark" $position >>marks.txt
