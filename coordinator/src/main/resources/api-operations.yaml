# An Operation Object of OpenAPI for each route. ApiDescription adds what the code shows: parameters of the path, the
# body of the request, the answer where none is named here, the words that a parameter may be, and the problems.

POST /v1/transactions:
  operationId: beginTransaction
  tags: [transactions]
  summary: Begin a transaction
  description: 201 with the new transaction; with an Idempotency-Key that was used before, 200 with its transaction.
  parameters:
    - name: Idempotency-Key
      in: header
      description: 1 to 128 visible ASCII characters; the same key gives the same transaction
  responses:
    "201":
      description: The new transaction
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "200":
      description: The transaction that this Idempotency-Key began before
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}

POST /v1/transactions/{id}/branches:
  operationId: enlistBranch
  tags: [transactions]
  summary: Enlist a branch
  description: >-
    201 with the new branch, or 200 when it is enlisted already in the same way; 409 when the transaction is no longer
    active.
  responses:
    "201":
      description: The new branch
      content: {application/json: {schema: {$ref: "#/components/schemas/BranchView"}}}
    "200":
      description: The branch, which is enlisted already
      content: {application/json: {schema: {$ref: "#/components/schemas/BranchView"}}}

POST /v1/transactions/{id}/commit:
  operationId: commitTransaction
  tags: [transactions]
  summary: Ask for commit
  description: "200: it committed. 409 transaction-aborted: it aborted. 202: not known yet, ask again."
  responses:
    "200":
      description: It committed; state tells whether every branch has acknowledged
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: Its outcome is not known yet
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}

POST /v1/transactions/{id}/abort:
  operationId: abortTransaction
  tags: [transactions]
  summary: Ask for abort
  description: >-
    200: it aborted. 409 already-committed: it committed. 202: not known yet, ask again. Pass in branches the members of
    the Assent-Branch headers that you received: who is not enlisted is told at once too, and frees what it holds. One
    that is named wrongly is left out.
  responses:
    "200":
      description: It aborted
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: Its outcome is not known yet
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}

POST /v1/batch:
  operationId: sendBatch
  tags: [transactions]
  summary: Begin, commit and abort several transactions
  description: >-
    Up to 256 requests in one. Each is answered as it would be alone, by a line of JSON of its own that comes as soon as
    it is ready; request is its place in the batch, from 0. One that is refused or fails does not touch the others. When
    the answer ends before the line of a request, repeat the request as you would have repeated it alone.
  responses:
    "200":
      description: "A line for each request, in any order: each is a BatchAnswer, the whole is not JSON"
      content: {application/x-ndjson: {schema: {type: string, format: binary}}}

GET /v1/transactions/{id}:
  operationId: getTransaction
  tags: [transactions]
  summary: Read a transaction
  description: >-
    200 with the transaction; 202 with state PENDING while this node cannot tell; 404 when it was never begun; 410 when
    it is older than what the cluster remembers.
  parameters:
    - {name: consistency, in: query, description: "linearizable (default), bounded or local"}
    - name: minIndex
      in: query
      description: log index that the answer must reflect at least
      schema: {type: integer, format: int64}
  responses:
    "200":
      description: The transaction
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: This node cannot tell now; state is PENDING
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}

GET /v1/transactions/{id}/events:
  operationId: getEvents
  tags: [transactions]
  summary: What happened to a transaction
  description: >-
    Its begin, votes, decision, acknowledgements, tries in vain and all else that its leaders noted, in this order.
    complete is false when something may be missing.
  responses:
    "200":
      description: What is known; no events when nothing is
      content: {application/json: {schema: {$ref: "#/components/schemas/EventsView"}}}

GET /v1/transactions:
  operationId: findTransactions
  tags: [transactions]
  summary: Find transactions
  description: >-
    Those of the whole cluster that are open, or ended lately, newest first. attention tells which need somebody, why,
    and what to do. A node that did not answer is named in missing. With Accept: text/csv it is a table.
  parameters:
    - name: state
      in: query
      description: "ACTIVE, PREPARING, PRE_COMMITTING, COMMITTING, ABORTING, COMMITTED or ABORTED"
    - {name: outcome, in: query, description: COMMITTED or ABORTED}
    - {name: attention, in: query, description: "a code of attention, or ANY for all that need somebody"}
    - {name: protocol, in: query, description: "TWO_PHASE, THREE_PHASE or PAXOS_COMMIT"}
    - {name: participant, in: query, description: id of a participant that has a branch}
    - {name: name, in: query, description: the whole name that its begin gave}
    - {name: initiator, in: query, description: the whole initiator that its begin gave}
    - name: label
      in: query
      description: a label as name:value; may be given several times
      schema: {type: array, items: {type: string}}
    - {name: from, in: query, description: begun at this instant or later, schema: {type: string, format: date-time}}
    - {name: to, in: query, description: begun before this instant, schema: {type: string, format: date-time}}
    - {name: olderThan, in: query, description: "begun so long ago or longer, such as PT30S"}
    - name: limit
      in: query
      description: "how many at most, 1 to 500; 50 by default"
      schema: {type: integer, format: int32}
    - {name: cursor, in: query, description: next of the answer before}
  responses:
    "200":
      description: What was found; next is the cursor for those that follow
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionsView"}}}

GET /v1/events:
  operationId: watchEvents
  tags: [transactions]
  summary: What happens to transactions, as it happens
  description: >-
    Server-Sent Events of the whole cluster, each a LiveEventView in JSON. Filters are state, outcome, protocol,
    participant, name, initiator and label, as in a search. Who reads too slowly gets a last event of type end.
  responses:
    "200":
      description: The events from now on
      content: {text/event-stream: {schema: {$ref: "#/components/schemas/LiveEventView"}}}

POST /v1/transactions/{id}/resolution:
  operationId: resolveBranch
  tags: [transactions]
  summary: Resolve a branch by hand
  description: >-
    Ends a heuristic outcome, or the waiting for a participant that will never confirm a commit. Name in outcome what
    the data of the branch are now. The outcome of the transaction stands. 409 nothing-to-resolve: the branch waits for
    nobody, or the transaction is undecided.
  responses:
    "200":
      description: It is resolved, now or before
      content: {application/json: {schema: {$ref: "#/components/schemas/TransactionView"}}}
    "202":
      description: Another operator must send the same (assent.security.two-person)
      content: {application/json: {schema: {$ref: "#/components/schemas/ConfirmationView"}}}

POST /v1/outcomes/lookup:
  operationId: lookUpOutcomes
  tags: [outcomes]
  summary: Look up the outcomes of branches
  description: "One answer for each branch, in the order asked: COMMITTED, ABORTED, PENDING or EXPIRED."

POST /v1/acceptor/votes:
  operationId: bringVotes
  tags: [acceptors]
  summary: Bring votes to an acceptor of PAXOS_COMMIT
  description: >-
    Each vote is a YES of a branch that is durably prepared. One answer for each vote, in the order given; an accepted
    one is on the acceptor's disk. When another acceptor is meant than answers here, none is accepted.

GET /v1/participants:
  operationId: getParticipants
  tags: [participants]
  summary: Endpoints of participants, those in trouble first
  description: >-
    How each endpoint answers, how many messages wait for it, and the oldest transaction in which it owes an answer; as
    the node sees it that has most trouble with it.

GET /v1/cluster:
  operationId: getCluster
  tags: [cluster]
  summary: Nodes, groups, leaders, terms and lag
  description: As this node sees them; a node that gives no answer is DOWN.

GET /v1/cluster/slots:
  operationId: getSlots
  tags: [cluster]
  summary: Which group begins the transactions of which hash slots

GET /v1/keys:
  operationId: getKeys
  tags: [cluster]
  summary: Public keys of the coordinators
  description: Each coordinator signs what it sends to participants, and has a new key after each start.

POST /v1/cluster/groups/{group}/snapshot:
  operationId: backUpGroup
  tags: [cluster]
  summary: Back a group up
  description: >-
    A file that holds every outcome told before the call, while the group goes on. With one of each group a cluster that
    has lost its data is restored.
  parameters:
    - {name: consistency, in: query, description: "local: what this node has, also when there is no leader"}
  responses:
    "200":
      description: The backup
      content: {application/octet-stream: {schema: {type: string, format: binary}}}

POST /v1/cluster/groups/{group}/leader:
  operationId: chooseLeader
  tags: [cluster]
  summary: Have another node lead a group
  description: Answered when the leader has begun to hand over; GET /v1/cluster shows who leads.
  responses:
    "202":
      description: The leader hands over, if that node is in contact with it
      content: {application/json: {schema: {type: object}}}
