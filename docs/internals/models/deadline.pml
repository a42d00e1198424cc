/*
 * Models a deadline that passes while the thread of a call may still be using the branch's connection.
 *
 * Rules: P15 (Deadline), and the row WORKING of table 1.7.
 *
 * Scope: one branch, one pooled connection and one call with two statements. Before each statement, the thread may wait
 * forever, as for a silent host. It checks for a rejection and sends the statement in separate steps. A statement may
 * wait forever for a lock, and the database does not notice a closed connection meanwhile. A cancellation affects only
 * a statement that has arrived. Another branch borrows the connection if it returns to the pool.
 *
 * Invariants:
 * - No statement commits alone, or runs in another branch.
 * - A branch that has voted stays prepared.
 * - A branch votes only with all of its work.
 * - In every end state, the branch is prepared or has released its locks.
 *
 * Mutants, all of P15:
 * - WAITS_FOR_CALL: the rollback waits until the call has ended.
 * - NO_CANCEL: the connection is closed, but its statement is not cancelled.
 * - POOLED: the branch is rolled back, and its connection returns to the pool.
 * - AUTO_COMMIT: the branch is rolled back, and auto-commit is restored before the connection is closed.
 * - AFTER_VOTE: the deadline also ends a prepared branch.
 */

mtype = { WORKING, PREPARED, ENDED, IN_BRANCH, AUTO_COMMITS, IN_POOL, IN_OTHER_BRANCH, CLOSED };

mtype branch = WORKING, connection = IN_BRANCH;
bool running = true;    /* the call has not ended */
bool rejected;          /* further statements are rejected */
bool announced;         /* the thread has announced a statement, and has not seen its end */
bool blocked;           /* a statement waits in the database */
bool locks = true;      /* the database holds the branch's locks */
bool voted;
byte done;              /* the statements that have succeeded */

active proctype Call() {
    do
    :: done < 2 ->
        if
        :: skip
        :: skip ->
end_silent: false
        fi;
        announced = true;                       /* before the check, so that the deadline sees one of the two */
        if
        :: rejected -> break
        :: else
        fi;
        atomic {
            assert(connection == IN_BRANCH || connection == CLOSED);
            if
            :: connection == IN_BRANCH -> done++
            :: connection == IN_BRANCH -> blocked = true
            :: else
            fi
        };
end_lock:
        !blocked;
        announced = false;
        if
        :: rejected -> break
        :: else
        fi
    :: else -> break
    od;
    announced = false;
    running = false
}

/* PREPARE waits for the call. */
active proctype Prepare() {
end:
    atomic { branch == WORKING && !running -> assert(done == 2); branch = PREPARED; voted = true }
}

active proctype Deadline() {
#ifdef WAITS_FOR_CALL
    !running;
#endif
    atomic {
        if
#ifndef AFTER_VOTE
        :: branch == PREPARED -> goto over
#endif
        :: else -> branch = ENDED; assert(!voted)
        fi
    };
    rejected = true;
#if defined(POOLED)
    atomic { blocked = false; locks = false; connection = IN_POOL };
    connection = IN_OTHER_BRANCH;
#elif defined(AUTO_COMMIT)
    atomic { blocked = false; locks = false; connection = AUTO_COMMITS };
    connection = CLOSED;
#else
#ifndef NO_CANCEL
    do                                          /* repeated, because the statement may not have arrived yet */
    :: blocked -> blocked = false
    :: !announced -> break
    od;
#endif
    connection = CLOSED;
    !blocked -> locks = false;                  /* the database rolls back */
#endif
over:
    assert(branch == PREPARED || !locks)
}
