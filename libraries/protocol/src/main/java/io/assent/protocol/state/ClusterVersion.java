package io.assent.protocol.state;

/**
 * The cluster versions. A version names the stored and replicated formats that the nodes of a cluster may write, so
 * that no node writes a format that another cannot read.
 */
public final class ClusterVersion {

    /** The version of stored data that names none, and of a group before its first entry. */
    public static final int ORIGINAL = 0;

    /** The lowest version at which a group accepts work. Its leader raises a lower one before anything else. */
    public static final int MINIMUM = 4;

    /** The highest version that this build supports. */
    public static final int LATEST = 4;

    private ClusterVersion() {}

    /**
     * Returns a version that was read from stored data.
     *
     * @throws IllegalArgumentException if this build does not support it
     */
    static int requireSupported(int version) {
        if (version > LATEST) {
            throw new IllegalArgumentException("The data has cluster version " + version
                    + ", but this release supports only versions up to " + LATEST + ": run a newer release");
        }
        return version;
    }
}
