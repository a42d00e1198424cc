/*
 * Models runs of one saga that send equal requests. The handler of each request nests a new saga, and calls one step.
 *
 * Rules: S4 and S17.
 *
 * Scope: three runs, which may overlap. A run may fail at any time, and its request may arrive at any later time. A
 * step may roll back, and a nested saga may be cancelled until it has closed. The application closes the top-level saga
 * at any time after a successful run. A run counts as successful once the coordinator has accepted its receipts, so the
 * loss of that response is not covered.
 *
 * Invariant: a closed saga keeps the step exactly once for each successful run.
 *
 * Mutants:
 * - NO_EQUIVALENTS: the response to a join lists no other step.
 * - NO_WAIT: a step does not wait for an equivalent that is running.
 * - NO_ROW: a step assumes that an equivalent has committed.
 * - REUSE_ACTIVE: a step returns the result of a nested saga that is still active.
 * - REUSE_CLAIMED: the response to a join also lists claimed steps.
 * - CLAIM_OWN: a run claims only the step with which it has joined.
 * - CLAIM_TWICE: a run succeeds although another one has claimed its step.
 * - KEEP_SURPLUS: the saga closes with an unclaimed step beside a claimed one.
 */

#define RUNS 3
#define EACH(i) for (i : 0 .. RUNS - 1)

mtype = { ACTIVE, CLOSED, CANCELLED, ABSENT, LOCKED, COMMITTED, UNCLAIMED, CLAIMED };

mtype nested[RUNS] = ACTIVE;        /* at the coordinator */
mtype mark[RUNS] = ABSENT;          /* at the coordinator; ABSENT until the step has joined */
mtype row[RUNS] = ABSENT;           /* in the service's database */
byte successes;
bool closed;

#define unclaimed(i) (mark[i] == UNCLAIMED && nested[i] != CANCELLED)
#define kept(i) (row[i] == COMMITTED && nested[i] != CANCELLED)

#if defined(NO_EQUIVALENTS)
#define equivalent(i) false
#elif defined(REUSE_CLAIMED)
#define equivalent(i) (mark[i] != ABSENT && nested[i] != CANCELLED)
#else
#define equivalent(i) unclaimed(i)
#endif

/* A run fails by taking no further step after the close of its nested saga. */
active [RUNS] proctype Run() {
    mtype listed[RUNS];
    byte i;
    atomic {                                                                    /* inserts its row, and joins */
        !closed && nested[_pid] == ACTIVE;
        row[_pid] = LOCKED;
        EACH(i) { listed[i] = (equivalent(i) -> nested[i] : 0) }
        mark[_pid] = UNCLAIMED
    }
    EACH(i) {
        atomic {
#ifndef NO_WAIT
            !listed[i] || row[i] != LOCKED;
#endif
            if
            :: listed[i] == CLOSED && row[i] == COMMITTED -> row[_pid] = ABSENT; goto returned
            :: listed[i] == ACTIVE && row[i] == COMMITTED -> goto thrown
#ifdef NO_ROW
            :: listed[i] == CLOSED -> row[_pid] = ABSENT; goto returned
#endif
#ifdef REUSE_ACTIVE
            :: listed[i] == ACTIVE && row[i] == COMMITTED -> row[_pid] = ABSENT; goto returned
#endif
            :: else -> listed[i] = 0
            fi
        }
    }
    if
    :: row[_pid] = COMMITTED
    :: goto thrown
    fi;
returned:
    atomic { nested[_pid] == ACTIVE -> nested[_pid] = CLOSED }
    atomic {                                                                    /* presents its receipts */
#ifdef CLAIM_TWICE
        !closed;
#else
        !closed && mark[_pid] == UNCLAIMED;
#endif
#ifndef CLAIM_OWN
        EACH(i) { mark[i] = (unclaimed(i) -> CLAIMED : mark[i]) }
#endif
        mark[_pid] = CLAIMED;
        successes++;
        goto done
    }
thrown:
    row[_pid] = ABSENT;
    atomic { nested[_pid] == ACTIVE -> nested[_pid] = CLOSED }                  /* the handler catches the exception */
done:
    skip
}

/* An exception or a timeout cancels a nested saga. The compensation waits for a running step. */
active [RUNS] proctype Cancellation() {
    atomic { !closed && nested[_pid - RUNS] == ACTIVE -> nested[_pid - RUNS] = CANCELLED }
    atomic { row[_pid - RUNS] == COMMITTED -> row[_pid - RUNS] = ABSENT }
}

active proctype Application() {
    atomic {
#ifdef KEEP_SURPLUS
        successes > 0;
#else
        successes > 0 && !unclaimed(0) && !unclaimed(1) && !unclaimed(2);
#endif
        closed = true
    }
    assert(kept(0) + kept(1) + kept(2) == successes)
}
