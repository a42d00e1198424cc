package io.assent.participant.autoconfigure;

import org.jspecify.annotations.Nullable;

/** Tells where this instance accepts calls by another transport than HTTP. */
@FunctionalInterface
interface InstanceAddress {

    /** Returns the scheme, the host and the port, or null if the instance has no such address. */
    @Nullable
    String at(String endpoint);
}
