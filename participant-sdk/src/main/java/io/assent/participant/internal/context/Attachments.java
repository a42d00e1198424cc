package io.assent.participant.internal.context;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Gives access to the state of an {@link Attachable}, without a method that the API would inherit. */
public final class Attachments {

    private Attachments() {}

    public static AtomicReference<@Nullable Object> of(Attachable owner) {
        return owner.attachment;
    }
}
