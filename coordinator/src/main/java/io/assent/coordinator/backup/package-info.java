/**
 * Takes backups, and decides which node may restore them. {@code raft.BackupFile} defines their format and {@code
 * raft.ClusterRestore} turns them into logs, because both need Ratis.
 */
@NullMarked
package io.assent.coordinator.backup;

import org.jspecify.annotations.NullMarked;
