package io.assent.coordinator.leader;

import java.io.IOException;
import java.io.InputStream;

/** Creates backups of the groups hosted on this node, from which a group can be restored if all replicas are lost. */
public interface Backups {

    /**
     * Creates a backup of the state that the local replica has applied. Blocks on disk I/O; the group keeps running.
     *
     * @param group the number of a group that this node hosts
     * @param index the index of a locally applied entry; the backup includes that entry and all earlier ones
     * @throws IOException if the backup could not be created
     */
    Backup take(int group, long index) throws IOException;

    /**
     * An open backup of one group.
     *
     * @param content the backup's bytes, unaffected by later changes to the group; the caller must close the stream
     * @param length the length of the content in bytes
     */
    record Backup(InputStream content, long length) {}
}
