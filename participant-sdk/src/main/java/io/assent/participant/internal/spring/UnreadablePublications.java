package io.assent.participant.internal.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.modulith.events.core.EventPublicationRepository;
import org.springframework.modulith.events.core.EventSerializer;
import org.springframework.modulith.events.core.TargetEventPublication;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Withholds a stored event from resubmission if this release cannot read it in full. Spring Modulith would deliver a
 * renamed property as null. The event stays in the registry, where it counts as undelivered.
 */
public final class UnreadablePublications extends StaticMethodMatcherPointcut implements MethodInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(UnreadablePublications.class);

    /** Set while a publication is read for its check, because only the serializer sees the stored text. */
    private static final ThreadLocal<@Nullable Boolean> CHECKING = new ThreadLocal<>();

    /** Creates the advice, which is also its own pointcut. */
    public UnreadablePublications() {
        setClassFilter(type -> !Modifier.isFinal(type.getModifiers())
                && (EventPublicationRepository.class.isAssignableFrom(type)
                        || EventSerializer.class.isAssignableFrom(type)));
    }

    @Override
    public boolean matches(Method method, Class<?> targetClass) {
        return method.getName().matches("deserialize|find(Failed|Incomplete)Publications(PublishedBefore)?");
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Object result = invocation.proceed();
        if (invocation.getThis() instanceof EventSerializer serializer) {
            if (CHECKING.get() != null
                    && result != null
                    && invocation.getArguments()[0] instanceof String stored
                    && stored.startsWith("{")) {
                requireNoRename(
                        JsonMapper.shared().readTree(stored),
                        JsonMapper.shared()
                                .readTree(serializer.serialize(result).toString()));
            }
            return result;
        }
        return result instanceof List<?> publications ? readable(publications) : result;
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

    /** A property that is only removed or only added is an ordinary change. */
    private static void requireNoRename(JsonNode stored, JsonNode read) {
        List<JsonNode> added = read.propertyStream()
                .filter(property -> !stored.has(property.getKey()))
                .map(Map.Entry::getValue)
                .collect(Collectors.toCollection(ArrayList::new));
        stored.forEachEntry((name, value) -> {
            if (read.has(name)) {
                requireNoRename(value, read.path(name));
            } else if (!value.isNull()
                    && !added.remove(value)
                    && added.stream().anyMatch(UnreadablePublications::isDefault)) {
                throw new IllegalStateException("The event would lose its property \"" + name + "\"");
            }
        });
        // The elements of a set can change their order, so those that are read back unchanged are not compared.
        if (stored.isArray() && !stored.equals(read)) {
            List<JsonNode> before = changedElements(stored, read);
            List<JsonNode> after = changedElements(read, stored);
            for (int i = 0; i < Math.min(before.size(), after.size()); i++) {
                requireNoRename(before.get(i), after.get(i));
            }
        }
    }

    private static boolean isDefault(JsonNode value) {
        return value.toString().matches("null|false|0(\\.0+)?|\"\"|\\[]|\\{}");
    }

    private static List<JsonNode> changedElements(JsonNode array, JsonNode other) {
        Set<JsonNode> unchanged = Set.copyOf(other.values());
        return array.valueStream()
                .filter(element -> !unchanged.contains(element))
                .toList();
    }
}
