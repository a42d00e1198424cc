package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.state.ContextState;
import io.assent.participant.internal.state.LocalBranches;
import io.assent.participant.internal.state.ReceivedCall;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.participant.internal.xa.spring.OwnParticipants;
import io.assent.participant.internal.xa.spring.TransactionalEvents;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.protocol.Protocol;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.event.TransactionalEventListener;

/**
 * Tests that a transactional event from a method that joins a transaction is never dropped silently, even in a service
 * without a participant ID.
 */
class JoinedEventTest {

    static class Listener {
        final List<String> received = new CopyOnWriteArrayList<>();

        @TransactionalEventListener
        void afterCommit(String event) {
            received.add(event);
        }

        @TransactionalEventListener(fallbackExecution = true)
        void inAnyCase(Integer event) {
            received.add("fallback " + event);
        }
    }

    private final Listener listener = new Listener();
    private final AnnotationConfigApplicationContext application = new AnnotationConfigApplicationContext();
    private final InProcessCoordinator coordinator =
            new InProcessCoordinator(application.getBeanFactory().getBeanProvider(ParticipantMessages.class));
    private final DistributedTransactionTemplate template =
            new DistributedTransactions(coordinator, LocalBranches.NONE, Duration.ofMinutes(1), "shop").template();

    @BeforeEach
    void start() {
        application.registerBean(
                TransactionalEvents.class,
                () -> new TransactionalEvents(new UnitOfWorkTracker(() -> OwnParticipants.NONE, Optional::empty)));
        application.registerBean(Listener.class, () -> listener);
        application.refresh();
    }

    @AfterEach
    void stop() {
        application.close();
    }

    private TransactionContext received() {
        return ContextState.received(new ReceivedCall(
                template.execute(TransactionContext::id),
                Protocol.TWO_PHASE,
                Duration.ofMinutes(1),
                false,
                List.of(),
                Set.of()));
    }

    private static void bound(TransactionContext context, Runnable work) {
        TransactionContext.Scope scope = context.bind();
        try {
            work.run();
        } finally {
            scope.close();
        }
    }

    private void publishJoined(Object event) {
        template.executeWithoutResult(context -> application.publishEvent(event));
    }

    @Test
    void publishingAnEventFailsInACalledServiceWithoutAParticipantId() {
        assertThatThrownBy(() -> bound(received(), () -> publishJoined("sold")))
                .isInstanceOf(IllegalTransactionStateException.class)
                .hasMessageContainingAll("would be dropped", "assent.participant.id");
        assertThat(listener.received).isEmpty();
    }

    @Test
    void publishingAnEventFailsOnAnotherThreadOfTheInitiator() {
        assertThatThrownBy(() -> template.executeWithoutResult(context -> CompletableFuture.runAsync(
                                () -> bound(context, () -> publishJoined("sold")))
                        .join()))
                .rootCause()
                .hasMessageContainingAll("would be dropped", "thread");
        assertThat(listener.received).isEmpty();
    }

    @Test
    void fallbackListenerGetsItsEventAndAnEventOutsideATransactionalMethodIsDropped() {
        bound(received(), () -> {
            publishJoined(7);
            application.publishEvent("outside any transactional method");
        });
        assertThat(listener.received).containsExactly("fallback 7");
    }

    @Test
    void inTheInitiatorTheEventIsDeliveredAfterTheCommit() {
        template.executeWithoutResult(context -> {
            publishJoined("sold");
            assertThat(listener.received).isEmpty();
        });
        assertThat(listener.received).containsExactly("sold");
    }
}
