package io.assent.protocol.simulation;

import java.util.function.Consumer;

/** The progress of a business call at a participant. */
final class RunningCall {

    final Call call;
    final Consumer<Call.Response> response;
    int unitsLeft;
    boolean begun;
    boolean cancelled;
    boolean failed;
    /** Whether the enlistment of the branch has started. */
    boolean enlists;
    /** Whether the enlistment has ended, successfully or not. */
    boolean enlisted;

    RunningCall(Call call, Consumer<Call.Response> response) {
        this.call = call;
        this.response = response;
        unitsLeft = call.units();
    }
}
