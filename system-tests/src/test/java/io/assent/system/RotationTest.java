package io.assent.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the choice of the long system tests that a CI run includes. */
class RotationTest {

    @Test
    void eachCommitRunsTwoClassesAndThirtyCommitsRunAll() {
        Random commits = new Random(1);
        List<List<String>> runs = Stream.generate(() -> "%040x".formatted(new BigInteger(160, commits)))
                .limit(30)
                .map(commit -> Rotation.chosenBy(new Sample(commit)))
                .toList();

        assertThat(runs).allSatisfy(run -> assertThat(run).hasSize(2).doesNotHaveDuplicates());
        assertThat(runs.stream().flatMap(List::stream)).hasSameElementsAs(Rotation.CLASSES);
    }

    @Test
    void wholeSampleRunsEveryRotatingClass() {
        assertThat(Rotation.chosenBy(new Sample("whole"))).isEqualTo(Rotation.CLASSES);
    }
}
