package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.paxos.network.AcceptorsByGroup;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.RegistrarValue.Address;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.Horizon;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the acceptors of three real nodes drop finished transactions while the log retains their outcomes. */
@Tag("Q9")
@FullTierTest
class SettledAcceptorsIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void outcomesStayReadableAfterAllAcceptorsHaveDroppedThem(@TempDir Path directory) {
        try (ScriptedParticipant participant = new ScriptedParticipant();
                ThreeNodes nodes = new ThreeNodes(directory)) {
            nodes.startAll();
            participant.ignore("silent", "COMMIT");
            TransactionId finished = commit(nodes, participant, "bank");
            TransactionId unacknowledged = commit(nodes, participant, "silent");
            TransactionId lost = begin(nodes);
            int leader =
                    nodes.api(1).get("/v1/cluster").text("/groups/0/leader").charAt(1) - '0';
            assertThat(vote(nodes, leader, lost)).isInstanceOf(AcceptorReply.VotesAccepted.class);

            // The only acceptor that holds the vote is away until the floor has passed the transaction.
            nodes.stop(leader);
            await().atMost(TIMEOUT)
                    .until(() -> state(nodes, leader % 3 + 1).floor().covers(lost));
            nodes.start(leader);

            for (int node = 1; node <= 3; node++) {
                awaitDropped(nodes, node, List.of(finished, unacknowledged, lost));
                assertThat(state(nodes, node).horizon()).isEqualTo(Horizon.NONE);
                assertThat(lookUp(nodes, node, finished)).isEqualTo("COMMITTED");
                assertThat(lookUp(nodes, node, unacknowledged)).isEqualTo("COMMITTED");
                assertThat(lookUp(nodes, node, lost)).isEqualTo("ABORTED");
            }
        }
    }

    private static TransactionId begin(ThreeNodes nodes) {
        return TransactionId.parse(await().atMost(TIMEOUT)
                .until(
                        () -> nodes.api(1).post("/v1/transactions", "{'protocol':'PAXOS_COMMIT','timeout':'PT1H'}"),
                        reply -> reply.status() == 201)
                .text("/id"));
    }

    private static TransactionId commit(ThreeNodes nodes, ScriptedParticipant participant, String other) {
        TransactionId id = begin(nodes);
        String member = "{'participant':'%s','endpoint':'" + participant.endpoint() + "','protocols':['PAXOS_COMMIT']}";
        String branches = member.formatted("shop") + "," + member.formatted(other);
        nodes.api(1)
                .post("/v1/transactions/" + id + "/commit", "{'await':'DECISION','branches':[" + branches + "]}")
                .expect(200);
        return id;
    }

    private static GroupState state(ThreeNodes nodes, int node) {
        return nodes.context(node)
                .getBean("logs", Logs.class)
                .hosted()
                .getFirst()
                .state();
    }

    private static AcceptorReply vote(ThreeNodes nodes, int node, TransactionId id) {
        Acceptors acceptors =
                nodes.context(node).getBean(AcceptorsByGroup.class).of(0);
        AcceptorList.Entry own = new AcceptorList.Entry(
                Objects.requireNonNull(acceptors.self()), nodes.api(node).url());
        Registered members = new Registered(List.of(new Address("shop", "http://127.0.0.1:1/assent")));
        return acceptors
                .ask(own, new AcceptorRequest.VoteBundle(id, members, List.of("shop")))
                .join();
    }

    private static void awaitDropped(ThreeNodes nodes, int node, List<TransactionId> ids) {
        MeterRegistry meters = nodes.context(node).getBean(MeterRegistry.class);
        await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> {
            assertThat(state(nodes, node).floor().covers(ids.getLast())).isTrue();
            for (TransactionId id : ids) {
                assertThat(vote(nodes, node, id))
                        .isEqualTo(new AcceptorReply.Rejected(id, AcceptorReply.Reason.FORGOTTEN));
            }
            assertThat(meters.get("assent.acceptor.transactions").gauge().value())
                    .isZero();
            assertThat(meters.get("assent.acceptor.floor.lag").timeGauge().value())
                    .isZero();
        });
    }

    private static String lookUp(ThreeNodes nodes, int node, TransactionId id) {
        return nodes.api(node)
                .post("/v1/outcomes/lookup", "{'branches':[{'transaction':'" + id + "','branch':'shop'}]}")
                .expect(200)
                .text("/outcomes/0/outcome");
    }
}
