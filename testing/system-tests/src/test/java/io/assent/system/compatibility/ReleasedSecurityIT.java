package io.assent.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.system.BankRequests;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the bank of each release works with the current coordinator in each security mode that the release
 * supported.
 */
@FullTierTest
class ReleasedSecurityIT {

    private static final String SUFFIX = "-0123456789abcdef0123456789abcdef";
    private static final String SECRET = "--assent.security.secret=shared" + SUFFIX;
    private static final String PARTICIPANT_SECRET = "--assent.security.participant-secret=shared" + SUFFIX;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @AutoClose
    private ServerGroup servers;

    private final ClusterClient client = new ClusterClient(Duration.ofSeconds(40));
    private Server coordinator;

    @Test
    void releasedBanksWorkInEverySecurityMode() throws IOException {
        List<String> first = new Release("92eda31").bank().program();
        List<String> second = new Release("79a2395").bank().program();
        servers = new ServerGroup(directory);
        coordinator = servers.start(
                Server.springBoot(
                        "coordinator",
                        TestJars.coordinator().program(),
                        List.of("--assent.node.data-dir=" + directory.resolve("coordinator")),
                        directory),
                SECRET);
        Server firstShared = servers.startBank("first-shared", first, coordinator, SECRET);
        Server secondShared = servers.startBank("second-shared", second, coordinator, SECRET);
        Server signed = servers.startBank(
                "signed", second, coordinator, clientSecret("signed"), "--assent.security.require-signature=true");
        Server unsigned = servers.startBank("unsigned", second, coordinator, clientSecret("unsigned"), SECRET);
        List<Server> banks = List.of(firstShared, secondShared, signed, unsigned);
        servers.awaitReady();
        banks.forEach(bank -> client.openAccount(bank, "ann", BigDecimal.valueOf(100)));

        transferUnderEveryProtocol(firstShared, secondShared);

        restartCoordinator(withClients(PARTICIPANT_SECRET));
        transferUnderEveryProtocol(signed, unsigned);

        // The shared secret beside clients: it is sent only to the hosts that the operator lists.
        String hosts = "--assent.security.participant-secret-hosts="
                + firstShared.url().getAuthority();
        restartCoordinator(withClients(SECRET, hosts));
        transferUnderEveryProtocol(firstShared, signed);
        // The unlisted bank rejects the COMMIT. It has voted early, and learns the outcome from a lookup.
        transfer(signed, secondShared, Protocol.TWO_PHASE);
        Pattern remedy =
                Pattern.compile(secondShared.url() + ".*list its host in assent.security.participant-secret-hosts");
        Polling.within(
                Timeouts.CONDITION, () -> remedy.matcher(coordinatorLog()).find());
        assertThat(coordinatorLog()).containsPattern(remedy);
    }

    private String coordinatorLog() {
        return contentOf(coordinator.log().toFile(), StandardCharsets.UTF_8);
    }

    private static String clientSecret(String bank) {
        return "--assent.security.client-secret=" + bank + SUFFIX;
    }

    private static List<String> withClients(String... properties) {
        List<String> arguments = new ArrayList<>(List.of(properties));
        List<String> names = List.of("signed", "unsigned");
        for (String name : names) {
            String prefix = "--assent.security.clients[" + names.indexOf(name) + "].";
            arguments.addAll(List.of(
                    prefix + "name=" + name,
                    prefix + "secret=" + name + SUFFIX,
                    prefix + "roles=INITIATOR,PARTICIPANT",
                    prefix + "participants=" + name));
        }
        return arguments;
    }

    private void restartCoordinator(List<String> arguments) {
        coordinator.stop(Timeouts.CONDITION);
        coordinator.start(arguments.toArray(String[]::new));
        client.awaitReady(coordinator);
    }

    private static void transferUnderEveryProtocol(Server one, Server other) {
        for (Protocol protocol : Protocol.values()) {
            transfer(one, other, protocol);
            transfer(other, one, protocol);
        }
    }

    private static void transfer(Server from, Server to, Protocol protocol) {
        BankRequests.transfer(
                new BankRequests.Account(from, "ann"), new BankRequests.Account(to, "ann"), "1", protocol);
    }
}
