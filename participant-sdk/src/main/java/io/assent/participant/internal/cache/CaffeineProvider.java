package io.assent.participant.internal.cache;

/** A Caffeine cache without a decorator of the application. */
final class CaffeineProvider implements CacheProvider {

    /** Has the text of the application's key, so that code can still select the native cache's keys by a pattern. */
    private record ValueKey(String version, Object key) {
        @Override
        public String toString() {
            return key.toString();
        }
    }

    /** Caffeine compares keys with {@code equals}, and equal keys can have different texts, as sets do. */
    @Override
    public String textOf(Object key) {
        Object own = key instanceof ValueKey stored ? stored.key() : key;
        return own instanceof String || own instanceof Number ? own.toString() : "#" + own.hashCode();
    }

    @Override
    public Object valueKey(String version, Object key) {
        return new ValueKey(version, key);
    }
}
