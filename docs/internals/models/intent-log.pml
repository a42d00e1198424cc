/*
 * Models two-phase commit with presumed abort and the intent log, over a replicated log. There is one transaction T
 * with birth term 0 and two members. The leaders of terms 0, 1 and 2 overlap arbitrarily.
 *
 * Rules: G1 and G5 (apply); L3, L4, L6, L7 and table 1.2 (Leader); table 1.3 (the first lines of Leader); U1 and U3
 * (Replica); U2 (BirthTable); a prepared branch never decides (Participant).
 *
 * Scope: Raft is reduced to its guarantees. Terms never decrease along the log, and the first entry of a term is its
 * startup entry. The log is therefore represented by the term that currently commits entries. A submitted record may
 * become an entry of that term, appended by its own leader or retried through a later one. That may happen in any order
 * (G4), several times, or never. A log suffix is lost if the startup entry of a later term commits first, and survives
 * if the later leader commits it before that.
 *
 * There is one applied state and no log index. A lagging replica is a reader that reads early and responds late. Every
 * reported outcome and every vote is a bit that stays set, and may be received at any later time or never.
 *
 * Invariants:
 * - All parties that report COMMITTED or ABORTED agree (I2, I9).
 * - COMMITTED never reaches a member that has not voted or has aborted (I3), and ABORTED never reaches one that has
 *   committed (I1).
 * - A terminal state never changes (I11).
 *
 * Mutants:
 * - M1 and M19 (G1), M2 (U1), M3 (L4), M17 (U2), M20 (G5), M26 (table 1.2), M34 (L3).
 * - U2_ORDER (U2): the applied state is read before the table.
 */

#define LEADERS   3
#define MEMBERS   2

/* What the applied state holds of T. */
#define ABSENT    0
#define ENROLLED  1
#define COMMITTED 2
#define ABORTED   3

/* The result that apply returns (G5). */
#define NO_FACT        0
#define FACT_APPLIED   1
#define FACT_COMMITTED 2
#define FACT_ABORTED   3
#define FACT_DEAD      4
#define FACT_OWNED_BY  5

/* A member's branch. */
#define WORKING   0
#define PREPARED  1
#define DONE      2     /* committed */
#define UNDONE    3     /* rolled back */

/* The records of one leader: at most one that claims T (ENROLL of the first, ADOPT of the others), one that ends it. */
#define CLAIM(t)    (2 * (t))
#define END(t)      (2 * (t) + 1)
#define LEADER(r)   ((r) / 2)
#define IS_ENROLL   (r == CLAIM(0))
#define IS_ADOPT    (r % 2 == 0 && r != CLAIM(0))
#define IS_DECIDE   (r % 2 == 1 && decides[LEADER(r)])
#define IS_ABORTED  (r % 2 == 1 && !decides[LEADER(r)])
#define NO_RECORD   (2 * LEADERS)

#ifdef M1
#define FENCE true                  /* any term is accepted */
#else
#define FENCE (term == owner)       /* the owner of an absent T is its birth term, 0 */
#endif

byte state = ABSENT, owner;
byte term;                          /* of the last applied entry, and of the next unless that is a startup entry */

bool handed[2 * LEADERS];           /* the record was submitted to the log */
bool decides[LEADERS];              /* END is DECIDE, else ABORTED */
byte awaits[LEADERS] = NO_RECORD;   /* the record whose result the leader waits for */
byte fact[LEADERS];                 /* that result, once a copy of the record is applied */

byte branch[MEMBERS];
bool allYes[LEADERS];               /* this leader has received YES from every member */
bool saidCommitted, saidAborted;

bool inTable = true;                /* T is in the table object of term 0 */

inline sayCommitted() { saidCommitted = true; assert(!saidAborted) }
inline sayAborted()   { saidAborted = true;   assert(!saidCommitted) }

/* G1 and G5: one function of the state, the record r and the entry's term, which is never below the owner's. */
inline apply() {
    if
    :: state == COMMITTED -> answer = FACT_COMMITTED
    :: state == ABORTED -> answer = FACT_ABORTED
    :: state < COMMITTED && IS_ADOPT && state == ENROLLED -> owner = term; answer = FACT_APPLIED
    :: state < COMMITTED && IS_ABORTED && (state == ENROLLED || term == owner) ->
#ifdef M19
        state = (state == ENROLLED -> ABORTED : ABSENT);
#else
        state = ABORTED;
#endif
        answer = FACT_ABORTED
    :: state < COMMITTED && (IS_ENROLL || IS_DECIDE) && FENCE ->
        state = (IS_DECIDE -> COMMITTED : ENROLLED);
        answer = (IS_DECIDE -> FACT_COMMITTED : FACT_APPLIED)
    :: else -> answer = (state == ABSENT -> FACT_DEAD : FACT_OWNED_BY)
    fi
}

/* The log appends startup entries and submitted records. */
active proctype Log() {
    byte r, answer;
    do
    :: term == 0 -> term = 1
    :: term < 2 -> term = 2
    :: atomic {
        select(r : 0 .. 2 * LEADERS - 1);
        if
        :: handed[r] && LEADER(r) <= term ->
            apply();
            if
            :: awaits[LEADER(r)] == r -> fact[LEADER(r)] = answer; awaits[LEADER(r)] = NO_RECORD
            :: else
            fi
        :: else
        fi;
        r = 0; answer = NO_FACT
       }
    od
}

inline handOver(r) { handed[r] = true; awaits[t] = r }

/* The leader of term t handles the result from the log (table 1.2). */
inline obey() {
    if
    :: fact[t] == FACT_COMMITTED -> sayCommitted(); drop()
    :: fact[t] == FACT_ABORTED || fact[t] == FACT_DEAD -> sayAborted(); drop()
#ifdef M20
    :: fact[t] == FACT_OWNED_BY -> sayAborted(); drop()
#else
    :: fact[t] == FACT_OWNED_BY             /* deposed: reports nothing, and its table is replaced */
#endif
    fi
}
/* L7: T leaves the table of its birth term when its outcome is applied. */
inline drop() { inTable = inTable && t != 0 }

/* The role of the leader of one term. It never notices that it is deposed: G1 must make it harmless. */
proctype Leader(byte t) {
    if
    :: t == 0
    :: t > 0 -> term == t;
        /* takeover, after the startup entry is applied */
        if
        :: atomic { state == ENROLLED -> handOver(CLAIM(t)) };              /* ADOPT */
            atomic {
                fact[t] != NO_FACT;
                if
                :: fact[t] == FACT_APPLIED -> fact[t] = NO_FACT
                :: else -> obey(); goto over
                fi
            }
        :: goto aborting                    /* its deadline has passed; or a client aborts what is not known here */
        :: goto over                        /* T is absent or decided: see Replica */
        fi
    fi;

    /* ACTIVE, PREPARING */
    do
#ifdef M34
    :: atomic { branch[0] == WORKING -> decides[t] = true; handOver(END(t)) } -> break      /* a missing vote counts as YES */
#endif
    :: !allYes[t] && branch[0] == PREPARED && branch[1] == PREPARED -> allYes[t] = true
    :: t == 0 && !handed[CLAIM(0)] -> handed[CLAIM(0)] = true               /* ENROLL, not awaited */
    :: atomic { allYes[t] -> allYes[t] = false; decides[t] = true; handOver(END(t)) } -> break      /* L3 */
    :: goto aborting
    od;

    /* DECIDING: only the log determines the outcome (L4) */
    if
    :: atomic { fact[t] != NO_FACT -> obey() }
#ifdef M3
    :: atomic { fact[t] == NO_FACT -> sayAborted() }                        /* the deadline passes */
#endif
    fi;
    goto over;

aborting:
    if
    :: atomic { t == 0 && !handed[CLAIM(0)] -> sayAborted(); inTable = false }      /* not dispatched: from memory */
    :: atomic { t > 0 || handed[CLAIM(0)] -> handOver(END(t)) };
#ifdef M26
        atomic { sayAborted() };
#endif
        atomic { fact[t] != NO_FACT -> obey() }
    fi;
over:
    allYes[t] = false; fact[t] = NO_FACT; awaits[t] = NO_RECORD
}

/* U1 and U3 at any replica, however stale. */
active proctype Replica() {
    do
    :: atomic { state == COMMITTED -> sayCommitted() }
    :: atomic { state == ABORTED -> sayAborted() }
#ifdef M2
    :: atomic { state == ABSENT -> sayAborted() }
#else
    :: atomic { state == ABSENT && term > 0 -> sayAborted() }
#endif
    od
}

/*
 * U2 on the node that led term 0, which reads that term's table and then the applied state. It may already be deposed.
 * Once it has noticed that, readers get another table and this process has ended.
 */
active proctype BirthTable() {
#ifdef M17
    if
    :: inTable = false                      /* cleared in place and still read */
    :: true
    fi;
#endif
#ifdef U2_ORDER
    state == ABSENT;
    atomic { !inTable -> sayAborted() }
#else
    !inTable;
    atomic { state == ABSENT -> sayAborted() }
#endif
}

/*
 * A member prepares at any leader's request and votes YES to each. A NO is equivalent to a leader's deadline. The
 * member executes any reported outcome, and may abort on its own only before it has prepared.
 */
proctype Participant(byte m) {
    do
    :: branch[m] == WORKING -> branch[m] = PREPARED
    :: atomic { saidCommitted && branch[m] != DONE -> assert(branch[m] == PREPARED); branch[m] = DONE }
    :: atomic { saidAborted && branch[m] != UNDONE -> assert(branch[m] != DONE); branch[m] = UNDONE }
    :: branch[m] == WORKING -> branch[m] = UNDONE
    od
}

init {
    atomic {
        run Leader(0); run Leader(1); run Leader(2);
        run Participant(0); run Participant(1)
    }
}
