package io.assent.cli.change;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Accepts only a node ID, so that an argument cannot alter the path or the query of a request. */
final class NodeIdConverter implements ITypeConverter<String> {

    @Override
    public String convert(String text) {
        if (!text.matches("[\\w.-]{1,64}") || text.equals(".") || text.equals("..")) {
            throw new TypeConversionException(
                    "'" + text + "' is not a node ID of 1 to 64 letters, digits, dots, dashes or underscores");
        }
        return text;
    }
}
