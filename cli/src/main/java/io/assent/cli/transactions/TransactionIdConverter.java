package io.assent.cli.transactions;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Accepts only a transaction ID, so that an argument cannot alter the path or the query of a request. */
final class TransactionIdConverter implements ITypeConverter<String> {

    @Override
    public String convert(String text) {
        if (!text.matches("[0-9a-v]{40}")) {
            throw new TypeConversionException(
                    "'" + text + "' is not a transaction ID of 40 characters from 0-9 and a-v");
        }
        return text;
    }
}
