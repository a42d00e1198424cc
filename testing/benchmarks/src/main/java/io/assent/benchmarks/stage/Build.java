package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.BankProgram;
import io.assent.benchmarks.process.ClusterSettings;
import io.assent.benchmarks.process.Pinning;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Function;

/** The programs of one build of Assent. */
record Build(String name, ClusterSettings coordinators, BankProgram bank) {

    static final String CURRENT = "This build";

    /** Returns this build and then its baselines, whose banks it extracts into the directory. */
    static List<Build> all(Settings settings, Pinning pinning, Path directory) {
        ClusterSettings coordinators = settings.cluster(pinning);
        List<Build> builds = new ArrayList<>();
        Function<Path, BankProgram> extract = jar -> settings.equip(BankProgram.sample(
                        require(jar), settings.bankLibrary(), directory.resolve("bank-" + builds.size()), pinning))
                .with(List.of(), settings.jvm());
        BankProgram bank = extract.apply(settings.bankJar());
        builds.add(new Build(CURRENT, coordinators, bank));
        for (Path baseline : new LinkedHashSet<>(settings.baseline())) {
            String name = "`" + (baseline.toString().isEmpty() ? "." : baseline) + "`";
            builds.add(
                    Files.isDirectory(baseline)
                            ? new Build(
                                    name,
                                    coordinators.withJar(
                                            require(baseline.resolve("coordinator/target/assent-coordinator.jar"))),
                                    extract.apply(baseline.resolve("sample-bank/target/assent-bank.jar")))
                            : new Build(name, coordinators, extract.apply(baseline)));
        }
        long planted = settings.plantedCost().toNanos();
        if (planted > 0) {
            builds.add(new Build(
                    "A copy that wastes " + planted / 1_000 + " us",
                    coordinators,
                    bank.with(List.of(), List.of("-Dbank.planted-nanos=" + planted))));
        }
        return builds;
    }

    private static Path require(Path jar) {
        if (!Files.isRegularFile(jar)) {
            throw new IllegalArgumentException(jar + " does not exist. Build it with \"mvn package -DskipTests\".");
        }
        return jar;
    }
}
