/*
 * Models a branch that the initiator may never learn about. A response is lost, loses the header that identifies the
 * branch, or is replaced with that of another service. A cache replays the response of another transaction, with its
 * vote. An initiator makes two calls to one participant in transaction T. It may continue and commit although a response
 * is lost or a call is still in flight. Leaders crash or hand over, and deposed leaders keep running.
 *
 * A call writes, is declared read-only, or is an idempotent retry. The retry finds the uncommitted row of the first
 * call, does no work of its own, and succeeds without reporting the branch. It can overtake the first call's enlistment.
 *
 * Rules: L9 (Participant), L12 (Leaders), the call count of L8 for a known branch, and the undecided rows of table 1.3.
 * T may or may not be in the log from its beginning.
 *
 * Scope: the log is a few variables that accept only records of its latest term (see intent-log.pml). An enlistment
 * starts when its call first uses the branch, and can arrive at any later time, which covers starting it just before the
 * response. Other members are not modelled, and T may commit without this one. Tokens are modelled in branches.pml.
 *
 * Invariants: T commits with exactly the work of the calls that the initiator saw succeed (I21), including the work on
 * which a successful retry relied. A commit request that omits the branch aborts T only if the branch has changes.
 *
 * Mutants:
 * - M25 (L8).
 * - NOBODY: a participant does not enlist a branch that its response may fail to identify.
 * - ANYWAY: the participant responds although it could not enlist the branch.
 * - UNAWAITED: the response does not wait for the enlistment.
 * - READ_UNENLISTED: a call that reads the branch's changes without working in it does not enlist the branch.
 * - READ_ONLY_ENLISTS: a branch without changes enlists.
 * - ANY_TRANSACTION: the initiator adopts the branch of a response that names another transaction.
 * - LOST_COUNTED: the initiator counts a call into a known branch although its response is lost.
 * - VOLATILE: an enlistment is not logged although the transaction is in the log.
 * - EARLY: the enlistment is confirmed before its record is applied.
 * - HANDED_EMPTY: a leader passes T on without its enlistment.
 * - NOT_RESTORED: a new leader ignores the logged enlistment.
 */

#define TERMS     3

/* The progress of a call. */
#define NOT_SENT  0
#define SENT      1
#define ENLISTING 2         /* executed; the branch must be enlisted before the response is sent */
#define WORKED    3         /* the response is in flight */
#define OVER      4

/* The kind of a call. */
#define WRITE     0
#define READ_ONLY 1
#define RETRY     2

#define UNDECIDED 0
#define COMMIT    1
#define ABORT     2

byte call[2], kind[2];
bool known[2];              /* the request identifies the live branch, so the initiator knows it */
bool seen[2];               /* the initiator saw a success */
byte counted;               /* responses that identified the branch; if 0, the initiator omits it */
bool foreignVote;           /* the initiator hands over the vote of another transaction */
bool asked;                 /* commit is requested, with retries */

/* The participant. */
byte calls;
bool holds[2];              /* the branch has the changes of the call */
bool enlisting[2];          /* the call's enlistment is neither confirmed nor given up */
bool prepared, gone;

/* The log. */
bool begun, inLog;
bool logged;                /* the log has the enlistment */
bool version4;              /* otherwise it has a placeholder, which makes a later leader abort */
byte last;
byte decision;

/* What the leader of each term remembers, and its records in flight. */
bool open[TERMS], dispatched[TERMS], enlisted[TERMS], frozen[TERMS];
byte waits[2];              /* the term, plus 1, of the record that the enlistment waits for */
bool passing, passesMember; /* the first leader's record for a planned change */

#define HAS_CHANGES (holds[0] || holds[1])

inline send(k) {
    call[k] = SENT;
    if
    :: kind[k] = WRITE
    :: kind[k] = READ_ONLY
    fi;
    if
    :: counted > 0 -> known[k] = true
    :: true
    fi
}

/* The response arrives with its header, arrives without it or from another service, or is lost. */
inline hear(k) {
    call[k] = OVER;
    if
    :: kind[k] != RETRY -> seen[k] = true; counted++
    :: seen[k] = true
#ifdef LOST_COUNTED
    :: known[k] && kind[k] != RETRY -> counted++
#endif
    :: true
    fi
}

/* A cache responds to the call, which never reaches the participant. */
inline replay(k) {
    call[k] = OVER;
#ifdef ANY_TRANSACTION
    seen[k] = true; counted++; foreignVote = true
#else
    if
    :: goto end                                                 /* a write */
    :: true                                                     /* a read, which has no branch */
    fi
#endif
}

active proctype Initiator() {
    atomic {
        if
        :: inLog = true; dispatched[0] = true
        :: true
        fi;
        if
        :: version4 = true
        :: true
        fi;
        open[0] = true; begun = true
    }
    do
    :: atomic { call[0] == NOT_SENT -> send(0) }
    :: atomic { call[1] == NOT_SENT -> send(1) }
    :: atomic { call[1] == NOT_SENT && call[0] != NOT_SENT && kind[0] == WRITE -> send(1); kind[1] = RETRY }
    :: atomic { call[0] == WORKED -> hear(0) }
    :: atomic { call[1] == WORKED -> hear(1) }
    :: atomic { call[0] == NOT_SENT -> replay(0) }
    :: asked = true; break
    od;
end: skip
}

#if defined(NOBODY)
#define MUST_ENLIST(k) false
#elif defined(READ_UNENLISTED)
#define MUST_ENLIST(k) (!known[k] && HAS_CHANGES && kind[k] != RETRY)
#elif defined(READ_ONLY_ENLISTS)
#define MUST_ENLIST(k) (!known[k])
#else
#define MUST_ENLIST(k) (!known[k] && HAS_CHANGES)
#endif

inline work(k) {
    /* A retry that does not find the first call's row does the work itself. */
    kind[k] = (kind[k] == RETRY && !holds[0] -> WRITE : kind[k]);
    if
    :: gone || prepared -> call[k] = OVER
    :: else ->
        calls = calls + (kind[k] != RETRY);
        holds[k] = (kind[k] == WRITE);
        enlisting[k] = MUST_ENLIST(k);
#ifdef UNAWAITED
        call[k] = WORKED
#else
        call[k] = (enlisting[k] -> ENLISTING : WORKED)
#endif
    fi
}

inline confirmIf(k, condition) {
    enlisting[k] = !(condition);
    call[k] = (call[k] == ENLISTING && !enlisting[k] -> WORKED : call[k])
}

/* The participant could not enlist its branch. */
inline giveUp(k) {
    enlisting[k] = false;
#ifdef ANYWAY
    call[k] = WORKED
#else
    call[k] = OVER; gone = !prepared
#endif
}

active proctype Participant() {
    do
    :: atomic { call[0] == SENT -> work(0) }
    :: atomic { call[1] == SENT -> work(1) }
    :: atomic { call[0] == ENLISTING -> giveUp(0) }
    :: atomic { call[1] == ENLISTING -> giveUp(1) }
    od
}

#ifdef VOLATILE
#define IS_WRITTEN(t) false
#else
#define IS_WRITTEN(t) dispatched[t]
#endif
#ifdef EARLY
#define IS_AWAITED(t) false
#else
#define IS_AWAITED(t) IS_WRITTEN(t)
#endif

/* A leader enlists the branch, even if it is deposed. */
inline enlist(k, t) {
    enlisted[t] = true;
    waits[k] = (IS_WRITTEN(t) -> t + 1 : 0);
    confirmIf(k, !IS_AWAITED(t))
}

/* The record is applied. If it has no effect, the participant retries. */
inline write(k) {
    if
    :: last + 1 == waits[k] -> inLog = true; logged = true; confirmIf(k, true)
    :: else
    fi;
    waits[k] = 0
}

#ifdef M25
#define CALLS_FIT true
#else
#define CALLS_FIT (counted == calls)
#endif

/* The list is compared with what this leader remembers, then the participant votes. */
inline commit(t) {
    open[t] = false;
    if
    :: (counted == 0 || foreignVote) && !enlisted[t] -> frozen[t] = true
    :: counted == 0 && enlisted[t] -> assert(HAS_CHANGES)       /* BRANCH_MISMATCH */
    :: counted > 0 && !gone && CALLS_FIT -> prepared = true; frozen[t] = true
    :: counted > 0 && (gone || !CALLS_FIT) -> gone = !prepared
    fi
}

#define COMMITS(k) (counted > 0 && holds[k])

inline decide(t) {
    frozen[t] = false;
    if
    :: last == t && decision == UNDECIDED ->
        decision = COMMIT;
        /* T commits after the work of a lost call only without its branch, which then rolls back (L2). */
        assert(kind[0] != WRITE || seen[0] == COMMITS(0));
        assert(kind[1] != WRITE || seen[1] == COMMITS(1));
        assert(kind[1] != RETRY || !seen[1] || COMMITS(0))
    :: else
    fi
}

#ifdef HANDED_EMPTY
#define PASSES_MEMBER false
#else
#define PASSES_MEMBER enlisted[0]
#endif
#ifdef NOT_RESTORED
#define RESTORED false
#else
#define RESTORED logged
#endif

#define MAY_ENLIST(k, t) (enlisting[k] && waits[k] == 0 && open[t])

active proctype Leaders() {
    do
    /* the first leader passes T on, and may still accept enlistments if the transfer fails */
    :: atomic {
        open[0] && !dispatched[0] && (version4 || !enlisted[0]) ->
        dispatched[0] = true; passing = true; passesMember = PASSES_MEMBER
       }
    :: atomic { passing && last == 0 -> passing = false; inLog = true; logged = logged || passesMember }
    /* the leader changes */
    :: atomic {
        begun && last < TERMS - 1 && decision == UNDECIDED -> last++;
        if
        :: inLog && (version4 || !logged) -> open[last] = true; dispatched[last] = true; enlisted[last] = RESTORED
        :: else -> decision = ABORT
        fi
       }
    :: atomic { MAY_ENLIST(0, 0) -> enlist(0, 0) }
    :: atomic { MAY_ENLIST(0, 1) -> enlist(0, 1) }
    :: atomic { MAY_ENLIST(0, 2) -> enlist(0, 2) }
    :: atomic { MAY_ENLIST(1, 0) -> enlist(1, 0) }
    :: atomic { MAY_ENLIST(1, 1) -> enlist(1, 1) }
    :: atomic { MAY_ENLIST(1, 2) -> enlist(1, 2) }
    :: atomic { waits[0] > 0 -> write(0) }
    :: atomic { waits[1] > 0 -> write(1) }
    :: atomic { asked && open[0] -> commit(0) }
    :: atomic { asked && open[1] -> commit(1) }
    :: atomic { asked && open[2] -> commit(2) }
    :: atomic { frozen[0] -> decide(0) }
    :: atomic { frozen[1] -> decide(1) }
    :: atomic { frozen[2] -> decide(2) }
    od
}
