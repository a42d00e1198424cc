package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.api.HostNames;
import io.assent.transport.HostList;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * An allowlist of the URLs that this node may call as participant endpoints.
 *
 * <p>A URL must be absolute, use {@code http} or {@code https}, have neither user info nor a fragment, and name an
 * allowed host. Host names are compared as written and never resolved.
 */
public class AllowedEndpoints {

    /** The maximum number of cached URLs, which equals the default limit on endpoint queues. */
    private static final int MAX_CACHED_URLS = 1_024;

    /** The maximum length of a cached URL. Longer URLs are checked every time, which bounds the cache's memory. */
    private static final int MAX_CACHED_URL_LENGTH = 1_024;

    private final HostList hosts;

    /** A cache of accepted URLs. Commits repeat the same few URLs, and the rules never change. */
    private final Set<String> allowedUrls = ConcurrentHashMap.newKeySet();

    /** The reason for rejecting a URL. */
    public enum Reason {
        /** The value is not an absolute URL with a host. */
        NOT_A_URL,
        /** The value is a URL that this node may not call. */
        NOT_ALLOWED
    }

    /**
     * Describes why a URL was rejected.
     *
     * @param sentence the error message, worded to follow the name of the field
     */
    public record Rejection(Reason kind, String sentence) {}

    /**
     * Creates an allowlist from host rules.
     *
     * @throws IllegalArgumentException if a rule is not valid
     */
    public AllowedEndpoints(List<String> rules) {
        this(new HostList(rules));
    }

    private AllowedEndpoints(HostList hosts) {
        this.hosts = hosts;
    }

    /** Returns the list that a property configures, or throws {@link StartupRefusedException} if it is not valid. */
    static AllowedEndpoints of(String property, List<String> rules) {
        try {
            return new AllowedEndpoints(rules);
        } catch (IllegalArgumentException e) {
            throw new StartupRefusedException(property + " is not valid: " + e.getMessage() + ".", HostList.SYNTAX);
        }
    }

    /** Returns an allowlist that accepts only {@code localhost} and loopback addresses. */
    public static AllowedEndpoints loopbackOnly() {
        return new AllowedEndpoints(HostList.LOOPBACK);
    }

    /**
     * Checks a URL against the allowlist.
     *
     * @return the reason for rejecting the URL, or empty if it may be called
     */
    public Optional<Rejection> findRejection(String url) {
        if (allowedUrls.contains(url)) {
            return Optional.empty();
        }
        Optional<Rejection> rejection = evaluate(url);
        if (rejection.isEmpty() && url.length() <= MAX_CACHED_URL_LENGTH) {
            if (allowedUrls.size() >= MAX_CACHED_URLS) {
                allowedUrls.clear();
            }
            allowedUrls.add(url);
        }
        return rejection;
    }

    private Optional<Rejection> evaluate(String url) {
        URI uri;
        try {
            uri = new URI(url);
        } catch (URISyntaxException e) {
            return reject(Reason.NOT_A_URL, "is not a URL");
        }
        String host = uri.getHost();
        if (uri.getScheme() == null || host == null || uri.getPort() > 65_535) {
            return reject(
                    Reason.NOT_A_URL,
                    HostNames.underscoreIn(url)
                            .orElse("must be an absolute URL with a host, such as http://127.0.0.1:8091/path"));
        }
        String scheme = uri.getScheme().toLowerCase(Locale.ROOT);
        if (!scheme.equals("http") && !scheme.equals("https")) {
            return reject(Reason.NOT_ALLOWED, "must begin with http:// or https://");
        }
        if (uri.getRawUserInfo() != null || uri.getRawFragment() != null) {
            return reject(Reason.NOT_ALLOWED, "must not contain user info or a fragment");
        }
        return hosts.contains(uri)
                ? Optional.empty()
                : reject(
                        Reason.NOT_ALLOWED,
                        "names a host that this coordinator may not call; an operator can add it to"
                                + " assent.delivery.allowed-hosts");
    }

    private static Optional<Rejection> reject(Reason kind, String sentence) {
        return Optional.of(new Rejection(kind, sentence));
    }
}
