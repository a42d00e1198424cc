/*
 * Models repeated calls of a saga method with one idempotency key.
 *
 * Rules: S15 and S18 to S21.
 *
 * Scope: three calls with one step, or two calls with two. They may overlap, and may crash or freeze at any point. There
 * is no clock, so a call may resume an active saga at any time. Each execution chooses anew which steps it runs, and
 * whether it calls a participant without receipts. A step may roll back, and its response may be lost. A saga may be
 * cancelled until it has closed, and may be forgotten once it has finished. A call that loses a race ends, and the next
 * one stands for its retry. Nested sagas and a standby of the key's database are not covered.
 *
 * Invariants:
 * - A saga closes only if the coordinators remember no other closed one.
 * - A closed saga keeps exactly the steps whose success the closing execution has seen, each of them once.
 * - A step runs only when no other saga has a step that is still to be compensated.
 * - An execution that has seen every step of its saga succeed can close it.
 *
 * Mutants:
 * - OWN_TOKEN: each execution has a token of its own.
 * - PLAIN_CLOSE: the close is not strict.
 * - ANY_SWAP: a new saga replaces whichever one the row names.
 * - NO_WAIT: a new saga replaces a cancelled one before its compensations have finished.
 * - ANY_DELETE: the cleanup deletes the row whichever saga it names.
 */

#ifndef CALLS
#define CALLS 3
#define STEPS 1
#endif
#define MAX_CALLS 3
#define MAX_STEPS 2
#define NO_SAGA MAX_CALLS
#define ME (1 << _pid)

mtype = { ACTIVE, CLOSED, CANCELLING, CANCELLED, FORGOTTEN };

/* Each call starts at most one saga, which has the call's number. */
mtype status[MAX_CALLS + 1] = FORGOTTEN;
byte row = NO_SAGA;                 /* in the initiator's database */
byte committed[MAX_CALLS];          /* a bit for each step that is in effect */
byte joins[CALLS * MAX_STEPS];      /* a bit for each call that has joined with the step */
byte last[CALLS * MAX_STEPS];       /* the bit of the last of them; only for PLAIN_CLOSE */
byte plain[MAX_CALLS];              /* how often the participant without receipts has done its work */

#define at(step) (saga * MAX_STEPS + step)
#define has(set, step) ((set & (1 << step)) != 0)
#define undoing(s) (status[s] == CANCELLING && (committed[s] || plain[s]))

/* The calls whose joins of the step this execution's receipts account for. All share the receipt of the success. */
#ifdef OWN_TOKEN
#define known(step) (has((succeeded | failed), step) -> ME : 0)
#else
#define known(step) (has(succeeded, step) -> 255 : (has(failed, step) -> ME : 0))
#endif

#ifdef PLAIN_CLOSE
#define accounted (!(last[at(0)] & ~known(0)) && !(last[at(1)] & ~known(1)))
#else
#define accounted (!(joins[at(0)] & ~known(0)) && !(joins[at(1)] & ~known(1)) && !plain[saga])
#endif

#define seen(step) (!joins[at(step)] || has(succeeded, step))

inline forgetJoins(s) {
    joins[s * MAX_STEPS] = 0; joins[s * MAX_STEPS + 1] = 0; last[s * MAX_STEPS] = 0; last[s * MAX_STEPS + 1] = 0
}

inline runStep(step) {
    if
    :: skip                                                                     /* this execution omits the step */
    :: atomic {
        status[saga] == ACTIVE;
        assert(!undoing(0) && !undoing(1) && !undoing(2));
        joins[at(step)] = joins[at(step)] | ME;
#ifdef PLAIN_CLOSE
        last[at(step)] = ME;
#endif
        if
        :: committed[saga] = committed[saga] | (1 << step); succeeded = succeeded | (1 << step)
        :: committed[saga] = committed[saga] | (1 << step)                      /* the response is lost */
        :: !has(committed[saga], step) -> failed = failed | (1 << step)
        :: skip                                                                 /* that of the rollback is lost */
        fi
    }
    fi
}

/* A call crashes by taking no further step. An exception cancels its saga as a timeout does. */
active [CALLS] proctype Call() {
    byte saga, succeeded, failed;
    bool called;
    saga = row;
    if
    :: status[saga] == ACTIVE
#ifdef NO_WAIT
    :: status[saga] == CANCELLED || status[saga] == FORGOTTEN || status[saga] == CANCELLING ->
#else
    :: status[saga] == CANCELLED || status[saga] == FORGOTTEN ->
#endif
        status[_pid] = ACTIVE;
        atomic {
#ifndef ANY_SWAP
            row == saga;
#endif
            row = _pid;
            saga = _pid
        }
    fi;
    runStep(0);
#if STEPS > 1
    runStep(1);
#endif
    atomic {
        status[saga] == ACTIVE;
        if
        :: plain[saga]++; called = true
        :: skip
        fi
    }
    atomic {
        status[saga] == ACTIVE;
        if
        :: accounted ->
            assert(status[0] != CLOSED && status[1] != CLOSED && status[2] != CLOSED);
            assert(committed[saga] == succeeded && plain[saga] == called);
            status[saga] = CLOSED;
            forgetJoins(saga)
        :: else -> assert(!seen(0) || !seen(1) || plain[saga])
        fi;
        saga = 0; succeeded = 0; failed = 0; called = false
    }
}

active [CALLS] proctype Coordinator() {
#define OWN (_pid - CALLS)
    if
    :: atomic { status[OWN] == ACTIVE -> status[OWN] = CANCELLING; forgetJoins(OWN) }
       atomic { committed[OWN] = 0; plain[OWN] = 0; status[OWN] = CANCELLED }
       status[OWN] = FORGOTTEN
    :: atomic { status[OWN] == CLOSED -> committed[OWN] = 0; plain[OWN] = 0; status[OWN] = FORGOTTEN }
    fi
}

active proctype Cleanup() {
    byte saga;
    atomic { row != NO_SAGA && status[row] == FORGOTTEN -> saga = row }
    atomic {
#ifndef ANY_DELETE
        row == saga;
#endif
        row = NO_SAGA
    }
}
