package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.protocol.SystemTest;
import io.assent.system.RequiredProgram;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Checks the protocol models in {@code docs/internals/models} exhaustively with Spin. */
@SystemTest
class ModelsTest {

    private static final Path CHECK = Path.of("..", "docs", "internals", "models", "check");

    @Test
    void theRulesHoldInEveryModelAndEveryMutantBreaksThem() {
        new RequiredProgram("spin", "spin").assumeInstalled();
        new RequiredProgram("gcc", "build-essential").assumeInstalled();

        Command.Result check =
                Command.of(CHECK.toString()).timeout(Duration.ofMinutes(15)).run();

        assertThat(check.status()).as(check.output()).isZero();
    }
}
