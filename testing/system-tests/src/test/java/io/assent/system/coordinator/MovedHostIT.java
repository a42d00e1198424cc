package io.assent.system.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Coordinators.Node;
import io.assent.launcher.Polling;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.system.FailoverDrill;
import io.assent.system.PlainHttp;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import io.assent.system.YesVotingParticipant;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests that a coordinator reaches a host at its new address without a restart. A recreated container keeps its name
 * but gets a new address.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs more than one loopback address")
@FullTierTest
class MovedHostIT {

    private static final JsonMapper JSON = JsonMapper.builder().build();

    /** Shorter than the 30 seconds for which the JDK caches an address by default. */
    private static final String TIMEOUT = "PT20S";

    @TempDir
    Path directory;

    @AutoClose
    private ServerGroup servers;

    @BeforeEach
    void createGroup() {
        servers = new ServerGroup(directory);
    }

    private List<String> program() throws IOException {
        Path services = directory.resolve("names/META-INF/services");
        Files.createDirectories(services);
        Files.writeString(
                services.resolve("java.net.spi.InetAddressResolverProvider"),
                HostsFileResolverProvider.class.getName());
        return TestJars.programWith(
                TestJars.coordinator(),
                List.of(
                        directory.resolve("names"),
                        Path.of("target", "test-classes").toAbsolutePath()),
                "-D" + HostsFileResolverProvider.FILE_PROPERTY + "=" + hostsFile());
    }

    private Path hostsFile() {
        return directory.resolve("hosts");
    }

    @Test
    void aParticipantIsReachedAtItsNewAddress() throws IOException {
        int port = Ports.free();
        Files.writeString(hostsFile(), "bank.test 127.0.0.1");
        String coordinator = servers.startCoordinator(program(), "--assent.delivery.allowed-hosts=bank.test")
                .url()
                .toString();
        servers.awaitReady();

        YesVotingParticipant before = new YesVotingParticipant("127.0.0.1", port);
        commit(coordinator, port);
        before.close();
        Files.writeString(hostsFile(), "bank.test 127.0.0.2");
        YesVotingParticipant after = new YesVotingParticipant("127.0.0.2", port);
        commit(coordinator, port);
        after.close();
    }

    @Test
    void aCoordinatorIsReachedAtItsNewAddress() throws IOException {
        List<Integer> ports = Ports.free(6);
        Files.writeString(hostsFile(), "n3.test 127.0.0.1");
        Server first = startNode(1, ports, "127.0.0.1");
        Server second = startNode(2, ports, "127.0.0.1");
        Server moving = startNode(3, ports, "127.0.0.1");
        servers.awaitReady();

        Files.writeString(hostsFile(), "n3.test 127.0.0.2");
        moving.kill();
        Server moved = startNode(3, ports, "127.0.0.2");

        // The node becomes ready once the leader has replicated the entries that it missed.
        new ClusterClient(Timeouts.CONDITION).awaitReady(moved);
        Polling.until(
                "n1 reports the moved node as up",
                Timeouts.CONDITION,
                () -> reportsMovedNodeUp("http://127.0.0.1:" + ports.get(0)));
        FailoverDrill.run(List.of(first, second, moved));
    }

    private boolean reportsMovedNodeUp(String url) {
        try {
            return JSON.readTree(PlainHttp.get(url + "/v1/cluster").body())
                    .at("/nodes/2/state")
                    .asString()
                    .equals("UP");
        } catch (IOException e) {
            return false;
        }
    }

    private Server startNode(int number, List<Integer> ports, String address) throws IOException {
        List<Node> nodes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            String host = i == 2 ? "n3.test" : "127.0.0.1";
            nodes.add(new Node("n" + (i + 1), URI.create("http://" + host + ":" + ports.get(i)), ports.get(i + 3)));
        }
        List<String> properties = nodes.get(number - 1).arguments(directory, Coordinators.listing(nodes));
        return servers.start(
                "n" + number, URI.create("http://" + address + ":" + ports.get(number - 1)), program(), properties);
    }

    private void commit(String coordinator, int port) throws IOException {
        HttpResponse<String> begun =
                PlainHttp.post(coordinator + "/v1/transactions", "{\"timeout\":\"" + TIMEOUT + "\"}");
        String id = JSON.readTree(begun.body()).path("id").asString();
        HttpResponse<String> committed = PlainHttp.post(
                coordinator + "/v1/transactions/" + id + "/commit",
                "{\"wait\":\"PT60S\",\"branches\":[{\"participant\":\"bank\",\"endpoint\":\"http://bank.test:" + port
                        + "/\"}]}");
        assertThat(committed.statusCode()).as(committed.body()).isEqualTo(200);
    }
}
