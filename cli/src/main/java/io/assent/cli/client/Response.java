package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Json;
import tools.jackson.core.JacksonException;

/** A successful JSON response from the coordinator at a base URL. */
public record Response(String url, int status, String body) {

    /** Parses the body. */
    public <T> T as(Class<T> type) {
        try {
            return Json.MAPPER.readValue(body, type);
        } catch (JacksonException e) {
            throw new CommandException(
                    ExitCode.FAILED,
                    "The response of " + url + " cannot be parsed. Check that --endpoints names Assent coordinators.");
        }
    }
}
