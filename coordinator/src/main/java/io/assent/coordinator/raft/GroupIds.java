package io.assent.coordinator.raft;

import java.util.UUID;
import org.apache.ratis.protocol.RaftGroupId;

/** Converts between the number of a group and its id in Ratis. */
final class GroupIds {

    /** The high 64 bits of every Ratis group id, "assent" in ASCII. The low 64 bits are the group number. */
    private static final long ID_PREFIX = 0x6173_7365_6e74_0000L;

    private GroupIds() {}

    static RaftGroupId idOf(int group) {
        return RaftGroupId.valueOf(new UUID(ID_PREFIX, group));
    }

    /** Returns the group number in a Ratis group id, or -1 if the id is not one of Assent's. */
    static int numberOf(UUID id) {
        return id.getMostSignificantBits() == ID_PREFIX && id.getLeastSignificantBits() >>> 16 == 0
                ? (int) id.getLeastSignificantBits()
                : -1;
    }
}
