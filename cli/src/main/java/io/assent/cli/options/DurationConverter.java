package io.assent.cli.options;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a positive duration of at most a week, such as {@code 30s} or {@code 2h}. */
public final class DurationConverter implements ITypeConverter<Duration> {

    private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,8})(ms|s|m|h)");
    private static final Duration MAXIMUM = Duration.ofDays(7);

    @Override
    public Duration convert(String text) {
        Matcher parts = FORM.matcher(text);
        if (parts.matches()) {
            Duration duration = parts.group(2).equals("ms")
                    ? Duration.ofMillis(Long.parseLong(parts.group(1)))
                    : Duration.parse("PT" + text);
            if (duration.compareTo(MAXIMUM) <= 0) {
                return duration;
            }
        }
        throw new TypeConversionException("'" + text + "' is not a duration from 1ms to 168h, such as 30s or 10m");
    }
}
