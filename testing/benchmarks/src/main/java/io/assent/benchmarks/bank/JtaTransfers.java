package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Engine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A process that runs the same transfers with Narayana JTA, without a service layer. It uses the banks' databases, or
 * two of its own if those are embedded.
 */
public final class JtaTransfers implements AutoCloseable {

    private static final Path TABLES = Path.of("sample-bank", "src", "main", "resources", "schema.sql");
    private static final int WORDS = 4;

    private final ChildProcess process;
    private final String journal;

    private JtaTransfers(ChildProcess process) {
        this.process = process;
        this.journal = process.readLine();
    }

    /**
     * The results of one run.
     *
     * @param committed the number of committed transfers
     * @param median their median duration in milliseconds
     * @param failed the number of failed transfers
     * @param failure the first failure, if any
     */
    public record RunResult(long committed, double median, long failed, String failure) {

        /** Parses a result line printed by the process. */
        public static RunResult parse(String line) {
            String[] words = line.split(" ", WORDS);
            return new RunResult(
                    Long.parseLong(words[0]), Double.parseDouble(words[1]), Long.parseLong(words[2]), words[3]);
        }
    }

    /**
     * Starts the process.
     *
     * @param callers the number of concurrent transfers
     * @param databases the databases of the two banks, with their accounts already opened
     * @param directory the directory for the log and any embedded databases
     */
    public static JtaTransfers start(
            PeerProgram program, int callers, List<BankDatabase> databases, Pinning pinning, Path directory) {
        List<String> arguments = new ArrayList<>(List.of(
                directory.resolve("jta").toString(), Integer.toString(callers), Integer.toString(Banks.ACCOUNTS)));
        if (databases.stream().anyMatch(database -> database.server() == null)) {
            for (String name : Banks.NAMES) {
                arguments.add(Databases.start(Engine.H2, "jta-" + name, pinning, directory)
                        .url());
            }
            arguments.add(TABLES.toString());
        } else {
            databases.forEach(database -> arguments.add(database.url()));
        }
        List<String> command = pinning.on(pinning.all(), program.command("JtaTransfers", arguments));
        return new JtaTransfers(new ChildProcess("narayana-jta", command, directory).startPiped());
    }

    /** Returns the journal's I/O mode: libaio or NIO. */
    public String journal() {
        return journal;
    }

    /** Runs transfers for the given duration. */
    public RunResult run(Duration time) {
        process.writeLine(Long.toString(time.toMillis()));
        return RunResult.parse(process.readLine());
    }

    /** Returns the CPU time of the process. */
    public Duration cpu() {
        return process.cpu();
    }

    @Override
    public void close() {
        process.close();
    }
}
