package io.assent.cli.sagas;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Accepts a saga's ID or URL, and returns the ID, so that an argument cannot alter the path of a request. */
final class SagaIdConverter implements ITypeConverter<String> {

    static final String DESCRIPTION = "The ID or the URL of a top-level saga.";

    private static final Pattern ID_OR_URL =
            Pattern.compile("(?:https?://[^?]+/)?([0-9a-f]{44})(?:-([0-9]+)-[0-9a-f]{32}(?:\\?.*)?)?");

    @Override
    public String convert(String text) {
        Matcher parts = ID_OR_URL.matcher(text);
        if (!parts.matches()) {
            throw new TypeConversionException(
                    "'" + text + "' is neither a saga ID of 44 characters from 0-9 and a-f nor the URL of a saga");
        }
        // Cancelling would otherwise affect more than the operator has named.
        if (parts.group(2) != null && !parts.group(2).equals("0")) {
            throw new TypeConversionException("The URL is that of nested saga " + parts.group(2)
                    + ". Name its top-level saga, " + parts.group(1));
        }
        return parts.group(1);
    }
}
