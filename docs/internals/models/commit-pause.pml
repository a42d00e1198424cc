/*
 * Models a reader that pauses commits in all groups, reads two participants, and ends the pause, while a transaction
 * with a branch at each of them commits.
 *
 * Rules: C1 to C6, and C9.
 *
 * Scope: a second group can be added at any time. The transaction begins in either group, under any protocol. Its
 * group can change its leader once, and the deposed leader never notices. The reader's requests reach either leader,
 * and a late copy of its request can begin another pause. A limit can pass at any time. Once the outcome is commit, a
 * branch can commit at any time, which covers COMMIT, an inline commit, a lookup, a peer's reply and a pre-committed
 * branch that commits alone. Three-phase commit therefore has the same steps as two-phase commit. All votes are YES.
 * An acknowledgement can be delayed for ever, as by an action, and a leader can then learn of the commits by inquiry.
 *
 * Invariant (I41): if the reader ends its pause successfully, it has seen the transaction at both participants or at
 * neither, and at both if the outcome was commit before it began.
 *
 * Mutants:
 * - NOT_HELD (C1): a commit request passes during a pause.
 * - DECIDED_ONLY (C2): the leader does not wait for a transaction that is collecting votes.
 * - INLINE_IS_DONE (C2): the announcement of an inline commit counts as the acknowledgement.
 * - PRE_COMMIT_IS_DONE (C2): the reply to PRE_COMMIT counts as the acknowledgement.
 * - PREPARED_IS_PROOF (C9): any state that a member reports counts as its commit.
 * - ONE_PROOF_FOR_ALL (C9): the report of one member counts for the whole transaction.
 * - NOT_ADOPTED (C3): a pause begins before the leader has adopted the transactions in the log.
 * - ADOPTED_BEFORE_FLOOR (C3): the leader looks for those transactions before it checks the floor.
 * - NO_FLOOR (C3): a pause begins before the floor has passed the earlier term.
 * - AFTER_LIMIT (C5): a pause that has reached its limit can be ended successfully.
 * - ANY_TICKET (C5): ending a later pause of the same reader counts.
 * - NO_BARRIER (C5): the leader responds without a log entry.
 * - FIRST_GROUP_ONLY (C6): the reader pauses only group 0.
 * - ANY_GROUPS (C6): group 0 does not compare the number of groups at the end.
 */

#define GROUPS 2
#define LEADER(g, t) (2 * (g) + (t))
#define BOTH 3

mtype = { ABSENT, ACTIVE, VOTING, COMMITTING, OVER, NONE, OWN, OTHER, EXPIRED };

byte inUse = 1;                             /* the catalog in group 0 */
bit term[GROUPS];                           /* the latest term of each group */
mtype pause[2 * GROUPS] = NONE;             /* each leader's pause; OWN has the ticket that the reader knows */

bool started, paxos;
bit home;                                   /* the transaction's group, to which the rest belongs */
bit born;
mtype logged = ABSENT;                      /* the log */
bool settled;                               /* the floor has passed term 0 */
bool prepareSent;                           /* the acceptors can receive every vote */
bool committed;                             /* the outcome, in the log or at the acceptors */
mtype phase[2] = ABSENT;                    /* the table of each term's leader */
byte proven[2];                             /* the members whose commit each leader has learned by inquiry */
byte visible;                               /* the databases, one bit for each */

#define LEADS(t) (term[home] == (t))
#define STANDS(leader) (pause[leader] == OWN || pause[leader] == OTHER)
#define ADOPTABLE (LEADS(1) && born == 0 && phase[1] == ABSENT && logged != ABSENT && logged != OVER)

#ifdef NOT_HELD
#define HELD(t) false
#else
#define HELD(t) STANDS(LEADER(home, t))
#endif

#ifdef DECIDED_ONLY
#define AWAITED(t) (phase[t] == COMMITTING)
#elif defined(ONE_PROOF_FOR_ALL)
#define AWAITED(t) (phase[t] == VOTING || (phase[t] == COMMITTING && proven[t] == 0))
#else
#define AWAITED(t) (phase[t] == VOTING || (phase[t] == COMMITTING && proven[t] != BOTH))
#endif

#ifdef PREPARED_IS_PROOF
#define REPORTED BOTH
#else
#define REPORTED visible
#endif

#if defined(INLINE_IS_DONE)
#define ACKNOWLEDGED (visible >= 2)
#elif defined(PRE_COMMIT_IS_DONE)
#define ACKNOWLEDGED (!paxos || visible == BOTH)
#else
#define ACKNOWLEDGED (visible == BOTH)
#endif

/* The leader of term t in the transaction's group. */
active [2] proctype Leader() {
    bit t = _pid;
    do
    :: atomic { started && phase[0] == ABSENT && phase[1] == ABSENT && home < inUse && t <= term[home] ->
            born = t; phase[t] = ACTIVE }
    :: atomic { !paxos && LEADS(t) && (phase[t] == ACTIVE || phase[t] == VOTING) -> logged = phase[t] }  /* ENROLL */
    :: atomic { phase[t] == ACTIVE && !HELD(t) -> phase[t] = VOTING; prepareSent = paxos }
    :: atomic { !paxos && LEADS(t) && phase[t] == VOTING ->                                             /* DECIDE */
            logged = COMMITTING; committed = true; phase[t] = COMMITTING }
    :: atomic { !paxos && LEADS(t) && phase[t] == VOTING -> logged = OVER; phase[t] = OVER }            /* ABORTED */
    :: atomic { paxos && phase[t] == VOTING && committed -> phase[t] = COMMITTING }
    :: atomic { paxos && phase[t] == COMMITTING && logged == ABSENT -> logged = COMMITTING }    /* LEARNED, in any term */
    :: atomic { t == 1 && ADOPTABLE -> phase[1] = logged }
    :: atomic { t == 1 && LEADS(1) && prepareSent && logged == ABSENT && phase[1] == ABSENT && !settled ->
            phase[1] = VOTING }                                                                         /* a ballot */
    :: atomic { t == 1 && LEADS(1) && paxos && (born == 1 || !committed || logged != ABSENT) -> settled = true }
    :: atomic { phase[t] == COMMITTING -> proven[t] = proven[t] | (REPORTED & 1) }                      /* INQUIRE */
    :: atomic { phase[t] == COMMITTING -> proven[t] = proven[t] | (REPORTED & 2) }
    :: atomic { phase[t] == COMMITTING && ACKNOWLEDGED -> phase[t] = OVER; proven[t] = 0 }
    :: atomic { phase[t] == OVER && logged == COMMITTING -> logged = OVER }                             /* ACKED */
    od
}

inline disturb(leader) {
    if
#ifdef AFTER_LIMIT
    :: pause[leader] == OWN -> pause[leader] = EXPIRED
#else
    :: STANDS(leader) -> pause[leader] = NONE                       /* the limit passes */
#endif
    :: !STANDS(leader) -> pause[leader] = OTHER                     /* a late copy of the request */
    fi
}

active proctype Environment() {
    atomic {
        if
        :: paxos = true
        :: skip
        fi;
        if
        :: home = 1
        :: skip
        fi;
        started = true
    };
    do
    :: atomic { prepareSent && (born == 1 || !settled) -> committed = true }    /* the acceptors choose */
    :: atomic { committed -> visible = visible | 1 }
    :: atomic { committed -> visible = visible | 2 }
    :: inUse = GROUPS
    :: term[home] = 1
    :: atomic { disturb(LEADER(home, 0)) }
    :: atomic { LEADS(1) -> disturb(LEADER(home, 1)) }
    od
}

inline chooseLeader() {
    if
    :: t = 0
    :: term[g] == 1 -> t = 1
    fi
}

inline adopt() {
    if
    :: g == home && t == 1 && ADOPTABLE -> phase[1] = logged
    :: else
    fi
}

#ifdef FIRST_GROUP_ONLY
#define REMAINING (g < 1)
#else
#define REMAINING (g < groups)
#endif

active proctype Reader() {
    byte groups, g, seen;
    bit t;
    bool reported;
    atomic { started -> reported = committed; groups = inUse };
    do
    :: atomic { REMAINING -> chooseLeader() };
#ifdef ADOPTED_BEFORE_FLOOR
        atomic { adopt() };
#endif
        atomic {
#ifdef NO_FLOOR
            !STANDS(LEADER(g, t)) ->
#else
            !STANDS(LEADER(g, t)) && (g != home || t == 0 || !paxos || settled) ->
#endif
#if !defined(NOT_ADOPTED) && !defined(ADOPTED_BEFORE_FLOOR)
            adopt();
#endif
            pause[LEADER(g, t)] = OWN
        };
        atomic { pause[LEADER(g, t)] == OWN && (g != home || !AWAITED(t)) -> g++; t = 0 }   /* the confirmation */
    :: else -> break
    od;
    seen = visible & 1;
    atomic { seen = seen | (visible & 2); g = 0 };
    do
    :: atomic { REMAINING -> chooseLeader() };
        atomic {
#if defined(AFTER_LIMIT)
            pause[LEADER(g, t)] == OWN || pause[LEADER(g, t)] == EXPIRED ->
#elif defined(ANY_TICKET)
            STANDS(LEADER(g, t)) ->
#else
            pause[LEADER(g, t)] == OWN ->
#endif
            pause[LEADER(g, t)] = NONE
        };
#ifndef NO_BARRIER
        term[g] == t;                                               /* an entry of this term is applied */
#endif
#ifndef ANY_GROUPS
        g > 0 || inUse == groups;
#endif
        atomic { g++; t = 0 }
    :: else -> break
    od;
    assert(seen == BOTH || (seen == 0 && !reported))
}
