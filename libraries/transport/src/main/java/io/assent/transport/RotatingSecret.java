package io.assent.transport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A configured secret, which has two values while one replaces the other. Both are accepted, and the first is sent.
 *
 * <p>A secret from a file is read again when it is used, at most once per {@link #RELOAD_INTERVAL}. If the file is
 * missing or invalid for longer than {@link #GRACE_PERIOD}, the secret is withdrawn. This class is thread-safe.
 */
public final class RotatingSecret {

    public static final Duration RELOAD_INTERVAL = Duration.ofSeconds(1);

    /** How long the last valid contents of a file remain in effect, which bridges its replacement. */
    public static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    private static final int MAX_ATTEMPTS = 20;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(50);
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    private static final int MAX_VALUES = 2;
    private static final Pattern SEPARATOR = Pattern.compile("[\\s,]+");
    private static final Pattern HEADER_VALUE = Pattern.compile("[\\t\\x20-\\x7e\\x80-\\xff]+");
    private static final Logger LOG = LoggerFactory.getLogger(RotatingSecret.class);

    private final String property;
    private final @Nullable Path file;
    private final LongSupplier nanos;
    private final ReentrantLock reloading = new ReentrantLock();
    private volatile long lastRead;
    private volatile List<BearerToken> values;
    private long lastValidRead;
    private boolean withdrawn;

    private RotatingSecret(String property, @Nullable Path file, List<BearerToken> values, LongSupplier nanos) {
        this.property = property;
        this.file = file;
        this.values = values;
        this.nanos = nanos;
        this.lastRead = nanos.getAsLong();
        this.lastValidRead = lastRead;
    }

    /**
     * Reads the secret of a property, or of its companion whose name ends in {@code -file}.
     *
     * @param nanos a monotonic clock
     * @return {@code null} if neither property is set
     * @throws SecurityPropertyException if both are set, the file is unreadable, or a value is not valid
     */
    public static @Nullable RotatingSecret of(
            String property, @Nullable String value, @Nullable Path file, LongSupplier nanos) {
        String fileProperty = property + "-file";
        if (file == null) {
            return value == null ? null : new RotatingSecret(property, null, parse(value, property), nanos);
        }
        if (value != null) {
            throw new SecurityPropertyException(
                    property + " and " + fileProperty + " are both set.", "Remove one of them.");
        }
        return new RotatingSecret(fileProperty, file, read(file, fileProperty), nanos);
    }

    /**
     * Returns a secret that never changes. Text that is not a pair of valid secrets is one secret. The white space around
     * it is ignored, such as the final line break of the file from which a variable was filled.
     *
     * @throws SecurityPropertyException if a header cannot contain it. The HTTP client's own error would quote it
     */
    public static RotatingSecret fixed(String property, String text) {
        String stripped = text.strip();
        List<String> parts = List.of(SEPARATOR.split(stripped, -1));
        boolean pair = parts.size() == MAX_VALUES && parts.stream().allMatch(BearerToken::isValid);
        if (!pair && !HEADER_VALUE.matcher(stripped).matches()) {
            throw new SecurityPropertyException(
                    property + " is blank, or contains a line break or another character that a header cannot contain.",
                    "Use one secret on one line, such as the output of \"openssl rand -hex 32\", or two during a rotation.");
        }
        List<BearerToken> values =
                (pair ? parts : List.of(stripped)).stream().map(BearerToken::of).toList();
        return new RotatingSecret(property, null, values, () -> 0);
    }

    private static List<BearerToken> read(Path file, String property) {
        try {
            return parse(Files.readString(file).replace(BYTE_ORDER_MARK, ""), property);
        } catch (IOException e) {
            throw new SecurityPropertyException(
                    property + " names " + file + ", which cannot be read ("
                            + e.getClass().getSimpleName() + ").",
                    "Name a text file that this process has permission to read.");
        }
    }

    private static List<BearerToken> parse(String text, String property) {
        List<BearerToken> values = Stream.of(SEPARATOR.split(text.strip(), -1))
                .map(value -> BearerToken.validated(value, property))
                .toList();
        if (values.size() > MAX_VALUES) {
            throw new SecurityPropertyException(
                    property + " has " + values.size() + " secrets.", "Configure one, or two during a rotation.");
        }
        return values;
    }

    /** Returns the value to send. */
    public BearerToken primary() {
        return values().getFirst();
    }

    public boolean accepts(BearerToken offered) {
        return values().stream().anyMatch(offered::matches);
    }

    /** Returns all current values, the primary one first. */
    public List<BearerToken> values() {
        if (file != null && isStale()) {
            // Concurrent callers wait. After a long idle period, the old values may no longer be valid anywhere.
            reloading.lock();
            try {
                if (isStale()) {
                    reload(file);
                    lastRead = nanos.getAsLong();
                }
            } finally {
                reloading.unlock();
            }
        }
        return values;
    }

    private boolean isStale() {
        return nanos.getAsLong() - lastRead >= RELOAD_INTERVAL.toNanos();
    }

    private boolean isGraceOver() {
        return nanos.getAsLong() - lastValidRead > GRACE_PERIOD.toNanos();
    }

    /** After an idle time, the old values prove nothing, so this waits briefly for a file that is being replaced. */
    private List<BearerToken> readPatiently(Path source) {
        for (int attempt = 1; attempt < MAX_ATTEMPTS; attempt++) {
            try {
                return read(source, property);
            } catch (SecurityPropertyException _) {
                LockSupport.parkNanos(RETRY_PAUSE.toNanos());
            }
        }
        return read(source, property);
    }

    private void reload(Path source) {
        try {
            values = !withdrawn && isGraceOver() ? readPatiently(source) : read(source, property);
            lastValidRead = nanos.getAsLong();
            withdrawn = false;
        } catch (SecurityPropertyException e) {
            if (!withdrawn && isGraceOver()) {
                withdrawn = true;
                // A value that nobody knows, because the absence of a secret means that none is required.
                values = List.of(BearerToken.of(UUID.randomUUID().toString()));
                LOG.error("The secret in {} is withdrawn until the file is valid again: {}", source, e.description());
            }
        }
    }
}
