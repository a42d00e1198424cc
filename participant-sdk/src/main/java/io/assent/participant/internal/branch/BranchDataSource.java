package io.assent.participant.internal.branch;

import io.assent.participant.DatabaseGuard;
import javax.sql.DataSource;

/**
 * A {@code DataSource} of the application that is watched. Inside a unit of work, the one to which the participant is
 * bound gives the connection of the branch, and any other refuses: what is done with it would commit by itself. Inside a
 * distributed transaction and outside of a unit it only reads. Else it is what it was before, and of the same class
 * where that can be extended. {@code unwrap} leads to the original.
 */
public interface BranchDataSource extends DataSource {

    /** The bean's name. */
    String name();

    /**
     * The participant is bound to the database behind this one.
     *
     * @param guardOfDatabase what its connections go through from now on
     */
    void bindToParticipant(DatabaseGuard guardOfDatabase);

    /** The bean as it was. */
    DataSource original();

    /** The same database outside of all units of work, whichever thread asks. */
    DataSource outsideOfBranches();
}
