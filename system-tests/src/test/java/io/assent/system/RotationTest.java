package io.assent.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests how a CI run selects its long system tests. These test classes take turns, and the Git commit ID seeds the
 * selection.
 */
class RotationTest {

    @Test
    void eachGitCommitSelectsTwoTestClassesAndThirtyCommitsCoverAllOfThem() {
        Random commits = new Random(1);
        List<List<String>> runs = Stream.generate(() -> "%040x".formatted(new BigInteger(160, commits)))
                .limit(30)
                .map(commit -> Rotation.chosenBy(new Sample(commit)))
                .toList();

        assertThat(runs).allSatisfy(run -> assertThat(run).hasSize(2).doesNotHaveDuplicates());
        assertThat(runs.stream().flatMap(List::stream)).hasSameElementsAs(Rotation.CLASSES);
    }

    @Test
    void theSeedNamedWholeSelectsEveryRotatingTestClass() {
        assertThat(Rotation.chosenBy(new Sample("whole"))).isEqualTo(Rotation.CLASSES);
    }
}
