package io.assent.protocol.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.assent.protocol.TestIds;
import io.assent.protocol.cluster.ClusterRequests;
import io.assent.protocol.state.ClusterNode.State;
import io.assent.protocol.state.GroupPlacement.Change;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the binary format of the log records and snapshots that store nodes, replica placement and hash slot moves
 * (cluster version 2). Existing logs and snapshots contain the pinned bytes, so changing them requires a new format.
 */
class ClusterCodecTest {

    private static final SlotPart PART = new SlotPart(5, new SlotRange(1, 2));
    private static final String PART_BYTES = int64(5) + "0001" + "0002";

    private static final Catalog CATALOG = new Catalog(
            7,
            1,
            3,
            List.of(
                    new ClusterNode("a", "a~", "u", "r", "z", State.ACTIVE),
                    new ClusterNode("b", "b", null, null, null, State.DRAINING),
                    new ClusterNode("c", "c", null, null, null, State.LOST)),
            List.of(
                    new GroupPlacement(List.of("b"), List.of("a"), new Change(4, "c", true), false),
                    new GroupPlacement(List.of("a"), List.of("a"), null, true)),
            SlotTable.even(2),
            new Catalog.SlotMove(5, PART.slots(), 0, 1));
    private static final String CATALOG_BYTES = String.join(
            "",
            int64(7) + int64(1) + int32(3),
            int32(3) + text("a") + text("a~") + "01" + text("u") + "01" + text("r") + "01" + text("z") + "00",
            text("b") + text("b") + "000000" + "01",
            text("c") + text("c") + "000000" + "02",
            int32(2) + int32(1) + "0001" + int32(1) + "0000" + "01" + int64(4) + "0002" + "01" + "00",
            int32(1) + "0000" + int32(1) + "0000" + "00" + "01",
            int32(2) + "00001fff0000" + "20003fff0001",
            "01" + PART_BYTES + "0000" + "0001");

    private static final LogRecord.Placed PLACED = new LogRecord.Placed(4, List.of("a", "b"));
    private static final String PLACED_BYTES = int64(4) + int32(2) + text("a") + text("b");

    private static final HomeHorizons HOMES = new HomeHorizons(new TreeMap<>(Map.of(TestIds.GROUP, new Horizon(1, 2))));
    private static final String HOMES_BYTES = int32(1) + "0003" + int64(1) + int64(2);

    private static final SlotKey KEY = new SlotKey("k", TestIds.born(2, 1));
    private static final String KEY_BYTES =
            text("k") + HexFormat.of().formatHex(KEY.transaction().toByteArray());

    private static String int32(int value) {
        return HexFormat.of().toHexDigits(value);
    }

    private static String int64(long value) {
        return HexFormat.of().toHexDigits(value);
    }

    private static String text(String ascii) {
        return HexFormat.of().toHexDigits((short) ascii.length())
                + HexFormat.of().formatHex(ascii.getBytes(StandardCharsets.US_ASCII));
    }

    /** Returns a record of each type. {@link LogRecordCodecTest} tests their round trips and truncation. */
    static Stream<LogRecord> records() {
        return Stream.of(
                new LogRecord.CatalogChanged(CATALOG),
                PLACED,
                new LogRecord.Released(PART),
                new LogRecord.Imported(PART, "j", List.of(KEY), false),
                new LogRecord.Imported(PART, null, List.of(), true),
                new LogRecord.HomesAdvanced(HOMES));
    }

    @Test
    void encodedClusterRecordsMatchThePinnedBytes() {
        assertThat(records())
                .map(record -> HexFormat.of().formatHex(LogRecordCodec.encode(List.of(record))))
                .map(entry -> entry.substring(("01" + int32(1)).length()))
                .containsExactly(
                        "11" + CATALOG_BYTES,
                        "12" + PLACED_BYTES,
                        "13" + PART_BYTES,
                        "14" + PART_BYTES + "01" + text("j") + int32(1) + KEY_BYTES + "00",
                        "14" + PART_BYTES + "00" + int32(0) + "01",
                        "15" + HOMES_BYTES);
    }

    @Test
    void format5SnapshotDecodesFromThePinnedBytes() {
        GroupState state = new GroupState(0);
        List.of(
                        new LogRecord.Version(2),
                        new LogRecord.CatalogChanged(CATALOG),
                        PLACED,
                        new LogRecord.Imported(new SlotPart(4, new SlotRange(0, 2)), null, List.of(), true),
                        new LogRecord.Released(PART),
                        new LogRecord.Imported(PART, null, List.of(KEY), false),
                        new LogRecord.HomesAdvanced(HOMES))
                .forEach(record -> state.apply(record, 1));
        String none = int64(0) + int64(0);
        String pinned = String.join(
                "",
                "05" + "0000" + "00" + int64(1) + none, // Format, group, FOUNDED, last term, horizon
                int32(0) + int32(0) + int32(1) + KEY_BYTES + text(""), // Marks, open transactions, keys
                int32(0) + int32(0) + int64(0), // Acceptor lists, outcomes
                int32(0) + int32(0) + "0002" + none, // Holders, earlier incarnations, version, floor
                "01" + CATALOG_BYTES + "01" + PLACED_BYTES,
                "01" + int32(1) + "00000000", // Slots
                "01" + PART_BYTES + "01" + int64(4) + "00000002", // Released, acquired
                "01" + PART_BYTES + text("k") + HOMES_BYTES);

        GroupState restored = GroupStates.decode(HexFormat.of().parseHex(pinned));
        assertThat(restored.cluster()).isEqualTo(state.cluster());
        assertThat(restored.findByKey("k")).isEqualTo(new GroupState.KeyedBegin(KEY.transaction(), ""));
    }

    @Test
    void textIsDecodedOnlyIfItIsACompleteRecordOfTheExpectedType() {
        String text = ClusterCodec.toText(new LogRecord.CatalogChanged(CATALOG));

        assertThat(ClusterCodec.fromText(text, LogRecord.CatalogChanged.class).catalog())
                .isEqualTo(CATALOG);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ClusterCodec.fromText(text, LogRecord.Placed.class))
                .withMessageContaining("not of type Placed");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ClusterCodec.fromText(text.substring(0, 16), LogRecord.CatalogChanged.class))
                .withMessageContaining("truncated");
    }

    /** The names are as long as those of a StatefulSet, and every slot is a range of its own. */
    @Test
    void theLargestCatalogFitsIntoALogEntry() {
        List<ClusterNode> nodes = IntStream.range(0, Catalog.MAX_NODES)
                .mapToObj(i -> "payments-assent-coordinator-" + i)
                .map(id -> new ClusterNode(
                        id,
                        id + "~0123456789abcdef",
                        "https://" + id + ".payments-assent-headless.production.svc.cluster.local:7400",
                        id + ".payments-assent-headless.production.svc.cluster.local:7401",
                        "europe-west4-a",
                        State.ACTIVE))
                .toList();
        List<String> replicas = nodes.stream()
                .limit(ClusterRequests.MAX_REPLICAS)
                .map(ClusterNode::id)
                .toList();
        GroupPlacement group = new GroupPlacement(
                replicas, replicas, new Change(1, nodes.getLast().id(), true), false);
        SlotTable slots = new SlotTable(IntStream.range(0, SlotRange.SLOTS)
                .mapToObj(slot -> new SlotTable.Range(new SlotRange(slot, slot), slot % Catalog.MAX_GROUPS))
                .toList());
        LogRecord record = new LogRecord.CatalogChanged(
                new Catalog(1, 1, 9, nodes, Collections.nCopies(Catalog.MAX_GROUPS, group), slots, CATALOG.move()));

        byte[] entry = LogRecordCodec.encode(List.of(record));

        assertThat(entry.length).isLessThan(500 * 1024); // An entry holds 512 KiB, including its header.
        assertThat(LogRecordCodec.decode(entry)).containsExactly(record);
    }
}
