package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Builds the query string of a search. */
public final class Query {

    private static final int MAX_LENGTH = 7_000;

    private final StringJoiner parameters = new StringJoiner("&");

    /** Adds a parameter, unless its value is null. */
    public Query add(String name, @Nullable Object value) {
        if (value != null) {
            parameters.add(name + "=" + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8));
        }
        return this;
    }

    /**
     * Returns the encoded parameters.
     *
     * @throws CommandException if they are too long for a request line
     */
    public String encoded() {
        if (parameters.length() > MAX_LENGTH) {
            throw new CommandException(
                    ExitCode.USAGE, "The filters exceed " + MAX_LENGTH + " characters. Use fewer of them.");
        }
        return parameters.toString();
    }
}
