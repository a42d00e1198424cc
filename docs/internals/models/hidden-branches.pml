/*
 * Models a branch that the initiator may never learn about. A response loses the header that identifies the branch, or
 * the HTTP client follows a redirect and returns another participant's response. An initiator makes two calls to one
 * participant in transaction T. It may continue and commit although a response is lost or a call is still in flight.
 * Leaders change, and deposed leaders keep running.
 *
 * Headers can also be about another call. A service in the middle copies its own proof to the participant and ignores
 * the response. A gateway replaces a successful response with that of another service. A cache replays the response of
 * another transaction, with its vote.
 *
 * A gateway may also route a call to another shard, which looks the same to the initiator as a replaced response. The
 * initiator then revokes its proof at the participant, which may have lost its record of the proofs that it has used.
 *
 * Rules: L9 (Participant, Leaders) with its proven paths (Initiator), the call count of L8 for a known branch, and the
 * undecided rows of table 1.3. T may or may not be in the log from its beginning (inLog).
 *
 * Scope: any path may count as proven, because a gateway may have been reconfigured since it was proven. The log is one
 * variable that accepts only records of its latest term (see intent-log.pml). Other members are not modelled, and T may
 * commit without this one. Tokens are modelled in branches.pml.
 *
 * Invariants: T commits with exactly the work of the calls that the initiator saw succeed (I21). A call to another shard
 * aborts T only if the participant has lost that record.
 *
 * Mutants:
 * - M25 (L8).
 * - NOBODY: a participant does not enlist a branch that its response may fail to identify.
 * - ANYWAY: the participant responds although it could not enlist the branch.
 * - UNHEEDED: the initiator ignores a missing header on a path that it declared proven.
 * - ANY_PROOF: the participant relies on a proof that names another service.
 * - ANY_RESPONDER: the initiator accepts a response from a service that its proof does not name.
 * - NO_REVOCATION: the initiator aborts after every such response.
 * - UNFENCED: the participant relies on a proof that has been revoked.
 * - FORGETFUL: the participant confirms a revocation although it has lost its record.
 * - ANY_TRANSACTION: the initiator adopts the branch of a response that names another transaction.
 * - LOST_COUNTED: the initiator counts a call into a known branch although its response is lost.
 * - VOLATILE: such an enlistment is not logged although the transaction is in the log.
 * - EARLY: the enlistment is confirmed before its record is applied.
 */

#define TERMS     3

/* A call. */
#define NOT_SENT  0
#define SENT      1
#define ENLISTING 2         /* executed; the branch must be enlisted before the response is sent */
#define WORKED    3         /* the response is in flight */
#define OVER      4

#define UNDECIDED 0
#define COMMIT    1
#define ABORT     2

byte call[2];
bool proven[2];             /* the request has a proof that names the participant */
bool copied[2];             /* the request has the proof of a service in the middle */
bool known[2];              /* the request identifies the live branch, so the initiator knows it */
bool redirects[2];          /* the response is a redirect */
bool seen[2];               /* the initiator saw a success */
byte counted;               /* responses that identified the branch; if 0, the initiator omits it */
bool foreignVote;           /* the initiator hands over the vote of another transaction */
bool asked;                 /* commit is requested, with retries */

/* The participant. */
byte calls;
bool holds[2];
bool prepared, gone;
bool used[2];               /* it has relied on the proof of the call */
bool revoked[2];
bool forgot;                /* it has restarted, or its record has overflowed */

/* The log, and what the leader of each term remembers. */
bool begun, inLog;
byte last;
bool refusing;              /* the log knows that a branch has enlisted itself */
byte decision;
bool open[TERMS], enlisted[TERMS], frozen[TERMS];
byte waits[2];              /* the term, plus 1, of the record that the enlistment waits for */

inline send(k) {
    call[k] = SENT;
    if
    :: proven[k] = true
    :: copied[k] = true
    :: true
    fi;
    if
    :: counted > 0 -> known[k] = true
    :: true
    fi;
    if
    :: !copied[k] -> redirects[k] = true
    :: true
    fi
}

#if defined(ANY_RESPONDER)
#define REVOCABLE(k) true
#elif defined(NO_REVOCATION)
#define REVOCABLE(k) false
#elif defined(FORGETFUL)
#define REVOCABLE(k) (!used[k])
#else
#define REVOCABLE(k) (!used[k] && !forgot)
#endif

/* The header of another service arrives before the participant has received the call. */
inline reroute(k) {
    if
    :: REVOCABLE(k) -> call[k] = OVER                           /* only the other shard receives the call */
    :: REVOCABLE(k) -> revoked[k] = true                        /* the gateway calls both, and delays the body */
    :: else -> assert(forgot); goto end
    fi
}

/* The response arrives with its header, arrives without it or from another service, or is lost. */
inline hear(k) {
    call[k] = OVER;
    if
    :: !redirects[k] && !copied[k] && !revoked[k] -> seen[k] = true; counted++
#ifdef UNHEEDED
    :: seen[k] = true
#else
    :: !proven[k] || redirects[k] || revoked[k] -> seen[k] = true
    :: proven[k] && !redirects[k] -> goto end                   /* it must not commit */
#endif
    :: proven[k] && REVOCABLE(k) -> seen[k] = true              /* the header names another service */
    :: proven[k] && !REVOCABLE(k) -> goto end
#ifdef LOST_COUNTED
    :: known[k] -> counted++
#endif
    :: true                                                     /* lost, on any path and into any branch */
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
    if
    :: inLog = true
    :: true
    fi;
    atomic { open[0] = true; begun = true }
    do
    :: atomic { call[0] == NOT_SENT -> send(0) }
    :: atomic { call[1] == NOT_SENT -> send(1) }
    :: atomic { call[0] == WORKED -> hear(0) }
    :: atomic { call[1] == WORKED -> hear(1) }
    :: atomic { call[0] == NOT_SENT -> replay(0) }
    :: atomic { call[0] == SENT && proven[0] && !revoked[0] -> reroute(0) }
    :: asked = true; break
    od;
end: skip
}

#ifdef ANY_PROOF
#define RELIES(k) (proven[k] || copied[k])
#elif defined(UNFENCED)
#define RELIES(k) proven[k]
#else
#define RELIES(k) (proven[k] && !revoked[k])
#endif

inline work(k) {
    if
    :: gone || prepared -> call[k] = OVER
    :: else ->
        calls++; holds[k] = true;
        if
#ifndef NOBODY
        :: (!RELIES(k) || redirects[k]) && !known[k] -> call[k] = ENLISTING
#endif
        :: else -> call[k] = WORKED; used[k] = RELIES(k) && !redirects[k]
        fi
    fi
}

active proctype Participant() {
    do
    :: atomic { call[0] == SENT -> work(0) }
    :: atomic { call[1] == SENT -> work(1) }
    :: atomic { !forgot && !asked -> forgot = true; used[0] = false; used[1] = false }
    /* it could not enlist its branch */
#ifdef ANYWAY
    :: atomic { call[0] == ENLISTING -> call[0] = WORKED }
#else
    :: atomic { call[0] == ENLISTING -> call[0] = OVER; gone = true }
#endif
    :: atomic { call[1] == ENLISTING -> call[1] = OVER; gone = true }
    od
}

#ifdef VOLATILE
#define IS_WRITTEN false
#else
#define IS_WRITTEN inLog
#endif
#ifdef EARLY
#define IS_AWAITED false
#else
#define IS_AWAITED IS_WRITTEN
#endif

/* A leader enlists the branch, even if it is deposed. */
inline enlist(k, t) {
    enlisted[t] = true;
    waits[k] = (IS_WRITTEN -> t + 1 : 0);
    call[k] = (IS_AWAITED -> ENLISTING : WORKED)
}

/* The record is applied. If it has no effect, the participant retries. */
inline write(k) {
    if
    :: last + 1 == waits[k] ->
        refusing = true;
        if
        :: call[k] == ENLISTING -> call[k] = WORKED
        :: else
        fi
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
    :: counted == 0 && enlisted[t]                              /* BRANCH_MISMATCH */
    :: counted > 0 && !gone && CALLS_FIT -> prepared = true; frozen[t] = true
    :: counted > 0 && (gone || !CALLS_FIT) -> gone = !prepared
    fi
}

inline decide(t) {
    frozen[t] = false;
    if
    :: last == t && decision == UNDECIDED ->
        decision = COMMIT;
        assert(seen[0] == (counted > 0 && holds[0]));
        assert(seen[1] == (counted > 0 && holds[1]));
        /* T commits after the work of a lost call only without its branch, which then rolls back (L2). */
        if
        :: call[0] == OVER && holds[0] && !seen[0] -> assert(counted == 0 && !known[0])
        :: else
        fi
    :: else
    fi
}

#define MAY_ENLIST(k, t) (call[k] == ENLISTING && waits[k] == 0 && open[t])

active proctype Leaders() {
    do
    /* the leader changes */
    :: atomic {
        begun && last < TERMS - 1 && decision == UNDECIDED -> last++;
        if
        :: inLog && !refusing -> open[last] = true              /* its enlistments are gone */
        :: !inLog || refusing -> decision = ABORT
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
