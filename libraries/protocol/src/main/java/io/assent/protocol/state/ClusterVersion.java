package io.assent.protocol.state;

/**
 * The cluster versions. A version names the stored and replicated formats that the nodes of a cluster may write, so
 * that no node writes a format that another cannot read.
 */
public final class ClusterVersion {

    /** The formats of the releases that have no cluster version. */
    public static final int ORIGINAL = 0;

    /** Adds checkpoints as snapshots, and acceptor cleanup that is independent of retention. */
    public static final int RETENTION = 1;

    /** Adds the catalog, with which nodes, replicas and slots can change while the cluster runs. */
    public static final int MEMBERSHIP = 2;

    /** Adds the {@link RowStore}, which holds sagas. */
    public static final int SAGAS = 3;

    /** Adds the record of a transaction's enlisted branches, with which a later leader continues it. */
    public static final int ENLISTMENTS = 4;

    /** The lowest version in which a group accepts work. */
    public static final int MINIMUM = ENLISTMENTS;

    /** The highest version that this build supports. */
    public static final int LATEST = ENLISTMENTS;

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
