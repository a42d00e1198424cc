package io.assent.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.benchmarks.bank.Engine;
import io.assent.benchmarks.report.Report;
import io.assent.benchmarks.stage.ClosedStage;
import io.assent.benchmarks.stage.KillStage;
import io.assent.benchmarks.stage.ProtocolStage;
import io.assent.benchmarks.stage.Settings;
import io.assent.benchmarks.stage.SoakStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandLineTest {

    @Test
    void without_words_everything_is_measured() {
        CommandLine line = CommandLine.parse();

        assertThat(line.stages()).hasSize(8);
        assertThat(line.settings().callers()).containsExactly(1, 16, 64, 256);
        assertThat(line.settings().write()).isNull();
    }

    @Test
    void words_choose_stages_which_keep_their_order() {
        CommandLine line = CommandLine.parse("kill", "closed", "soak");

        assertThat(line.stages()).hasExactlyElementsOfTypes(SoakStage.class, ClosedStage.class, KillStage.class);
    }

    @Test
    void protocols_are_compared_only_when_that_is_asked_for_and_have_their_own_place() {
        CommandLine line = CommandLine.parse("protocols");

        assertThat(line.stages()).hasExactlyElementsOfTypes(ProtocolStage.class);
        assertThat(line.marks()).isEqualTo(Report.Marks.PROTOCOLS);
        assertThat(CommandLine.parse("protocols", "closed").marks()).isEqualTo(Report.Marks.FIGURES);
        assertThat(CommandLine.parse().marks()).isEqualTo(Report.Marks.FIGURES);
        assertThat(CommandLine.parse().wants("protocols")).isFalse();
    }

    @Test
    void growth_has_coordinators_of_its_own_and_less_of_everything_when_it_is_to_be_quick() {
        CommandLine line = CommandLine.parse("growth", "--quick");

        assertThat(line.stages()).isEmpty();
        assertThat(line.wants(CommandLine.GROWTH)).isTrue();
        assertThat(line.marks()).isEqualTo(Report.Marks.GROWTH);
        assertThat(line.settings().inDoubt()).isEqualTo(10_000);
        assertThat(CommandLine.parse("growth").settings().inDoubt()).isEqualTo(100_000);
        assertThat(CommandLine.parse("growth").settings().finished()).isEqualTo(1_000_000);
        assertThat(CommandLine.parse().wants(CommandLine.GROWTH)).isFalse();
    }

    @Test
    void scaling_runs_only_when_named_and_starts_its_own_coordinators() {
        CommandLine line = CommandLine.parse("scaling");

        assertThat(line.stages()).isEmpty();
        assertThat(line.wants(CommandLine.SCALING)).isTrue();
        assertThat(line.marks()).isEqualTo(Report.Marks.SCALING);
        assertThat(line.settings().jvm()).contains("-XX:TieredStopAtLevel=1");
        assertThat(CommandLine.parse("scaling", "--jvm=-Xmx1g").settings().jvm())
                .containsExactly("-Xmx1g");
        assertThat(CommandLine.parse().wants(CommandLine.SCALING)).isFalse();
    }

    @Test
    void databases_are_measured_with_one_coordinator_unless_it_is_said_otherwise() {
        CommandLine line = CommandLine.parse("databases", "--engines=postgres");

        assertThat(line.stages()).isEmpty();
        assertThat(line.wants(CommandLine.DATABASES)).isTrue();
        assertThat(line.marks()).isEqualTo(Report.Marks.DATABASES);
        assertThat(line.settings().nodes()).isOne();
        assertThat(line.settings().engines()).containsExactly(Engine.POSTGRES);
        assertThat(CommandLine.parse("databases", "--nodes=3").settings().nodes())
                .isEqualTo(3);
        assertThat(CommandLine.parse("databases", "closed").settings().nodes()).isEqualTo(3);
        assertThat(CommandLine.parse().wants(CommandLine.DATABASES)).isFalse();
        assertThat(CommandLine.parse().wants(CommandLine.PEERS)).isFalse();
        assertThat(CommandLine.parse("peers").marks()).isEqualTo(Report.Marks.PEERS);
    }

    @Test
    void an_option_stands_above_what_quick_changes() {
        Settings settings = CommandLine.parse("--quick", "--window=7s", "--write=docs/internals/performance.md")
                .settings();

        assertThat(settings.quick()).isTrue();
        assertThat(settings.window()).isEqualTo(Duration.ofSeconds(7));
        assertThat(settings.rates()).containsExactly(80);
        assertThat(settings.write()).isEqualTo(Path.of("docs/internals/performance.md"));
    }

    @Test
    void a_list_is_separated_by_commas() {
        assertThat(CommandLine.parse("--jvm=-Xmx2g,-XX:+UseParallelGC")
                        .settings()
                        .jvm())
                .isEqualTo(List.of("-Xmx2g", "-XX:+UseParallelGC"));
    }

    @Test
    void what_cannot_be_used_is_named() {
        assertThatThrownBy(() -> CommandLine.parse("everything")).hasMessageContaining("everything");
        assertThatThrownBy(() -> CommandLine.parse("--windows=3s")).hasMessageContaining("windows");
        assertThatThrownBy(() -> CommandLine.parse("--nodes=0")).hasMessageContaining("--nodes");
    }
}
