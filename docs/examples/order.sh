#!/bin/sh
# Runs one transaction with curl. Usage: order.sh COORDINATOR STOCK [commit|abort]
set -eu
coordinator=$1 stock=$2 action=${3:-commit}
json='Content-Type: application/json'

# 1. Begin a transaction. The response contains its ID.
id=$(curl -fsS -X POST "$coordinator/v1/transactions" -H "$json" -d '{"name":"order","timeout":"PT20S"}' |
    sed 's/.*"id":"\([^"]*\)".*/\1/')

# 2. Call the participant with the ID in a header. Its response identifies the branch in Assent-Branch.
curl -fsS -X POST "$stock/reserve" -H "$json" -H "Assent-Transaction: $id" -d '{"quantity":3}' >/dev/null

# 3. Request commit, listing each branch and the number of responses received from it. Or request abort.
if [ "$action" = commit ]; then
    body='{"branches":[{"participant":"stock","endpoint":"'$stock'/assent","calls":1}]}'
else
    body='{"message":"changed my mind"}'
fi
curl -sS -X POST "$coordinator/v1/transactions/$id/$action" -H "$json" -d "$body"
echo

# 4. Read the transaction. Its outcome is retained for 24 hours by default.
curl -sS "$coordinator/v1/transactions/$id"
echo
