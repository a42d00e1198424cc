package io.assent.system.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CrashPointSampleTest {

    private static final CrashPointSample WHOLE = new CrashPointSample("whole");

    private static Stream<CrashPointSample> commits(int count) {
        Random random = new Random(1);
        return Stream.generate(() -> new CrashPointSample(HexFormat.of().toHexDigits(random.nextLong())))
                .limit(count);
    }

    private static List<String> coordinatorPoints(CrashPointSample sample) {
        return Stream.concat(
                        Stream.of(CoordinatorCrashPoints.FOUNDING), CoordinatorCrashPoints.sequences(sample).stream())
                .flatMap(List::stream)
                .toList();
    }

    @Test
    void successiveCommitsVisitEveryCoordinatorPoint() {
        assertThat(coordinatorPoints(WHOLE)).hasSize(61).doesNotHaveDuplicates();
        assertThat(commits(100).flatMap(sample -> coordinatorPoints(sample).stream()))
                .hasSameElementsAs(coordinatorPoints(WHOLE));
    }

    @Test
    void successiveCommitsVisitEveryBankPointOnEveryDatabase() {
        for (int bank = 0; bank < BankCrashPoints.BANKS; bank++) {
            int index = bank;
            assertThat(BankCrashPoints.of(bank, WHOLE)).hasSize(46).doesNotHaveDuplicates();
            assertThat(commits(250).flatMap(sample -> BankCrashPoints.of(index, sample).stream()))
                    .hasSameElementsAs(BankCrashPoints.of(bank, WHOLE));
        }
    }

    @Test
    void aCommitAlwaysHasTheSameSampleEvenWhenAbbreviated() {
        assertThat(coordinatorPoints(new CrashPointSample("79a2395")))
                .isEqualTo(coordinatorPoints(new CrashPointSample("79a2395abcdef")))
                .isNotEqualTo(coordinatorPoints(new CrashPointSample("92eda31")));
    }
}
