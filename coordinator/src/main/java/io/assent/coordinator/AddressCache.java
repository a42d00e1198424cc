package io.assent.coordinator;

import java.security.Security;

/**
 * Configures how long this process caches DNS results. A recreated container gets a new address, which must be picked
 * up within seconds.
 */
final class AddressCache {

    private static final String FOUND = "networkaddress.cache.ttl";
    private static final String NOT_FOUND = "networkaddress.cache.negative.ttl";

    /** The JDK's default time in seconds for caching failed lookups. */
    private static final String JDK_NOT_FOUND = "10";

    private AddressCache() {}

    /**
     * Shortens the cache times that are at their defaults. Must be called before the first lookup, because the JDK
     * reads them only once.
     */
    static void shorten() {
        if (Security.getProperty(FOUND) == null && System.getProperty("sun.net.inetaddr.ttl") == null) {
            Security.setProperty(FOUND, "3");
        }
        if (JDK_NOT_FOUND.equals(Security.getProperty(NOT_FOUND))) {
            Security.setProperty(NOT_FOUND, "1");
        }
        // Ratis has its own address cache, which is controlled by the system property of the same name.
        String found = Security.getProperty(FOUND);
        if (System.getProperty(FOUND) == null && found != null) {
            System.setProperty(FOUND, found);
        }
    }
}
