package io.assent.participant.internal.http;

import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.greenbytes.http.sfv.IntegerItem;
import org.greenbytes.http.sfv.ParseException;
import org.greenbytes.http.sfv.Parser;
import org.greenbytes.http.sfv.StringItem;
import org.greenbytes.http.sfv.TokenItem;
import org.jspecify.annotations.Nullable;

/**
 * A value of {@code Assent-Path} that presents a proof (rule L9). A copy is of no use to another instance or route.
 *
 * @param call a random number, by which the caller can revoke the proof of this call
 */
public record PathHeader(List<String> routes, List<String> instances, long call) {

    /** A structured integer has at most 15 digits. */
    private static final long CALL_BOUND = 1_000_000_000_000_000L;

    /** Returns the number for a new call. */
    public static long newCall() {
        return ThreadLocalRandom.current().nextLong(1, CALL_BOUND);
    }

    /** Parses the header, and returns null for any value that is not a proof. */
    public static @Nullable PathHeader parse(String header) {
        try {
            return new Parser(header).parseItem() instanceof TokenItem token
                            && token.get().equals("proven")
                            && token.getParams().get("route") instanceof StringItem routes
                            && token.getParams().get("instance") instanceof StringItem instances
                            && token.getParams().get("call") instanceof IntegerItem call
                    ? new PathHeader(words(routes), words(instances), call.getAsLong())
                    : null;
        } catch (ParseException e) {
            return null;
        }
    }

    private static List<String> words(StringItem item) {
        return List.of(item.get().split(" ", -1));
    }

    /** Returns the value of the header. */
    public String format() {
        return "proven;route=\"" + String.join(" ", routes) + "\";instance=\"" + String.join(" ", instances)
                + "\";call=" + call;
    }
}
