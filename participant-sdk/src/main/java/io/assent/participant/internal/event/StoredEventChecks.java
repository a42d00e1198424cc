package io.assent.participant.internal.event;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.value.DeepComparison;
import io.assent.participant.internal.value.RenamedProperties;
import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.modulith.events.core.EventSerializer;
import org.springframework.modulith.events.core.TargetEventPublication;
import tools.jackson.databind.json.JsonMapper;

/**
 * Ensures that Spring Modulith resubmits the event that was published. A distributed transaction cannot publish an
 * event that its serializer would change. A stored event that this release cannot read in full is withheld from
 * resubmission, and stays in the registry as undelivered.
 */
public final class StoredEventChecks implements MethodInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(StoredEventChecks.class);

    /** Set while a publication is read for its check, because only the serializer sees the stored text. */
    private static final ThreadLocal<@Nullable Boolean> CHECKING = new ThreadLocal<>();

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Object result = invocation.proceed();
        if (invocation.getThis() instanceof EventSerializer serializer) {
            if (invocation.getMethod().getName().equals("serialize")) {
                if (TransactionContext.current() != null) {
                    requireFaithful(
                            Objects.requireNonNull(invocation.getArguments()[0]),
                            Objects.requireNonNull(result),
                            serializer);
                }
            } else if (CHECKING.get() != null
                    && result != null
                    && invocation.getArguments()[0] instanceof String stored
                    && stored.startsWith("{")) {
                RenamedProperties.requireNone(
                        JsonMapper.shared().readTree(stored),
                        JsonMapper.shared()
                                .readTree(serializer.serialize(result).toString()));
            }
            return result;
        }
        return result instanceof List<?> publications ? readable(publications) : result;
    }

    private static void requireFaithful(Object event, Object stored, EventSerializer serializer) {
        Optional<String> difference;
        try {
            difference = new DeepComparison(StoredEventChecks::isEquivalent)
                    .findDifference(event, serializer.deserialize(stored, event.getClass()), event.getClass());
        } catch (RuntimeException e) {
            difference = Optional.of(e.toString());
        }
        if (difference.isPresent()) {
            throw new IllegalArgumentException("The event " + event.getClass().getName()
                    + " could not be resubmitted unchanged: " + difference.get()
                    + ". Use a record whose components have exact types, annotate a type that has subclasses with"
                    + " @JsonTypeInfo, or exclude a field with @JsonIgnore.");
        }
    }

    /** Tolerates the changes that a mapper makes by default: the zone of a time, and the class of a number. */
    private static boolean isEquivalent(Object value, Object copy) {
        return switch (value) {
            case OffsetDateTime time -> copy instanceof OffsetDateTime other && time.isEqual(other);
            case ZonedDateTime time -> copy instanceof ZonedDateTime other && time.isEqual(other);
            case Number number ->
                copy instanceof Number
                        && (number.toString().equals(copy.toString())
                                || (number instanceof BigDecimal exact
                                        && exact.compareTo(new BigDecimal(copy.toString())) == 0));
            default -> false;
        };
    }

    private static List<Object> readable(List<?> publications) {
        List<Object> readable = new ArrayList<>();
        RuntimeException failure = null;
        CHECKING.set(true);
        try {
            for (Object publication : publications) {
                try {
                    Object unused = ((TargetEventPublication) publication).getEvent();
                    readable.add(publication);
                } catch (RuntimeException e) {
                    failure = e;
                }
            }
        } finally {
            CHECKING.remove();
        }
        if (failure != null) {
            LOG.error(
                    "Stored events do not fit their types and are not resubmitted. Restore the type, or declare a"
                            + " renamed property with @JsonAlias: count={} cause={}",
                    publications.size() - readable.size(),
                    failure.toString());
        }
        return readable;
    }
}
