package io.assent.benchmarks.bank;

import io.assent.benchmarks.process.Control;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Two bank processes that use all cores. Each has its own database with the same account IDs. */
public final class Banks implements AutoCloseable {

    public static final List<String> NAMES = List.of("bank-a", "bank-b");

    /** The number of accounts of each kind in each bank: a0, a1 and so on. */
    public static final int ACCOUNTS = 256;

    /** The ID prefix of the accounts used for atomic transfers. */
    public static final char ATOMIC = 'a';

    /** The ID prefix of the accounts used for pairs of local transactions, which are not atomic. */
    public static final char NON_ATOMIC = 't';

    private static final int BALANCE = 1_000_000;

    /** The sum of the opening balances of both kinds of accounts in both banks. */
    static final BigDecimal TOTAL = BigDecimal.valueOf(4L * ACCOUNTS * BALANCE);

    private static final Duration START = Duration.ofMinutes(4);

    private final Control control;
    private final List<Server> servers;

    private Banks(List<Server> servers, Control control) {
        this.servers = List.copyOf(servers);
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
        List<Server> servers = new ArrayList<>();
        String all = Coordinators.join(coordinators);
        for (int i = 0; i < databases.size(); i++) {
            String name = NAMES.get(i);
            URI url = Ports.freeUrl();
            List<String> arguments = new ArrayList<>(databases.get(i).arguments());
            arguments.addAll(List.of(
                    "--server.port=" + url.getPort(),
                    "--assent.participant.id=" + name,
                    "--assent.coordinators=" + all));
            // Makes a 500 response name its cause.
            arguments.addAll(
                    List.of("--spring.web.error.include-exception=true", "--spring.web.error.include-message=always"));
            servers.add(new Server(name, url, program.command(arguments), directory));
        }
        return start(servers, control);
    }

    /** Starts two servers that have the routes of the sample bank, and opens their accounts. */
    public static Banks start(List<Server> servers, Control control) {
        Banks banks = new Banks(servers, control);
        servers.forEach(Server::start);
        banks.open();
        return banks;
    }

    private void open() {
        for (Server server : servers) {
            URI list = server.url().resolve("/accounts");
            server.awaitReady(START, () -> control.get(list).isPresent());
        }
        Stream.concat(accounts(ATOMIC), accounts(NON_ATOMIC)).forEach(account -> {
            if (control.exchange(account, "PUT", Map.of("balance", BALANCE)).isEmpty()) {
                throw new IllegalStateException("Failed to open the account " + account);
            }
        });
    }

    /** Returns the URLs of the accounts of one kind in both banks, as a parallel stream. */
    private Stream<URI> accounts(char kind) {
        return urls().parallelStream()
                .flatMap(url -> IntStream.range(0, ACCOUNTS).mapToObj(i -> url.resolve("/accounts/" + kind + i)));
    }

    /** Returns the base URLs of both banks. */
    public List<URI> urls() {
        return servers.stream().map(Server::url).toList();
    }

    /** Returns the combined CPU time of both banks. */
    public Duration cpu() {
        return servers.stream().map(Server::cpu).reduce(Duration.ZERO, Duration::plus);
    }

    /** Returns whether the total balance of the accounts for atomic transfers is unchanged. */
    public boolean isTotalUnchanged() {
        BigDecimal expected = BigDecimal.valueOf(2L * ACCOUNTS * BALANCE);
        BigDecimal sum = accounts(ATOMIC)
                .flatMap(account -> control.get(account, Account.class).stream())
                .map(Account::balance)
                .reduce(BigDecimal.ZERO, BigDecimal::add);
        return expected.compareTo(sum) == 0;
    }

    @Override
    public void close() {
        servers.forEach(Server::close);
    }
}
