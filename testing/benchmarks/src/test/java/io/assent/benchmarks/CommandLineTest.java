package io.assent.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.benchmarks.stage.Operation;
import io.assent.benchmarks.stage.Settings;
import io.assent.launcher.Engine;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.Repository;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the parsing of the benchmark runner's stages and options. */
@Tag(FullTierPart.PAGES)
class CommandLineTest {

    @Test
    void anEmptyCommandLineSelectsTheDefaultStages() {
        CommandLine line = CommandLine.parse();

        assertThat(line.stages().keySet())
                .containsExactly(Stage.TRANSFERS, Stage.PEERS, Stage.OVERLOAD, Stage.FAILOVER, Stage.STARTUP);
        assertThat(line.stages().get(Stage.PEERS).callers()).containsExactly(1, 16, 64, 256);
        assertThat(line.common().write()).isNull();
    }

    @Test
    void stagesRunInTheGivenOrderWithTheirOwnDefaults() {
        CommandLine line = CommandLine.parse("scaling", "transfers", "failover");

        assertThat(line.stages().keySet()).containsExactly(Stage.SCALING, Stage.TRANSFERS, Stage.FAILOVER);
        assertThat(line.stages().values()).extracting(Settings::nodes).containsExactly(3, 1, 3);
        assertThat(line.stages().values()).extracting(Settings::rounds).containsExactly(3, 5, 5);
        assertThat(line.stages().get(Stage.SCALING).jvm()).contains("-XX:TieredStopAtLevel=1");
    }

    @Test
    void thePerformancePageHasAMarkerForEachStage() {
        assertThat(Repository.path("docs/internals/performance.md"))
                .content()
                .contains(Stream.of(Stage.values())
                        .map(stage -> "<!-- " + stage.word() + ": begin -->")
                        .toList());
    }

    @Test
    void acceptsDatabasesAsAnAliasOfTheTransfersStage() {
        CommandLine line = CommandLine.parse("transfers", "--engines=postgres", "--nodes=3");

        assertThat(line.stages()).containsOnlyKeys(Stage.TRANSFERS);
        assertThat(line.common().engines()).containsExactly(Engine.POSTGRES);
        assertThat(line.common().nodes()).isEqualTo(3);
    }

    @Test
    void explicitOptionsOverrideQuickModeWhichOverridesStageDefaults() {
        CommandLine line = CommandLine.parse("resharding", "--quick", "--window=7s", "--write=page.md");

        assertThat(line.common().window()).isEqualTo(Duration.ofSeconds(7));
        assertThat(line.common().warmUp()).isEqualTo(Duration.ofSeconds(4));
        assertThat(line.common().keys()).isEqualTo(1_000_000);
        assertThat(line.common().write()).isEqualTo(Path.of("page.md"));
        assertThat(line.command(Stage.RESHARDING)).isEqualTo("testing/benchmarks/run resharding --quick --window=7s");
        assertThat(CommandLine.parse("resharding").common().keys()).isEqualTo(42_000_000);
    }

    @Test
    void measuresOrdersBesideSeataXaByDefaultAndBetweenBuildsOnRequest() {
        assertThat(CommandLine.parse("transfers").common().operations())
                .containsExactly(Operation.TRANSFERS, Operation.ORDERS);
        assertThat(CommandLine.parse("transfers", "--baseline=.").common().operations())
                .containsExactly(Operation.TRANSFERS);
        assertThat(CommandLine.parse("transfers", "--baseline=.", "--operations=orders")
                        .common()
                        .operations())
                .containsExactly(Operation.ORDERS);
        assertThatThrownBy(() -> CommandLine.parse("peers", "--operations=orders"))
                .hasMessage("Only the stages transfers and production measure orders.");
    }

    @Test
    void splitsAListOptionAtCommas() {
        assertThat(CommandLine.parse("scaling", "--jvm=-Xmx2g,-XX:+UseParallelGC")
                        .common()
                        .jvm())
                .containsExactly("-Xmx2g", "-XX:+UseParallelGC");
    }

    @Test
    void rejectsAnInvalidArgumentAndNamesItInTheError() {
        assertThatThrownBy(() -> CommandLine.parse("everything")).hasMessageContainingAll("everything", "peers");
        assertThatThrownBy(() -> CommandLine.parse("--windows=3s")).hasMessageContaining("windows");
        assertThatThrownBy(() -> CommandLine.parse("--nodes=0")).hasMessageContaining("--nodes");
        assertThatThrownBy(() -> CommandLine.parse("--callers=0")).hasMessageContaining("--callers");
        assertThatThrownBy(() -> CommandLine.parse("--window=0s")).hasMessageContaining("--window");
        assertThatThrownBy(() -> CommandLine.parse("failover", "--nodes=1")).hasMessageContaining("--nodes=3");
    }
}
