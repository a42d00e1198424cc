package io.assent.protocol.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response body of {@code GET /v1/caller}.
 *
 * @since 0.1.0
 * @param name the name of the client or of the token's holder; null with the shared secret or without authentication
 * @param roles the roles whose permissions the caller has
 */
public record CallerView(@Nullable String name, List<String> roles) {}
