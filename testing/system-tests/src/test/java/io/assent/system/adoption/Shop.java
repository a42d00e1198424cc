package io.assent.system.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.assent.launcher.Engine;
import io.assent.launcher.Polling;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One instance of the layered application, with a database of its own. */
record Shop(Adoption adoption, Setup setup, URI url, Path logFile) {

    private static final Pattern WARNING = Pattern.compile("^\\S+ +(WARN|ERROR) |\n\tat ");
    private static final Pattern STALL = Pattern.compile("Thread starvation|not acknowledged");

    /** The settings that the instances of one adoption differ in. */
    record Setup(Engine engine, boolean openInView) {}

    /** Restores the tables' first rows. */
    void reset() {
        assertThat(post("/tables")).isEqualTo("200 ");
    }

    /** Sends a request as the user "clerk", and returns the status and the body. */
    String post(String path) {
        return send("POST", path + (path.contains("?") ? "&" : "?") + "user=clerk");
    }

    /** Returns every row of the application's tables. */
    String tables() {
        return send("GET", "/tables").replaceFirst("^200 ", "");
    }

    /** Waits for the rows, because a branch's listeners and a saga's compensations can follow the response. */
    void assertTables(String expected) {
        boolean _ = Polling.within(Timeouts.REQUEST, () -> tables().equals(expected));
        assertThat(tables()).isEqualTo(expected);
    }

    /**
     * Returns the warnings and errors in the log, which the instances of one adoption share. A stack trace at another
     * level counts too. The warnings that a stalled machine causes do not.
     */
    List<String> warnings() {
        return Stream.of(contentOf(logFile.toFile()).split("\n(?=\\d{4}-\\d\\d-\\d\\dT)"))
                .filter(WARNING.asPredicate())
                .filter(STALL.asPredicate().negate())
                .toList();
    }

    /** Returns a view of the warnings that follow this call. */
    Supplier<List<String>> watchWarnings() {
        int earlier = warnings().size();
        return () -> warnings().stream().skip(earlier).toList();
    }

    private String send(String method, String path) {
        try {
            HttpResponse<String> response = PlainHttp.send(method, url + path, "");
            return response.statusCode() + " " + response.body().replaceAll("\\b\\d{7}\\b", "generated");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
