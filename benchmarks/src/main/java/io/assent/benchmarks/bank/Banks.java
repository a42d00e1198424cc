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

/** Two sample bank processes that use all cores. Each has its own database with the same account IDs. */
public final class Banks implements AutoCloseable {

    public static final List<String> NAMES = List.of("bank-a", "bank-b");

    /** The number of accounts of each kind in each bank: a0, a1 and so on. */
    public static final int ACCOUNTS = 256;

    /** The ID prefix of the accounts used for atomic transfers. */
    public static final char ATOMIC = 'a';

    /** The ID prefix of the accounts used for pairs of local transactions, which are not atomic. */
    static final char NON_ATOMIC = 't';

    private static final int BALANCE = 1_000_000;
    private static final Duration START = Duration.ofMinutes(4);

    private final Control control;
    private final List<ChildProcess> processes = new ArrayList<>();
    private final List<URI> urls = new ArrayList<>();

    private Banks(Control control) {
        this.control = control;
    }

    /** A bank's REST representation of an account. */
    record Account(@Nullable String id, BigDecimal balance) {}

    /**
     * Starts both banks and opens their accounts.
     *
     * @param databases one database for each bank
     * @param directory the log directory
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
            // Makes a 500 response name its cause.
            arguments.addAll(
                    List.of("--spring.web.error.include-exception=true", "--spring.web.error.include-message=always"));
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
                    Stream.of(ATOMIC, NON_ATOMIC).flatMap(Banks::accounts).toList()) {
                URI uri = url.resolve("/accounts/" + account);
                if (control.exchange(uri, "PUT", Map.of("balance", BALANCE)).isEmpty()) {
                    throw new IllegalStateException("Failed to open an account at " + url);
                }
            }
        }
    }

    private static Stream<String> accounts(char kind) {
        return IntStream.range(0, ACCOUNTS).mapToObj(i -> kind + Integer.toString(i));
    }

    /** Returns the base URLs of both banks. */
    public List<URI> urls() {
        return urls;
    }

    /** Returns the combined CPU time of both banks. */
    public Duration cpu() {
        return processes.stream().map(ChildProcess::cpu).reduce(Duration.ZERO, Duration::plus);
    }

    /** Returns whether the total balance of the accounts for atomic transfers is unchanged. */
    public boolean isTotalUnchanged() {
        BigDecimal expected = BigDecimal.valueOf(2L * ACCOUNTS * BALANCE);
        BigDecimal sum = BigDecimal.ZERO;
        for (URI url : urls) {
            for (String account : accounts(ATOMIC).toList()) {
                sum = sum.add(control.get(url.resolve("/accounts/" + account), Account.class)
                        .map(Account::balance)
                        .orElse(BigDecimal.ZERO));
            }
        }
        return expected.compareTo(sum) == 0;
    }

    @Override
    public void close() {
        processes.forEach(ChildProcess::close);
    }
}
