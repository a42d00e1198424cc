package io.assent.coordinator.node;

import org.jspecify.annotations.Nullable;

/** An event that precedes the shutdown after a fatal error. The shutdown waits for its listeners. */
public record FatalError(@Nullable Throwable cause) {}
