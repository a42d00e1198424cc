package io.assent.coordinator.store;

import java.io.IOException;

/** Signals that the content of a snapshot's file has changed since it was written. */
public final class DamagedFileException extends IOException {

    private final String name;

    /** Creates an exception. {@code problem} follows the file's name, as in "is truncated". */
    public DamagedFileException(String name, String problem) {
        super("the file " + name + " " + problem);
        this.name = name;
    }

    /** Returns whether the file is a table, which is a hard link to a file of the live store. */
    public boolean isSharedWithStore() {
        return name.endsWith(".sst");
    }
}
