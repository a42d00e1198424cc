package io.assent.participant.internal.context;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Logs one warning for each subject, such as a method or a route. This class is thread-safe. */
public final class WarnOnce {

    /** Further subjects get no warning. */
    private static final int MAX_SUBJECTS = 1_000;

    private final Logger log;
    private final Set<Object> subjects = ConcurrentHashMap.newKeySet();

    public WarnOnce(Logger log) {
        this.log = log;
    }

    /** Logs the message, unless the subject has already had a warning. */
    public void about(Object subject, String format, @Nullable Object... arguments) {
        if (subjects.size() < MAX_SUBJECTS && subjects.add(subject)) {
            log.warn(format, arguments);
        }
    }

    public boolean hasWarnedAbout(Object subject) {
        return subjects.contains(subject);
    }
}
