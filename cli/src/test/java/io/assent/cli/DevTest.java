package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.launcher.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

/** Tests the failures that {@code assent dev} reports before it starts a process. */
class DevTest {

    @Test
    void explainsAPortThatIsInUse() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            Run run = Run.at("unused", "dev --port 0 --resolver-port", taken.getLocalPort(), "postgres://127.0.0.1/w");

            assertThat(run.expect(ExitCode.FAILED).err())
                    .contains("Port " + taken.getLocalPort() + " is not available", "--resolver-port");
        }
    }

    @Test
    void rejectsPortsThatOverlapOrAreOutOfRange() {
        int port = Ports.free();
        Run overlap = Run.at("unused", "dev --port", port, "--resolver-port", port, "postgres://127.0.0.1/w");

        assertThat(overlap.expect(ExitCode.USAGE).err()).contains("both have port " + port);
        assertThat(Run.at("unused", "dev --port 65536").expect(ExitCode.USAGE).err())
                .contains("--port must be from 0 to 65535");
    }

    @Test
    void explainsADatabaseServerThatIsNotRunning() {
        String address = "127.0.0.1:" + Ports.free();
        Run run = Run.at("unused", "dev --port 0 --resolver-port 0", "postgres://u:secret@" + address + "/wallet");

        assertThat(run.expect(ExitCode.FAILED).err())
                .contains("\"wallet\" does not respond at " + address, "Start it")
                .doesNotContain("secret");
    }

    @Test
    void hidesThePasswordInAnArgumentThatItDoesNotUnderstand() {
        Run run = Run.at("unused", "dev --url=postgres://u:secret@db/w?password=secret");

        assertThat(run.expect(ExitCode.USAGE).err())
                .contains("--url=postgres://")
                .doesNotContain("secret");
    }
}
