package io.assent.coordinator.config;

import java.security.Security;

/**
 * Configures how long this process caches DNS results. A recreated container gets a new address, which must be picked
 * up within seconds.
 */
public final class DnsCacheSettings {

    private static final String POSITIVE_TTL = "networkaddress.cache.ttl";
    private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";

    /** The JDK's default time in seconds for caching failed lookups. */
    private static final String JDK_NEGATIVE_TTL = "10";

    private DnsCacheSettings() {}

    /**
     * Shortens the cache times that are at their defaults. Must be called before the first lookup, because the JDK
     * reads them only once.
     */
    public static void shorten() {
        if (Security.getProperty(POSITIVE_TTL) == null && System.getProperty("sun.net.inetaddr.ttl") == null) {
            Security.setProperty(POSITIVE_TTL, "3");
        }
        if (JDK_NEGATIVE_TTL.equals(Security.getProperty(NEGATIVE_TTL))) {
            Security.setProperty(NEGATIVE_TTL, "1");
        }
        // Ratis has its own address cache, which is controlled by the system property of the same name.
        String positiveTtl = Security.getProperty(POSITIVE_TTL);
        if (System.getProperty(POSITIVE_TTL) == null && positiveTtl != null) {
            System.setProperty(POSITIVE_TTL, positiveTtl);
        }
    }
}
