package io.assent.protocol.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.TestIds;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.Catalog;
import io.assent.protocol.state.ClusterVersion;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.HomeHorizons;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.LogRecordCodec;
import io.assent.protocol.state.SlotPart;
import io.assent.protocol.state.SlotRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests moving hash slots and their idempotency keys from one Raft group to another. Each key hashes to a slot, and one
 * group owns each slot. The source group starts with all slots and five keys, and exports at most two keys per page.
 */
class SlotExportTest {

    private static final SlotRange ALL = new SlotRange(0, SlotRange.SLOTS - 1);
    private static final Catalog.SlotMove MOVE = new Catalog.SlotMove(5, ALL, TestIds.GROUP, 9);
    private static final SlotPart WHOLE = new SlotPart(5, ALL);
    private static final List<String> KEYS = List.of("a", "b", "c", "d", "e");

    private final GroupState source = founded(TestIds.GROUP, List.of(ALL));
    private final GroupState target = founded(9, List.of());
    private final SlotExport export = new SlotExport(MOVE, source, 2, 2);

    SlotExportTest() {
        IntStream.range(0, KEYS.size()).forEach(i -> begin(KEYS.get(i), i));
    }

    private static GroupState founded(int group, List<SlotRange> slots) {
        GroupState state = new GroupState(group);
        state.apply(new LogRecord.Founded(TestIds.INCARNATION, TestIds.KEY, 0, slots), 1);
        state.apply(new LogRecord.Version(ClusterVersion.MINIMUM), 1);
        return state;
    }

    private ApplyResult begin(String key, long sequence) {
        return source.apply(new LogRecord.Enrolled(TestIds.born(1, sequence), null, 0, 0, key, "digest"), 1);
    }

    private List<LogRecord.Imported> pages(SlotPart part) {
        List<LogRecord.Imported> pages = new ArrayList<>(List.of(export.page(part, null)));
        while (!pages.getLast().last()) {
            pages.add(export.page(part, pages.getLast().keys().getLast().key()));
        }
        return pages;
    }

    private List<String> keysOfTarget() {
        return KEYS.stream().filter(key -> target.findByKey(key) != null).toList();
    }

    @Test
    void movingSlotsTransfersAllKeysInRangesThatEachFitOnOnePage() {
        SlotPart part = null;
        for (var next = export.nextRelease(null); next.isPresent(); next = export.nextRelease(part)) {
            source.apply(next.get(), 1);
            part = export.released().orElseThrow();
            assertThat(pages(part)).hasSize(1).allSatisfy(page -> target.apply(page, 1));
        }

        assertThat(source.slots()).isEmpty();
        assertThat(target.slots()).containsExactly(ALL);
        assertThat(keysOfTarget()).isEqualTo(KEYS);
    }

    @Test
    @Tag("E6")
    void aReleasedSlotKeepsItsKeysAndAcceptsNoNewOnes() {
        source.apply(new LogRecord.Released(WHOLE), 1);

        assertThat(begin("new", 10)).isEqualTo(ApplyResult.Known.SLOT_ELSEWHERE);
        assertThat(begin("a", 11)).isEqualTo(new ApplyResult.KeyOf(TestIds.born(1, 0), true));
    }

    @Test
    @Tag("E6")
    void ignoresADuplicateReleaseAfterTheSlotsHaveMovedBack() {
        source.apply(new LogRecord.Released(WHOLE), 1);
        source.apply(new LogRecord.Imported(new SlotPart(6, ALL), null, List.of(), true), 1);

        source.apply(new LogRecord.Released(WHOLE), 1);

        assertThat(source.slots()).containsExactly(ALL);
    }

    @Test
    void pagesOfLongKeysFitIntoALogEntryAndLoseNoKey() {
        IntStream.range(KEYS.size(), 3_000).forEach(i -> begin("k".repeat(200) + i, i));
        SlotExport large = new SlotExport(MOVE, source, 1_000, 4_000);

        LogRecord.Imported first = large.page(WHOLE, null);
        LogRecord.Imported second = large.page(WHOLE, first.keys().getLast().key());

        assertThat(LogRecordCodec.encode(List.of(first))).hasSizeLessThan(512 * 1024);
        assertThat(List.of(first.last(), second.last())).containsExactly(false, true);
        assertThat(first.keys().size() + second.keys().size()).isEqualTo(3_000);
    }

    @Test
    void oldMoveHasNothingToExportOnceTheSourceStartsALaterMove() {
        source.apply(new LogRecord.Released(new SlotPart(6, new SlotRange(0, 0))), 1);

        assertThat(export.released()).isEmpty();
        assertThat(export.nextRelease(null)).isEmpty();
    }

    @Test
    @Tag("E7")
    void ignoresAPageOfKeysIfThePreviousPageIsMissing() {
        List<LogRecord.Imported> pages = pages(WHOLE);

        target.apply(pages.get(0), 1);
        target.apply(pages.get(2), 1);

        assertThat(target.cluster().hasImported(pages.get(2))).isFalse();
        assertThat(target.slots()).isEmpty();
        assertThat(keysOfTarget()).hasSize(2);
    }

    @Test
    @Tag("E7")
    void duplicateImportDoesNotReacquireSlotsThatWereReleasedSince() {
        pages(WHOLE).forEach(page -> target.apply(page, 1));
        target.apply(new LogRecord.Released(new SlotPart(6, ALL)), 1);

        pages(WHOLE).forEach(page -> target.apply(page, 1));

        assertThat(target.slots()).isEmpty();
        assertThat(target.cluster().hasAcquired(WHOLE)).isTrue();
    }

    @Test
    @Tag("E8")
    void importedKeyExpiresOnlyWithTheRetentionOfItsOriginalGroup() {
        pages(WHOLE).forEach(page -> target.apply(page, 1));
        Horizon far = new Horizon(2, 0);

        target.apply(new LogRecord.Forgotten(far, new BirthMark(0, far)), 2);
        assertThat(keysOfTarget()).isEqualTo(KEYS);

        target.apply(homeAt(2), 2);
        assertThat(keysOfTarget()).containsExactly("d", "e");
    }

    @Test
    @Tag("E8")
    void aKeyThatHasExpiredIsNotImported() {
        List<LogRecord.Imported> pages = pages(WHOLE);
        target.apply(pages.get(0), 1);
        target.apply(homeAt(4), 1);

        pages.forEach(page -> target.apply(page, 1));

        assertThat(keysOfTarget()).isEmpty();
        assertThat(target.slots()).containsExactly(ALL);
    }

    private static LogRecord homeAt(long sequence) {
        return new LogRecord.HomesAdvanced(
                new HomeHorizons(new TreeMap<>(Map.of(TestIds.GROUP, new Horizon(1, sequence)))));
    }
}
