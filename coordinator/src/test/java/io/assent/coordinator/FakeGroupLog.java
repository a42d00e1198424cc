package io.assent.coordinator;

import io.assent.coordinator.leader.Log;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The log of a {@link FakeGroup}, which records membership requests. */
final class FakeGroupLog implements Log {

    private final FakeGroup group;
    private final String self;
    private final List<String> nodes;
    private final List<String> membershipRequests = new CopyOnWriteArrayList<>();
    private volatile Members members = new Members(new TreeSet<>(), null);
    private volatile boolean stalled;
    private volatile boolean caughtUp = true;

    FakeGroupLog(FakeGroup group, String self, List<String> nodes) {
        this.group = group;
        this.self = self;
        this.nodes = nodes;
    }

    void reset() {
        stalled = false;
        membershipRequests.clear();
        setMembers(null, "n1");
        caughtUp = true;
    }

    void startReplay() {
        caughtUp = false;
    }

    /** Sets the log's response to membership requests. */
    void setMembers(@Nullable String obstacle, String... replicas) {
        members = new Log.Members(new TreeSet<>(List.of(replicas)), obstacle);
    }

    /** Returns the recorded membership requests, each as a node and its replica. */
    List<String> membershipRequests() {
        return membershipRequests;
    }

    @Override
    public void append(BatchId id, long term, List<LogRecord> batch) {
        if (!batch.stream().allMatch(LogRecord.OfCluster.class::isInstance)) {
            throw new UnsupportedOperationException("Only changes of the cluster are written in these tests");
        }
        batch.forEach(record -> group.apply(record, term));
    }

    @Override
    public void listen(Listener listener) {}

    @Override
    public GroupState state() {
        return group.state();
    }

    @Override
    public long appliedIndex() {
        return group.appliedIndex();
    }

    @Override
    public long staleMillis() {
        return group.staleMillis();
    }

    @Override
    public Leadership leadership() {
        return group.leadership();
    }

    void stall() {
        stalled = true;
    }

    @Override
    public boolean canCommit() {
        return Log.super.canCommit() && !stalled;
    }

    @Override
    public Status status() {
        Role role = group.leadership().ready() ? Role.LEADER : Role.FOLLOWER;
        List<Replica> replicas = nodes.stream()
                .map(node -> node.equals(self)
                        ? new Replica(node, node, role, group.appliedIndex(), 0L)
                        : new Replica(node, node, Role.UNKNOWN, null, null))
                .toList();
        return new Status(group.leadership(), caughtUp, true, replicas);
    }

    @Override
    public String replica() {
        return self;
    }

    @Override
    public CompletionStage<?> handOver(Predicate<String> to) {
        throw new UnsupportedOperationException("A transfer must drain the group first");
    }

    @Override
    public CompletionStage<Members> settle(String node, @Nullable String replica) {
        membershipRequests.add(node + " " + replica);
        return CompletableFuture.completedFuture(members);
    }
}
