package io.assent.system.documentation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Command;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Repository;
import io.assent.system.RequiredProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the protocol models in {@code docs/internals/models} with the Spin model checker. */
@FullTierTest
class ModelsTest {

    private static final Path MODELS = Repository.path("docs/internals/models");

    @Test
    void everyModelSatisfiesItsInvariantsAndEveryMutatedModelViolatesThem() throws IOException {
        new RequiredProgram("spin", "spin").assumeInstalled();
        new RequiredProgram("gcc", "build-essential").assumeInstalled();

        List<String> command = new ArrayList<>(allModels());
        command.addFirst(MODELS.resolve("check").toString());

        Command.Result check =
                Command.of(command).timeout(Duration.ofMinutes(15)).run();

        assertThat(check.status()).as(check.output()).isZero();
    }

    private static List<String> allModels() throws IOException {
        try (Stream<Path> files = Files.list(MODELS)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(".pml"))
                    .map(name -> name.replace(".pml", ""))
                    .sorted()
                    .toList();
        }
    }
}
