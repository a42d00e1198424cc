/*
 * A branch of which the initiator may not hear: an answer loses the field that names it on its way, or a redirect is
 * followed below the initiator and another participant's answer arrives. An initiator makes two calls to one participant
 * within T, leaders change, and deposed ones go on.
 *
 * Rules: L9 (Participant, Leaders), its proven paths (Initiator), the count of calls of L8 where the branch is known, and the
 * rows "enrolled" of table 1.3 for a T that is in the log from its begin (inLog), or not.
 *
 * Whether a path counts as proven is free: gateways may have been configured anew since it was. The log is one cell that
 * takes the records of its last term alone, see intent-log.pml. Other members are not modelled, T may commit without this
 * one. What tokens tell is in branches.pml.
 *
 * Invariant (I21): T commits only with the work of each call that the initiator saw succeed, and no other.
 *
 * Mutants:
 * - M25 (L8)
 * - NOBODY: a participant does not enlist a branch that the answer may not name
 * - ANYWAY: it answers though it could not enlist the branch
 * - UNHEEDED: the initiator ignores an answer without the field on a path that it called proven
 * - VOLATILE: such an enlistment is not written to the log of a transaction that the log knows
 * - EARLY: it is answered before the log has it
 */

#define TERMS     3

/* A call. */
#define NOT_SENT  0
#define SENT      1
#define ENLISTING 2         /* worked, and a coordinator is to know before it is answered */
#define WORKED    3         /* the answer is on its way */
#define OVER      4

#define UNDECIDED 0
#define COMMIT    1
#define ABORT     2

byte call[2];
bool proven[2];             /* the request calls its path proven */
bool known[2];              /* it names the live branch: the initiator has it in its list */
bool redirects[2];          /* the answer sends the caller elsewhere */
bool seen[2];               /* the initiator saw a success */
byte counted;               /* answers that named the branch; without one it is not in the list */
bool asked;                 /* commit is asked for, again and again */

/* The participant. */
byte calls;
bool holds[2];
bool prepared, gone;

/* The log, and what the leader of each term remembers. */
bool begun, inLog;
byte last;
bool refusing;              /* the log knows that a branch has enlisted itself */
byte decision;
bool open[TERMS], enlisted[TERMS], frozen[TERMS];
byte waits[2];              /* the enlistment waits for its record in the log, of the term before this number */

inline send(k) {
    call[k] = SENT;
    if
    :: proven[k] = true
    :: true
    fi;
    if
    :: counted > 0 -> known[k] = true
    :: true
    fi;
    if
    :: redirects[k] = true
    :: true
    fi
}

/* With its field; without it; not at all. */
inline hear(k) {
    call[k] = OVER;
    if
    :: !redirects[k] -> seen[k] = true; counted++
#ifdef UNHEEDED
    :: seen[k] = true
#else
    :: !proven[k] || redirects[k] -> seen[k] = true
    :: proven[k] && !redirects[k] -> goto end                   /* it must not commit */
#endif
    :: true
    fi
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
    :: asked = true; break
    od;
end: skip
}

inline work(k) {
    if
    :: gone || prepared -> call[k] = OVER
    :: else ->
        calls++; holds[k] = true;
        if
#ifndef NOBODY
        :: (!proven[k] || redirects[k]) && !known[k] -> call[k] = ENLISTING
#endif
        :: else -> call[k] = WORKED
        fi
    fi
}

active proctype Participant() {
    do
    :: atomic { call[0] == SENT -> work(0) }
    :: atomic { call[1] == SENT -> work(1) }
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

/* A leader takes the branch in, whether or not it is deposed. */
inline enlist(k, t) {
    enlisted[t] = true;
    waits[k] = (IS_WRITTEN -> t + 1 : 0);
    call[k] = (IS_AWAITED -> ENLISTING : WORKED)
}

/* Its record is applied, or was written in vain, and the participant asks again. */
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
    :: counted == 0 && !enlisted[t] -> frozen[t] = true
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
        assert(seen[1] == (counted > 0 && holds[1]))
    :: else
    fi
}

#define MAY_ENLIST(k, t) (call[k] == ENLISTING && waits[k] == 0 && open[t])

active proctype Leaders() {
    do
    /* another one leads */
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
