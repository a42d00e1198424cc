package io.assent.coordinator.raft;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.net.ConnectException;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLHandshakeException;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.util.LogUtils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which of Ratis's warnings reach the log. */
class RatisLogFilterTest {

    private final LoggerContext loggers = new LoggerContext();
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
    private final Logger ratis = loggers.getLogger("org.apache.ratis.grpc.server.GrpcLogAppender");

    @BeforeEach
    void installFilter() {
        loggers.setMDCAdapter(new LogbackMDCAdapter());
        loggers.addTurboFilter(new RatisLogFilter());
        Logger root = loggers.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.WARN);
        root.addAppender(logged);
        logged.start();
    }

    private void failAppend(Status status, Throwable cause) {
        LogUtils.warn(
                ratis,
                () -> "Failed appendEntries",
                status.withCause(cause).asRuntimeException(),
                StatusRuntimeException.class);
    }

    @Test
    void theWarningsAboutANodeThatIsNotRunningAreSuppressed() {
        failAppend(Status.UNAVAILABLE, new ConnectException("Connection refused"));
        ratis.warn("{}: Follower failed (request=null, errorCount={})", "n1->n2", 3);
        ratis.warn("{} is interrupted: {}", "n1->n2-GrpcLogAppender", "java.lang.InterruptedException");
        ratis.error("{}: Failed appendEntries* {}", "n2", "request", new ServerNotReadyException("CLOSING"));
        ratis.warn("Failed request", new CompletionException(new ServerNotReadyException("STARTING")));
        ratis.warn("Failed appendEntries", new GroupMismatchException("n3: group-000000000001 not found."));

        assertThat(logged.list).isEmpty();
    }

    @Test
    void tlsChecksumAndDiskErrorsAreStillLogged() {
        failAppend(Status.UNAVAILABLE, new SSLHandshakeException("PKIX path building failed"));
        failAppend(Status.INTERNAL, new IOException("Checksum mismatch"));
        ratis.error("{}: Failed appendEntries* {}", "n2", "request", new IOException("No space left on device"));
        loggers.getLogger("io.assent").warn("Failed", new ServerNotReadyException("CLOSING"));

        assertThat(logged.list).hasSize(4);
    }

    @Test
    void nothingIsSuppressedAtTheLevelInfo() {
        ratis.setLevel(Level.INFO);

        failAppend(Status.UNAVAILABLE, new ConnectException("Connection refused"));

        assertThat(logged.list).hasSize(1);
    }
}
