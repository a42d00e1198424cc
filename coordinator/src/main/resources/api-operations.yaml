# One OpenAPI Operation Object per route, in the order of docs/reference/rest-operations.md. The summary is the heading
# on that page. x-problems gives the causes of the problem types that are specific to the operation.
#
# ApiDescription adds what it can derive from the code: path parameters, the request body, the response if none is
# listed here, the enum values of parameters, and the error responses.

POST /v1/transactions:
  operationId: beginTransaction
  tags: [transactions]
  summary: Begin a transaction
  description: >-
    The body, each of its fields and the header are optional. With an `Idempotency-Key`, the coordinator persists the
    transaction before it responds, so the transaction can survive a failover.
  parameters:
    - name: Idempotency-Key
      in: header
      description: 1 to 128 visible ASCII characters. A retry with the same key returns the same transaction.
  responses:
    "201":
      description: The transaction has begun.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "200":
      description: The key was used before. The body is the transaction that it began.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
  x-problems:
    invalid-request: A value exceeds its limit, the protocol is unknown, or the key is not visible ASCII.
    expired: The key began a transaction that was undecided in the backup from which the cluster was restored.
    idempotency-conflict: The key was used before for another request.
    overloaded: >-
      Too many transactions are open, too many requests are waiting, or the coordinator is short of heap or disk space.
      The `detail` names the resource that is short.
    no-quorum: No leader is available.
    not-ready: >-
      The key's slot is moving to another group. For `PAXOS_COMMIT`: not every replica has been reached once.

POST /v1/transactions/{id}/branches:
  operationId: enlistBranch
  tags: [transactions]
  summary: Enlist a branch
  description: >-
    Registers a branch before the commit request. The coordinator also accepts a branch that only the commit request
    lists, but a called service must enlist to protect itself against lost response headers. The branch's `vote` cannot
    be `NO`: abort the transaction instead.
  responses:
    "201":
      description: The branch is enlisted.
      content: {application/json: {schema: {$ref: "#/components/schemas/BranchView"}}}
    "200":
      description: The same branch was already enlisted.
      content: {application/json: {schema: {$ref: "#/components/schemas/BranchView"}}}
  x-problems:
    invalid-request: A field is missing or invalid, or an endpoint is not a URL.
    endpoint-not-allowed: >-
      The scheme, user info, fragment or host of the endpoint or the fallback endpoint is not allowed.
    not-found: The ID was never issued.
    not-active: Commit or abort has already been requested.
    branch-conflict: The participant is already enlisted with a different endpoint or token.
    unsupported-protocol: The participant does not support the transaction's protocol. The transaction stays `ACTIVE`.
    expired: The transaction is no longer retained.
    too-large: The transaction already has the maximum number of branches.
    overloaded: A queue is full.
    no-quorum: No leader is available.

POST /v1/transactions/{id}/commit:
  operationId: commitTransaction
  tags: [transactions]
  summary: Commit a transaction
  description: >-
    Unless the request omits `branches`, it must list every branch, including the enlisted ones. An initiator takes
    their values from the `Assent-Branch` headers of the responses to its business calls.
  responses:
    "200":
      description: >-
        The transaction committed. Acknowledgements can be outstanding if `await` is `DECISION` or `wait` has elapsed.
        `state` is `COMMITTED` only if none is.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: The outcome is still unknown after `wait`. Retry the request.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
  x-problems:
    invalid-request: A field is invalid, or `wait` exceeds its limit.
    endpoint-not-allowed: The scheme, user info, fragment or host of an endpoint is not allowed.
    not-found: The ID was never issued.
    transaction-aborted: The transaction aborted. `reason` gives the cause.
    no-branches: The request omits `branches`, and no branch is enlisted.
    branch-mismatch: >-
      The request was retried after the decision with a different set of branches. `current` is the decided transaction.
    expired: The transaction is no longer retained.
    too-large: The request lists too many branches.
    overloaded: A queue is full.
    no-quorum: No leader is available.
    not-ready: A new leader is adopting the transaction.

POST /v1/transactions/{id}/abort:
  operationId: abortTransaction
  tags: [transactions]
  summary: Abort a transaction
  description: >-
    The body is optional. List the branches from the `Assent-Branch` response headers in `branches`. The coordinator
    sends ABORT to each immediately, even if it is not enlisted, so that it releases its locks. Invalid entries are
    skipped.


    For a caller without the role `INITIATOR`, the entries of other participants are skipped too. Its response has the
    outcome and the code of the reason, but no branches, name, labels or message.


    An operator's abort has the reason `OPERATOR`, whose message names the operator. It lists no branches, and its
    response has all details. It is refused if the transaction has already aborted, unless it repeats the request that
    has aborted it.
  responses:
    "200":
      description: The transaction aborted, now or earlier.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: >-
        The outcome is unknown, because a decision is being persisted or a one-phase commit is in progress. The
        transaction may still commit. Retry the request.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
  x-problems:
    invalid-request: The message exceeds its limit, or an operator's name is missing or wrong.
    not-found: The ID was never issued.
    already-committed: The transaction committed.
    transaction-aborted: The caller is an operator, and the transaction has aborted for another reason.
    expired: The transaction is no longer retained.
    overloaded: A queue is full.
    no-quorum: No leader is available.

POST /v1/leases:
  operationId: leaseTransactions
  tags: [transactions]
  summary: Lease transactions
  description: >-
    Begins up to 256 `TWO_PHASE` or `THREE_PHASE` transactions before they are needed, so that a busy initiator does not
    send a begin request for each. Each ID belongs to an ordinary active transaction, whose timeout is 500 ms longer
    than requested. Put an ID to use within 500 ms of sending the request, and release it otherwise.
  responses:
    "201":
      description: The body lists at least one transaction. It has fewer than `count` if the leader reached a limit.
      content: {application/json: {schema: {$ref: "#/components/schemas/LeasedIds"}}}
  x-problems:
    invalid-request: A field is invalid, or the protocol is `PAXOS_COMMIT`.
    overloaded: The coordinator accepts no new transactions at the moment.

POST /v1/leases/release:
  operationId: releaseTransactions
  tags: [transactions]
  summary: Release transactions
  description: >-
    Aborts unused transactions of one lease. They are not counted as aborts, and do not appear in the history.
  responses:
    "202":
      description: >-
        The abort has been requested. If the leader changes at that moment, the transactions abort at their deadline.
      content: {application/json: {schema: {$ref: "#/components/schemas/LeasedIds"}}}
  x-problems:
    invalid-request: The list is empty, has more than 256 IDs, or has IDs of several groups.
    malformed-id: An ID is malformed, or was not issued by this cluster.

POST /v1/batch:
  operationId: sendBatch
  tags: [transactions]
  summary: Send a batch
  description: >-
    Combines up to 256 begin, enlist, commit and abort requests. Each item has exactly one of `begin`, `enlist`,
    `commit` and `abort`, and needs the same role as the individual request.


    The response has one line of JSON for each item, which is a `BatchAnswer` with the status that the request would
    have received alone. The coordinator writes each line as soon as it is ready, so lines can arrive in any order. If
    the response ends without a line for an item, retry that item.


    A commit item can name a `local` branch for which the caller has the role `PARTICIPANT`. The leader may then send a
    line with status 102 before the final one, in place of a COMMIT request to that branch. Commit the branch and list
    it in the `acknowledgements` of another batch. If it fails to commit, repeat the commit request. The leader sends
    COMMIT to the endpoint after a repeated request, or after 500 ms without an acknowledgement. Set
    `acknowledgesLater`, as the SDK does, or a gateway that buffers responses delays every commit by that time.
  responses:
    "200":
      description: The body has one line for each item. A failed item does not affect the others.
      content: {application/x-ndjson: {schema: {type: string, format: binary}}}
  x-problems:
    invalid-request: The batch is malformed. No item was processed.
    too-large: The batch has more than 256 items.

POST /v1/pauses:
  operationId: beginPause
  tags: [transactions]
  summary: Begin a commit pause
  description: >-
    Holds the commits of transactions that have several members, of which one is among `participants`, and responds
    when the earlier commits have finished in every group. Ordinary reads then see each distributed transaction at all
    of these participants or at none. The reads are valid only if the request that ends the pause succeeds.


    Commits resume at the limit, even if the reader has died, and then flow for at least as long as they were held. A
    request waits up to 5 s for its turn, behind at most 64 others. A leader that has not recently seen one of the
    participants pauses the commits of all participants.
  responses:
    "201":
      description: Every group has confirmed the pause.
      content: {application/json: {schema: {$ref: "#/components/schemas/PauseView"}}}
  x-problems:
    invalid-request: The limit is out of range, or `participants` is empty, too long, or has a malformed ID.
    pause-refused: >-
      An earlier commit did not finish within the limit, the request did not get its turn, a new leader has not yet
      settled earlier `PAXOS_COMMIT` transactions.

DELETE /v1/pauses/{id}:
  operationId: endPause
  tags: [transactions]
  summary: End a commit pause
  description: >-
    Resumes commits, and reports whether the pause has lasted until now. Send it to any node after the last read has
    returned, even if the reads have failed. After any response other than 204, or without a response, discard what was
    read.
  parameters:
    - {name: id, in: path, required: true, description: The ID returned when the pause began}
  responses:
    "204":
      description: The pause has lasted, so the reads are consistent.
  x-problems:
    invalid-request: The ID is malformed.
    pause-broken: The limit has passed, a leader has changed, a group was added, or the pause was already ended.

GET /v1/transactions/{id}:
  operationId: getTransaction
  tags: [transactions]
  summary: Get a transaction
  description: >-
    Any replica returns a known outcome. A transaction that is absent from the log is reported as aborted only if the
    node can prove it. A follower that lacks the abort reason queries the leader, except at the level `local`. If an
    earlier leader left a `PAXOS_COMMIT` transaction undecided, a linearizable read triggers its recovery and waits for
    the result.
  parameters:
    - {name: consistency, in: query, description: "The consistency level: linearizable (default), bounded or local"}
    - name: minIndex
      in: query
      description: The minimum log index that the response must reflect
      schema: {type: integer, format: int64}
  responses:
    "200":
      description: The transaction.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: This node cannot determine the state. `state` is `PENDING`.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
  x-problems:
    invalid-request: A parameter is invalid.
    not-found: The ID was never issued.
    expired: The transaction is no longer retained.
    overloaded: Too many reads are waiting.
    no-quorum: No majority is available. A read with `consistency=local` still succeeds.
    not-ready: This node has not yet applied `minIndex`.

GET /v1/transactions/{id}/events:
  operationId: getEvents
  tags: [transactions]
  summary: Get a transaction's events
  description: >-
    Returns the events that the leaders recorded, in order, such as the begin, votes, decision, acknowledgements and
    failed deliveries. Events from before a restart come from the history.
  responses:
    "200":
      description: The known events. `complete` is `false` if some may be missing, or if none is known.
      content: {application/json: {schema: {$ref: "#/components/schemas/EventsView"}}}
  x-problems:
    not-found: The ID was never issued.
    expired: The transaction is no longer retained.

GET /v1/transactions:
  operationId: findTransactions
  tags: [transactions]
  summary: Search transactions
  description: >-
    Searches the open and finished transactions of the whole cluster, including the history, newest first. A transaction
    must match every filter. `missing` lists nodes that did not respond and groups without a leader. Unless it is empty,
    the result may be incomplete. With `Accept: text/csv`, the response is a CSV table.
  parameters:
    - name: state
      in: query
      description: "ACTIVE, PREPARING, PRE_COMMITTING, COMMITTING, ABORTING, COMMITTED or ABORTED"
    - {name: outcome, in: query, description: COMMITTED or ABORTED}
    - {name: attention, in: query, description: "An attention code, or ANY for all transactions that need attention"}
    - {name: protocol, in: query, description: "TWO_PHASE, THREE_PHASE or PAXOS_COMMIT"}
    - {name: participant, in: query, description: The ID of a participant that has a branch}
    - {name: id, in: query, description: "At least 4 consecutive characters of the ID, such as its end"}
    - {name: name, in: query, description: The exact transaction name}
    - {name: initiator, in: query, description: The exact initiator name}
    - {name: cause, in: query, description: "The exact cause of an abort, such as `stock: 409`"}
    - name: label
      in: query
      description: "A label as key:value or key=value, or only its value. Can be specified several times."
      schema: {type: array, items: {type: string}}
    - {name: from, in: query, description: Earliest begin time (inclusive), schema: {type: string, format: date-time}}
    - {name: to, in: query, description: Latest begin time (exclusive), schema: {type: string, format: date-time}}
    - {name: olderThan, in: query, description: "The minimum age, such as 30s or PT30S"}
    - name: limit
      in: query
      description: "The maximum number of results, from 1 to 500. Defaults to 50."
      schema: {type: integer, format: int32}
    - {name: cursor, in: query, description: The value of `next` in the previous response}
  responses:
    "200":
      description: The matching transactions and the cursor for the next page.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionsView"}}}
  x-problems:
    invalid-request: A filter is unknown or has an invalid value.
    overloaded: Too many searches are running.

GET /v1/events:
  operationId: watchEvents
  tags: [transactions]
  summary: Stream events
  description: >-
    Streams the events of the whole cluster as Server-Sent Events, until the client disconnects. The request accepts the
    search filters `state`, `outcome`, `protocol`, `participant`, `name`, `initiator` and `label`. A client that reads
    too slowly receives a final event of type `end`.
  responses:
    "200":
      description: The events that occur after the request.
      content: {text/event-stream: {schema: {$ref: "#/components/schemas/LiveEventView"}}}
  x-problems:
    invalid-request: The request has a filter that only a search supports.
    overloaded: Too many streams are open.

POST /v1/transactions/{id}/resolution:
  operationId: resolveBranch
  tags: [transactions]
  summary: Resolve a branch
  description: >-
    Records how a stuck branch ended: one with a heuristic outcome, or one whose participant will never acknowledge the
    commit or the abort. The outcome of the transaction does not change. The first resolution of a branch stands, and
    appears in the transaction's `resolutions`. If a resolved branch of a committed transaction is still prepared, it
    waits for an operator.
  responses:
    "200":
      description: >-
        The caller has resolved the branch, now or earlier. If `resolutions` lacks it, the branch had already ended with
        that outcome.
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: >-
        With `assent.security.two-person`, a second operator must submit the same branch and outcome before
        `confirmBefore`.
      content: {application/json: {schema: {$ref: "#/components/schemas/ConfirmationView"}}}
  x-problems:
    invalid-request: A field is missing or invalid.
    not-found: The ID was never issued.
    nothing-to-resolve: >-
      The branch has another resolution, is unknown or needs no resolution, or the transaction is undecided. `current`
      is the transaction.
    expired: The transaction is no longer retained.
    overloaded: A queue is full.

GET /v1/transactions/{id}/resolution:
  operationId: listPendingResolutions
  tags: [transactions]
  summary: List pending resolutions
  description: >-
    Returns the resolutions that await a second operator under `assent.security.two-person`. They end with their leader.
  responses:
    "200":
      description: The pending resolutions.
      content: {application/json: {schema: {$ref: "#/components/schemas/PendingResolutionsView"}}}
  x-problems:
    not-found: The ID was never issued.

GET /v1/sagas:
  operationId: findSagas
  tags: [sagas]
  summary: Search sagas
  description: >-
    Returns the top-level sagas of every group by the time at which they entered their phase, newest first. A request
    examines a limited number of sagas, so a page can be short or empty although `next` is set.
  parameters:
    - name: phase
      in: query
      description: ACTIVE, ENDING (a callback is due), FAILED (a step has failed permanently) or FINISHED
      schema: {type: string, enum: [ACTIVE, ENDING, FAILED, FINISHED]}
    - name: attention
      in: query
      description: >-
        The reason why a saga needs an operator: FAILED, STUCK (in the phase ENDING for longer than
        `assent.lra.stuck-after`), HELD (after a restore) or ANY
      schema: {type: string, enum: [ANY, FAILED, HELD, STUCK]}
    - {name: name, in: query, description: The exact name of the saga}
    - name: key
      in: query
      description: The exact business key. A request reads at most 10,000 sagas of each phase and group that match `name`.
    - {name: olderThan, in: query, description: "The minimum time in the current phase, such as 30s or PT30S"}
    - name: limit
      in: query
      description: "The maximum number of results, from 1 to 500. Defaults to 50."
      schema: {type: integer, format: int32}
    - {name: cursor, in: query, description: The value of `next` in the previous response}
  x-problems:
    invalid-request: A parameter is unknown or invalid.

GET /v1/sagas/{id}:
  operationId: getSaga
  tags: [sagas]
  summary: Get a saga
  description: >-
    Returns the saga with its nested sagas, and each step with its attempts and last error. The response omits the
    queries of links and the participants' data. Unsuccessful attempts are logged only with the participant's next
    conclusive response, so a change of leader can lower `attempts`.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga.
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}
  x-problems:
    invalid-request: The ID is malformed.
    saga-not-found: The cluster does not have the saga.

POST /v1/sagas/{id}/cancel:
  operationId: cancelSaga
  tags: [sagas]
  summary: Cancel a saga
  description: Cancels an active or held saga, and compensates its steps.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga is cancelled, now or earlier.
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}
  x-problems:
    invalid-request: The ID is malformed, or a field is missing or invalid.
    saga-not-found: The cluster does not have the saga.
    saga-conflict: The saga has been closed.

POST /v1/sagas/{id}/close:
  operationId: closeSaga
  tags: [sagas]
  summary: Close a held saga
  description: >-
    Closes a saga that is held after a restore, and completes the steps that the backup contains. Only its application
    can close any other saga.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga is closed, now or earlier.
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}
  x-problems:
    invalid-request: The ID is malformed, or a field is missing or invalid.
    saga-not-found: The cluster does not have the saga.
    saga-conflict: The saga has been cancelled, or is active and not held.

POST /v1/sagas/{id}/release:
  operationId: releaseSaga
  tags: [sagas]
  summary: Release a held saga
  description: >-
    Lets the application continue a saga that is held after a restore. If its deadline has passed, the saga is
    cancelled.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The saga is released, now or earlier.
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}
  x-problems:
    invalid-request: The ID is malformed, or a field is missing or invalid.
    saga-not-found: The cluster does not have the saga.
    saga-conflict: The saga is not held.

POST /v1/sagas/{id}/retry:
  operationId: retrySaga
  tags: [sagas]
  summary: Retry a saga
  description: >-
    Sends the callbacks that are due without their delay, and calls failed steps again. Without `step`, it retries every
    step whose `actions` include `RETRY`.


    A failed participant with a `forget` link cannot be retried, unless it uses Assent's SDK. It receives a request to
    forget the saga, and would then report success.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The callbacks have been started.
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}
  x-problems:
    invalid-request: The ID is malformed, or a field is missing or invalid.
    saga-not-found: The cluster does not have the saga.
    saga-conflict: No step can be retried.

POST /v1/sagas/{id}/settle:
  operationId: settleSaga
  tags: [sagas]
  summary: Settle a step
  description: >-
    Records that you have made the data of a failed or unresponsive step match the saga's outcome. The saga continues as
    if the step had succeeded. An unresponsive participant receives no further callbacks for that outcome, except that a
    step of the SDK is asked to delete its row.
  parameters:
    - name: id
      in: path
      required: true
      description: The saga ID, which is the first 44 characters of the last segment of the saga's URL
      example: 0000fd27801b4dbe217f01a2bf0a535a330e397d9b24
  responses:
    "200":
      description: The step is settled, now or earlier.
      content: {application/json: {schema: {$ref: "#/components/schemas/SagaView"}}}
    "202":
      description: >-
        With `assent.security.two-person`, a second operator must settle the same step before `confirmBefore`.
      content: {application/json: {schema: {$ref: "#/components/schemas/ConfirmationView"}}}
  x-problems:
    invalid-request: The ID is malformed, or a field is missing or invalid.
    saga-not-found: The cluster does not have the saga.
    saga-conflict: >-
      The step does not exist, has neither failed nor a callback that is due, or needs the opposite `result`.

POST /v1/outcomes/lookup:
  operationId: lookUpOutcomes
  tags: [outcomes]
  summary: Look up outcomes
  description: >-
    Returns the outcomes of up to 1,000 branches, in request order. A participant must use this operation instead of
    reading the transaction, because a branch that is not a member rolls back even if the transaction commits. A node
    without a leader still returns the outcomes that it can prove.


    `COMMITTED` means that the transaction committed, and that this branch is a member that voted YES.


    `ABORTED` means that the transaction is decided, and that this branch must roll back. An ID of the current
    incarnation with a wrong authentication code is also `ABORTED`.


    `PENDING` means that the transaction is undecided, that this node cannot prove the outcome, or that the ID is
    malformed or was never issued.


    `EXPIRED` means that the transaction is no longer retained, or belongs to an unknown group or another incarnation.
    It also applies to a branch of a committed transaction that an operator has resolved, which then has a `resolution`.
  x-problems:
    invalid-request: A field is missing.
    too-large: The request lists too many branches.

POST /v1/waits:
  operationId: reportWaits
  tags: [participants]
  summary: Report waits
  description: >-
    Reports the branches of one participant instance that wait or block others, and returns those that must roll back to
    end a deadlock. The leader of group 0 combines the reports of all instances in memory. A report replaces the
    instance's previous one and expires after 3 seconds. Repeat it about every 150 ms while there are such branches, and
    send one without branches afterwards. An absent list is empty.


    A cycle counts as a deadlock once each of its waits has been reported again, and its youngest waiting branch is the
    victim. The coordinator aborts nothing. If the victim still waits, its participant cancels the wait and rolls the
    unprepared branch back. It then aborts the transaction with `"deadlock": true`.
  responses:
    "200":
      description: >-
        The victims that wait at this instance. A victim is listed for as long as its wait is reported unchanged.
      content: {application/json: {schema: {$ref: "#/components/schemas/VictimsView"}}}
  x-problems:
    invalid-request: A field is missing or invalid.
    too-large: The report lists more than 5,000 branches and blockers, counted together.
    overloaded: >-
      All reports together would exceed 50,000 branches and blockers. The instance's previous report is dropped too.
    no-quorum: Group 0 has no leader. Send a new report instead of retrying this one.

POST /v1/actions:
  operationId: reportActions
  tags: [participants]
  summary: Report troubled actions
  description: >-
    Reports the actions that a participant has been unable to confirm or cancel. A report affects no transaction. It
    replaces the participant's previous one, and the leader of group 0 keeps it in memory for 10 minutes. Repeat it
    about every 10 seconds while there are such actions, and send one with only `participant` afterwards.
  responses:
    "200":
      description: The report was accepted, and expires after `retentionMillis`.
      content: {application/json: {schema: {$ref: "#/components/schemas/ActionReceiptView"}}}
  x-problems:
    invalid-request: A field is missing or invalid.
    too-large: The report lists more than 100 actions.
    overloaded: The leader already has the reports of 100 other participants.
    no-quorum: Group 0 has no leader. Send a new report instead of retrying this one.

POST /v1/resumptions:
  operationId: reportResumptions
  tags: [participants]
  summary: Report sagas that wait to be resumed
  description: >-
    Reports the sagas that a participant is to resume by itself, including those that it cannot resume. A report affects
    no saga. It replaces the participant's previous one, and the leader of group 0 keeps it in memory for 10 minutes.
    Repeat it about every 15 seconds while there are such sagas, and send one with only `participant` afterwards. An
    `id` can also be the last segment of the saga's URL, whose secret the coordinator discards. A negative `dueInMillis`
    counts as 0.
  responses:
    "200":
      description: The report was accepted, and expires after `retentionMillis`.
      content: {application/json: {schema: {$ref: "#/components/schemas/ActionReceiptView"}}}
  x-problems:
    invalid-request: A field is missing or invalid.
    too-large: The report lists more than 100 sagas.
    overloaded: The leader already has the reports of 100 other participants.
    no-quorum: Group 0 has no leader. Send a new report instead of retrying this one.

POST /v1/transactions/{id}/heuristics:
  operationId: reportHeuristic
  tags: [participants]
  summary: Report a branch that has met two outcomes
  description: >-
    Stores a heuristic outcome, which operators see until they resolve the branch. It does not change the outcome of the
    transaction. Only the first report of a branch is stored, so the request is safe to retry. If the transaction is
    undecided or has expired, the leader lists the report among the cluster's contradictions instead.
  parameters:
    - {name: participant, in: query, required: true, description: The participant ID of the branch}
    - name: kind
      in: query
      required: true
      description: COMMIT if the branch has committed or pre-committed, or ROLLBACK if it has rolled back
  responses:
    "204":
      description: Operators can see the report.
  x-problems:
    invalid-request: A parameter is missing or invalid.
    expired: The cluster does not have the transaction's group.
    overloaded: A queue is full.

POST /v1/transactions/{id}/late-commits:
  operationId: reportLateCommit
  tags: [participants]
  summary: Report a late commit
  description: >-
    Reports a branch that has committed after a lookup, after a peer's reply, by itself, or after a long time in doubt.
    If an operator has resolved the branch, its work may have been applied twice, and the leader stores the heuristic
    outcome `COMMIT`. Otherwise nothing changes. The request is safe to retry.
  parameters:
    - {name: participant, in: query, required: true, description: The participant ID of the branch}
  responses:
    "204":
      description: The leader has checked the branch.
  x-problems:
    invalid-request: The parameter is missing or invalid.
    expired: The cluster does not have the transaction's group.
    overloaded: A queue is full.

POST /v1/acceptor/votes:
  operationId: bringVotes
  tags: [acceptors]
  summary: Send votes to an acceptor
  description: >-
    Delivers YES votes of durably prepared branches to the acceptor on this node, for `PAXOS_COMMIT`. Take `acceptor`,
    `incarnation`, `participants` and `proof` from the PREPARE message. The response has one reply for each vote, in
    request order.


    `accepted` is `true` when the vote is on the acceptor's disk. It is `false` if the request is addressed to a
    different acceptor, if this node does not host the group, if the acceptor has promised a higher ballot, or if
    `proof` is missing or does not match `participants`.
  x-problems:
    invalid-request: >-
      A field is missing or invalid, the branch is not in `participants`, or the transaction does not use
      `PAXOS_COMMIT`.
    malformed-id: A transaction ID is malformed or has a wrong authentication code.
    too-large: The request exceeds 256 votes or 512 KiB.
    not-ready: The acceptor's storage is not open yet.

GET /v1/participants:
  operationId: getParticipants
  tags: [participants]
  summary: List participants
  description: >-
    Returns the state of each endpoint, its number of pending messages, and the oldest transaction that is awaiting its
    response. Unhealthy endpoints come first. If the nodes disagree, the worst state is reported. `problems` has the
    findings about services that the console and `assent status` show. The request needs no leader.
  x-problems:
    overloaded: Too many searches are running.

GET /v1/waits:
  operationId: getWaits
  tags: [participants]
  summary: List waits and deadlocks
  description: >-
    The leader of group 0 keeps the reported waits and the deadlocks in memory. It lists only the deadlocks that it has
    detected itself since it started. A holder that is not a distributed transaction is neither listed nor counted as a
    blocker.
  responses:
    "200":
      description: The waits and deadlocks.
      content: {application/json: {schema: {$ref: "#/components/schemas/WaitsView"}}}
  x-problems:
    no-quorum: Group 0 has no leader.

GET /v1/actions:
  operationId: getActions
  tags: [participants]
  summary: List troubled actions
  description: >-
    Returns the latest report of each participant. A new leader of group 0 lacks a report until the participant repeats
    it. The response lists at most 1,000 actions, and each report has an equal share of that limit.
  responses:
    "200":
      description: The reports.
      content: {application/json: {schema: {$ref: "#/components/schemas/ActionsView"}}}
  x-problems:
    no-quorum: Group 0 has no leader.

GET /v1/resumptions:
  operationId: getResumptions
  tags: [participants]
  summary: List sagas that wait to be resumed
  description: >-
    Returns the latest report of each participant. A new leader of group 0 lacks a report until the participant repeats
    it. The response lists at most 1,000 sagas, and each report has an equal share of that limit.
  responses:
    "200":
      description: The reports.
      content: {application/json: {schema: {$ref: "#/components/schemas/ResumptionsView"}}}
  x-problems:
    no-quorum: Group 0 has no leader.

GET /v1/activity:
  operationId: getActivity
  tags: [cluster]
  summary: Get recent activity
  description: >-
    Returns the cluster's commits, aborts and phase latencies for the last 15 minutes, in 180 intervals. Each node keeps
    its samples in memory, so the data of a node that is down or has restarted is missing. An interval is partial if its
    `nodes` is lower than that of the cluster.

GET /v1/caller:
  operationId: getCaller
  tags: [cluster]
  summary: Get the caller
  description: Returns the name and the roles that this node derives from the request's credentials.

GET /v1/cluster:
  operationId: getCluster
  tags: [cluster]
  summary: Get the cluster
  description: >-
    Returns the nodes, groups, leaders, terms, replication lag and cluster version as this node sees them. A node that
    does not respond is `DOWN`.

PATCH /v1/cluster:
  operationId: changeCluster
  tags: [cluster]
  summary: Change the cluster
  description: >-
    Set either `version`, or one or both of `groups` and `replicas`.


    `version` raises the cluster version, which completes an upgrade. Afterwards, earlier releases cannot open the
    nodes' data. `groups` is the number of groups, from the current number to 1,024. `replicas` is the number of
    replicas of each group, from 1 to 9.
  responses:
    "202":
      description: >-
        The change has started, or was requested before. For `version`, the response has no body, and `GET /v1/cluster`
        shows the result.
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}
  x-problems:
    invalid-request: No field is set, a value is out of range, or `version` is combined with another field.
    cluster-conflict: >-
      A node does not respond or does not support the version, the version or the number of groups would decrease, or
      there are too few nodes for the replicas. `detail` names
      the obstacle.
    no-quorum: >-
      For `groups` and `replicas`: group 0 has no leader.
    not-ready: This node could not persist the version.

GET /v1/cluster/contradictions:
  operationId: getContradictions
  tags: [cluster]
  summary: List the nodes' contradictions
  description: >-
    Returns the cases in which a coordinator has met two outcomes of a transaction, or a leader that lacks committed
    entries. Each node keeps up to 100 in memory for a day, and the response omits those of a node that does not respond.
    A branch that has met two outcomes is listed as a transaction with the attention code `HEURISTIC` instead.
  responses:
    "200":
      description: The contradictions.
      content: {application/json: {schema: {$ref: "#/components/schemas/ContradictionsView"}}}

GET /v1/cluster/layout:
  operationId: getLayout
  tags: [cluster]
  summary: Get the layout
  description: >-
    Returns the placement of the replicas and slots, and the progress of a change. Every requested change is complete
    when `settled` is `true`. If the leader of group 0 does not confirm the layout, the body is this node's copy, and
    `settled` is `false`.
  responses:
    "200":
      description: The layout.
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}

GET /v1/cluster/measurements:
  operationId: getMeasurements
  tags: [cluster]
  summary: Get the measurements
  description: >-
    Returns the clock and the disk usage of each node, and needs no leader. The size of a new replica approaches that of
    its leader while the group is copied.
  responses:
    "200":
      description: The measurements of the nodes that responded within 2 seconds.
      content: {application/json: {schema: {$ref: "#/components/schemas/MeasurementsView"}}}

POST /v1/cluster/plan:
  operationId: planChange
  tags: [cluster]
  summary: Plan a change
  description: >-
    Returns the steps that the cluster would take after a request, and changes nothing. The body names exactly one
    change.
  responses:
    "200":
      description: The steps that the cluster would take.
      content: {application/json: {schema: {$ref: "#/components/schemas/PlanView"}}}
  x-problems:
    invalid-request: The body names no change or several, or a value is invalid.
    cluster-conflict: The cluster would reject the change. `detail` names the obstacle.
    no-quorum: >-
      Except for `version`: group 0 has no leader.

POST /v1/cluster/nodes:
  operationId: registerNode
  tags: [cluster]
  summary: Register a node
  description: >-
    A node sends this request itself when it starts with `assent.cluster.join`, and when its URL or zone has changed.
    Both `id` and `url` are required, and the cluster reads the other details from that URL. Operators cannot send the
    request, because the nodes present their credential to the URL.
  responses:
    "202":
      description: The cluster lists the node, and moves its share of the replicas to it.
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}
  x-problems:
    invalid-request: >-
      `id` or `url` is missing or invalid.
    cluster-conflict: >-
      The node does not respond at the URL, has another cluster's data, uses another node's address, has changed its
      Raft address, or is being removed. Or the cluster is full, is below version 2, or has a node without addresses.
    no-quorum: Group 0 has no leader.

POST /v1/cluster/nodes/{id}/drain:
  operationId: drainNode
  tags: [cluster]
  summary: Drain a node
  description: Moves the node's replicas to other nodes. The node keeps forwarding requests.
  parameters:
    - {name: id, in: path, required: true, description: The ID of the node, example: n3}
  responses:
    "202":
      description: The node is draining or drained.
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}
  x-problems:
    invalid-request: The ID is not a valid node ID.
    cluster-conflict: >-
      The node is unknown, too few nodes would remain, a node does not respond, or the cluster is below version 2.
    no-quorum: Group 0 has no leader.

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
      description: The node is active, and receives its share of the replicas.
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}
  x-problems:
    invalid-request: The ID is not a valid node ID.
    cluster-conflict: The node is unknown or is being removed, or the cluster is below version 2.
    no-quorum: Group 0 has no leader.

DELETE /v1/cluster/nodes/{id}:
  operationId: removeNode
  tags: [cluster]
  summary: Remove a node
  description: Removes a drained node, whose process then exits.
  parameters:
    - {name: id, in: path, required: true, description: The ID of the node, example: n3}
    - name: force
      in: query
      description: Whether to remove a node that does not respond and has not been drained. This cannot be undone.
      schema: {type: boolean, default: false}
  responses:
    "202":
      description: The node is being removed, or the cluster does not list it.
      content: {application/json: {schema: {$ref: "#/components/schemas/LayoutView"}}}
  x-problems:
    invalid-request: The ID is not a valid node ID, or `force` is not a boolean.
    cluster-conflict: >-
      The node has not been drained, is unknown to a cluster that has never been changed, or the cluster is below
      version 2. With `force`: the node responds, is the last active node, or hosts a group that has no leader.
    no-quorum: Group 0 has no leader.

GET /v1/cluster/slots:
  operationId: getSlots
  tags: [cluster]
  summary: Get the slot table
  description: >-
    An idempotency key hashes to a slot, and the group that owns the slot begins the transaction. Slots that are moving
    are listed for their source. `version` increases with each step of a cluster change.

GET /v1/keys:
  operationId: getKeys
  tags: [cluster]
  summary: Get the signing keys
  description: >-
    Returns the public keys with which participants verify a coordinator's signature. A coordinator generates a new key
    each time it starts.

POST /v1/cluster/groups/{group}/snapshot:
  operationId: backUpGroup
  tags: [cluster]
  summary: Back up a group
  description: >-
    Returns a backup of this node's replica while the group keeps running. The backup contains every outcome that was
    reported before the request. Restoring a cluster that has lost its data requires one backup of each group.


    With `consistency=local`, no leader is required, and the backup contains every entry that this node knows to be
    committed. The header `Assent-Backup-Warning` then gives the last index and the number of later entries that the
    node has but cannot prove.
  parameters:
    - {name: group, in: path, required: true, description: The number of the group}
    - {name: consistency, in: query, description: "linearizable (default), or local to back up this node's replica even if there is no leader"}
  responses:
    "200":
      description: The backup.
      content: {application/octet-stream: {schema: {type: string, format: binary}}}
  x-problems:
    invalid-request: >-
      The group does not exist or has no replica on this node, or `consistency` is neither `linearizable` nor `local`.
    no-quorum: No leader is available.
    not-ready: This node is behind the leader or cannot write the snapshot.

GET /v1/cluster/groups/{group}/commits:
  operationId: listCommits
  tags: [outcomes]
  summary: List the commits of a participant
  description: >-
    Returns the retained commits of one group in which a participant voted YES or committed in one phase.
    `assent lost-commits` compares them with the participant's database. Unlike a search, the list comes from the
    replicated state and has no gaps. A page can be short or empty although `next` is set.
  parameters:
    - {name: group, in: path, required: true, description: The number of the group}
    - {name: participant, in: query, required: true, description: The ID of the participant}
    - {name: after, in: query, description: "The position after which to continue, such as `next` of the previous page"}
    - name: limit
      in: query
      description: The maximum number of transactions to examine
      schema: {type: integer, minimum: 1, maximum: 5000, default: 5000}
  responses:
    "200":
      description: One page of commits.
      content: {application/json: {schema: {$ref: "#/components/schemas/CommitsView"}}}
  x-problems:
    invalid-request: The group does not exist, or a parameter is missing or invalid.
    no-quorum: The group has no leader that can confirm its state.

POST /v1/cluster/groups/{group}/leader:
  operationId: chooseLeader
  tags: [cluster]
  summary: Transfer leadership
  description: Starts to transfer the leadership of the group to `node`. `GET /v1/cluster` shows the result.
  parameters:
    - {name: group, in: path, required: true, description: The number of the group}
  responses:
    "202":
      description: The transfer has started. It succeeds only if the leader can reach the target node.
  x-problems:
    invalid-request: The group does not exist, or the node has no replica of it.
