package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.PeerProgram;
import io.assent.benchmarks.process.Pinning;
import io.assent.launcher.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A process in which Narayana JTA makes the same transfers, without any service around it: over the databases of the
 * banks, or over two of its own where the banks hold theirs open.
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
     * What it did in some time.
     *
     * @param committed how many transfers
     * @param median of their durations, in milliseconds
     * @param failed how many others
     * @param failure the first of these, or nothing
     */
    public record Done(long committed, double median, long failed, String failure) {

        /** Reads what the process writes. */
        public static Done parse(String line) {
            String[] words = line.split(" ", WORDS);
            return new Done(Long.parseLong(words[0]), Double.parseDouble(words[1]), Long.parseLong(words[2]), words[3]);
        }
    }

    /**
     * Starts it.
     *
     * @param callers how many transfers at once
     * @param databases of the two banks, with their accounts
     * @param directory for its log, and for databases of its own
     */
    public static JtaTransfers start(
            PeerProgram program, int callers, List<BankDatabase> databases, Pinning pinning, Path directory) {
        List<String> arguments = new ArrayList<>(List.of(
                directory.resolve("jta").toString(), Integer.toString(callers), Integer.toString(Banks.ACCOUNTS)));
        if (databases.stream().anyMatch(BankDatabase::isHeldOpen)) {
            for (String name : Banks.NAMES) {
                arguments.add(BankDatabase.start(Engine.H2, "jta-" + name, pinning, directory)
                        .url());
            }
            arguments.add(TABLES.toString());
        } else {
            databases.forEach(database -> arguments.add(database.url()));
        }
        List<String> command = pinning.on(pinning.all(), program.command("JtaTransfers", arguments));
        return new JtaTransfers(new ChildProcess("narayana-jta", command, directory).startPiped());
    }

    /** How its journal writes: libaio or NIO. */
    public String journal() {
        return journal;
    }

    /** Makes transfers for so long. */
    public Done run(Duration time) {
        process.writeLine(Long.toString(time.toMillis()));
        return Done.parse(process.readLine());
    }

    /** User and system time of it. */
    public Duration cpu() {
        return process.cpu();
    }

    @Override
    public void close() {
        process.close();
    }
}
