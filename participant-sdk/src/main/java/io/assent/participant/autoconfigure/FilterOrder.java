package io.assent.participant.autoconfigure;

import org.springframework.boot.servlet.filter.OrderedFilter;

/** The order of the SDK's servlet filters that run between Spring Security and the application. */
final class FilterOrder {

    /** Just after Spring Security, so that a request that it rejects does not affect any transaction. */
    static final int TRANSACTION = OrderedFilter.REQUEST_WRAPPER_FILTER_MAX_ORDER - 50;

    static final int SAGA = TRANSACTION - 1;
    static final int BOUNDARY = SAGA - 1;

    private FilterOrder() {}
}
