package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Tests that a misuse of {@link AssentTest} fails with a helpful message, by running the {@link FaultyExamples}. */
@SystemTest
class MistakesIT {

    private static TestExecutionSummary run(Class<?> tests) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(DiscoverySelectors.selectClass(tests))
                                .filters(EngineFilter.includeEngines("junit-jupiter"))
                                .build(),
                        listener);
        return listener.getSummary();
    }

    @Test
    void anInjectedFaultThatNeverFiresFailsItsTestButNotTheNextTest() {
        TestExecutionSummary summary = run(FaultyExamples.UnfiredFaults.class);

        assertThat(summary.getFailures())
                .map(TestExecutionSummary.Failure::getException)
                .satisfiesExactly(
                        misspelled -> assertThat(misspelled)
                                .hasMessageContainingAll(
                                        "never fired: [failure of \"shpo\" at BEFORE_PREPARE]",
                                        "\"shop\" at BEFORE_PREPARE"),
                        late -> assertThat(late)
                                .hasMessageContaining("never fired: [failure of \"shop\" at BEFORE_PREPARE]"),
                        own -> assertThat(own)
                                .hasMessage("The test's own failure")
                                .hasNoSuppressedExceptions());
        assertThat(summary.getTestsSucceededCount()).isOne();
    }

    @Test
    void injectingAFaultOutsideATestFails() {
        assertThat(run(FaultyExamples.ArmedOutsideATest.class).getFailures())
                .singleElement()
                .satisfies(failure ->
                        assertThat(failure.getException()).hasMessageStartingWith("No @AssentTest is running"));
    }

    @Test
    void aMockWebEnvironmentIsRejected() {
        assertThat(run(FaultyExamples.WithoutAWebServer.class).getFailures())
                .singleElement()
                .satisfies(failure ->
                        assertThat(failure.getException()).hasStackTraceContaining("Remove @SpringBootTest"));
    }
}
