package io.assent.demo;

import io.assent.demo.cluster.TransferLoad;
import io.assent.launcher.Server;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Prints the demo's progress with the elapsed time. Thread-safe. */
final class DemoOutput {

    private final PrintStream out;
    private final long start = System.nanoTime();
    private volatile boolean muted;

    DemoOutput(PrintStream out) {
        this.out = out;
    }

    void heading(String text) {
        line("");
        event("== " + text);
    }

    /** Prints a line with the elapsed time. */
    void event(String text) {
        double seconds = Duration.ofNanos(System.nanoTime() - start).toMillis() / 1000.0;
        line(String.format(Locale.ROOT, "[%6.1f s] %s", seconds, text));
    }

    void line(String text) {
        if (!muted) {
            out.println(text);
        }
    }

    /** Prints the result of the checks, and returns whether all of them passed. */
    boolean verdict(List<String> violations, String success) {
        line("");
        violations.forEach(violation -> line("WRONG: " + violation));
        line(violations.isEmpty() ? "OK: " + success : "FAILED: " + violations.size() + " checks failed.");
        return violations.isEmpty();
    }

    void runningServers(List<Server> servers) {
        line("");
        line("The servers keep running until you press Ctrl-C:");
        servers.forEach(server -> line("  " + server.name() + "  " + server.url() + "  log " + server.log()));
    }

    /** Prints commands that read an account and transfer money from it. */
    void transferCommands(Server from, Server to) {
        String bank = from.url().toString();
        line("  curl -s " + bank + "/accounts/" + TransferLoad.account(0));
        line("  curl -s -H 'Content-Type: application/json' " + bank + "/transfers -d '{\"from\":{\"bank\":\""
                + bank + "\",\"account\":\"" + TransferLoad.account(0) + "\"},\"to\":{\"bank\":\""
                + to.url() + "\",\"account\":\"" + TransferLoad.account(1) + "\"},\"amount\":1.50}'");
    }

    /** Suppresses further output, which during shutdown would only report the servers being stopped. */
    void mute() {
        muted = true;
    }
}
