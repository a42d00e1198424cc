package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.call.Problem;
import io.grpc.Status;

/** Translates gRPC's statuses. */
final class GrpcStatuses {

    private GrpcStatuses() {}

    static CallStatus of(Status status) {
        CallStatus.Kind kind = switch (status.getCode()) {
            case OK -> CallStatus.Kind.SUCCESS;
            case INVALID_ARGUMENT,
                    NOT_FOUND,
                    ALREADY_EXISTS,
                    PERMISSION_DENIED,
                    RESOURCE_EXHAUSTED,
                    FAILED_PRECONDITION,
                    ABORTED,
                    OUT_OF_RANGE,
                    UNIMPLEMENTED,
                    UNAUTHENTICATED -> CallStatus.Kind.REJECTED;
            case CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE, DATA_LOSS -> CallStatus.Kind.FAILED;
        };
        return new CallStatus(kind, status.getCode().name());
    }

    static Status of(Problem problem) {
        Status status = switch (problem.type()) {
            case INVALID_REQUEST, MALFORMED_ID -> Status.INVALID_ARGUMENT;
            case TRANSACTION_REQUIRED -> Status.FAILED_PRECONDITION;
            case NOT_READY -> Status.UNAVAILABLE;
            default -> Status.ABORTED;
        };
        return status.withDescription(problem.detail());
    }
}
