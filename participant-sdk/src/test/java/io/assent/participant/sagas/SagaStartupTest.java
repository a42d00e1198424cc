package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.saga.SagaKeys;
import io.assent.participant.internal.saga.StepCatalog;
import io.assent.participant.parity.InProcessCoordinator;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaPropagation;
import io.assent.participant.saga.SagaStep;
import io.assent.protocol.SystemTest;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Import;
import org.springframework.http.ResponseEntity;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Transactional;

/** Tests that an application which could lose a compensation fails to start, and that others need no table. */
@SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // Only the declarations matter.
@SystemTest
class SagaStartupTest {

    private static final String COORDINATORS = "assent.coordinators=http://127.0.0.1:1";
    private static final String PARTICIPANT = "assent.participant.id=hotel";

    private final WebApplicationContextRunner application = new WebApplicationContextRunner()
            .withUserConfiguration(Application.class)
            .withPropertyValues(Hotel.exclusions(), "spring.datasource.url=" + Hotel.newH2Database());

    @EnableAutoConfiguration
    @Import(InProcessCoordinator.class)
    static class Application {}

    static class Compensated {
        @Compensate("a")
        void undo(String argument) {}
    }

    static class Valid extends Compensated {
        @SagaStep("a")
        int step(String argument) {
            return argument.length();
        }
    }

    static class Initiator {
        @Saga
        void run() {}
    }

    static class Keyed {
        @Saga(idempotencyKey = "#p0")
        void run(String trip) {}
    }

    static class KeyedAndNested {
        @Saga(idempotencyKey = "#p0", propagation = SagaPropagation.MANDATORY)
        void run(String trip) {}
    }

    static class WithoutCompensation {
        @SagaStep("a")
        void step(String argument) {}
    }

    static class SelfInvoking extends Valid {
        void run() {
            step("x");
        }
    }

    static class SelfReferring extends Valid {
        Function<String, Integer> run() {
            return this::step;
        }
    }

    static class InvokingFromAnInnerClass extends Valid {
        Runnable run() {
            return new Runnable() {
                @Override
                public void run() {
                    step("x");
                }
            };
        }
    }

    static class InvokingFromALambda extends Valid {
        Runnable run() {
            return () -> step("x");
        }
    }

    static class InvokingFromStaticMethods extends Valid {
        static int run(InvokingFromStaticMethods proxy) {
            return proxy.step("x");
        }

        static Runnable later(InvokingFromStaticMethods proxy) {
            return () -> proxy.step("x");
        }
    }

    interface Calling {
        int step(String argument);

        default void run() {
            step("x");
        }
    }

    static class InvokingFromADefaultMethod extends Valid implements Calling {
        @Override
        public int step(String argument) {
            return super.step(argument);
        }
    }

    static class Private extends Compensated {
        @SagaStep("a")
        private void step(String argument) {}
    }

    static class Asynchronous extends Compensated {
        @Async
        @SagaStep("a")
        void step(String argument) {}
    }

    static class TwoParameters extends Compensated {
        @SagaStep("a")
        void step(String from, String to) {}
    }

    static class AmbiguousResult extends Compensated {
        @SagaStep("a")
        String step(String from, int amount) {
            return from;
        }
    }

    static class UndeclaredBody extends Compensated {
        @SagaStep("a")
        ResponseEntity<?> step() {
            return ResponseEntity.ok("done");
        }
    }

    static class InvalidKey extends Compensated {
        @SagaStep(value = "a", key = "#argument +")
        void step(String argument) {}
    }

    static class OtherType extends Compensated {
        @SagaStep("a")
        void step(long argument) {}
    }

    static class OtherDatabase extends Compensated {
        @SagaStep("a")
        @Transactional("spaManager")
        void step(String argument) {}
    }

    @Transactional(readOnly = true)
    static class ReadOnly extends Compensated {
        @SagaStep("a")
        void step(String argument) {}
    }

    static class SharedName extends Valid {
        @SagaStep("a")
        void other(String argument) {}
    }

    static class InvalidName {
        @Compensate("a/b")
        void undo(String argument) {}
    }

    static class TransactionalSaga {
        @Saga
        @Transactional
        void run() {}
    }

    static class UnfinishedSaga {
        @Saga
        CompletableFuture<String> run() {
            return new CompletableFuture<>();
        }
    }

    static class InvalidTimeout {
        @Saga(timeout = "0s")
        void run() {}
    }

    static Stream<Arguments> mistakes() {
        return Stream.of(
                arguments(WithoutCompensation.class, "has no compensation"),
                arguments(SelfInvoking.class, "is called by run of its own class"),
                arguments(SelfReferring.class, "is called by run of its own class"),
                arguments(InvokingFromAnInnerClass.class, "is called by run of its own class"),
                arguments(InvokingFromADefaultMethod.class, "is called by run of its own class"),
                arguments(InvokingFromALambda.class, "of its own class"),
                arguments(Private.class, "is private"),
                arguments(Asynchronous.class, "has @Async"),
                arguments(TwoParameters.class, "does not take the types and names"),
                arguments(AmbiguousResult.class, "could mean the result"),
                arguments(UndeclaredBody.class, "does not take the types"),
                arguments(InvalidKey.class, "has an invalid key"),
                arguments(OtherType.class, "does not take the types"),
                arguments(OtherDatabase.class, "does not name the transaction manager"),
                arguments(ReadOnly.class, "read-only"),
                arguments(SharedName.class, "shares the step name"),
                arguments(InvalidName.class, "invalid step name"),
                arguments(TransactionalSaga.class, "both a saga and a transaction"),
                arguments(UnfinishedSaga.class, "returns before its work is done"),
                arguments(InvalidTimeout.class, "invalid name, key or timeout"));
    }

    @ParameterizedTest
    @MethodSource("mistakes")
    void mistakeIsFoundWithoutCreatingTheBean(Class<?> bean, String problem) {
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerBeanDefinition("bean", new RootBeanDefinition(bean));

        assertThatThrownBy(() -> new StepCatalog(beans))
                .isInstanceOf(StartupRefusedException.class)
                .hasMessageContaining(problem);
    }

    @Test
    void allMistakesAreReportedTogether() {
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        Stream.of(TransactionalSaga.class, InvalidTimeout.class, WithoutCompensation.class)
                .forEach(bean -> beans.registerBeanDefinition(bean.getName(), new RootBeanDefinition(bean)));

        assertThatThrownBy(() -> new StepCatalog(beans))
                .hasMessageContainingAll(
                        "3 problems", "both a saga and a transaction", "timeout", "has no compensation")
                .isInstanceOfSatisfying(
                        StartupRefusedException.class,
                        failure -> assertThat(failure.action())
                                .contains("1. Remove @Transactional", "2. The timeout", "3. Add a method"));
    }

    @Test
    void staticMethodMayCallAStepOfItsOwnClass() {
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerBeanDefinition("bean", new RootBeanDefinition(InvokingFromStaticMethods.class));

        assertThat(new StepCatalog(beans).hasSteps()).isTrue();
    }

    @Test
    void validationRequiresTheTableOnlyOfAServiceWithSteps() {
        WebApplicationContextRunner participant = application.withPropertyValues(COORDINATORS, PARTICIPANT);
        WebApplicationContextRunner validating = participant.withPropertyValues("assent.participant.schema=validate");

        participant.withBean(Initiator.class).run(context -> assertThat(context).hasNotFailed());
        validating.run(context -> assertThat(context).hasNotFailed());
        validating
                .withBean(Valid.class)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("assent_saga_step is missing"));
    }

    @Test
    void stepsNeedAParticipantWhoseDatabaseAllInstancesShare() {
        WebApplicationContextRunner withStep = application.withBean(Valid.class).withPropertyValues(COORDINATORS);

        withStep.run(context -> assertThat(context).getFailure().hasMessageContaining("is not a participant"));
        withStep.withPropertyValues(PARTICIPANT, "assent.participant.fallback-url=http://127.0.0.1:2")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("embedded H2"));
    }

    @Test
    void idempotencyKeyNeedsAParticipantAndItsTable() {
        WebApplicationContextRunner initiator = application.withPropertyValues(COORDINATORS);
        WebApplicationContextRunner participant = initiator.withPropertyValues(PARTICIPANT);
        WebApplicationContextRunner validating = participant.withPropertyValues("assent.participant.schema=validate");

        initiator
                .withBean(Keyed.class)
                .run(context -> assertThat(context).getFailure().hasMessageContaining("is not a participant"));
        participant.withBean(Initiator.class).run(context -> assertThat(context).hasNotFailed());
        validating
                .withBean(Initiator.class)
                .run(context ->
                        assertThat(context.getBeansOfType(SagaKeys.class)).hasSize(1));
        validating
                .withBean(Keyed.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("assent_saga_key is missing"));
        participant.withBean(Keyed.class).run(context -> assertThat(context).hasNotFailed());
        validating.withBean(Keyed.class).run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void idempotencyKeyOfANestedSagaFailsTheStartup() {
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerBeanDefinition("bean", new RootBeanDefinition(KeyedAndNested.class));

        assertThatThrownBy(() -> new StepCatalog(beans))
                .isInstanceOfSatisfying(
                        StartupRefusedException.class,
                        failure -> assertThat(failure.action()).contains("Give the key to the top-level saga"));
    }

    @Test
    void sagaWithoutCoordinatorsFailsTheStartup() {
        application
                .withBean(Initiator.class)
                .run(context ->
                        assertThat(context).getFailure().hasMessageContaining("assent.coordinators is not set"));
    }

    @Test
    void disabledSdkRunsAStepAsAnOrdinaryMethodAndRejectsASaga() {
        application
                .withBean(Initiator.class)
                .withBean(Valid.class)
                .withBean(Keyed.class)
                .withPropertyValues("assent.enabled=false")
                .run(context -> {
                    assertThat(context.getBean(Valid.class).step("ada")).isEqualTo(3);
                    assertThatThrownBy(context.getBean(Initiator.class)::run).hasMessageContaining("@AssentTest");
                    assertThatThrownBy(() -> context.getBean(Keyed.class).run("ada"))
                            .hasMessageContaining("@AssentTest");
                });
    }
}
