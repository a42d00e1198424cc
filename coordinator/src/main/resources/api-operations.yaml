# One OpenAPI Operation Object per route. ApiDescription adds what it can derive from the code: path parameters, the
# request body, the response if none is listed here, the enum values of parameters, and the error responses.

POST /v1/transactions:
  operationId: beginTransaction
  tags: [transactions]
  summary: Begin a transaction
  description: >-
    Returns 201 with the new transaction. If the Idempotency-Key was used before, returns 200 with the existing
    transaction.
  parameters:
    - name: Idempotency-Key
      in: header
      description: 1 to 128 visible ASCII characters. A retry with the same key returns the same transaction.
  responses:
    "201":
      description: The new transaction
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "200":
      description: The existing transaction for this Idempotency-Key
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}

POST /v1/transactions/{id}/branches:
  operationId: enlistBranch
  tags: [transactions]
  summary: Enlist a branch
  description: >-
    Returns 201 with the new branch, 200 if the branch is already enlisted with the same values, or 409 if the
    transaction is no longer active.
  responses:
    "201":
      description: The new branch
      content: {application/json: {schema: {$ref: "#/components/schemas/BranchView"}}}
    "200":
      description: The branch was already enlisted
      content: {application/json: {schema: {$ref: "#/components/schemas/BranchView"}}}

POST /v1/transactions/{id}/commit:
  operationId: commitTransaction
  tags: [transactions]
  summary: Commit a transaction
  description: >-
    Returns 200 if the transaction committed, or 409 transaction-aborted if it aborted. Returns 202 if the outcome is
    not known yet, in which case the client retries the request.
  responses:
    "200":
      description: The transaction committed. Its state shows whether every branch has acknowledged.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: The outcome is not known yet
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}

POST /v1/transactions/{id}/abort:
  operationId: abortTransaction
  tags: [transactions]
  summary: Abort a transaction
  description: >-
    Returns 200 if the transaction aborted, or 409 already-committed if it committed. Returns 202 if the outcome is not
    known yet, in which case the client retries the request. List the branches from the Assent-Branch response headers
    in "branches", so that participants that are not enlisted are also notified immediately and release their locks.
    Invalid entries are skipped.
  responses:
    "200":
      description: The transaction aborted
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: The outcome is not known yet
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}

POST /v1/leases:
  operationId: leaseTransactions
  tags: [transactions]
  summary: Begin several transactions ahead of time
  description: >-
    Begins up to 256 TWO_PHASE or THREE_PHASE transactions with the same settings. Each may be put to use within 500 ms
    of the request, and its timeout is longer by that time. Release those that remain unused.
  responses:
    "201":
      description: The IDs of the transactions, which may be fewer than requested
      content: {application/json: {schema: {$ref: "#/components/schemas/LeasedIds"}}}

POST /v1/leases/release:
  operationId: releaseTransactions
  tags: [transactions]
  summary: Release unused transactions of a lease
  description: >-
    Aborts the transactions without counting them as aborts or recording them in the history.
  responses:
    "202":
      description: The IDs of the transactions whose abort has been requested
      content: {application/json: {schema: {$ref: "#/components/schemas/LeasedIds"}}}

POST /v1/batch:
  operationId: sendBatch
  tags: [transactions]
  summary: Begin, commit and abort several transactions
  description: >-
    Submits up to 256 independent requests. Each produces the same result as the individual request, streamed as one
    line of JSON as soon as it is ready. The "request" field is the zero-based index in the batch. A rejected or failed
    request does not affect the others. If the response ends without a line for a request, retry that request as you
    would an individual one.
  responses:
    "200":
      description: "Newline-delimited JSON with one BatchAnswer per request, in any order"
      content: {application/x-ndjson: {schema: {type: string, format: binary}}}

GET /v1/transactions/{id}:
  operationId: getTransaction
  tags: [transactions]
  summary: Read a transaction
  description: >-
    Returns 200 with the transaction, 202 with state PENDING while this node cannot determine the state, 404 if the
    transaction never began, or 410 if it is older than the retention period.
  parameters:
    - {name: consistency, in: query, description: "The consistency level: linearizable (default), bounded or local"}
    - name: minIndex
      in: query
      description: The minimum log index that the response must reflect
      schema: {type: integer, format: int64}
  responses:
    "200":
      description: The transaction
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: This node cannot determine the state yet and reports PENDING
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}

GET /v1/transactions/{id}/events:
  operationId: getEvents
  tags: [transactions]
  summary: Get the timeline of a transaction
  description: >-
    Returns the events that the leaders recorded, in order, such as the begin, votes, decision, acknowledgements and
    failed deliveries. "complete" is false if events may be missing.
  responses:
    "200":
      description: The known events, which may be none
      content: {application/json: {schema: {$ref: "#/components/schemas/EventsView"}}}

GET /v1/transactions:
  operationId: findTransactions
  tags: [transactions]
  summary: Find transactions
  description: >-
    Searches the whole cluster for open and recently finished transactions, newest first. "attention" explains why a
    transaction needs an operator and what to do. Nodes that did not respond are listed in "missing". Send Accept:
    text/csv to receive CSV.
  parameters:
    - name: state
      in: query
      description: "ACTIVE, PREPARING, PRE_COMMITTING, COMMITTING, ABORTING, COMMITTED or ABORTED"
    - {name: outcome, in: query, description: COMMITTED or ABORTED}
    - {name: attention, in: query, description: "An attention code, or ANY for all transactions that need attention"}
    - {name: protocol, in: query, description: "TWO_PHASE, THREE_PHASE or PAXOS_COMMIT"}
    - {name: participant, in: query, description: The ID of a participant that has a branch}
    - {name: name, in: query, description: The exact transaction name}
    - {name: initiator, in: query, description: The exact initiator name}
    - name: label
      in: query
      description: A label in the form key:value. Can be specified several times.
      schema: {type: array, items: {type: string}}
    - {name: from, in: query, description: Earliest begin time (inclusive), schema: {type: string, format: date-time}}
    - {name: to, in: query, description: Latest begin time (exclusive), schema: {type: string, format: date-time}}
    - {name: olderThan, in: query, description: "The minimum age, such as 30s or PT30S"}
    - name: limit
      in: query
      description: "The maximum number of results, from 1 to 500. Defaults to 50."
      schema: {type: integer, format: int32}
    - {name: cursor, in: query, description: The value of "next" in the previous response}
  responses:
    "200":
      description: The matching transactions and the cursor for the next page
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionsView"}}}

GET /v1/events:
  operationId: watchEvents
  tags: [transactions]
  summary: Stream transaction events
  description: >-
    Streams the events of the whole cluster as Server-Sent Events, each a LiveEventView in JSON. Supports the search
    filters state, outcome, protocol, participant, name, initiator and label. A client that reads too slowly receives a
    final event of type "end".
  responses:
    "200":
      description: The events that occur after the request
      content: {text/event-stream: {schema: {$ref: "#/components/schemas/LiveEventView"}}}

POST /v1/transactions/{id}/resolution:
  operationId: resolveBranch
  tags: [transactions]
  summary: Resolve a branch manually
  description: >-
    Resolves a heuristic outcome, or stops waiting for a participant that will never acknowledge a commit. Set "outcome"
    to the actual state of the branch's data. The outcome of the transaction does not change. Returns 409
    nothing-to-resolve if the branch needs no resolution or the transaction is undecided.
  responses:
    "200":
      description: The branch was resolved by this or an earlier request
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: A second operator must submit the same resolution (assent.security.two-person)
      content: {application/json: {schema: {$ref: "#/components/schemas/ConfirmationView"}}}

GET /v1/sagas:
  operationId: findSagas
  tags: [sagas]
  summary: Find sagas
  description: >-
    Searches every group for top-level sagas, by the time at which they entered their phase, newest first. A page can be
    short or empty although "next" is set. Groups whose leader did not respond are listed in "missingGroups".
  parameters:
    - {name: phase, in: query, description: The phase, schema: {type: string, enum: [ACTIVE, ENDING, FAILED, FINISHED]}}
    - name: attention
      in: query
      description: The reason why a saga needs an operator
      schema: {type: string, enum: [ANY, FAILED, HELD, STUCK]}
    - {name: name, in: query, description: The exact name of the saga}
    - {name: key, in: query, description: The exact business key of the saga}
    - {name: olderThan, in: query, description: "The minimum time in the current phase, such as 30s or PT30S"}
    - name: limit
      in: query
      description: "The maximum number of results, from 1 to 500. Defaults to 50."
      schema: {type: integer, format: int32}
    - {name: cursor, in: query, description: The value of "next" in the previous response}

GET /v1/sagas/{id}:
  operationId: getSaga
  tags: [sagas]
  summary: Read a saga
  description: Returns the saga with its nested sagas, and each step with its attempts and last error.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}

POST /v1/sagas/{id}/cancel:
  operationId: cancelSaga
  tags: [sagas]
  summary: Cancel an active saga
  description: Compensates its steps. Returns 409 saga-conflict if the saga has been closed.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga after this or an earlier request
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}

POST /v1/sagas/{id}/close:
  operationId: closeSaga
  tags: [sagas]
  summary: Close a saga that is held after a restore
  description: Completes the steps that the backup contains. Only its application can close any other saga.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga after this or an earlier request
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}

POST /v1/sagas/{id}/release:
  operationId: releaseSaga
  tags: [sagas]
  summary: Release a saga that is held after a restore
  description: Lets its application continue, and resumes its time limit.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga after this or an earlier request
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}

POST /v1/sagas/{id}/retry:
  operationId: retrySaga
  tags: [sagas]
  summary: Retry a saga's callbacks now
  description: Sends the callbacks that are due without their delay, and calls failed steps again where that is safe.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga after this or an earlier request
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}

POST /v1/sagas/{id}/settle:
  operationId: settleSaga
  tags: [sagas]
  summary: Settle a step manually
  description: States that the data of a failed or unresponsive step reflects the saga's outcome, which does not change.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga after this or an earlier request
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}
    "202":
      description: A second operator must settle the same step (assent.security.two-person)
      content: {application/json: {schema: {$ref: "#/components/schemas/ConfirmationView"}}}

POST /v1/outcomes/lookup:
  operationId: lookUpOutcomes
  tags: [outcomes]
  summary: Look up the outcomes of branches
  description: "Returns one outcome per branch, in request order: COMMITTED, ABORTED, PENDING or EXPIRED."

POST /v1/waits:
  operationId: reportWaits
  tags: [participants]
  summary: Report the branches that wait for locks or connections
  description: >-
    Replaces the previous report of the same instance. The response names the instance's branches that must roll back
    to end a deadlock. The coordinator aborts nothing itself.
  responses:
    "200":
      description: The victims that wait at the reporting instance
      content: {application/json: {schema: {$ref: "#/components/schemas/VictimsView"}}}

POST /v1/actions:
  operationId: reportActions
  tags: [participants]
  summary: Report the actions that a participant has been unable to confirm or cancel
  description: Replaces the previous report of the same participant. A report affects no transaction.
  responses:
    "200":
      description: The report was accepted
      content: {application/json: {schema: {$ref: "#/components/schemas/ActionReceiptView"}}}

POST /v1/acceptor/votes:
  operationId: bringVotes
  tags: [acceptors]
  summary: Submit votes to a Paxos Commit acceptor
  description: >-
    Each vote is a YES from a durably prepared branch. Returns one result per vote, in request order. The acceptor
    persists a vote before it reports it as accepted. If the request addresses a different acceptor, no vote is
    accepted.

GET /v1/participants:
  operationId: getParticipants
  tags: [participants]
  summary: List participant endpoints
  description: >-
    Returns the state of each endpoint, its number of pending messages, and the oldest transaction that is awaiting its
    response. Unhealthy endpoints come first. If the nodes disagree, the worst state is reported.

GET /v1/waits:
  operationId: getWaits
  tags: [participants]
  summary: List the current waits and the latest deadlocks
  description: The leader of group 0 keeps both in memory, and lists only the deadlocks that it has detected itself.
  responses:
    "200":
      description: The waits and deadlocks
      content: {application/json: {schema: {$ref: "#/components/schemas/WaitsView"}}}

GET /v1/actions:
  operationId: getActions
  tags: [participants]
  summary: List the actions that participants have been unable to confirm or cancel
  description: The leader of group 0 keeps the latest report of each participant in memory for 10 minutes.
  responses:
    "200":
      description: The reports
      content: {application/json: {schema: {$ref: "#/components/schemas/ActionsView"}}}

GET /v1/activity:
  operationId: getActivity
  tags: [cluster]
  summary: Get the throughput, latency and abort reasons of the last 15 minutes
  description: >-
    Adds up the samples of all nodes. Each node keeps its samples in memory, so the data of a node that is down or has
    restarted is missing.

GET /v1/cluster:
  operationId: getCluster
  tags: [cluster]
  summary: Get the cluster status
  description: >-
    Returns the nodes, groups, leaders, terms, replication lag and cluster version as seen by this node. A node that
    does not respond is reported as DOWN.

PATCH /v1/cluster:
  operationId: changeCluster
  tags: [cluster]
  summary: Change the cluster version, or the number of groups and replicas
  description: >-
    Set either "version", or one or both of "groups" (1 to 1,024, never fewer than now) and "replicas" (1 to 9). Raising
    the version enables the formats of a newer release, and earlier releases then reject the nodes' data. Returns 409
    with the obstacle if the change is not possible, for example because a node does not respond.
  responses:
    "202":
      description: The change has started, or was requested before. The response to a version has no body.
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}

GET /v1/cluster/layout:
  operationId: getLayout
  tags: [cluster]
  summary: Get the placement of replicas and the progress of a change
  description: >-
    Every requested change is complete when "settled" is true. If group 0 has no leader, returns this node's copy of the
    layout, which is never reported as settled.
  responses:
    "200":
      description: The layout
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}

GET /v1/cluster/measurements:
  operationId: getMeasurements
  tags: [cluster]
  summary: Get the clock and the disk usage of each node
  description: >-
    Needs no leader. The size of a new replica approaches that of its leader while the group is copied.
  responses:
    "200":
      description: The measurements of the nodes that responded
      content: {application/json: {schema: {$ref: "#/components/schemas/MeasurementsView"}}}

POST /v1/cluster/plan:
  operationId: planChange
  tags: [cluster]
  summary: Plan a change without making it
  description: >-
    The body names exactly one change. Returns 409 if the cluster would reject that change.
  responses:
    "200":
      description: The steps that the cluster would take
      content: {application/json: {schema: {$ref: "#/components/schemas/PlanView"}}}

POST /v1/cluster/nodes:
  operationId: registerNode
  tags: [cluster]
  summary: Register a node
  description: >-
    A node that starts with assent.cluster.join sends this request itself, as does a node whose URL or zone has changed.
    Both "id" and "url" are required. The cluster reads the other details from the node at that URL.
  responses:
    "202":
      description: The cluster lists the node, and moves its share of the replicas to it
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}

POST /v1/cluster/nodes/{id}/drain:
  operationId: drainNode
  tags: [cluster]
  summary: Drain a node
  description: >-
    Moves all replicas to other nodes. The node keeps forwarding requests. Returns 409 if too few nodes would remain, or
    if a node does not respond.
  parameters:
    - {name: id, in: path, required: true, description: The ID of the node, example: n3}
  responses:
    "202":
      description: The node is draining or drained
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}

DELETE /v1/cluster/nodes/{id}/drain:
  operationId: cancelDrain
  tags: [cluster]
  summary: Cancel a drain
  description: >-
    Lets a draining or drained node host replicas again.
  parameters:
    - {name: id, in: path, required: true, description: The ID of the node, example: n3}
  responses:
    "202":
      description: The node is active
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}

DELETE /v1/cluster/nodes/{id}:
  operationId: removeNode
  tags: [cluster]
  summary: Remove a node
  description: >-
    Removes a drained node, whose process then exits. Returns 409 if the node has not been drained, unless it does not
    respond and "force" is true.
  parameters:
    - {name: id, in: path, required: true, description: The ID of the node, example: n3}
    - name: force
      in: query
      description: Whether to remove a node that does not respond and has not been drained. This cannot be undone.
      schema: {type: boolean, default: false}
  responses:
    "202":
      description: The node is being removed, or is not listed
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}

GET /v1/cluster/slots:
  operationId: getSlots
  tags: [cluster]
  summary: Get the assignment of hash slots to groups

GET /v1/keys:
  operationId: getKeys
  tags: [cluster]
  summary: Get the public keys of the coordinators
  description: Each coordinator signs its requests to participants and generates a new key at every start.

POST /v1/cluster/groups/{group}/snapshot:
  operationId: backUpGroup
  tags: [cluster]
  summary: Back up a group
  description: >-
    Returns a file that contains every outcome reported before this request. The group remains available during the
    backup. Restoring a cluster that has lost its data requires one backup of each group.
  parameters:
    - {name: consistency, in: query, description: "linearizable (default), or local to back up this node's replica even if there is no leader"}
  responses:
    "200":
      description: The backup
      content: {application/octet-stream: {schema: {type: string, format: binary}}}

POST /v1/cluster/groups/{group}/leader:
  operationId: chooseLeader
  tags: [cluster]
  summary: Transfer the leadership of a group
  description: Returns once the transfer has started. GET /v1/cluster shows the current leader.
  responses:
    "202":
      description: The transfer has started. It succeeds only if the leader can reach the target node.
