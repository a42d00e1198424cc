package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.system.Sample;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests how a test run selects crash points, the named places in the code at which a test halts a server. The same Git
 * commit ID must select the same points, and many IDs together must cover all points.
 */
class CrashPointSampleTest {

    private static final Sample WHOLE = new Sample("whole");

    private static Stream<Sample> commits(int count) {
        Random random = new Random(1);
        return Stream.generate(() -> new Sample(HexFormat.of().toHexDigits(random.nextLong())))
                .limit(count);
    }

    private static List<String> coordinatorPoints(Sample sample) {
        return Stream.concat(
                        Stream.of(CoordinatorCrashPoints.FOUNDING), CoordinatorCrashPoints.sequences(sample).stream())
                .flatMap(List::stream)
                .toList();
    }

    @Test
    void samplesOfManyGitCommitsCoverEveryCoordinatorCrashPoint() {
        assertThat(coordinatorPoints(WHOLE)).hasSize(61).doesNotHaveDuplicates();
        assertThat(commits(100).flatMap(sample -> coordinatorPoints(sample).stream()))
                .hasSameElementsAs(coordinatorPoints(WHOLE));
    }

    @Test
    void samplesOfManyGitCommitsCoverEveryBankCrashPointOnEveryDatabase() {
        for (int bank = 0; bank < BankCrashPoints.BANKS; bank++) {
            int index = bank;
            assertThat(BankCrashPoints.of(bank, WHOLE)).hasSize(46).doesNotHaveDuplicates();
            assertThat(commits(250).flatMap(sample -> BankCrashPoints.of(index, sample).stream()))
                    .hasSameElementsAs(BankCrashPoints.of(bank, WHOLE));
        }
    }

    @Test
    void fullAndAbbreviatedGitCommitIdsSelectTheSameCrashPoints() {
        assertThat(coordinatorPoints(new Sample("79a2395")))
                .isEqualTo(coordinatorPoints(new Sample("79a2395abcdef")))
                .isNotEqualTo(coordinatorPoints(new Sample("92eda31")));
    }
}
