package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.protocol.FullTierTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the console shows whether a cluster can fail over. The page receives a blocked state from the test. */
@FullTierTest
class ConsoleFailoverIT {

    @Test
    void namesTheFailingConnectionAndDistinguishesItFromAStoppedNode(@TempDir Path directory) throws IOException {
        Optional<Path> program = Chromium.program();
        assumeTrue(program.isPresent(), "skipped: needs the Debian package chromium");
        try (ThreeNodes nodes = new ThreeNodes(directory);
                Chromium browser = new Chromium(program.orElseThrow(), directory.resolve("profile"))) {
            nodes.startAll();
            browser.open(nodes.api(1).url() + "/console/#/cluster");
            browser.awaitText("✓ possible");

            browser.read("""
                    window.originalFetch = fetch,
                    window.fetch = async (url, options) => {
                        const response = await originalFetch(url, options);
                        if (!url.pathname.endsWith('/cluster')) return response;
                        const cluster = await response.json();
                        cluster.groups[0].failover = {state: 'BLOCKED', failedConnections: [
                            {from: 'n2', to: 'n3', cause: 'TLS', detail: 'The <b>certificate</b> has expired'}]};
                        cluster.groups[0].commits &&= !window.stalled;
                        return Response.json(cluster);
                    }""");
            browser.awaitText("blocked");
            browser.saveScreenshots("cluster-blocked");
            browser.assertFitsANarrowWindow();
            browser.tabTo("Overview");
            browser.press("Enter");
            browser.awaitText("The cluster cannot fail over");
            assertThat(browser.text()).contains("n2 cannot open Raft connections to n3", "<b>certificate</b>");
            browser.saveScreenshots("overview-blocked");

            browser.read("window.stalled = true");
            browser.awaitText("The cluster cannot commit");
            assertThat(browser.text()).contains("Check the disks of the coordinators");

            browser.read("window.fetch = originalFetch");
            nodes.stop(3);
            browser.awaitText("Coordinator n3 does not respond");
            nodes.stop(2);
            browser.awaitText("The cluster has no quorum");
            browser.saveScreenshots("overview-no-quorum");
        }
    }
}
