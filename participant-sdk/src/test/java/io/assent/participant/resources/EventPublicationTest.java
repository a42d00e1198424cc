package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.WorkOutsideBranchException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.modulith.events.FailedEventPublications;
import org.springframework.modulith.events.ResubmissionOptions;
import org.springframework.modulith.events.core.EventPublicationRegistry;
import org.springframework.test.util.AopTestUtils;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.Assert;

/** Spring Modulith's registry delivers an event if and only if its distributed transaction commits. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
class EventPublicationTest {

    private static final String[] MODULITH = {
        "test.libraries=org.springframework.modulith", "spring.modulith.events.completion-mode=DELETE"
    };

    @AutoClose
    private final RunningService service = new RunningService(List.of(Listener.class), MODULITH);

    private final Listener listener = service.bean(Listener.class);

    record Sold(String id) {}

    static class Listener {

        private final List<String> received = new CopyOnWriteArrayList<>();
        private final Set<String> attempted = ConcurrentHashMap.newKeySet();

        @ApplicationModuleListener
        public void on(Sold event) {
            Assert.state(!attempted.add(event.id()) || !event.id().startsWith("failing"), "The broker is unavailable");
            received.add(event.id());
        }

        public List<String> received() {
            return received;
        }
    }

    @BeforeEach
    void forgetEvents() {
        listener.received().clear();
    }

    private void publish(String id) {
        service.context().publishEvent(new Sold(id));
    }

    private List<String> publications() {
        return service.shop().queryForList("SELECT status FROM event_publication", String.class);
    }

    private void awaitReceived(String... ids) {
        RunningService.soon().until(this::publications, List::isEmpty);
        assertThat(listener.received()).containsExactlyInAnyOrder(ids);
    }

    Stream<Named<Consumer<Runnable>>> places() {
        RunningService.Work work = service.work();
        return Stream.of(
                Named.of("without a local transaction", Runnable::run),
                Named.of("in a local transaction", work::shop),
                Named.of("in a branch", work::shopBranch),
                Named.of("in the branch of another database", work::stockBranch));
    }

    @ParameterizedTest
    @MethodSource("places")
    void anInitiatorPublishesOnlyIfItCommitsAndRetainsNothingOtherwise(Consumer<Runnable> place) {
        for (int i = 0; i < 20; i++) {
            service.abort(() -> place.accept(() -> publish("aborted")));
        }
        service.commit(() -> place.accept(() -> publish("committed")));

        awaitReceived("committed");
        Object registry = AopTestUtils.getUltimateTargetObject(service.bean(EventPublicationRegistry.class));
        Iterable<?> inMemory = (Iterable<?>) ReflectionTestUtils.getField(registry, "inProgress");
        RunningService.soon().untilAsserted(() -> assertThat(inMemory).isEmpty());
    }

    @Test
    void aCalledServicePublishesAfterTheOutcome() {
        RunningService.Call aborted = service.call(() -> service.work().shopBranch(() -> publish("aborted")));
        RunningService.Call committed = service.call(() -> service.work().shopBranch(() -> publish("committed")));
        assertThat(publications()).isEmpty();
        assertThat(listener.received()).isEmpty();

        aborted.abort();
        committed.commit();

        awaitReceived("committed");
    }

    @Test
    void aFailedDeliveryIsResubmitted() {
        service.commit(() -> publish("failing"));
        RunningService.soon().until(this::publications, List.of("FAILED")::equals);

        service.bean(FailedEventPublications.class).resubmit(ResubmissionOptions.defaults());

        awaitReceived("failing");
    }

    @Test
    void anEventOutsideTheBranchIsRejected() {
        assertThatThrownBy(() -> service.call(() -> publish("outside"))).isInstanceOf(WorkOutsideBranchException.class);
    }

    @Test
    void aServiceThatWouldNotResubmitAfterACrashIsWarned(CapturedOutput output) {
        int before = output.length();

        new RunningService(List.of(), MODULITH).close();

        assertThat(output.toString().substring(before)).contains("spring.modulith.events.staleness.published");
    }
}
