package io.assent.benchmarks.peer;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Workload;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;

/**
 * Runs a REST-AT transaction: begin, enlist two participants, and commit. The commit returns when both have committed.
 *
 * @param coordinator the URL for beginning transactions
 * @param participants the base URL of the participants
 */
public record RestAtTransaction(HttpCalls http, URI coordinator, URI participants) implements Workload {

    private static final String COMMITTED = "txstatus=TransactionCommitted";
    private static final ContentType STATUS = ContentType.create("application/txstatus");
    private static final ContentType FORM = ContentType.create("application/x-www-form-urlencoded");

    @Override
    public Attempt attempt(long number) {
        try {
            HttpCalls.Response begun = http.send(
                    ClassicRequestBuilder.post(coordinator).setEntity("", FORM).build());
            if (begun.status() != 201) {
                return failed("begin", begun);
            }
            URI enlist = link(begun, "durable-participant");
            for (String name : List.of("one", "other")) {
                URI participant = participants.resolve(number + "/" + name);
                HttpCalls.Response enlisted = http.send(ClassicRequestBuilder.post(enlist)
                        .setEntity("", FORM)
                        .addHeader(
                                "Link",
                                "<" + participant + ">; rel=\"participant\",<" + participant
                                        + "/terminator>; rel=\"terminator\"")
                        .build());
                if (enlisted.status() != 201) {
                    return failed("enlist", enlisted);
                }
            }
            HttpCalls.Response ended = http.send(ClassicRequestBuilder.put(link(begun, "terminator"))
                    .setEntity(COMMITTED, STATUS)
                    .build());
            return ended.status() == 200 && ended.body().contains(COMMITTED)
                    ? new Attempt(Attempt.COMMITTED, null, 0)
                    : failed("commit", ended);
        } catch (IOException e) {
            return new Attempt(e.getClass().getSimpleName(), null, 0);
        }
    }

    private static Attempt failed(String step, HttpCalls.Response response) {
        return new Attempt(step + "-" + response.status(), null, 0);
    }

    private static URI link(HttpCalls.Response response, String relation) throws IOException {
        return link(response.links(), relation);
    }

    /** Returns the target of the given relation in the {@code Link} headers. */
    static URI link(List<String> headers, String relation) throws IOException {
        Pattern pattern = Pattern.compile("<([^>]*)>\\s*;\\s*rel=\"?" + Pattern.quote(relation) + "\"?(?:[;,\\s]|$)");
        for (String header : headers) {
            Matcher matcher = pattern.matcher(header);
            if (matcher.find()) {
                return URI.create(matcher.group(1));
            }
        }
        throw new IOException("No link to " + relation + " among " + headers);
    }
}
