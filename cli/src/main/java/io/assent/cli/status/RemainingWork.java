package io.assent.cli.status;

import io.assent.protocol.api.LayoutView;

/** Describes the rest of a change. */
public final class RemainingWork {

    private RemainingWork() {}

    public static String of(LayoutView layout) {
        return "Replica changes left: " + layout.replicaChangesLeft() + ". Slots to move: " + layout.slotsToMove() + "."
                + (layout.waitingFor() == null ? "" : " Waiting: " + layout.waitingFor() + ".");
    }
}
