package io.assent.coordinator.raft;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import jakarta.annotation.PostConstruct;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;
import org.springframework.stereotype.Component;

/**
 * Suppresses the warnings that Ratis repeats while a node stops, is down or starts. The node reports an unreachable peer
 * once instead. All other warnings, including TLS failures, are logged unchanged.
 *
 * <p>The filter has no effect if the level of the Ratis logger is INFO or lower.
 */
@Component
final class RatisLogFilter extends TurboFilter {

    private static final int MAX_CAUSES = 8;

    /** The messages that every restart causes, whatever their exception. */
    private static final Pattern ROUTINE = Pattern.compile(String.join(
            "|",
            "Follower failed \\(request=null",
            "Timed out (HEARTBEAT )?appendEntries",
            "GrpcLogAppender is interrupted",
            "Failed to resetClient",
            "Timed out gracefully shutting down connection",
            // The leader then finds the follower's last entry, or learns of the next term.
            "received (INCONSISTENCY|NOT_LEADER) reply",
            // A request of the previous leader has arrived after a leadership transfer.
            "as leader for APPEND_ENTRIES since peerTerm"));

    /** The exceptions that show only that one end of a connection is not running, or has not opened a group yet. */
    private static final Pattern NOT_RUNNING = Pattern.compile(
            "StatusRuntimeException: (UNAVAILABLE|CANCELLED)|ServerNotReadyException|group-\\w+ not found");

    private static final Pattern TLS_FAILURE = Pattern.compile("SSL\\w*Exception|CertificateException");

    /** Installs the filter for the life of the process, because Ratis still logs after the context has closed. */
    @PostConstruct
    void install() {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext loggers
                && loggers.getTurboFilterList().stream().noneMatch(RatisLogFilter.class::isInstance)) {
            start();
            loggers.addTurboFilter(this);
        }
    }

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            Object @Nullable [] arguments,
            @Nullable Throwable failure) {
        if (format == null
                || !level.isGreaterOrEqual(Level.WARN)
                || !logger.getName().startsWith("org.apache.ratis.")
                || !logger.getEffectiveLevel().isGreaterOrEqual(Level.WARN)) {
            return FilterReply.NEUTRAL;
        }
        FormattingTuple message = MessageFormatter.arrayFormat(format, arguments);
        String text = withCauses(message.getMessage(), failure == null ? message.getThrowable() : failure);
        boolean expected =
                ROUTINE.matcher(text).find() || NOT_RUNNING.matcher(text).find();
        return expected && !TLS_FAILURE.matcher(text).find() ? FilterReply.DENY : FilterReply.NEUTRAL;
    }

    private static String withCauses(String message, @Nullable Throwable failure) {
        StringBuilder text = new StringBuilder(message);
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
            text.append('\n').append(cause);
            cause = cause.getCause();
        }
        return text.toString();
    }
}
