/*
 * Models optional calls. An initiator makes three calls to one participant, marks any of them as optional, and continues
 * after a marked call has failed or its response is lost. A handler writes, may call a third service, and then succeeds
 * or fails. The participant may not see the mark, because it runs an earlier release or a gateway drops the header. A
 * proxy may replace the status of a response in either direction.
 *
 * Rules: the optional calls of the participant protocol, with the call count of L8.
 *
 * Scope: the calls are sequential, and every response that arrives has its header (see hidden-branches.pml). The third
 * service's branch commits with that of the participant.
 *
 * Invariant: the transaction commits with exactly the work of the calls that the initiator saw succeed, and of those
 * whose handlers have declared that their work stays.
 *
 * Mutants:
 * - M25 (L8).
 * - NO_SAVEPOINT: undoing a call also undoes the earlier ones.
 * - CALLED_ON: a call counts as undone although it has written in the third service.
 * - UNCOUNTED: the participant does not count a call that it has undone.
 * - UNCONFIRMED: the initiator continues after an error that does not say what has happened to the work.
 * - ANY_STATUS: the initiator accepts a success although the header says that the work is undone.
 */

#define CALLS  3

/* What the header of a response says. */
#define PLAIN  0
#define UNDONE 1
#define KEPT   2
#define NO     3

/* Sets of calls, with one bit for each. */
byte held;                  /* their work is in the participant's branch */
byte heldBehind;            /* their work is in the third service's branch */
byte expected;              /* the initiator expects their work to commit */

byte calls, counted;
bool gone;

/* The current call. */
byte k;
bool optional, failed;
byte header;

#define THIS (1 << k)

#ifdef CALLED_ON
#define CAN_UNDO true
#else
#define CAN_UNDO ((heldBehind & THIS) == 0)
#endif

inline undo() {
#ifdef NO_SAVEPOINT
    held = 0;
#else
    held = held - THIS;
#endif
#ifdef UNCOUNTED
    calls--;
#endif
    header = UNDONE
}

inline serve() {
    calls++; held = held | THIS;
    if
    :: heldBehind = heldBehind | THIS
    :: true
    fi;
    if
    :: failed = false; header = PLAIN
    :: optional && CAN_UNDO -> failed = true; undo()
    :: optional -> failed = true; header = KEPT
    :: failed = true; header = PLAIN                            /* an error status without a mark or an exception */
    :: failed = true; header = NO; gone = true
    fi
}

inline hear() {
    counted++;
    if
    :: failed = !failed                                         /* a proxy replaces the status */
    :: true
    fi;
    if
    :: !failed && (header == PLAIN || header == KEPT) -> expected = expected | THIS
    :: failed && header == KEPT -> expected = expected | THIS
    :: failed && header == UNDONE
#ifdef UNCONFIRMED
    :: failed && optional && header == PLAIN
#endif
#ifdef ANY_STATUS
    :: !failed && header == UNDONE -> expected = expected | THIS
#endif
    :: else -> goto end
    fi
}

#ifdef M25
#define CALLS_FIT true
#else
#define CALLS_FIT (counted == calls)
#endif

active proctype Transaction() {
    do
    :: k < CALLS ->
        if
        :: optional = true
        :: optional = false
        fi;
        serve();
        if
        :: hear()
        :: optional                                             /* the response is lost */
        fi;
        k++
    :: break
    od;
    /* Without a response that reports it, the branch is no member and rolls back (L2). */
    if
    :: counted > 0 && !gone && CALLS_FIT -> assert(held == expected && (heldBehind | expected) == expected)
    :: else
    fi;
end: skip
}
