package io.assent.coordinator.delivery;

import java.util.List;

/** Supplies the retention horizons that are sent with messages, so that participants can delete records (rule P7). */
public interface HorizonSource {

    /**
     * Returns the upper bound of the discarded IDs for each incarnation that this node hosts. A group that has
     * discarded nothing has none. Must not block, and may be called on any thread.
     */
    List<String> current();
}
