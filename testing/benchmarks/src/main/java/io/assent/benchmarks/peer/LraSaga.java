package io.assent.benchmarks.peer;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.HttpCalls;
import io.assent.benchmarks.load.Workload;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;

/**
 * Runs a saga through the LRA protocol: start, two joins and close. It counts as committed only if the coordinator
 * reports it as closed and both participants have received {@code complete} by then.
 *
 * @param nodes the base URLs of the coordinators, of which each request goes to a random one
 */
public record LraSaga(HttpCalls http, List<URI> nodes, InProcessParticipants participants) implements Workload {

    private static final String START = "/lra-coordinator/start?ClientID=trip";
    private static final ContentType TEXT = ContentType.create("text/plain");

    @Override
    public Attempt attempt(long number) {
        try (Completions.Step flight = participants.completions().expect();
                Completions.Step room = participants.completions().expect()) {
            return new Attempt(run(List.of(flight, room)), null, 0);
        } catch (IOException e) {
            return new Attempt(e.getClass().getSimpleName(), null, 0);
        }
    }

    private String run(List<Completions.Step> steps) throws IOException {
        HttpCalls.Response started = send(ClassicRequestBuilder.post(at(START)));
        if (started.status() != 201) {
            return "start-" + started.status();
        }
        String saga = URI.create(started.body()).getRawPath();
        for (Completions.Step step : steps) {
            HttpCalls.Response joined =
                    send(ClassicRequestBuilder.put(at(saga)).addHeader("Link", step.links(participants.base())));
            if (joined.status() != 200) {
                return "join-" + joined.status();
            }
        }
        HttpCalls.Response closed = send(ClassicRequestBuilder.put(at(saga + "/close")));
        if (closed.status() != 200) {
            return "close-" + closed.status();
        }
        if (!closed.body().equals("Closed")) {
            return "not-closed";
        }
        return steps.stream().allMatch(Completions.Step::isCompleted) ? Attempt.COMMITTED : "not-completed";
    }

    private URI at(String path) {
        return nodes.get(ThreadLocalRandom.current().nextInt(nodes.size())).resolve(path);
    }

    private HttpCalls.Response send(ClassicRequestBuilder request) throws IOException {
        return http.send(request.addHeader("Accept", TEXT.getMimeType())
                .setEntity("", TEXT)
                .build());
    }
}
