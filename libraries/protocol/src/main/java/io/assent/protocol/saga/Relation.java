package io.assent.protocol.saga;

import java.util.Locale;

/** The relation of a participant's link, which is also the kind of a request to it. The order is persistent. */
public enum Relation {
    COMPENSATE,
    COMPLETE,
    STATUS,
    FORGET,
    AFTER;

    /** Returns the spelling in a {@code Link} header. */
    public String wireName() {
        return name().toLowerCase(Locale.ROOT);
    }
}
