/*
 * Models the floor (Q9, Q10). The leader of its birth term has failed, and a PAXOS_COMMIT transaction T has no record
 * in the log. Its vote may reach any number of acceptors at any time. Later leaders seal, recover T whenever they are
 * asked for it, and write SETTLED. A deposed leader keeps running and sees no later entry.
 *
 * Scope: one Paxos instance represents both r0 and the member. Ballot 0 is the vote. With LEADERS=2, the leaders of
 * terms 1 and 2 own ballots 1 and 2. With LEADERS=1, one leader owns both and can seal twice. A leader uses a ballot
 * for a seal, for a recovery, or for both. LEARNED is never applied, because readers ignore the floor once the
 * outcome is in the log. An acceptor that has dropped T rejects every vote and ballot, which the model treats as a lost
 * message. The model `sealing` covers a deposed leader with a higher ballot. The simulator checks that the floor
 * advances.
 *
 * Rules: Q6 and 3.1 (Acceptor, SEALS, PROMISES), Q9 (MAY_SETTLE), Q10 (MAY_RECOVER), and the fencing of records by
 * their author's term (IN_TERM).
 *
 * Invariants:
 * - Commit is never chosen for a transaction that is at or below the floor and absent from the log. This is the part of
 *   I22 that permits a replica to report ABORTED (U6).
 * - The acceptors choose at most one outcome (I2).
 *
 * Mutants:
 * - M81 (Q9): the leader writes SETTLED without sealing.
 * - M82 (Q9): the leader writes SETTLED once the outcome is chosen, before LEARNED is applied.
 * - M83 (Q10): a leader starts a ballot at or below a floor that an earlier leader has written.
 * - BELOW_SUBMITTED (Q10): a leader starts a ballot at or below a floor that it has submitted but not applied yet.
 * - DURING_BALLOT (Q9): the leader writes SETTLED while it runs a ballot for T, which no acceptor has reported.
 * - UNFENCED: SETTLED applies in another leader's term.
 */

#ifndef LEADERS
#define LEADERS     2
#endif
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

/* The progress of a seal, besides the acceptors that have replied so far. */
#define COMPLETE    8       /* a majority is sealed and has not reported T */
#define REPORTED    9

byte term;                  /* of the last applied entry */
byte promised[ACCEPTORS], cell[ACCEPTORS];
byte seal[ACCEPTORS];       /* the ballot of its seal, 0 if there is none */
byte accepted[3];           /* the acceptors, as bits, by ballot: seen by an observer */
byte proposed[3];
byte settledIn;             /* the term of the applied SETTLED record, 0 if there is none */

#define CHOSEN(b, v) (MAJORITY(accepted[b]) && proposed[b] == v)
#define COMMITTED    (CHOSEN(0, GO) || CHOSEN(1, GO) || CHOSEN(2, GO))
#define ABORTED      (CHOSEN(1, STOP) || CHOSEN(2, STOP))
#define INVARIANTS   (!(COMMITTED && (ABORTED || settledIn != 0)))

inline accept(a, b) {
    promised[a] = b; cell[a] = CELL(b, proposed[b]);
    accepted[b] = accepted[b] | (1 << a);
    assert(INVARIANTS)
}

#define TAKES(a, b) (proposed[b] != NO_VALUE && promised[a] <= b && seal[a] <= b && BALLOT(cell[a]) < b)

/* Acceptors are symmetric, so they are numbered in the order in which the vote reaches them. */
#define HAS_VOTE_BEFORE(a) (a == 0 || (accepted[0] & (1 << (a - 1))) != 0)

proctype Acceptor(byte a) {
    do
    :: atomic { HAS_VOTE_BEFORE(a) && seal[a] == 0 && promised[a] == 0 && cell[a] == NOTHING -> accept(a, 0) }
    :: atomic { TAKES(a, 1) -> accept(a, 1) }
    :: atomic { TAKES(a, 2) -> accept(a, 2) }
    od
}

#define SEALS(a) (promised[a] <= ballot && seal[a] < ballot)
inline askToSeal(a) {
    seal[a] = ballot;
    sealed = (sealed >= COMPLETE -> sealed : (cell[a] != NOTHING || promised[a] != 0 -> REPORTED : sealed | (1 << a)));
    sealed = (MAJORITY(sealed) -> COMPLETE : sealed)
}

#define PROMISES(a) (running && proposed[ballot] == NO_VALUE && promised[a] < ballot \
                     && (seal[a] == 0 || seal[a] == ballot))
inline promise(a) {
    promised[a] = ballot; heard = heard | (1 << a);
    best = (best == NOTHING || BALLOT(cell[a]) > BALLOT(best) -> cell[a] : best);
    proposed[ballot] = (MAJORITY(heard) -> (best == NOTHING -> STOP : VALUE(best)) : NO_VALUE);
    best = (MAJORITY(heard) -> NOTHING : best);
    heard = (MAJORITY(heard) -> 0 : heard)
}

#define IN_TERM     (term == t)
#ifdef UNFENCED
#define APPLIES     true
#else
#define APPLIES     IN_TERM
#endif

#define SEES_FLOOR  (settledIn != 0 && settledIn <= t)
#if defined(M83)
#define MAY_RECOVER (!submitted)
#elif defined(BELOW_SUBMITTED)
#define MAY_RECOVER (!SEES_FLOOR)
#else
#define MAY_RECOVER (!submitted && !SEES_FLOOR)
#endif

#if defined(M81)
#define MAY_SETTLE  (!running)
#elif defined(M82)
#define MAY_SETTLE  (sealed >= COMPLETE && (running -> MAJORITY(accepted[ballot]) : sealed == COMPLETE))
#elif defined(DURING_BALLOT)
#define MAY_SETTLE  (sealed == COMPLETE)
#else
#define MAY_SETTLE  (sealed == COMPLETE && !running)
#endif

proctype Leader(byte t) {
    byte ballot = t;
    byte sealed, heard, best;
    bool running;           /* T is in the leader's table */
    bool submitted;         /* SETTLED has been submitted */
    atomic { term < t -> term = t };
    do
    :: atomic { SEALS(0) -> askToSeal(0) }
    :: atomic { SEALS(1) -> askToSeal(1) }
    :: atomic { SEALS(2) -> askToSeal(2) }
#if LEADERS == 1
    :: atomic { ballot == 1 -> ballot = 2; sealed = (sealed == COMPLETE -> COMPLETE : 0); heard = 0; best = NOTHING }
#endif
    :: atomic { !running && MAY_RECOVER -> running = true }
    :: atomic { PROMISES(0) -> promise(0) }
    :: atomic { PROMISES(1) -> promise(1) }
    :: atomic { PROMISES(2) -> promise(2) }
    :: atomic { !submitted && MAY_SETTLE -> submitted = true }
    :: atomic { submitted && settledIn == 0 && APPLIES -> settledIn = term; assert(INVARIANTS) }
    od
}

init {
    byte a;
    atomic {
        proposed[0] = GO;
        do
        :: a < ACCEPTORS -> run Acceptor(a); a++
        :: else -> break
        od;
        run Leader(1);
#if LEADERS == 2
        run Leader(2)
#endif
    }
}
