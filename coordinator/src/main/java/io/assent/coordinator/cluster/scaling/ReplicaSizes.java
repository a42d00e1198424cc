package io.assent.coordinator.cluster.scaling;

/** Measures this node's replicas, so that operators can follow a copy. */
@FunctionalInterface
public interface ReplicaSizes {

    /** Returns the bytes that a copy of a hosted replica needs, or that a new replica has received so far. */
    long bytesOf(int group);
}
