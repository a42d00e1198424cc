/*
 * Models the completion of actions (try, confirm, cancel) by two workers that share a participant's database.
 *
 * Rules: R1 to R6, together with P3 and P7.
 *
 * Scope: one transaction. A call opens the branch and runs one action. If that branch is lost, a repeated call opens
 * another branch under the same key and runs a second action. The branch's connection may be lost at any time before
 * the prepare, while the calling thread continues. The calling thread and the workers may crash at every step. Try may
 * throw, or be rolled back to a savepoint, in a branch that still commits. Confirm and cancel may fail. The protocols
 * differ only in whether F4 is written before the commit. Claims and backoff are omitted, because safety must not
 * depend on them.
 *
 * Invariants:
 * - An action is confirmed only if its result has committed, and cancelled only if its result never commits.
 * - No action is both confirmed and cancelled.
 * - COMMIT is acknowledged only after every committed action has been confirmed.
 * - When nothing can happen any more, every attempted action is confirmed or cancelled, and no intent remains.
 *
 * Mutants:
 * - INTENT_AFTER_TRY, INTENT_IN_BRANCH, DROP_AFTER_THROW (R1).
 * - RESULT_OUTSIDE (R2).
 * - NO_PROBE (R3): the worker proceeds although the key is held, or because of the action's age.
 * - PROBE_FIRST (R3): the worker applies the proof to an intent that it finds after the probe.
 * - ROW_ONLY (R3): the worker waits for F2 or F3, which a crash or the horizon may prevent.
 * - READ_FIRST, TWO_READS, DIRTY_READ, CONFIRM_ON_F2, CONFIRM_ON_F4 (R4).
 * - DELETE_SEPARATELY, DELETE_AFTER_FAILURE, HORIZON_DELETES (R5).
 * - EARLY_ACK (R6).
 */

/* The key of the branch's row. */
#define FREE      0
#define HELD      1     /* F2, uncommitted */
#define COMMITTED 2     /* F2 */
#define TOMBSTONE 3     /* F3 */

/* The row of an action's result. */
#define ABSENT      0
#define UNCOMMITTED 1
#define VISIBLE     2

#define NOBODY 2

byte key = FREE;
byte holder = NOBODY;   /* the call whose branch holds the key */
bool prepared;          /* F1 */
bool known;             /* F4 */
bool acknowledged, forgotten;

bool intent[2];
byte result[2];

/* What has happened, for the invariants only. */
bool tried[2], committed[2], confirmed[2], cancelled[2];

inline rollBack() {
#ifdef INTENT_IN_BRANCH
    intent[holder] = false;
#endif
    result[holder] = (result[holder] == UNCOMMITTED -> ABSENT : result[holder]);
    key = FREE;
    holder = NOBODY;
    prepared = false
}

/* A business call that runs action i. Each "goto stopped" is a crash. */
proctype Call(byte i) {
end:
    atomic { key == FREE && !forgotten && (i == 0 || tried[0]) -> key = HELD; holder = i };
#ifndef INTENT_AFTER_TRY
    if :: intent[i] = true :: goto stopped fi;
#endif
    if :: tried[i] = true :: goto stopped fi;
#ifdef INTENT_AFTER_TRY
    if :: intent[i] = true :: goto stopped fi;
#endif
    if
    :: atomic { holder == i ->
#ifdef RESULT_OUTSIDE
        result[i] = VISIBLE
#else
        result[i] = UNCOMMITTED
#endif
       };
       if
       :: atomic { result[i] == UNCOMMITTED -> result[i] = ABSENT }     /* a savepoint is rolled back */
       :: skip
       fi
    :: skip;                                                            /* try throws, and the caller continues */
#ifdef DROP_AFTER_THROW
       intent[i] = false
#endif
    fi;
    if
    :: atomic { holder == i -> prepared = true }
    :: skip
    fi;
stopped:
    skip
}

#ifdef EARLY_ACK
#define AWAITS_CONFIRM(i) false
#else
#define AWAITS_CONFIRM(i) (intent[i] && result[i] == VISIBLE)
#endif

/* The database, the coordinator's messages and the horizon. */
active proctype Environment() {
end:
    do
    :: atomic { key == HELD && !known -> rollBack() }                   /* a lost connection, a crash or ABORT */
    :: atomic { key == FREE && !forgotten -> key = TOMBSTONE }
    :: atomic { prepared && !known -> known = true }
    :: atomic {
        prepared ->
        committed[holder] = (result[holder] != ABSENT);
        assert(!committed[holder] || !cancelled[holder]);
        result[holder] = (committed[holder] -> VISIBLE : ABSENT);
        key = COMMITTED;
        holder = NOBODY;
        prepared = false
       }
    :: atomic {
        key == COMMITTED && !acknowledged && !AWAITS_CONFIRM(0) && !AWAITS_CONFIRM(1) ->
        acknowledged = true;
        assert((!committed[0] || confirmed[0]) && (!committed[1] || confirmed[1]))
       }
    :: atomic {
        /* An operator may also resolve a committed branch that has not acknowledged. */
        key != HELD && !forgotten ->
        forgotten = true;
#ifdef HORIZON_DELETES
        intent[0] = false; intent[1] = false;
#endif
        key = FREE
       }
    od
}

#if defined(CONFIRM_ON_F2)
#define CONFIRMS (key == COMMITTED)
#elif defined(CONFIRM_ON_F4)
#define CONFIRMS (known || result[i] == VISIBLE)
#else
#define CONFIRMS (result[i] == VISIBLE)
#endif

#if defined(NO_PROBE)
#define ENDED true
#elif defined(ROW_ONLY)
#define ENDED (key == COMMITTED || key == TOMBSTONE)
#elif defined(DIRTY_READ)
#define ENDED (key != HELD || result[i] != ABSENT)
#undef CONFIRMS
#define CONFIRMS (result[i] != ABSENT)
#else
#define ENDED (key != HELD || result[i] == VISIBLE)
#endif

/* A worker that finds the key held retries later, which is modeled as waiting. */
active [2] proctype Worker() {
    byte i;
    bool present, confirms;
end:
    do
    :: atomic { if :: intent[0] -> i = 0 :: intent[1] -> i = 1 fi };
#ifdef READ_FIRST
       atomic { present = intent[i]; confirms = CONFIRMS };
#endif
endProbe:
       ENDED;
#ifdef PROBE_FIRST
       if :: i = 0 :: i = 1 fi;
#endif
#if defined(TWO_READS)
       present = intent[i];
       confirms = CONFIRMS;
#elif !defined(READ_FIRST)
       atomic { present = intent[i]; confirms = CONFIRMS };
#endif
       if
       :: !present -> goto next
       :: atomic { present && confirms -> confirmed[i] = true; assert(committed[i] && !cancelled[i]) }
       :: atomic { present && !confirms -> cancelled[i] = true; assert(!committed[i] && !confirmed[i]) }
       :: present ->                                                    /* the handler fails, or a crash */
#ifdef DELETE_AFTER_FAILURE
          skip
#else
          goto next
#endif
       fi;
       if
#ifdef DELETE_SEPARATELY
       :: result[i] = ABSENT; intent[i] = false
#else
       :: atomic { intent[i] = false; result[i] = ABSENT }
#endif
       :: skip                                                          /* a crash */
       fi;
next:
       atomic { i = 0; present = false; confirms = false }
    od
}

init {
    atomic { run Call(0); run Call(1) };
    timeout;
    assert(!intent[0] && !intent[1]);
    assert((!tried[0] || confirmed[0] || cancelled[0]) && (!tried[1] || confirmed[1] || cancelled[1]))
}
