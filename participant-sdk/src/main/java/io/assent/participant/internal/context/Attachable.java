package io.assent.participant.internal.context;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** An object of the API in which the SDK keeps state of its own. Only {@link Attachments} reaches that state. */
public abstract class Attachable {

    final AtomicReference<@Nullable Object> attachment = new AtomicReference<>();
}
