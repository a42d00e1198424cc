package io.assent.cli.dev;

import io.assent.cli.output.Json;
import io.assent.launcher.Server;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;

/** Reports the two problems of a running resolver that a developer causes by resetting a database or a directory. */
final class ResolverWatch {

    private static final int TIMEOUT_MILLIS = 2_000;
    private static final Pattern FOREIGN_BRANCH = Pattern.compile("notice=FOREIGN_IN_DOUBT transaction=(\\w+)");

    private final String id;
    private final Server resolver;
    private long logPosition;
    private String schemaProblem = "";

    ResolverWatch(String id, Server resolver) {
        this.id = id;
        this.resolver = resolver;
    }

    /** Returns the warnings that have arisen since the previous call. */
    List<String> newWarnings() {
        List<String> warnings = new ArrayList<>();
        try {
            FOREIGN_BRANCH.matcher(readNewLog()).results().forEach(match -> warnings.add(foreign(match.group(1))));
            String problem = readSchemaProblem();
            if (!problem.isEmpty() && !problem.equals(schemaProblem)) {
                warnings.add(problem.replace("restart the resolver", "restart \"assent dev\""));
            }
            schemaProblem = problem;
        } catch (IOException | JacksonException e) {
            // The next call tries again, and Servers reports a resolver that has exited.
        }
        return warnings.stream().map(warning -> id + ": " + warning).toList();
    }

    private static String foreign(String transaction) {
        return "The prepared transaction " + transaction + " holds locks, but this coordinator did not begin it."
                + " Restart with the earlier --data directory. If that is deleted, list the branch with"
                + " \"SELECT gid FROM pg_prepared_xacts\" or \"XA RECOVER FORMAT='SQL'\", and end it with"
                + " ROLLBACK PREPARED or XA ROLLBACK. Other databases may have committed their part.";
    }

    private String readNewLog() throws IOException {
        try (InputStream log = Files.newInputStream(resolver.log())) {
            log.skipNBytes(logPosition);
            String text = new String(log.readAllBytes(), StandardCharsets.ISO_8859_1);
            String lines = text.substring(0, text.lastIndexOf('\n') + 1);
            logPosition += lines.length();
            return lines;
        }
    }

    private String readSchemaProblem() throws IOException {
        HttpURLConnection health = (HttpURLConnection)
                resolver.url().resolve("/actuator/health/schema").toURL().openConnection(Proxy.NO_PROXY);
        health.setConnectTimeout(TIMEOUT_MILLIS);
        health.setReadTimeout(TIMEOUT_MILLIS);
        try (InputStream body = health.getResponseCode() < 400 ? health.getInputStream() : health.getErrorStream()) {
            return body == null
                    ? ""
                    : Json.MAPPER.readTree(body).path("description").asString("");
        }
    }
}
