/*
 * Extends keyed-sagas with the outcome in the key's row, and with calls that a service repeats by itself.
 *
 * Rules: S22 and S23.
 *
 * Scope: three calls, of which the first comes from a client, the last from the service itself, and the second from
 * either. They may overlap, and may crash or freeze at any point. There is no clock, so a call may resume an active
 * saga at any time. The steps are reduced to the set that an execution has seen, which is small or large. A strict
 * close succeeds only for an execution that has seen every step of the saga. A participant may close a saga early, a
 * timeout may cancel it, and it may be forgotten once it has finished. A client does not call after a saga is
 * forgotten, because its key has then expired. A call that loses a race ends.
 *
 * Invariants:
 * - At most one execution's close takes effect, even after its saga is forgotten.
 * - A call reports success only if an execution has returned normally in the closed saga.
 * - All calls that report success return one result. Unless a participant has closed the saga, that result is from an
 *   execution that has seen every step.
 * - No key is reported both as successful and as finally rejected.
 *
 * Mutants:
 * - TRUST_CLOSED: a closed saga counts as a success without an outcome in the row.
 * - LAST_WINS: an execution replaces the outcome of another.
 * - ANY_STEPS: an execution adopts a result although it has seen other steps.
 * - BLIND_SWAP: a new saga replaces the previous one although its outcome was stored meanwhile.
 * - RERUN_FORGOTTEN: the service repeats a call whose execution has returned, and whose saga is forgotten.
 */

#define CALLS 3
#define NONE CALLS
#define REJECTED (CALLS + 1)

mtype = { ACTIVE, CLOSED, CANCELLED, FORGOTTEN };

/* Each call starts at most one saga, which has the call's number. So has its result. */
mtype status[CALLS + 1] = FORGOTTEN;
bool large[CALLS];              /* the saga has the large set of steps */
bool closedEarly[CALLS];
bool sawLarge[CALLS];

/* The row. */
byte row = NONE;
byte outcome = NONE;            /* the execution that has returned first, or REJECTED */
bool waiting;                   /* it has the call's arguments */

byte closes, reported = NONE;
bool expired;

inline report(value) {
    assert(reported == NONE || reported == value);
    reported = value;
    waiting = false
}

inline succeed(s, result) {
    assert(result < CALLS);
    assert(closedEarly[s] || sawLarge[result] == large[s]);
    report(result)
}

/* A call crashes by taking no further step. */
active [CALLS] proctype Call() {
    byte saga, stored;
    bool byClient;
    atomic {
        if
        :: _pid < 2 && !expired -> byClient = true
        :: _pid > 0 && waiting
        fi;
        saga = row; stored = outcome
    }
    atomic {
        !(byClient && expired);
        if
#ifdef TRUST_CLOSED
        :: status[saga] == CLOSED -> succeed(saga, stored); goto done
#else
        :: status[saga] == CLOSED && stored < CALLS -> succeed(saga, stored); goto done
#endif
        :: status[saga] != CLOSED && stored == REJECTED -> report(REJECTED); goto done
        :: status[saga] == ACTIVE && stored != REJECTED -> goto execute
        :: status[saga] == CANCELLED && stored != REJECTED
#ifdef RERUN_FORGOTTEN
        :: status[saga] == FORGOTTEN && stored != REJECTED
#else
        :: status[saga] == FORGOTTEN && stored == NONE
#endif
        fi
    }
    atomic {
#ifdef BLIND_SWAP
        row == saga;
#else
        row == saga && (outcome == NONE) == (stored == NONE);
#endif
        saga = _pid; status[saga] = ACTIVE;
        row = saga; outcome = NONE; waiting = true
    }
execute:
    atomic {
        status[saga] == ACTIVE;
        if
        :: sawLarge[_pid] = true; large[saga] = true
        :: skip
        fi
    }
    atomic {
        row == saga;
        if
        :: stored = _pid
        :: stored = REJECTED
        fi;
#ifdef LAST_WINS
        outcome = stored;
#else
        outcome = (outcome == NONE -> stored : outcome);
#endif
        if
        :: outcome == REJECTED -> report(REJECTED); goto done
#ifdef ANY_STEPS
        :: outcome != REJECTED && stored != REJECTED
#else
        :: outcome != REJECTED && stored != REJECTED && sawLarge[outcome] == sawLarge[_pid]
#endif
        :: else -> goto done                                                    /* it cancels the saga */
        fi;
        stored = outcome
    }
    atomic {
        if
        :: status[saga] == ACTIVE && sawLarge[_pid] == large[saga] ->
            status[saga] = CLOSED;
            closes++;
            assert(closes == 1)
        :: status[saga] == CLOSED
        fi
    }
    atomic { succeed(saga, stored) }
done:
    saga = 0; stored = 0
}

active [CALLS] proctype Coordinator() {
#define OWN (_pid - CALLS)
    if
    :: atomic { status[OWN] == ACTIVE -> status[OWN] = CANCELLED }
    :: atomic { status[OWN] == ACTIVE -> status[OWN] = CLOSED; closedEarly[OWN] = true }
    :: status[OWN] == CLOSED
    fi;
    atomic { status[OWN] = FORGOTTEN; expired = true }
}
