package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.ClosedLoop;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.ProtocolVariant;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.report.Table;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Compares the throughput and cost of the protocols in alternating windows under the same load. */
public final class ProtocolStage implements Stage {

    private static final int CALLERS = 64;

    @Override
    public void run(BenchmarkFixture fixture, Report report) {
        Map<ProtocolVariant, List<ClosedStage.Round>> rounds = new EnumMap<>(ProtocolVariant.class);
        List<String> skipped = new ArrayList<>();
        for (ProtocolVariant variant : ProtocolVariant.values()) {
            String rejection = rejection(fixture, variant);
            if (rejection.isEmpty()) {
                rounds.put(variant, new ArrayList<>());
            } else {
                skipped.add(skipped(variant, rejection));
            }
        }
        for (int round = 1; round <= fixture.settings().rounds(); round++) {
            for (ProtocolVariant variant : rounds.keySet()) {
                report.progress("round " + round + ", " + variant.title());
                rounds.get(variant).add(round(fixture, variant));
            }
        }
        Table table = new Table(
                "protocol",
                "tx/s",
                "p50 / p99 / p99.9 ms",
                "core-us/tx",
                "leader only",
                "entries/tx",
                "messages/tx",
                "messages/request",
                "errors");
        rounds.forEach((variant, all) -> row(table, variant, all));
        report.section(
                "Protocols side by side",
                CALLERS
                        + " callers in a closed loop; one transaction: begin, commit with two branches, response after both have acknowledged. Core-us are of the coordinators together; messages are those that"
                        + " the participants received. Of "
                        + fixture.settings().rounds()
                        + " rounds that alternate the protocols, the median by core-us is shown, with the"
                        + " minimum and maximum in parentheses.",
                table);
        skipped.forEach(report::paragraph);
    }

    /** Returns the report text for a skipped protocol. */
    static String skipped(ProtocolVariant variant, String rejection) {
        return "Skipped: " + variant.title() + ", because the coordinators reject transactions that use "
                + variant.protocol() + " (" + rejection + ").";
    }

    /** Returns why the coordinators reject a begin request, or an empty string if they accept it. */
    private static String rejection(BenchmarkFixture fixture, ProtocolVariant variant) {
        Attempt first = fixture.transactions(variant).attempt(0);
        return first.transaction() == null ? first.status() : "";
    }

    private static ClosedStage.Round round(BenchmarkFixture fixture, ProtocolVariant variant) {
        String leader = fixture.cluster().leader().id();
        return new ClosedStage.Round(
                ClosedLoop.run(
                        fixture.transactions(variant),
                        CALLERS,
                        fixture.settings().ramp(),
                        fixture.settings().window(),
                        fixture.probe()),
                leader);
    }

    private static void row(Table table, ProtocolVariant variant, List<ClosedStage.Round> rounds) {
        ClosedStage.Round middle = ClosedStage.middle(rounds);
        Measured measured = middle.measured();
        table.row(
                variant.title(),
                ClosedStage.withSpread(
                        measured.rate(), rounds, round -> round.measured().rate()),
                ClosedStage.latency(measured.tally().latency()),
                ClosedStage.withSpread(middle.cost(), rounds, ClosedStage.Round::cost),
                measured.perTransaction(CostProbe.CPU + middle.leader()),
                measured.perTransaction(CostProbe.ENTRIES),
                measured.perTransaction(CostProbe.MESSAGES),
                measured.change(CostProbe.MESSAGES) / measured.change(CostProbe.REQUESTS),
                rounds.stream()
                        .map(round -> ClosedStage.errors(round.measured()))
                        .distinct()
                        .collect(Collectors.joining("; ")));
    }
}
