package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.springframework.boot.test.context.SpringBootTest;

/** Tests with mistakes, which only {@link MistakesIT} runs. */
final class FaultyExamples {

    private FaultyExamples() {}

    @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
    static class UnfiredFaults extends StoreFixture {

        @Test
        @Order(1)
        void misspelledName(AssentTestKit assent) {
            assent.failOnce("shpo", Point.BEFORE_PREPARE);
            sell("tea");
        }

        @Test
        @Order(2)
        void armedTooLate(AssentTestKit assent) {
            sell("tea");
            assent.failOnce("shop", Point.BEFORE_PREPARE);
        }

        @Test
        @Order(3)
        void failsAfterArming(AssentTestKit assent) {
            assent.failOnce("shop", Point.BEFORE_WORK);
            throw new IllegalStateException("The test's own failure");
        }

        @Test
        @Order(4)
        void unaffected(AssentTestKit assent) {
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
        void neverRuns() {
            sell("tea");
        }
    }

    @AssentTest
    @SpringBootTest
    static class WithoutAWebServer {

        @Test
        void neverRuns(AssentTestKit assent) {
            assent.awaitCompletion();
        }
    }
}
