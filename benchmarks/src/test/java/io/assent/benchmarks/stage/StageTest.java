package io.assent.benchmarks.stage;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.benchmarks.bank.JtaTransfers;
import io.assent.benchmarks.load.Attempt;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.load.Tally;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StageTest {

    @Test
    void the_median_is_the_one_in_the_middle() {
        assertThat(KillStage.median(List.of(3.0, 1.0, 2.0))).isEqualTo(2);
        assertThat(KillStage.median(List.of(1.0, 4.0))).isEqualTo(4);
    }

    @Test
    void three_records_of_each_transaction_share_the_entries() {
        Tally tally = new Tally();
        for (int i = 0; i < 400; i++) {
            tally.add(new Attempt(Attempt.COMMITTED, null, 1), 1);
        }
        Measured measured = new Measured(tally, 1, Map.of(CostProbe.ENTRIES, 100.0));

        assertThat(ClosedStage.recordsPerEntry(measured)).isEqualTo(12);
    }

    @Test
    void the_round_in_the_middle_is_the_one_of_middling_cost() {
        List<ClosedStage.Round> rounds = List.of(round(30), round(10), round(20));

        assertThat(ClosedStage.middle(rounds).cost()).isEqualTo(20);
    }

    private static ClosedStage.Round round(double micros) {
        Tally tally = new Tally();
        tally.add(new Attempt(Attempt.COMMITTED, null, 1), 1);
        return new ClosedStage.Round(new Measured(tally, 1, Map.of(CostProbe.CPU + "n1", micros)), "n1");
    }

    @Test
    void what_grows_under_load_or_stays_after_it_is_not_flat() {
        assertThat(grown(40, List.of(60L, 62L, 61L), 41).isFlat()).isTrue();
        assertThat(grown(40, List.of(60L, 64L, 69L), 41).isFlat()).isFalse();
        assertThat(grown(40, List.of(60L, 62L, 61L), 49).isFlat()).isFalse();
        assertThat(grown(400, List.of(600L, 660L), 440).isFlat()).isTrue();
        assertThat(grown(400, List.of(600L, 661L), 440).isFlat()).isFalse();
    }

    private static ResourceUsage grown(long before, List<Long> loaded, long after) {
        return new ResourceUsage("threads", before, loaded, after, 8);
    }

    @Test
    void threads_of_one_kind_have_one_name() {
        assertThat(ProfileStage.kindOf("n2@group-000000000000-StateMachineUpdater"))
                .isEqualTo(ProfileStage.kindOf("n3@group-000000000000-StateMachineUpdater"));
        assertThat(ProfileStage.kindOf("assent-delivery-1")).isEqualTo("assent-delivery");
        assertThat(ProfileStage.kindOf("G1 Conc#0")).isEqualTo(ProfileStage.kindOf("G1 Conc#1"));
    }

    @Test
    void a_ratio_is_that_of_neighbours_in_the_middle_of_all_rounds() {
        List<TransferSlice> ours = List.of(slice(800), slice(300), slice(200));
        List<TransferSlice> others = List.of(slice(200), slice(100), slice(100));

        assertThat(TransferSlice.ratio(ours, others)).isEqualTo(3);
        assertThat(TransferSlice.median(ours, TransferSlice::cost)).isEqualTo(300);
    }

    private static TransferSlice slice(double cost) {
        return new TransferSlice(1, 1, cost / 4, cost / 2, cost / 4, "0");
    }

    @Test
    void what_another_process_counted_becomes_a_slice() {
        TransferSlice slice = TransferSlice.of(
                JtaTransfers.RunResult.parse("500 12.500 1 java.sql.SQLException: no connection"),
                2,
                Map.of(TransferSlice.SERVICES, 1_000.0, TransferSlice.DATABASES, 0.0),
                Map.of(TransferSlice.SERVICES, 101_000.0, TransferSlice.DATABASES, 50_000.0));

        assertThat(slice)
                .isEqualTo(new TransferSlice(250, 12.5, 0, 200, 100, "1: java.sql.SQLException: no connection"));
        assertThat(JtaTransfers.RunResult.parse("500 12.500 0 ").failed()).isZero();
    }

    @Test
    void peers_are_compared_with_as_many_callers_in_the_same_round() {
        PeerFigures figures = new PeerFigures();
        for (int[] rates : new int[][] {{60, 10}, {30, 10}, {100, 25}}) {
            figures.add(new PeerFigures.Cell(PeerFixture.Approach.SDK, 64), transactions(rates[0]));
            figures.add(new PeerFigures.Cell(PeerFixture.Approach.REST_AT, 64), transactions(rates[1]));
            figures.add(new PeerFigures.Cell(PeerFixture.Approach.REST_AT, 1), transactions(1));
        }

        assertThat(figures.overNarayana(PeerFixture.Approach.SDK, 64, Measured::rate))
                .isEqualTo(4);
        assertThat(figures.table().toString()).contains("| 64 | Assent by its SDK | 60.0 (30.0–100) |", "| 4.00 x |");
    }

    private static Measured transactions(int count) {
        Tally tally = new Tally();
        for (int i = 0; i < count; i++) {
            tally.add(new Attempt(Attempt.COMMITTED, null, 1), 1);
        }
        return new Measured(tally, 1, Map.of(PeerFixture.CPU, 100.0, PeerFixture.MESSAGES, 4.0));
    }

    @Test
    void a_cluster_is_warm_with_the_first_window_near_its_later_rate() {
        PeerFigures figures = new PeerFigures();
        figures.add(new PeerFigures.Cell(PeerFixture.Approach.SDK, 256), transactions(100));
        figures.first(List.of(transactions(10), transactions(79)));
        assertThat(figures.secondsUntilWarm()).isNaN();

        figures.first(List.of(transactions(10), transactions(79), transactions(80), transactions(99)));
        assertThat(figures.secondsUntilWarm()).isEqualTo(3);
    }
}
