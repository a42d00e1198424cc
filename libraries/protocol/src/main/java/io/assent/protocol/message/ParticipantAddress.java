package io.assent.protocol.message;

import org.jspecify.annotations.Nullable;

/**
 * The JSON representation of one entry in the {@code participants} field of a message.
 *
 * @param participant the participant id, or null if the sender omitted it
 * @param endpoint the participant's endpoint, or null
 */
public record ParticipantAddress(
        @Nullable String participant, @Nullable String endpoint) {}
