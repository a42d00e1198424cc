package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.raft.StartDecision.Data;
import io.assent.coordinator.raft.StartDecision.Request;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the node n1 starts with each kind of marker, data and request. A marker names the replica "old". */
class StartDecisionTest {

    private static final Map<String, NodeMarker> MARKERS = Map.of(
            "member", marker("n1", Map.of(0, Set.of("n1")), false),
            "joining", marker("n1", Map.of(0, Set.of("n1")), true),
            "no groups", marker("n1", Map.of(), false),
            "foreign", marker("n2", Map.of(0, Set.of("n2")), false));

    private static NodeMarker marker(String node, Map<Integer, Set<String>> groups, boolean joining) {
        return new NodeMarker(node, "old", new TreeMap<>(groups), joining, 4, 1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            none      | NONE           | NONE    | Found[replica=n1]
            none      | NONE           | JOIN    | Join[replica=new]
            none      | NONE           | RESTORE | Restore[replica=new]
            none      | ONLY_ACCEPTORS | JOIN    | Found[replica=n1]
            none      | ONLY_ACCEPTORS | RESTORE | Refuse[]
            none      | LOGS           | NONE    | Resume[replica=n1]
            none      | LOGS           | JOIN    | Resume[replica=n1]
            none      | LOGS           | RESTORE | Resume[replica=n1]
            member    | LOGS           | NONE    | Resume[replica=old]
            member    | LOGS           | JOIN    | Resume[replica=old]
            member    | LOGS           | RESTORE | Resume[replica=old]
            member    | NONE           | NONE    | Found[replica=old]
            member    | NONE           | JOIN    | Join[replica=new]
            member    | NONE           | RESTORE | Restore[replica=new]
            member    | ONLY_ACCEPTORS | JOIN    | Found[replica=old]
            joining   | NONE           | NONE    | Join[replica=old]
            joining   | LOGS           | JOIN    | Join[replica=old]
            joining   | NONE           | RESTORE | Restore[replica=new]
            no groups | NONE           | NONE    | Resume[replica=old]
            no groups | NONE           | JOIN    | Resume[replica=old]
            foreign   | NONE           | JOIN    | Resume[replica=n1]
            foreign   | NONE           | RESTORE | Resume[replica=n1]
            """)
    void dependsOnlyOnTheMarkerTheDataAndTheRequest(String marker, Data data, Request request, String decision) {
        assertThat(StartDecision.of("n1", MARKERS.get(marker), data, request, "new"))
                .hasToString(decision);
    }
}
