package io.assent.participant.internal.advice;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.core.MethodClassKey;

/** Caches what an interceptor reads from the annotations of a method and its target class. */
public final class MethodCache<T> {

    private final Map<MethodClassKey, T> entries = new ConcurrentHashMap<>();
    private final Function<MethodInvocation, T> reader;

    /** Creates a cache that calls the reader for each new combination of method and target class. */
    public MethodCache(Function<MethodInvocation, T> reader) {
        this.reader = reader;
    }

    public T get(MethodInvocation invocation) {
        Class<?> type = SpringTransactions.targetClass(invocation);
        MethodClassKey key = new MethodClassKey(invocation.getMethod(), type);
        T entry = entries.get(key);
        if (entry == null) {
            // Not computeIfAbsent: the reader may create beans that call other advised methods.
            T created = reader.apply(invocation);
            entry = Objects.requireNonNullElse(entries.putIfAbsent(key, created), created);
        }
        return entry;
    }
}
