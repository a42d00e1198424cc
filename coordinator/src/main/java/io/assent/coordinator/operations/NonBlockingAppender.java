package io.assent.coordinator.operations;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.Context;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/**
 * Passes log events to another appender through a bounded queue, and drops them if that appender falls behind. Half of
 * the queue is reserved for the audit log and the reason for an exit.
 */
final class NonBlockingAppender extends AsyncAppender {

    /** The number of queued events from which only those of {@link #RESERVED_LOGGERS} are accepted. */
    static final int CAPACITY = 4_096;

    private static final Set<String> RESERVED_LOGGERS =
            Set.of("assent.audit", "io.assent.coordinator.node.GracefulProcessEnd");

    private static final int MAX_FLUSH_MILLIS = 5_000;

    private final LongAdder dropped;

    NonBlockingAppender(Context loggers, Appender<ILoggingEvent> target, LongAdder dropped) {
        this.dropped = dropped;
        setContext(loggers);
        setName(target.getName());
        setQueueSize(2 * CAPACITY);
        setDiscardingThreshold(0);
        setNeverBlock(true);
        setMaxFlushTime(MAX_FLUSH_MILLIS);
        setIncludeCallerData(true); // A user's pattern may contain the method or the line.
        addAppender(target);
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (getRemainingCapacity() > (RESERVED_LOGGERS.contains(event.getLoggerName()) ? 0 : CAPACITY)) {
            super.append(event);
        } else {
            dropped.increment();
        }
    }

    /** Omits the warning about an incomplete flush. Printing it to the stalled console would prevent the exit. */
    @Override
    public void addWarn(String message) {}
}
