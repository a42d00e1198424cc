package io.assent.cli.database;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** The protection that a database URL requests, from the weakest to the strongest. */
enum TlsMode {
    DISABLE,
    PREFER,
    /** Encrypts, and explicitly waives the verification of the server. */
    NO_VERIFY,
    /** Encrypts, and verifies the server only against an authority that the URL names, as libpq does. */
    REQUIRE,
    VERIFY_CA,
    VERIFY_FULL;

    /** The parameters with which the various drivers select a mode. */
    private static final Set<String> NAMES =
            Set.of("ssl", "sslmode", "sslaccept", "usessl", "requiressl", "tls", "tlsmode", "usetls", "requiretls");

    /** The values that switch TLS on and leave the details to other parameters. */
    private static final Set<String> ON = Set.of("true", "1");

    private static final Pattern RELATED = Pattern.compile(
            "(use|require|enabled?|disabled?)?(ssl|tls).*|.*(ssl|tls)|.*(cert(ificate)?|truststore|keystore).*"
                    + "|ca|key|encrypt|secure|rejectunauthorized");

    static boolean isSelectedBy(String parameter) {
        return NAMES.contains(normalize(parameter));
    }

    /** Returns whether a parameter's name shows that it concerns TLS. */
    static boolean isRelated(String parameter) {
        return RELATED.matcher(normalize(parameter)).matches();
    }

    /** Returns the strongest mode that the parameters request. */
    static Optional<TlsMode> of(Map<String, String> parameters) {
        Map<String, String> modes = new HashMap<>(parameters);
        modes.keySet().removeIf(name -> !isSelectedBy(name));
        boolean on = modes.values().removeIf(value -> ON.contains(normalize(value)));
        Optional<TlsMode> strongest = modes.entrySet().stream()
                .map(mode -> parse(mode.getKey(), mode.getValue()))
                .max(Comparator.naturalOrder());
        return on ? strongest.filter(TlsMode::encrypts).or(() -> Optional.of(VERIFY_FULL)) : strongest;
    }

    boolean encrypts() {
        return this != DISABLE && this != PREFER;
    }

    static IllegalArgumentException unsupported(String parameter) {
        return new IllegalArgumentException("has a TLS setting that the JDBC driver lacks: " + parameter
                + ". Use sslmode=require or sslmode=verify-full, or give a jdbc: URL with the"
                + " driver's own parameters.");
    }

    private static TlsMode parse(String name, String value) {
        return switch (normalize(value)) {
            case "disable", "disabled", "false", "0" -> DISABLE;
            case "allow", "prefer", "preferred" -> PREFER;
            case "noverify", "skipverify", "acceptinvalidcerts", "trust" -> NO_VERIFY;
            case "require", "required" -> REQUIRE;
            case "verifyca" -> VERIFY_CA;
            case "verifyfull", "verifyidentity", "strict" -> VERIFY_FULL;
            default -> throw unsupported(name);
        };
    }

    private static String normalize(String text) {
        return text.toLowerCase(Locale.ROOT).replaceAll("[-_]", "");
    }
}
