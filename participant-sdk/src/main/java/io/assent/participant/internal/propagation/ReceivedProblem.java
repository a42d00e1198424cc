package io.assent.participant.internal.propagation;

import io.assent.protocol.api.ProblemType;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * The problem with which a called service has rejected a call. It may, for example, report that the branch is lost, or
 * name another instance of the service to which the call can be resent.
 *
 * @param type the problem's type, or null if it is not one of Assent's
 * @param instanceUrl the URI of the same call at another instance, or null if the problem names no usable one
 * @param transaction the ID that the problem names, or the empty string
 */
public record ReceivedProblem(
        @Nullable ProblemType type, @Nullable URI instanceUrl, String transaction) {}
