package io.assent.cli.pause;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Request;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.PauseRequest;
import io.assent.protocol.api.PauseView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.PauseAdvice;
import io.assent.protocol.wire.Urls;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs reads while the coordinators hold commits.
 *
 * @param participants the IDs of the participants whose commits are held, or null for all
 * @param limit the time after which commits resume in any case
 */
public record CommitPause(ApiClient client, @Nullable List<String> participants, Duration limit) {

    /** The work in a pause. */
    public interface Reads<T> {
        T run() throws IOException;
    }

    /**
     * Returns the result of the reads, or ends the command unless the pause is known to have lasted.
     *
     * @param consequence completes the sentence "The pause may have ended before"
     */
    public <T> T during(String consequence, Reads<T> reads) throws IOException {
        PauseRequest request =
                new PauseRequest(participants == null ? null : new ArrayList<>(participants), limit.toString());
        long requested = System.nanoTime();
        PauseView pause = client.send(Request.query(ApiPaths.PAUSES, request)).as(PauseView.class);
        long confirmed = System.nanoTime();
        try {
            return reads.run();
        } finally {
            // Its failure takes precedence, because inconsistent data may have made the reads fail.
            String advice = PauseAdvice.forBrokenPause(
                    limit,
                    PauseRequest.MAX_LIMIT,
                    Duration.ofNanos(confirmed - requested),
                    Duration.ofNanos(System.nanoTime() - confirmed));
            end(pause, "The pause may have ended before " + consequence + ". " + advice);
        }
    }

    /** Ends the pause. Only status 204 proves that it has lasted (rule C5). */
    private void end(PauseView pause, String explanation) {
        try {
            int status = client.send(new Request("DELETE", Urls.expand(ApiPaths.PAUSE, pause.id()), null, false))
                    .status();
            if (status != HttpURLConnection.HTTP_NO_CONTENT) {
                throw new CommandException(ExitCode.FAILED, "The response has the unexpected status " + status + ".");
            }
        } catch (CommandException e) {
            throw new CommandException(e.exitCode(), explanation + " " + e.getMessage());
        }
    }
}
