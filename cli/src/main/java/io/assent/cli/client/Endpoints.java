package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The configured base URLs, which use either all HTTP or all HTTPS. */
public record Endpoints(List<String> urls) {

    private static final int MAX_URLS = 1_000;
    private static final int MAX_PORT = 65_535;

    /** Parses a comma-separated list. */
    public static Endpoints parse(String list) {
        // The message omits the value, which may contain a password.
        List<String> urls = Stream.of(list.split(",", -1))
                .map(text -> baseUrl(text)
                        .orElseThrow(() ->
                                usage("must list URLs such as https://n1:8080, without user information or a query.")))
                .distinct()
                .toList();
        if (urls.size() > MAX_URLS) {
            throw usage("must list at most " + MAX_URLS + " URLs.");
        }
        if (urls.stream().map(Endpoints::isHttps).distinct().count() > 1) {
            throw usage("mixes http and https, which could expose the secret. Use one scheme.");
        }
        return new Endpoints(urls);
    }

    boolean secure() {
        return isHttps(urls.getFirst());
    }

    /**
     * Validates a URL that the cluster has reported. It must use HTTPS if the configured ones do. Without HTTPS, a secret
     * goes only to a configured host, because the reported name may lead to a stranger from this machine.
     */
    String admit(String reported, boolean sendsSecret) {
        String url = baseUrl(reported)
                .filter(each -> isHttps(each) || !secure())
                .orElseThrow(() -> notContacted(reported, "it is not an " + (secure() ? "https" : "http") + " URL"));
        if (sendsSecret
                && !isHttps(url)
                && urls.stream().noneMatch(each -> host(each).equalsIgnoreCase(host(url)))) {
            throw notContacted(url, "without https the secret is sent only to the configured hosts");
        }
        return url;
    }

    private static CommandException notContacted(String url, String reason) {
        return new CommandException(
                ExitCode.UNAVAILABLE,
                url + " was not contacted, because " + reason + ". Add the node's address to --endpoints.");
    }

    private static String host(String url) {
        return URI.create(url).getHost();
    }

    private static Optional<String> baseUrl(String text) {
        try {
            URI url = new URI(text.strip());
            boolean valid = ("http".equals(url.getScheme()) || "https".equals(url.getScheme()))
                    && url.getHost() != null
                    && url.getPort() <= MAX_PORT
                    && url.getUserInfo() == null
                    && url.getQuery() == null
                    && url.getFragment() == null;
            return valid ? Optional.of(url.toString().replaceFirst("/$", "")) : Optional.empty();
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
    }

    private static boolean isHttps(String url) {
        return url.startsWith("https:");
    }

    private static CommandException usage(String problem) {
        return new CommandException(ExitCode.USAGE, "--endpoints or ASSENT_ENDPOINTS " + problem);
    }
}
