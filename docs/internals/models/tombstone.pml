/*
 * Models the SDK's tombstone for one branch of an aborted transaction, in a database that two instances of a service
 * share. Instance A works, prepares, and may crash. ABORT may go to any instance, and here goes to both A and B.
 *
 * Rules: P1 (Prepare), P2 (Abort), P3 (Work), and the rows NOT_VOTED, WORKING and ABORTED of table 1.7.
 *
 * Scope: F2 and F3 share one key. The branch inserts F2 with its first work, and the row stays uncommitted and locked
 * until the branch ends. A local transaction inserts F3, and waits for that lock or times out. A prepared branch keeps
 * its lock and outlives its connection, and any connection can roll it back by its id. An unprepared branch is visible
 * only to its own connection; others get XAER_NOTA.
 *
 * Invariants:
 * - After an abort is acknowledged or NO is sent, no branch is ever prepared and no YES is sent (I12).
 * - F2 never becomes visible.
 * - Both ABORT handlers can terminate from every state, whatever the other one does.
 *
 * Mutants:
 * - M8 (P2), M39 (P3).
 * - WRONG_ORDER (P2): the tombstone is attempted before the rollback and is not retried.
 */

/* The key of the branch's row. */
#define FREE      0
#define HELD      1     /* F2, uncommitted */
#define TOMBSTONE 2     /* F3 */

/* The branch in the database. */
#define NONE      0
#define LIVE      1     /* known to instance A's connection only */
#define PREPARED  2     /* F1 */

#define A 0
#define B 1

byte key = FREE, branch = NONE;
bool hasRow;            /* the live or prepared branch has inserted F2 */
bool told;              /* an abort was acknowledged or NO was sent */
byte crashes, works;

/* Ends the branch without effect, which removes its row and releases its lock. */
inline rollBack() {
    branch = NONE;
    key = (hasRow -> FREE : key);
    hasRow = false
}

/* Inserts F3 in a separate local transaction. Succeeds if the tombstone exists afterwards. */
inline insertTombstone(done) {
    atomic {
        if
        :: key == FREE -> key = TOMBSTONE; done = true
        :: key == TOMBSTONE -> done = true      /* duplicate key */
        :: key == HELD -> done = false          /* lock timeout */
        fi
    }
}

inline tell() { atomic { told = true; assert(branch != PREPARED) } }

/* Business calls and their late duplicates. A branch begins by inserting its row (P3). */
active proctype Work() {
end:
    do
    :: atomic {
        works < 2 && branch == NONE ->
        works++;
#ifdef M39
        branch = LIVE                           /* the row comes with the commit */
#else
        if
        :: key == FREE -> key = HELD; hasRow = true; branch = LIVE
        :: else                                 /* a tombstone: the call fails */
        fi
#endif
       }
    :: atomic { crashes == 0 && branch == LIVE -> crashes++; rollBack() }
    od
}

/* PREPARE and its late duplicates, at instance A. */
active proctype Prepare() {
    bool done;
    byte copies;
    do
    :: copies < 2 -> copies++;
        if
        :: branch == NONE ->                    /* NOT_VOTED or ABORTED: F3, then NO */
#ifdef M8
            skip                                /* no tombstone is written */
#else
            insertTombstone(done);
            if
            :: done -> tell()
            :: else                             /* a branch has started meanwhile: no reply */
            fi
#endif
        :: branch == LIVE ->
            if
            :: atomic {
                branch == LIVE -> branch = PREPARED;
                assert(!told)                   /* P1: YES, when prepare has returned */
               }
            :: branch != LIVE                   /* the branch has ended meanwhile: no reply */
            fi
        :: branch == PREPARED                   /* resends YES, which may be outdated on arrival */
        fi
    :: break
    od
}

/* P2: (1) roll back this instance's live branch, (2) roll back by id, (3) insert F3 or retry from (1). */
proctype Abort(byte instance) {
    bool done;
    do
    :: done -> break
    :: else ->
        atomic {                                /* (1) */
            if
            :: instance == A && branch == LIVE -> rollBack()
            :: else
            fi
        };
#ifdef WRONG_ORDER
        insertTombstone(done);
#endif
        atomic {                                /* (2) */
            if
            :: branch == PREPARED -> rollBack()
            :: else                             /* NOTA */
            fi
        };
#if defined(WRONG_ORDER) || defined(M8)
        done = true
#else
        insertTombstone(done)                   /* (3) */
#endif
    od;
    tell()
}

init {
    atomic { run Abort(A); run Abort(B) }
}
