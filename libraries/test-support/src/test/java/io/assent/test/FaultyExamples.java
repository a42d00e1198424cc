package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.springframework.boot.test.context.SpringBootTest;

/** Test classes that misuse {@link AssentTest} on purpose. Only {@link MistakesIT} runs them. */
final class FaultyExamples {

    private FaultyExamples() {}

    @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
    static class UnfiredFaults extends StoreFixture {

        @Test
        @Order(1)
        void failsBecauseTheFaultNamesAnUnknownParticipant(AssentTestKit assent) {
            assent.failOnce("shpo", Point.BEFORE_PREPARE);
            sell("tea");
        }

        @Test
        @Order(2)
        void failsBecauseTheFaultIsInjectedAfterTheTransaction(AssentTestKit assent) {
            sell("tea");
            assent.failOnce("shop", Point.BEFORE_PREPARE);
        }

        @Test
        @Order(3)
        void failsWithItsOwnExceptionBeforeTheFaultFires(AssentTestKit assent) {
            assent.failOnce("shop", Point.BEFORE_WORK);
            throw new IllegalStateException("The test's own failure");
        }

        @Test
        @Order(4)
        void commitsDespiteTheUnfiredFaultsOfEarlierTests(AssentTestKit assent) {
            assertThat(assent.transactions()).isEmpty();
            sell("tea");
            assent.assertCommitted();
        }
    }

    static class ArmedOutsideATest extends StoreFixture {

        @BeforeAll
        static void arm(AssentTestKit assent) {
            assent.failOnce("shop", Point.BEFORE_WORK);
        }

        @Test
        void neverRunsBecauseBeforeAllInjectsAFault() {
            sell("tea");
        }
    }

    @AssentTest
    @SpringBootTest
    static class WithoutAWebServer {

        @Test
        void neverRunsBecauseTheContextHasNoWebServer(AssentTestKit assent) {
            assent.awaitCompletion();
        }
    }
}
