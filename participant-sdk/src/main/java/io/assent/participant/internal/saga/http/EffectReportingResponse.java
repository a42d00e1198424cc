package io.assent.participant.internal.saga.http;

import io.assent.participant.internal.http.HttpStatuses;
import io.assent.participant.internal.http.InterceptedResponse;
import io.assent.participant.internal.saga.ReceivedSaga;
import jakarta.servlet.http.HttpServletResponse;

/** Lets a {@link ReceivedSaga} set its header before each operation that can send a servlet's response. */
final class EffectReportingResponse extends InterceptedResponse {

    /** The request attribute that holds the wrapper. */
    static final String ATTRIBUTE = EffectReportingResponse.class.getName();

    private final ReceivedSaga saga;

    EffectReportingResponse(HttpServletResponse response, ReceivedSaga saga) {
        super(response);
        this.saga = saga;
    }

    ReceivedSaga saga() {
        return saga;
    }

    @Override
    protected boolean beforeSending(int status) {
        saga.beforeSending(HttpStatuses.of(status));
        return true; // The application may always write the response.
    }
}
