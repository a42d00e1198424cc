package io.assent.participant.internal.http;

import static io.assent.participant.internal.http.InitiatorAdmission.BURST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.LocalBranches;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Tests which initiators are rejected, with a scripted queue and clock. */
class InitiatorAdmissionTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private int queue;
    private long millis;
    private boolean hasThreads = true;
    private final InitiatorAdmission admission =
            new InitiatorAdmission(this::awaitThread, () -> queue, () -> TimeUnit.MILLISECONDS.toNanos(millis));

    @AfterEach
    void endRequest() {
        RequestContextHolder.resetRequestAttributes();
    }

    private LocalBranches.Scope awaitThread(Duration timeout) {
        if (!hasThreads) {
            throw new CannotCreateTransactionException("No thread within " + timeout);
        }
        return () -> {};
    }

    private static ServletRequestAttributes beginRequest() {
        ServletRequestAttributes request = new ServletRequestAttributes(new MockHttpServletRequest());
        RequestContextHolder.setRequestAttributes(request);
        return request;
    }

    private boolean admits(long atMillis, int waiting) {
        millis = atMillis;
        queue = waiting;
        beginRequest();
        try {
            admission.admit(TIMEOUT);
            return true;
        } catch (OverloadedException e) {
            return false;
        }
    }

    private void finish(long atMillis, int initiators) {
        millis = atMillis;
        endRequest();
        for (int i = 0; i < initiators; i++) {
            admission.admit(TIMEOUT).close();
        }
    }

    private void overload() {
        assertThat(admits(0, BURST)).isTrue();
        assertThat(admits(1_000, BURST)).isFalse();
    }

    @Test
    void admitsABurstHoweverSlowlyItArrivesAndDrains() {
        for (int waiting = 0; waiting < BURST; waiting++) {
            assertThat(admits(waiting * 1_000L, waiting)).isTrue();
        }
    }

    @Test
    void admitsLargerBurstsThatArriveWithinASecond() {
        assertThat(admits(0, BURST)).isTrue();
        assertThat(admits(999, 1_500)).isTrue();
        assertThat(admits(60_000, 0)).isTrue();
        assertThat(admits(60_001, 1_500)).isTrue();
    }

    @Test
    void admitsManyCallersWhileTheirQueueMovesQuickly() {
        for (long now = 0; now < 5_000; now += 1_000) {
            finish(now, 500);
            assertThat(admits(now, 500)).isTrue();
        }
    }

    @Test
    void keepsAStandingQueueAsShortAsTheRecentThroughput() {
        overload();
        finish(1_100, 20);

        assertThat(admits(1_500, 21)).isFalse();
        assertThat(admits(1_600, 20)).isTrue();
        assertThat(admits(2_400, 21)).isFalse();
        assertThat(admits(3_300, 20)).isFalse();
        assertThat(admits(3_400, 0)).isTrue();
    }

    @Test
    void admitsABurstAgainAfterASecondWithoutRejections() {
        overload();

        assertThat(admits(2_000, BURST - 1)).isTrue();
    }

    @Test
    void rejectsTheRetryOfARejectedMethodToo() {
        overload();

        assertThatThrownBy(() -> admission.admit(TIMEOUT)).isInstanceOf(OverloadedException.class);
    }

    @Test
    void admitsTheSecondTransactionOfARequest() {
        assertThat(admits(0, BURST)).isTrue();
        millis = 1_000;

        assertThatCode(() -> admission.admit(TIMEOUT)).doesNotThrowAnyException();
        assertThat(admits(1_000, BURST)).isFalse();
    }

    @Test
    void admitsWorkOutsideARequestOrAfterItsEnd() {
        overload();

        endRequest();
        assertThatCode(() -> admission.admit(TIMEOUT)).doesNotThrowAnyException();
        beginRequest().requestCompleted();
        assertThatCode(() -> admission.admit(TIMEOUT)).doesNotThrowAnyException();
    }

    @Test
    void lackOfThreadsInvitesARetryOnlyBeforeTheFirstTransaction() {
        assertThat(admits(0, 0)).isTrue();
        hasThreads = false;

        assertThatThrownBy(() -> admission.admit(TIMEOUT)).isExactlyInstanceOf(CannotCreateTransactionException.class);
        assertThat(admits(0, 0)).isFalse();
    }
}
