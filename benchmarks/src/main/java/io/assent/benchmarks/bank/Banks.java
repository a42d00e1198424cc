package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.Control;
import io.assent.launcher.ChildProcess;
import io.assent.launcher.Ports;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Two processes of the sample bank on all cores, each with its own database and the same accounts. */
public final class Banks implements AutoCloseable {

    /** The names of the two. */
    public static final List<String> NAMES = List.of("bank-a", "bank-b");

    /** How many accounts each has of each kind: a0, a1 and so on. */
    public static final int ACCOUNTS = 256;

    /** First letter of the accounts between which money may only move whole. */
    static final char ATOMIC = 'a';

    /** First letter of those that two local transactions use, one of which may fail. */
    static final char TORN = 't';

    private static final int BALANCE = 1_000_000;
    private static final Duration START = Duration.ofMinutes(4);

    private final Control control;
    private final List<ChildProcess> processes = new ArrayList<>();
    private final List<URI> urls = new ArrayList<>();

    private Banks(Control control) {
        this.control = control;
    }

    /** An account as a bank shows it. */
    record Account(@Nullable String id, BigDecimal balance) {}

    /**
     * Starts both and returns when they have their accounts.
     *
     * @param databases one for each
     * @param directory for logs
     */
    public static Banks start(
            BankProgram program,
            List<BankDatabase> databases,
            List<URI> coordinators,
            Control control,
            Path directory) {
        Banks banks = new Banks(control);
        String all = coordinators.stream().map(URI::toString).collect(Collectors.joining(","));
        for (int i = 0; i < databases.size(); i++) {
            String name = NAMES.get(i);
            int port = Ports.free();
            List<String> arguments = new ArrayList<>(databases.get(i).settings());
            arguments.addAll(List.of(
                    "--server.port=" + port, "--assent.participant.id=" + name, "--assent.coordinators=" + all));
            ChildProcess process = new ChildProcess(name, program.command(arguments), directory);
            process.start();
            banks.processes.add(process);
            banks.urls.add(URI.create("http://127.0.0.1:" + port));
        }
        banks.open();
        return banks;
    }

    private void open() {
        for (int i = 0; i < urls.size(); i++) {
            URI url = urls.get(i);
            processes
                    .get(i)
                    .awaitReady(
                            START, () -> control.get(url.resolve("/accounts")).isPresent());
            for (String account :
                    Stream.of(ATOMIC, TORN).flatMap(Banks::accounts).toList()) {
                URI uri = url.resolve("/accounts/" + account);
                if (control.exchange(uri, "PUT", Map.of("balance", BALANCE)).isEmpty()) {
                    throw new IllegalStateException("Bank " + url + " opens no account");
                }
            }
        }
    }

    private static Stream<String> accounts(char kind) {
        return IntStream.range(0, ACCOUNTS).mapToObj(i -> kind + Integer.toString(i));
    }

    /** Base URLs of the two. */
    public List<URI> urls() {
        return urls;
    }

    /** User and system time of both. */
    public Duration cpu() {
        return processes.stream().map(ChildProcess::cpu).reduce(Duration.ZERO, Duration::plus);
    }

    /** Whether all money is still there. */
    public String auditSentence() {
        BigDecimal expected = BigDecimal.valueOf(2L * ACCOUNTS * BALANCE);
        BigDecimal sum = BigDecimal.ZERO;
        for (URI url : urls) {
            for (String account : accounts(ATOMIC).toList()) {
                sum = sum.add(control.get(url.resolve("/accounts/" + account), Account.class)
                        .map(Account::balance)
                        .orElse(BigDecimal.ZERO));
            }
        }
        return "Money before " + expected + ", after " + sum + ": "
                + (expected.compareTo(sum) == 0 ? "none was lost or made." : "**they differ**.");
    }

    @Override
    public void close() {
        processes.forEach(ChildProcess::close);
    }
}
