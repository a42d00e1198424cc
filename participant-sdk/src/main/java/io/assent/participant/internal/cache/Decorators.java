package io.assent.participant.internal.cache;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.cache.Cache;
import org.springframework.util.ReflectionUtils;

/** Finds the caches behind a decorator in its fields, because Spring's interface cannot unwrap one. */
final class Decorators {

    private static final int MAX_DEPTH = 5;

    private static final ClassValue<List<Field>> DELEGATES = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            ReflectionUtils.doWithFields(
                    type,
                    fields::add,
                    field -> Cache.class.isAssignableFrom(field.getType()) && field.trySetAccessible());
            return fields;
        }
    };

    private Decorators() {}

    /** Returns the cache and those behind it, outermost first. */
    static Stream<Cache> layersOf(Cache cache) {
        return layersOf(cache, MAX_DEPTH);
    }

    private static Stream<Cache> layersOf(Cache cache, int depth) {
        Stream<Object> delegates = Stream.concat(
                Stream.ofNullable(AopProxyUtils.getSingletonTarget(cache)),
                DELEGATES.get(cache.getClass()).stream()
                        .flatMap(field -> Stream.ofNullable(ReflectionUtils.getField(field, cache))));
        return Stream.concat(
                Stream.of(cache),
                delegates.flatMap(delegate ->
                        depth > 0 && delegate instanceof Cache inner ? layersOf(inner, depth - 1) : Stream.empty()));
    }
}
