package io.assent.participant.internal.event;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.concurrent.Throttle;
import io.assent.participant.internal.value.DeepComparison;
import io.assent.participant.internal.value.RenamedProperties;
import java.math.BigDecimal;
import java.time.Duration;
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
 * Ensures that Spring Modulith resubmits the same event that was published. This advice applies to two beans:
 *
 * <ul>
 *   <li>On the serializer, it stops a distributed transaction from publishing an event that would be read back changed.
 *   <li>On the repository's queries for unfinished publications, it withholds each stored event that this release of
 *       the application cannot read in full. That event stays in the registry as undelivered.
 * </ul>
 */
public final class StoredEventChecks implements MethodInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(StoredEventChecks.class);

    /**
     * Bound while {@link #readable} deserializes the events, and makes {@link #afterDeserialize} check each one for
     * renamed properties. The check runs in the advice on the serializer, because only the serializer sees the stored
     * text.
     */
    private static final ScopedValue<Boolean> CHECKING = ScopedValue.newInstance();

    private final Throttle errors = new Throttle(Duration.ofMinutes(1));

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Object result = invocation.proceed();
        if (!(invocation.getThis() instanceof EventSerializer serializer)) {
            return result instanceof List<?> publications ? readable(publications) : result;
        }
        if (invocation.getMethod().getName().equals("serialize")) {
            afterSerialize(serializer, invocation.getArguments()[0], result);
        } else {
            afterDeserialize(serializer, invocation.getArguments()[0], result);
        }
        return result;
    }

    private static void afterSerialize(EventSerializer serializer, @Nullable Object event, @Nullable Object stored) {
        if (TransactionContext.current() != null) {
            requireFaithful(Objects.requireNonNull(event), Objects.requireNonNull(stored), serializer);
        }
    }

    /**
     * Fails if a property of the stored JSON object seems to have been renamed, so that the deserialized event lacks
     * the property's value. This applies only while {@link #CHECKING} is bound.
     */
    private static void afterDeserialize(EventSerializer serializer, @Nullable Object stored, @Nullable Object event) {
        if (CHECKING.isBound() && event != null && stored instanceof String json && json.startsWith("{")) {
            RenamedProperties.requireNone(
                    JsonMapper.shared().readTree(json),
                    JsonMapper.shared().readTree(serializer.serialize(event).toString()));
        }
    }

    /** Fails unless the stored form is read back as an equal event. */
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

    /** Returns the publications whose events can be deserialized, and logs an error if there are others. */
    private List<Object> readable(List<?> publications) {
        List<Object> readable = new ArrayList<>();
        RuntimeException failure = null;
        for (Object publication : publications) {
            try {
                // This deserializes the event, and throws if the event cannot be read in full.
                ScopedValue.where(CHECKING, true).run(((TargetEventPublication) publication)::getEvent);
                readable.add(publication);
            } catch (RuntimeException e) {
                failure = e;
            }
        }
        if (failure != null && errors.tryAcquire()) {
            LOG.error(
                    "Stored events do not fit their types and are not resubmitted. Restore the type, or declare a"
                            + " renamed property with @JsonAlias: count={} cause={}",
                    publications.size() - readable.size(),
                    failure.toString());
        }
        return readable;
    }
}
