package io.assent.coordinator.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Log.Role;
import io.assent.protocol.state.GroupState;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Tests the messages that a node logs about its readiness, a missing leader and unreachable followers. The node under
 * test is n1, and n2 is the other replica of its group.
 */
class StatusLoggerTest {

    private final Log log = mock(Log.class);
    private final StatusLogger status = new StatusLogger(() -> List.of(log));
    private final Logger logger = (Logger) LoggerFactory.getLogger(StatusLogger.class);
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

    @BeforeEach
    void captureLog() {
        when(log.state()).thenReturn(new GroupState(0));
        logged.start();
        logger.addAppender(logged);
    }

    @AfterEach
    void releaseLog() {
        logger.detachAppender(logged);
    }

    /** Returns the lines that a number of checks log while the group is in the given state. */
    private List<String> check(int times, @Nullable String leader, boolean caughtUp, Role peer) {
        boolean leads = "n1".equals(leader);
        List<Log.Replica> replicas = List.of(
                new Log.Replica("n1", "n1", leads ? Role.LEADER : Role.FOLLOWER, null, null),
                new Log.Replica("n2", "n2", peer, null, null));
        when(log.status()).thenReturn(new Log.Status(new Log.Leadership(1, leader, leads), caughtUp, true, replicas));
        logged.list.clear();
        for (int i = 0; i < times; i++) {
            status.check();
        }
        // The nodes of other tests in this JVM log through the same logger.
        return List.copyOf(logged.list).stream()
                .filter(event ->
                        event.getThreadName().equals(Thread.currentThread().getName()))
                .map(event -> event.getLevel() + " " + event.getFormattedMessage())
                .toList();
    }

    @Test
    void aStartingNodeLogsWhyItIsNotReady() {
        assertThat(check(2 * StatusLogger.PATIENCE, null, false, Role.UNKNOWN))
                .hasSize(2)
                .allMatch(line -> line.matches("INFO Not ready yet. Waiting for a leader.*nodes=\\[n1, n2]"));
        assertThat(check(1, "n2", false, Role.LEADER))
                .containsExactly("INFO Not ready yet. Catching up with the log: groups=[0]");
        assertThat(check(100, "n2", true, Role.LEADER)).containsExactly("INFO This node is ready");
    }

    @Test
    void theLeaderReportsEachOutageOfAFollowerOnce() {
        check(1, "n1", true, Role.FOLLOWER);
        for (int outage = 0; outage < 2; outage++) {
            assertThat(check(100, "n1", true, Role.UNKNOWN))
                    .singleElement()
                    .asString()
                    .startsWith("WARN Node n2 is not responding.");
            assertThat(check(100, "n1", true, Role.FOLLOWER)).containsExactly("INFO Node n2 is responding again");
        }
    }

    @Test
    void aMissingLeaderIsReportedOnceAndOnlyIfAnElectionFails() {
        check(1, "n2", true, Role.LEADER);
        assertThat(check(StatusLogger.PATIENCE - 1, null, true, Role.UNKNOWN)).isEmpty();
        assertThat(check(1, "n2", true, Role.LEADER)).isEmpty();

        assertThat(check(100, null, true, Role.UNKNOWN))
                .singleElement()
                .asString()
                .startsWith("WARN No leader has been elected.");
        assertThat(check(100, "n2", true, Role.LEADER)).containsExactly("INFO Every group has a leader again");
    }
}
