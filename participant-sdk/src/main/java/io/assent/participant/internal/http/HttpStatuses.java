package io.assent.participant.internal.http;

import io.assent.participant.internal.call.CallStatus;

/** Translates HTTP statuses. */
public final class HttpStatuses {

    private HttpStatuses() {}

    public static CallStatus of(int status) {
        CallStatus.Kind kind = switch (status) {
            case 202 -> CallStatus.Kind.ACCEPTED;
            case 408 -> CallStatus.Kind.FAILED;
            case 502, 504 -> CallStatus.Kind.LOST_BY_GATEWAY;
            default -> kindOfSeries(status / 100);
        };
        return new CallStatus(kind, String.valueOf(status));
    }

    private static CallStatus.Kind kindOfSeries(int series) {
        return switch (series) {
            case 0, 1 -> CallStatus.Kind.UNDECIDED;
            case 2 -> CallStatus.Kind.SUCCESS;
            case 3 -> CallStatus.Kind.REDIRECT;
            case 4 -> CallStatus.Kind.REJECTED;
            default -> CallStatus.Kind.FAILED;
        };
    }
}
