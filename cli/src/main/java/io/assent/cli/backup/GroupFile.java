package io.assent.cli.backup;

import io.assent.protocol.state.SlotRange;
import java.util.List;

/**
 * The verified content of one group's backup file.
 *
 * @param incarnation the prefix of the group's transaction IDs
 * @param version the cluster version
 * @param term the term of the last log entry that the file includes
 * @param index the index of that entry
 */
record GroupFile(
        int group,
        String incarnation,
        int version,
        long term,
        long index,
        long bytes,
        String sha256,
        List<SlotRange> slots) {

    /** Returns the name under which a restore expects a group's file. */
    static String nameOf(int group) {
        return "group-" + group + ".backup";
    }

    /** Compares log positions as a Raft election does. */
    boolean isNewerThan(GroupFile other) {
        return term > other.term || (term == other.term && index > other.index);
    }
}
