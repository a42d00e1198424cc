package io.assent.coordinator.paxos.network;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import io.assent.coordinator.node.ProcessEnd;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.coordinator.paxos.storage.AcceptorStoreSettings;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeProperties;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * This node's acceptors, one for each hosted group. Looked for before the logs start, started after them, and closed
 * before them.
 */
@Component
public final class OwnAcceptors implements AutoCloseable {

    private final ClusterLayout layout;
    private final NodeClient client;
    private final SortedMap<Integer, OwnAcceptor> byGroup = new TreeMap<>();
    private volatile boolean started;

    OwnAcceptors(
            ClusterLayout layout,
            NodeProperties node,
            Logs logs,
            NodeClient client,
            ProcessEnd end,
            AcceptorMetrics metrics) {
        this.layout = layout;
        this.client = client;
        for (Log log : logs.hosted()) {
            int group = log.state().group();
            Path directory = node.dataDir().resolve("acceptors").resolve("group-" + group);
            var settings = AcceptorStoreSettings.of(directory, log.replica(), group);
            byGroup.put(group, new OwnAcceptor(log, settings, end, metrics));
        }
    }

    /** All of them, by group. */
    Collection<OwnAcceptor> all() {
        return Collections.unmodifiableCollection(byGroup.values());
    }

    /** The one of this group, or null when this node holds no replica of it. */
    @Nullable
    OwnAcceptor of(int group) {
        return byGroup.get(group);
    }

    /**
     * Where there is no storage, asks the other replicas whether they know of one, briefly; whoever answers counts. To
     * be called before the logs start: a node that has lost everything would vote in its groups and acknowledge entries
     * before it knew.
     *
     * @throws StartupRefusedException when one is lost
     */
    public void refuseWhatIsLost() {
        Map<String, CompletableFuture<Optional<IdentityForm>>> told = new HashMap<>();
        List<OwnAcceptor> without =
                all().stream().filter(acceptor -> !acceptor.isFounded()).toList();
        without.forEach(acceptor -> others(acceptor).forEach(url -> told.computeIfAbsent(url, client::identity)));
        for (OwnAcceptor acceptor : without) {
            others(acceptor).stream()
                    .flatMap(url -> told.computeIfAbsent(url, client::identity).join().stream())
                    .flatMap(other -> other.known(acceptor.group(), acceptor.replica()).stream())
                    .findFirst()
                    .ifPresent(acceptor::refuse);
        }
    }

    private List<String> others(OwnAcceptor acceptor) {
        return layout.others(layout.groups().get(acceptor.group()).replicas());
    }

    /**
     * Opens the storages that there are.
     *
     * @throws StartupRefusedException when one is lost, or must not be used
     */
    public void start() {
        byGroup.values().forEach(OwnAcceptor::start);
        started = true;
    }

    /** Looks after all of them, once they are started: opens what is not open yet, and checks what is. */
    void watch() {
        if (started) {
            byGroup.values().forEach(OwnAcceptor::watch);
        }
    }

    @Override
    public void close() {
        started = false;
        byGroup.values().forEach(OwnAcceptor::close);
    }
}
