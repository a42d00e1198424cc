/*
 * Models the order of reads and writes between one reader and the thread that applies log records (section 0,
 * GroupState). Transaction T has birth term 0. Before a later term begins, T may be enrolled, committed, acknowledged
 * and forgotten. The leader of the birth term removes T from its table once the outcome is applied.
 *
 * Rules: U1, U2, U4 and these orders:
 * - Reader reads the last term, the open transaction, the outcome and the horizon, in that order. On the leader of the
 *   birth term, it reads the table first.
 * - Apply stores the outcome before it removes the open transaction, and advances the horizon before it deletes
 *   outcomes. It advances the last term only after all earlier entries are visible.
 *
 * Scope: each read and each write is one step that is immediately visible to all threads.
 *
 * Invariants:
 * - ABORTED is reported only if T never commits, earlier or later (I9).
 * - A commit that is not forgotten yet is never reported as EXPIRED.
 *
 * Mutants:
 * - STATE_BEFORE_TABLE (U2): the applied state is read before the table.
 * - TERM_LAST, TERM_EARLY (U1): the last term is read after the records, or advanced before earlier entries are
 *   visible.
 * - OPEN_FIRST, OPEN_LAST (U3): the open transaction is removed before the outcome is stored, or read after it.
 * - OUTCOME_FIRST, HORIZON_FIRST (U4): the outcome is deleted before the horizon advances, or read after it.
 */

#define ABSENT    0
#define ENROLLED  1
#define COMMITTED 2

byte open, outcome, lastTerm;
bool horizon;                   /* it covers T */
bool table = true;              /* T is in the table of its birth leader */
bool committed, forgotten;      /* the actual state of the log */
bool answeredAborted, answeredExpired;

inline startTerm() { lastTerm = 1 }

active proctype Apply() {
#ifdef TERM_EARLY
    startTerm();                /* Raft reports the term immediately, bypassing the queue */
#endif
    if
    :: true                     /* nothing of T is in the log */
    :: if
       :: open = ENROLLED
       :: true
       fi;
       if
       :: true                  /* and nothing more */
       :: atomic { open = COMMITTED; committed = true };
          table = false;
          /* all have acknowledged */
#ifdef OPEN_FIRST
          open = ABSENT;
          outcome = COMMITTED;
#else
          outcome = COMMITTED;
          open = ABSENT;
#endif
          if
          :: true
          :: forgotten = true;
#ifdef OUTCOME_FIRST
             outcome = ABSENT;
             horizon = true
#else
             horizon = true;
             outcome = ABSENT
#endif
          fi
       fi
    fi;
    startTerm();
    assert(!answeredAborted || !committed);
    assert(!answeredExpired || forgotten)
}

/* One query, on the birth leader or on another replica. */
active proctype Reader() {
    bool inTable = true, covered;
    byte seenOpen, seenOutcome, seenTerm;
#ifdef STATE_BEFORE_TABLE
    seenOpen = open; seenOutcome = outcome;
#endif
    if
    :: inTable = table          /* the birth leader */
    :: true
    fi;
#ifndef TERM_LAST
    seenTerm = lastTerm;
#endif
#ifdef HORIZON_FIRST
    covered = horizon;
#endif
#ifdef OPEN_LAST
    seenOutcome = outcome;
    seenOpen = open;
#else
#ifndef STATE_BEFORE_TABLE
    seenOpen = open;
    seenOutcome = outcome;
#endif
#endif
#ifndef HORIZON_FIRST
    covered = horizon;
#endif
#ifdef TERM_LAST
    seenTerm = lastTerm;
#endif
    if
    :: seenOpen != ABSENT || seenOutcome != ABSENT              /* PENDING or COMMITTED: a fact */
    :: seenOpen == ABSENT && seenOutcome == ABSENT && covered -> answeredExpired = true
    :: seenOpen == ABSENT && seenOutcome == ABSENT && !covered && (seenTerm > 0 || !inTable) ->         /* U1, U2 */
        answeredAborted = true; assert(!committed)
    :: else                                                     /* PENDING */
    fi
}
