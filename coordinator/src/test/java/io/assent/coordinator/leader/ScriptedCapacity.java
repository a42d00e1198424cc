package io.assent.coordinator.leader;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reports the shortages that a test sets. */
final class ScriptedCapacity implements Capacity {

    LeaderResponse.@Nullable Shortage shortage;
    boolean heapShort;

    @Override
    public Optional<LeaderResponse.Shortage> admit(int group) {
        return Optional.ofNullable(shortage);
    }

    @Override
    public boolean isHeapShort() {
        return heapShort;
    }
}
