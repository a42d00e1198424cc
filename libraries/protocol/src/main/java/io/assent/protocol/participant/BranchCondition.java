package io.assent.protocol.participant;

import io.assent.protocol.Member;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a branch as known to this participant instance. The states correspond to the rows of table 1.7.
 *
 * <p>NOT_VOTED has no counterpart here, because another instance that uses the same database may start work at any
 * time. That state is always established by reading the {@link Facts} and is never cached.
 */
public sealed interface BranchCondition {

    /** Returns the live or prepared work, or null if there is none or its details were lost in a restart. */
    default @Nullable Work work() {
        return null;
    }

    /** Returns whether this state is uncertain, so that the facts must be read before the next message is handled. */
    default boolean unverified() {
        return false;
    }

    /**
     * The state of the branch is not known, or is no longer known.
     *
     * @param work the work whose prepare or one-phase commit had an uncertain result, otherwise null; its connection is
     *     kept until the branch is rolled back or committed
     */
    record Unknown(@Nullable Work work) implements BranchCondition {
        @Override
        public boolean unverified() {
            return true;
        }
    }

    /** WORKING: this instance holds the live branch. */
    record Working(Work work) implements BranchCondition {}

    /**
     * PREPARED: the branch is in doubt and never decides on its own.
     *
     * @param unverified whether the state must be verified, for example after a commit or rollback with an uncertain
     *     result
     * @param votedTerm the term of the last PREPARE to which this instance replied YES, whose members are the peers
     *     that may be queried; {@link #UNKNOWN_TERM} if this instance does not know in which terms the branch voted
     */
    record Prepared(@Nullable Work work, boolean unverified, long votedTerm) implements BranchCondition {

        /**
         * The {@code votedTerm} of a branch whose votes are unknown to this instance. Such a branch queries no peers.
         */
        static final long UNKNOWN_TERM = -1;
    }

    /**
     * PRE_COMMITTED (THREE_PHASE): the commit decision has been persisted (F4). The branch commits when a coordinator
     * sends COMMIT, or when no coordinator can be expected to do so.
     *
     * @param members the members of the decision, or an empty list if they are unknown
     * @param unverified whether the state must be verified, as for {@link Prepared}
     * @param preCommitTimedOut whether so much time has passed that no coordinator can still be waiting for other members
     *     to pre-commit
     */
    record PreCommitted(@Nullable Work work, List<Member> members, boolean unverified, boolean preCommitTimedOut)
            implements BranchCondition {
        public PreCommitted {
            members = List.copyOf(members);
        }
    }

    /**
     * COMMITTED: the branch row is visible (F2).
     *
     * @param members the members of the decision if they were persisted before the commit (F4), otherwise an empty list
     */
    record Committed(List<Member> members) implements BranchCondition {
        public Committed {
            members = List.copyOf(members);
        }

        /** Creates the state with unknown members. */
        public Committed() {
            this(List.of());
        }
    }

    /** ABORTED: the tombstone exists (F3). */
    record Aborted() implements BranchCondition {}
}
