/*
 * Models sealing before FORGET (Q6). The horizon is about to pass a PAXOS_COMMIT transaction T that only the acceptors
 * know. Its member has voted and its leader has failed. The leaders of terms 1 and 2 both try to forget it. Another
 * replica recovers T concurrently, and is in the middle of its ballot when the acceptors are sealed.
 *
 * Scope: one Paxos instance represents both r0 and the member. A leader seals and recovers with the same ballot. Ballot
 * 0 is the vote, 1 belongs to the leader of term 1, 2 to the other replica, and 3 to the leader of term 2. With
 * OVERTAKING, ballot 1 belongs to the other replica and 3 to the leader of term 1, which does not know that it is
 * deposed. The leader of term 2 then uses ballot 2, and 4 if that is rejected.
 *
 * Rules: Q6 (askToSeal, Sealer), the fencing of FORGET (Sealer), 3.1 (Acceptor), 3.3 (collect), and LEARNED only above
 * the horizon (learn). A LEARNED transaction counts as acknowledged by its member. The model refines Q6 as follows:
 * - An acceptor reports T if it holds a vote, an accepted value or only a promise for it.
 * - A seal is rejected if a higher ballot is promised, or if a leader of a later term has sealed.
 * - A sealed acceptor rejects every vote, promises only the ballot of its seal, and accepts nothing below it. That
 *   ballot lets the leader recover T if another acceptor reported it.
 * - An acceptor deletes its state for T once its own replica has applied FORGET. It is sealed from then on, even if no
 *   leader sealed it.
 * - FORGET is checked against the term of its entry, so only the leader that sealed in that term may forget.
 *
 * Invariants:
 * - A forgotten transaction is committed only if it was LEARNED, and never becomes committed later (I13).
 * - The LEARNED outcome is the chosen one (Q3).
 * - In every end state, the last leader has forgotten T. Seals never block the horizon permanently.
 *
 * Mutants:
 * - M22 (Q6): the leader forgets without sealing.
 * - ASK_ONLY: acceptors report their transactions but are not sealed.
 * - BARE_PROMISE: a seal overrides a higher promise, and transactions with only a promise are not reported. Either of
 *   the two safeguards is sufficient.
 * - ANY_SEAL (with OVERTAKING): an acceptor that a later leader has sealed accepts the seal of an earlier one. The
 *   earlier leader learns of a vote that arrived after the later leader's request, and commits a transaction that is
 *   being forgotten.
 * - ANY_BALLOT: a sealed acceptor promises ballots other than that of its seal.
 * - REFUSE_ALL: a sealed acceptor promises no ballot, which blocks the horizon permanently.
 * - LATE_2A: a sealed acceptor accepts phase 2a below the ballot of its seal.
 * - DROP_UNSEALED: an acceptor deletes its records below a horizon without becoming sealed.
 * - UNFENCED: a FORGET may be retried in another leader's term.
 */

#define ACCEPTORS   3
#define MAJORITY(m) ((m) == 3 || (m) == 5 || (m) == 6 || (m) == 7)

/* Values, and what an acceptor has accepted: nothing, or a ballot and a value. */
#define NO_VALUE    0
#define STOP        1
#define GO          2
#define NOTHING     0
#define CELL(b, v)  (3 * (b) + (v))
#define BALLOT(c)   ((c) / 3)
#define VALUE(c)    ((c) % 3)

#define BY_HORIZON  5       /* the seal that the horizon implies, above all ballots */
#ifdef OVERTAKING
#define OTHER        1      /* the ballot of the replica that is not a leader */
#define FIRST_OF(t)  (t == 1 -> 3 : 2)
#define NEXT_OF(b)   (b == 2 -> 4 : b)
#else
#define OTHER        2
#define FIRST_OF(t)  (t == 1 -> 1 : 3)
#define NEXT_OF(b)   b
#endif

byte term;                  /* of the last applied entry */
byte promised[ACCEPTORS], cell[ACCEPTORS];
byte seal[ACCEPTORS];       /* the ballot of its seal, 0 if there is none */
byte sealedIn[ACCEPTORS];   /* the term of the leader that sealed it */
byte accepted[10];          /* the acceptors, as bits, by ballot and value: seen by an observer */
byte proposed[5];
byte learned;
bool forgotten;

#define AT(b, v)    (2 * (b) + (v) - 1)
#define CHOSEN(b, v) MAJORITY(accepted[AT(b, v)])
#define COMMITTED   (CHOSEN(0, GO) || CHOSEN(1, GO) || CHOSEN(2, GO) || CHOSEN(3, GO) || CHOSEN(4, GO))
#define ABORTED     (CHOSEN(1, STOP) || CHOSEN(2, STOP) || CHOSEN(3, STOP) || CHOSEN(4, STOP))

#define HOLDS(a)    (cell[a] != NOTHING || promised[a] != 0)
#ifdef BARE_PROMISE
#define REPORTS(a)  (cell[a] != NOTHING)
#else
#define REPORTS(a)  HOLDS(a)
#endif

#ifdef REFUSE_ALL
#define MAY_PROMISE(a, b) (seal[a] == 0)
#else
#ifdef ANY_BALLOT
#define MAY_PROMISE(a, b) (seal[a] != BY_HORIZON)
#else
#define MAY_PROMISE(a, b) (seal[a] == 0 || seal[a] == b)
#endif
#endif

inline accept(a, b, v) {
    cell[a] = CELL(b, v);
    accepted[AT(b, v)] = accepted[AT(b, v)] | (1 << a);
    assert(!forgotten || !COMMITTED || learned == GO);
    assert(learned != GO || !ABORTED)
}

#ifdef LATE_2A
#define MAY_TAKE(a, b) true
#else
#define MAY_TAKE(a, b) (seal[a] <= b)
#endif
#define TAKES(a, b) (MAY_TAKE(a, b) && proposed[b] != NO_VALUE && promised[a] <= b && BALLOT(cell[a]) < b)

/* Acceptors are symmetric, so they are numbered in the order in which the vote reaches them. */
#define HAS_VOTE_BEFORE(a) (a == 0 || (accepted[AT(0, GO)] & (1 << (a - 1))) != 0)

proctype Acceptor(byte a) {
    do
    :: atomic { HAS_VOTE_BEFORE(a) && seal[a] == 0 && promised[a] == 0 && cell[a] == NOTHING -> accept(a, 0, GO) }
    :: atomic {
        forgotten && (HOLDS(a) || seal[a] != BY_HORIZON) -> promised[a] = 0; cell[a] = NOTHING;
#ifndef DROP_UNSEALED
        seal[a] = BY_HORIZON
#endif
       }
    :: atomic { TAKES(a, 1) -> promised[a] = 1; accept(a, 1, proposed[1]) }
    :: atomic { TAKES(a, 2) -> promised[a] = 2; accept(a, 2, proposed[2]) }
    :: atomic { TAKES(a, 3) -> promised[a] = 3; accept(a, 3, proposed[3]) }
#ifdef OVERTAKING
    :: atomic { TAKES(a, 4) -> promised[a] = 4; accept(a, 4, proposed[4]) }
#endif
    od
}

#define PROMISES(a, b) ((heard & (1 << a)) == 0 && promised[a] < b && MAY_PROMISE(a, b))
inline promise(a, b) {
    promised[a] = b; heard = heard | (1 << a);
    best = (best == NOTHING || BALLOT(cell[a]) > BALLOT(best) -> cell[a] : best)
}

/* The replica of ballot b collects promises of a majority. */
inline collect(b) {
    do
    :: atomic { MAJORITY(heard) -> heard = 0; break }
    :: atomic { PROMISES(0, b) -> promise(0, b) }
    :: atomic { PROMISES(1, b) -> promise(1, b) }
    :: atomic { PROMISES(2, b) -> promise(2, b) }
    od;
    atomic {
        proposed[b] = (best == NOTHING -> STOP : VALUE(best));
        best = NOTHING
    }
}
inline learn(b) {
    atomic {
        CHOSEN(b, proposed[b]);
        learned = (forgotten -> learned : proposed[b])
    }
}

active proctype Recoverer() {
    byte heard, best;
    bool done;
    collect(OTHER);
    learn(OTHER)
}

#ifdef BARE_PROMISE
#define ABOVE_PROMISES(a) true
#else
#define ABOVE_PROMISES(a) (promised[a] <= ballot)
#endif
#ifdef ANY_SEAL
#define BEFORE_LATER(a) true
#else
#define BEFORE_LATER(a) (sealedIn[a] <= t)
#endif
#define SEALS(a) ((sealed & (1 << a)) == 0 && ABOVE_PROMISES(a) && seal[a] <= ballot && BEFORE_LATER(a))
#define REFUSES(a) (promised[a] > ballot || (seal[a] > ballot && seal[a] != BY_HORIZON))
#ifdef UNFENCED
#define MAY_FORGET true
#else
#define MAY_FORGET (term == t)
#endif
inline askToSeal(a) {
    sealed = sealed | (1 << a);
    found = found || REPORTS(a);
#ifndef ASK_ONLY
    seal[a] = ballot; sealedIn[a] = t
#endif
}

/* The leader of term t seals a majority, recovers T if it is reported, and forgets it. */
proctype Sealer(byte t) {
    byte ballot = FIRST_OF(t);
    byte sealed, heard, best;
    bool found;
    atomic { term < t && !forgotten -> term = t };
#ifndef M22
    do
    :: MAJORITY(sealed) -> break
    :: atomic { SEALS(0) -> askToSeal(0) }
    :: atomic { SEALS(1) -> askToSeal(1) }
    :: atomic { SEALS(2) -> askToSeal(2) }
#ifdef OVERTAKING
    :: atomic {
        ballot != NEXT_OF(ballot) && (REFUSES(0) || REFUSES(1) || REFUSES(2)) ->
        ballot = NEXT_OF(ballot); sealed = 0
       }
#endif
    od;
#endif
    sealed = 0;
    if
    :: found && learned == NO_VALUE -> collect(ballot); learn(ballot)
    :: !found || learned != NO_VALUE
    fi;
    atomic {
        MAY_FORGET -> forgotten = true;
        assert(!COMMITTED || learned == GO)
    }
}
active proctype Watch() {
    timeout -> assert(term < 2 || forgotten)
}

init {
    byte a;
    atomic {
        do
        :: a < ACCEPTORS -> run Acceptor(a); a++
        :: else -> break
        od;
        run Sealer(1); run Sealer(2)
    }
}
