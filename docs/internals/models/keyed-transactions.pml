/*
 * Models repeated calls of a transaction with one idempotency key, which both the coordinators and a row in the
 * initiator's database remember.
 *
 * Rules: K1 to K4.
 *
 * Scope: three calls, each of which begins at most one transaction. They may overlap, and may crash or freeze at any
 * point. A call has a branch of its own or none, and the last one may belong to release 0.0.10, which knows no row.
 * The coordinators may lose the key, as when its first attempt expires, and a restore also makes them lose every
 * transaction so far. The database may be restored to its empty state. A call that must wait ends, and the next one
 * stands for its retry. The expiry of a committed transaction, heuristic outcomes and a standby are not covered.
 *
 * Invariants:
 * - At most one transaction commits, unless the coordinators have lost the key, and either the database was restored
 *   too or a call of release 0.0.10 takes part.
 * - A call reports an earlier commit only if that transaction has committed.
 * - It never reports a commit whose branch the database had lost before the call began.
 *
 * Mutants:
 * - NO_ROW: only the coordinators remember the key.
 * - ROW_ONLY: only the database remembers the key.
 * - ANY_INSERT: a transaction commits although another one has the row.
 * - TRUST_PENDING: a row outside the branch counts as a commit.
 * - FREE_UNKNOWN: such a row is deleted although its outcome is unknown.
 * - ANY_DELETE: the row is deleted whichever transaction it names.
 * - NO_OWN_CHECK: a commit is reported without looking for its branch in the database.
 */

#define CALLS 3
#define NONE CALLS

mtype = { UNUSED, ACTIVE, COMMITTED, ABORTED, OPEN, PENDING, VISIBLE };

/* Each transaction has the number of its call. */
mtype status[CALLS + 1] = UNUSED;
bool missing[CALLS + 1];        /* the coordinators were restored after it began */
bool ownBranch[CALLS + 1];
bool inDatabase[CALLS + 1];     /* the database has the record of its branch */
byte bound = NONE;              /* the key's latest attempt at the coordinators */
byte row = NONE;
mtype rowState = UNUSED;        /* OPEN while its branch is uncommitted, and PENDING if it is outside the branch */
byte commits;
bool keyLost, databaseRestored, oldRelease;

#define known(t, outcome) (!missing[t] && status[t] == outcome)

inline report(t) {
    assert(status[t] == COMMITTED);
    assert(!(restoredBefore && ownBranch[t] && !inDatabase[t] && !old))
}

inline confirm(t) {
    if
#ifndef NO_OWN_CHECK
    :: !old && ownBranch[t] && !inDatabase[t] -> skip                           /* the call fails */
    :: else -> report(t)
#else
    :: report(t)
#endif
    fi
}

/* A call crashes by taking no further step. */
active [CALLS] proctype Call() {
    byte seen = NONE;
    bool old, restoredBefore;
    atomic {
        if
        :: _pid == CALLS - 1 -> old = true; oldRelease = true
        :: skip
        fi;
        restoredBefore = databaseRestored;
#ifndef NO_ROW
        if
        :: !old && rowState == VISIBLE -> report(row); goto done
        :: !old && rowState == PENDING -> seen = row
        :: else
        fi
#endif
    }
    atomic {
        if
        :: seen == NONE
#ifdef TRUST_PENDING
        :: seen != NONE -> report(seen); goto done
#endif
        :: known(seen, COMMITTED) -> confirm(seen); goto done
        :: known(seen, ABORTED)
#ifdef FREE_UNKNOWN
        :: missing[seen]
#endif
        fi
    }
    atomic {
        if
#ifdef ANY_DELETE
        :: seen != NONE && rowState != OPEN -> row = NONE; rowState = UNUSED
#else
        :: seen != NONE && row == seen -> row = NONE; rowState = UNUSED
#endif
        :: else
        fi;
        seen = NONE
    }
    atomic {
        if
#ifdef ROW_ONLY
        :: !old -> status[_pid] = ACTIVE; goto work
#endif
        :: status[bound] == COMMITTED -> confirm(bound); goto done
        :: bound == NONE || status[bound] == ABORTED -> bound = _pid; status[_pid] = ACTIVE
        fi
    }
work:
    atomic {
        status[_pid] == ACTIVE;
        if
        :: ownBranch[_pid] = true
        :: skip
        fi;
#ifndef NO_ROW
        if
        :: old
        :: !old && row == NONE -> row = _pid; rowState = (ownBranch[_pid] -> OPEN : PENDING)
#ifdef ANY_INSERT
        :: else
#endif
        fi
#endif
    }
    /* The leader that a restore replaces may still commit, so this step ignores whether the transaction is missing. */
    atomic {
        status[_pid] == ACTIVE;
        status[_pid] = COMMITTED;
        inDatabase[_pid] = ownBranch[_pid];
        commits++;
        assert(commits == 1 || (keyLost && (databaseRestored || oldRelease)));
        if
        :: row == _pid && rowState == OPEN -> rowState = VISIBLE
        :: else
        fi
    }
done:
    skip
}

active [CALLS] proctype Abort() {
#define OWN (_pid - CALLS)
    atomic {
        status[OWN] == ACTIVE;
        status[OWN] = ABORTED;
        if
        :: row == OWN && rowState == OPEN -> row = NONE; rowState = UNUSED
        :: else
        fi
    }
}

active proctype Coordinators() {
    atomic {
        bound != NONE;
        bound = NONE;
        keyLost = true;
        if
        :: skip
        :: missing[0] = status[0] != UNUSED; missing[1] = status[1] != UNUSED; missing[2] = status[2] != UNUSED
        fi
    }
}

active proctype Database() {
    atomic {
        row = NONE; rowState = UNUSED;
        inDatabase[0] = false; inDatabase[1] = false; inDatabase[2] = false;
        databaseRestored = true
    }
}
