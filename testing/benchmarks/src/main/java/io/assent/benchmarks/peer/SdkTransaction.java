package io.assent.benchmarks.peer;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.Workload;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.participant.Deadline;
import io.assent.participant.TransactionAbortedException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.protocol.Member;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** Runs a transaction with two branches through the SDK, like a service that has called two participants. */
public final class SdkTransaction implements Workload {

    private static final Duration CONNECT = Duration.ofSeconds(2);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final DistributedTransactionTemplate template;
    private final String host;
    private final List<BranchMember> members;

    /**
     * Creates the workload.
     *
     * @param coordinators the base URLs of all nodes
     * @param participants the participants with a branch in each transaction
     */
    public SdkTransaction(List<URI> coordinators, List<Participant> participants) {
        RestCoordinatorClient client = new RestCoordinatorClient(coordinators, null, CONNECT, RESPONSE_TIMEOUT);
        client.cluster(Deadline.in(RESPONSE_TIMEOUT)); // A service does this at startup.
        template = new DistributedTransactions(client, LocalBranches.NONE, TIMEOUT, "benchmarks").template();
        host = participants.getFirst().endpoint().resolve("/").toString();
        members = participants.stream()
                .map(one -> BranchMember.of(Member.of(one.id(), one.endpoint().toString())))
                .toList();
    }

    @Override
    public Attempt attempt(long number) {
        AtomicReference<String> begun = new AtomicReference<>();
        try {
            String transaction = template.execute(context -> {
                String id = context.id().toString();
                begun.set(id);
                ContextState.of(context).answered(host, members);
                return id;
            });
            return new Attempt(Attempt.COMMITTED, transaction, 0);
        } catch (TransactionAbortedException e) {
            return new Attempt(Attempt.ABORTED, begun.get(), 0);
        } catch (RuntimeException e) {
            return new Attempt(e.getClass().getSimpleName(), null, 0);
        }
    }
}
