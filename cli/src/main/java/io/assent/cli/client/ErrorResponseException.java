package io.assent.cli.client;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Json;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Reports an error response, in the coordinator's words if it has a problem detail. */
public final class ErrorResponseException extends CommandException {

    private final int status;
    private final boolean unsupported;
    private final List<String> invalidFields;

    private ErrorResponseException(int status, boolean unsupported, List<String> invalidFields, String message) {
        super(exitCodeOf(status), message);
        this.status = status;
        this.unsupported = unsupported;
        this.invalidFields = invalidFields;
    }

    static ErrorResponseException of(String url, Request request, int status, String body) {
        JsonNode problem = parse(body);
        if ((status == 404 || status == 405)
                && !problem.path("type").asString("").startsWith("urn:assent:")) {
            return new ErrorResponseException(
                    status,
                    true,
                    List.of(),
                    url + " or its leader does not support " + request.method() + " " + request.target()
                            + ", so nothing was changed. Check --endpoints, or upgrade the coordinators.");
        }
        String detail = status == 401
                ? "The credentials are missing or wrong. Check --secret-file or --cert-file."
                : problem.path("detail").asString("Check that the URL leads directly to a coordinator.");
        return new ErrorResponseException(
                status,
                false,
                problem.path("errors").findValuesAsString("field"),
                url + " responded with " + status + ": " + withCommands(detail) + expiryAdvice(status, problem));
    }

    /** Names the ID, because the argument may have been a database's name for a branch. */
    private static String expiryAdvice(int status, JsonNode problem) {
        return status == 410 && problem.hasNonNull("transaction")
                ? " The ID is " + problem.path("transaction").asString("") + ". The transaction needs no abort or"
                        + " resolution. \"assent prepared-branches\" shows whether a branch still holds locks."
                : "";
    }

    /** Returns whether the coordinator has rejected this field of the request. */
    public boolean isAboutField(String field) {
        return invalidFields.contains(field);
    }

    /** Returns whether the coordinator's release lacks the route. */
    boolean isUnsupported() {
        return unsupported;
    }

    /** Returns whether the coordinator asks for a retry. */
    boolean isTemporary() {
        return status == 429 || status == 503;
    }

    private static JsonNode parse(String body) {
        try {
            return Json.MAPPER.readTree(body);
        } catch (JacksonException e) {
            return Json.MAPPER.createObjectNode();
        }
    }

    /** Replaces the requests that a remedy names with the equivalent commands. */
    private static String withCommands(String detail) {
        return detail.replace("DELETE /v1/cluster/nodes/{id}?force=true", "\"assent remove --force\"")
                .replace("add force=true", "add --force")
                .replace("\"replicas\" with PATCH /v1/cluster", "their number with \"assent resize --replicas\"")
                .replace("version with PATCH /v1/cluster", "version with \"assent raise-version\"")
                .replace("GET /v1/cluster/layout", "\"assent status\"");
    }

    private static ExitCode exitCodeOf(int status) {
        return switch (status) {
            case 400 -> ExitCode.USAGE;
            case 401, 403 -> ExitCode.DENIED;
            default -> status == 429 || status >= 500 ? ExitCode.UNAVAILABLE : ExitCode.REJECTED;
        };
    }
}
