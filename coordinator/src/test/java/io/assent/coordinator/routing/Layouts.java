package io.assent.coordinator.routing;

import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

/** Creates cluster layouts for tests that open no connections. */
public final class Layouts {

    private Layouts() {}

    /** Returns the layout of the nodes n1, n2 and so on, all of which host the only group. */
    public static ClusterLayout of(String self, int size) {
        Map<String, Object> properties = new HashMap<>(Map.of("node.id", self, "cluster.replicas", size));
        for (int n = 1; n <= size; n++) {
            String prefix = "cluster.nodes[" + (n - 1) + "].";
            properties.put(prefix + "id", "n" + n);
            properties.put(prefix + "url", "http://127.0.0.1:" + n);
            properties.put(prefix + "raft", "127.0.0.1:" + n);
        }
        Binder binder = new Binder(new MapConfigurationPropertySource(properties));
        return new ClusterLayout(
                binder.bindOrCreate("node", NodeProperties.class),
                binder.bindOrCreate("cluster", ClusterProperties.class));
    }
}
