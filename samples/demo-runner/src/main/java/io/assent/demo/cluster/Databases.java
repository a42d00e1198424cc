package io.assent.demo.cluster;

import io.assent.launcher.BankDatabase;
import io.assent.launcher.Engine;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The database engine of each bank.
 *
 * @param engines the engines of bank-a and bank-b
 * @param script the path of {@code sample-bank/database}, which runs a database server
 */
public record Databases(List<Engine> engines, Path script) {

    /** Embedded H2 for both banks. */
    public static final Databases EMBEDDED = new Databases(List.of(Engine.H2, Engine.H2), Path.of("database"));

    /**
     * Parses the {@code --database} option.
     *
     * @param option one engine for both banks, or two joined by {@code +}
     */
    public static Databases parse(String option, Path script) {
        List<Engine> engines = Arrays.stream(option.split("\\+", -1))
                .map(Databases::engineNamed)
                .toList();
        if (engines.size() > 2) {
            throw new DemoException("--database: " + option + " names " + engines.size() + " engines for two banks.");
        }
        return new Databases(List.of(engines.getFirst(), engines.getLast()), script);
    }

    private static Engine engineNamed(String name) {
        return Arrays.stream(Engine.values())
                .filter(engine -> engine.toString().equals(name))
                .findFirst()
                .orElseThrow(() -> new DemoException("--database: " + name + " is not supported. Use "
                        + Arrays.stream(Engine.values()).map(Engine::toString).collect(Collectors.joining(", "))
                        + ", or two of them as in postgres+mariadb."));
    }

    /**
     * Creates the database of a bank. Its server, if it has one, is not started yet.
     *
     * @param index 0 for bank-a, 1 for bank-b
     */
    BankDatabase create(int index, String bank, Path directory) {
        Engine engine = engines.get(index);
        return engine == Engine.H2
                ? BankDatabase.embedded(bank, directory.resolve(bank))
                : BankDatabase.withServer(bank, engine, script, directory, List.of());
    }
}
