package io.assent.benchmarks.process;

import io.assent.launcher.Command;

/** Imitates the loss of a coordinator's host until it is closed: the process is frozen, and its ports drop all packets. */
public final class LostHost implements AutoCloseable {

    private final CoordinatorNode node;
    private final long since;

    /** Freezes the node and blocks its ports. */
    public LostHost(CoordinatorNode node) {
        if (!isPossible()) {
            throw new IllegalStateException(
                    "Dropping packets needs nftables and a separate network namespace. Use testing/benchmarks/run.");
        }
        this.node = node;
        node.signal("STOP");
        since = System.nanoTime();
        String ports = "{ " + node.url().getPort() + ", " + node.raftPort() + " }";
        nft("add table inet lost; add chain inet lost input { type filter hook input priority 0; };"
                + " add rule inet lost input tcp dport " + ports + " drop;"
                + " add rule inet lost input tcp sport " + ports + " drop");
    }

    /** Returns whether packets can be dropped without affecting other programs. */
    public static boolean isPossible() {
        return NetworkNamespace.isSeparate() && Command.isInstalled("nft");
    }

    private static void nft(String commands) {
        Command.of("nft", commands).output();
    }

    /** Returns the {@link System#nanoTime} of the loss. */
    public long since() {
        return since;
    }

    @Override
    public void close() {
        try {
            nft("delete table inet lost");
        } finally {
            node.signal("CONT");
        }
    }
}
