package io.assent.coordinator.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Log;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which nodes block new transactions when they are low on disk space. */
class DiskQuorumTest {

    /** Each letter is a node, and "a" is the leader. */
    @ParameterizedTest
    @CsvSource({
        "a,     '', a,   a",
        "abc,   '', a,   a",
        "abc,   '', b,   ''",
        "abc,   '', bc,  bc",
        "acb,   '', bc,  bc",
        "abc,   '', bd,  ''",
        "abc,   c,  b,   b",
        "abc,   b,  b,   ''",
        "abc,   bc, '',  ''",
        "ab,    '', b,   b",
        "abcde, '', bc,  ''",
        "abcde, '', bcd, bcd"
    })
    void lowDiskSpaceBlocksAGroupUnlessTheLeaderAndAMajorityHaveSpace(
            String members, String unresponsive, String low, String blockers) {
        List<Log.Replica> replicas = nodes(members).stream()
                .map(node -> new Log.Replica(node, node, roleOf(node, unresponsive), null, null))
                .toList();

        assertThat(DiskQuorum.blockers(replicas, Set.copyOf(nodes(low)))).isEqualTo(nodes(blockers));
    }

    private static Log.Role roleOf(String node, String unresponsive) {
        if (node.equals("a")) {
            return Log.Role.LEADER;
        }
        return unresponsive.contains(node) ? Log.Role.UNKNOWN : Log.Role.FOLLOWER;
    }

    private static List<String> nodes(String letters) {
        return letters.chars().mapToObj(Character::toString).toList();
    }
}
