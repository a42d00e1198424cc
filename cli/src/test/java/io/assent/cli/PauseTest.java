package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.PauseView;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code assent pause} with shell commands and a scripted coordinator. */
@DisabledOnOs(OS.WINDOWS)
class PauseTest {

    private static final String BEGIN = "POST /v1/pauses";
    private static final String END = "DELETE /v1/pauses/p1";

    @AutoClose
    private final ScriptedNode node = new ScriptedNode();

    private final PrintStream original = System.out;
    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

    @TempDir
    Path directory;

    @BeforeEach
    void grantThePauseAndCaptureTheOutput() {
        node.respond(BEGIN, 201, new PauseView("p1"));
        node.respond(END, 204, new Object[] {new byte[0]});
        System.setOut(new PrintStream(printed));
    }

    @AfterEach
    void restoreTheOutput() {
        System.setOut(original);
    }

    @Test
    void printsTheUnchangedBytesOfAProgramThatEndedWithinThePause() {
        Path marker = directory.resolve("ended");
        List<Boolean> endedAndSilent = new CopyOnWriteArrayList<>();
        node.handle(END, exchange -> {
            endedAndSilent.add(Files.exists(marker) && printed.size() == 0);
            ScriptedNode.send(exchange, 204, new byte[0]);
        });

        node.run("pause --participants a,b --limit 2s -- sh -c", "printf 'a\\377\\0'; touch \"$1\"", "-o", marker)
                .expect(ExitCode.OK);

        assertThat(printed.toByteArray()).containsExactly('a', 0xff, 0);
        assertThat(endedAndSilent).containsExactly(true);
        assertThat(node.requests).containsExactly(BEGIN + " {\"participants\":[\"a\",\"b\"],\"limit\":\"PT2S\"}", END);
    }

    @ParameterizedTest
    @CsvSource({"409, 0, REJECTED", "409, 7, REJECTED", "500, 0, UNAVAILABLE", "200, 0, FAILED"})
    void discardsTheOutputUnlessThePauseIsKnownToHaveLasted(int status, int ofProgram, ExitCode expected) {
        node.respond(END, status, Map.of("type", "urn:assent:problem:pause-broken", "detail", "The limit has passed."));

        Run run = node.run("pause -- sh -c", "echo 200; exit " + ofProgram).expect(expected);

        assertThat(run.err()).contains("The pause may have ended before sh");
        assertThat(printed.toByteArray()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"sh, sh exited with 7", "/no/such/program, Failed to run /no/such/program"})
    void endsThePauseAndDiscardsTheOutputIfTheProgramFails(String program, String message) {
        Run run = node.run("pause --", program, "-c", "echo 100; exit 7").expect(ExitCode.FAILED);

        assertThat(run.err()).contains(message);
        assertThat(printed.toByteArray()).isEmpty();
        assertThat(node.requests).endsWith(END);
    }

    @ParameterizedTest
    @CsvSource({"409, bank-b owes a reply", "404, upgrade the coordinators"})
    void doesNotRunTheProgramWithoutAPause(int status, String message) {
        node.respond(BEGIN, status, Map.of("detail", "bank-b owes a reply."));
        Path marker = directory.resolve("ran");

        assertThat(node.run("pause -- touch", marker).expect(ExitCode.REJECTED).err())
                .contains(message);

        assertThat(marker).doesNotExist();
    }
}
