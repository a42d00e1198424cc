/** Tests the acceptor's storage on real files: restarts, kills, damage, full disks. */
package io.assent.coordinator.paxos.storage;
