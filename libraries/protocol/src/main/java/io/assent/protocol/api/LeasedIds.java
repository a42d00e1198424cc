package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code POST /v1/leases}, and the request body of {@code POST /v1/leases/release}.
 *
 * @param transactions the IDs of at most 256 transactions of one lease
 */
public record LeasedIds(@Nullable List<@Nullable String> transactions) {}
