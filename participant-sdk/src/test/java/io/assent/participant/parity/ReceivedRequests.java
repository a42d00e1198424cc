package io.assent.participant.parity;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.state.BranchMember;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.state.ReceivedCall;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.springframework.context.ApplicationContext;

/** Runs work on the test's thread as the request of another service, and then completes its transaction. */
final class ReceivedRequests {

    private final InProcessCoordinator coordinator;
    private final LocalBranches branches;

    ReceivedRequests(ApplicationContext application) {
        this.coordinator = application.getBean(InProcessCoordinator.class);
        this.branches = application.getBean(LocalBranches.class);
    }

    /** Commits the transaction unless the work throws an unchecked exception, as {@code @Transactional} would. */
    <T> T serve(Callable<T> work) throws Exception {
        TransactionId id = InProcessCoordinator.issue();
        TransactionContext context = ContextState.received(
                new ReceivedCall(id, id.protocol(), Duration.ofMinutes(1), false, List.of(), Set.of()));
        T result;
        try {
            result = inRequest(context, work);
        } catch (RuntimeException | Error failure) {
            coordinator.abort(id, null, members(context), context.deadline());
            throw failure;
        } catch (Exception checked) {
            coordinator.commit(id, members(context), context.deadline());
            throw checked;
        }
        coordinator.commit(id, members(context), context.deadline());
        return result;
    }

    private <T> T inRequest(TransactionContext context, Callable<T> work) throws Exception {
        TransactionContext.Scope bound = context.bind();
        TransactionContext.Scope entered = branches.enterRequest(context, () -> false);
        try {
            return work.call();
        } finally {
            entered.close();
            ContextState.of(context).prepareAnswer();
            ContextState.of(context).end();
            bound.close();
        }
    }

    private static List<Member> members(TransactionContext context) {
        return ContextState.of(context).ownMembers().stream()
                .map(BranchMember::member)
                .toList();
    }
}
