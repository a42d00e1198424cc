package io.assent.participant.internal.value;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import io.assent.protocol.api.Sha256;
import java.time.DayOfWeek;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** Tests that the hash of an argument depends on its value, and on nothing that can differ in a retry. */
class CanonicalMapperTest {

    private static final JsonMapper JSON = JsonCodec.newMapper();

    record Order(Set<String> tags, List<String> stops) {}

    record LaterOrder(
            Set<String> tags, List<String> stops, @Nullable String coupon) {}

    static class Offer {
        @JsonProperty("net_price")
        private int price;

        private final transient long created = System.nanoTime();

        public long getCreated() {
            return created;
        }

        public int getPrice() {
            return price;
        }

        public long getAge() {
            return System.nanoTime();
        }
    }

    private static String hash(Object value) {
        return new ValueHashes(new JsonCodec(JSON, JSON.constructType(value.getClass()), "The argument"), "salt")
                .earlierDigest(value);
    }

    @Test
    void orderMattersInAListButNotInASet() {
        List<String> up = List.of("a", "b");
        List<String> down = up.reversed();

        assertThat(hash(new Order(new LinkedHashSet<>(up), up)))
                .isEqualTo(hash(new Order(new LinkedHashSet<>(down), up)))
                .isNotEqualTo(hash(new Order(new LinkedHashSet<>(up), down)))
                .isNotEqualTo(hash(new Order(Set.of("a", "c"), up)));
    }

    @Test
    void emptyPropertyOfALaterReleaseIsIgnored() {
        assertThat(hash(new Order(Set.of("a"), List.of())))
                .isEqualTo(hash(new LaterOrder(Set.of("a"), List.of(), null)))
                .isNotEqualTo(hash(new LaterOrder(Set.of("a"), List.of(), "free")));
    }

    static class Counted {
        private transient int reads;
        private final int amount = 7;

        public int getAmount() {
            reads++;
            return amount;
        }
    }

    @Test
    void valueOfTheDeclaredClassIsWrittenOnceAndKeepsItsStoredHash() {
        Counted value = new Counted();

        assertThat(hash(value)).isEqualTo(HexFormat.of().formatHex(Sha256.of("salt{\"amount\":7}{\"amount\":7}")));
        assertThat(value.reads).isOne();
    }

    sealed interface Payment {}

    record Card(int amount) implements Payment {}

    record Cash(int amount) implements Payment {}

    @Test
    void subtypeAndItsPropertiesMatter() {
        JsonCodec codec = new JsonCodec(JSON, JSON.constructType(Payment.class), "The argument");

        assertThat(Stream.of(new Card(1), new Card(2), new Cash(1)).map(new ValueHashes(codec, "salt")::earlierDigest))
                .doesNotHaveDuplicates();
    }

    @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
    static class Node {
        public int value;
        public final Set<Node> neighbours = new HashSet<>();
    }

    static class Loop {
        public final Set<Loop> next = new HashSet<>();
    }

    private static Node cycle(int value) {
        Node parent = new Node();
        Node child = new Node();
        child.value = value;
        parent.neighbours.add(child);
        child.neighbours.add(parent);
        return parent;
    }

    @Test
    void cycleThroughASetHasAHash() {
        Loop loop = new Loop();
        loop.next.add(loop);

        assertThat(hash(cycle(1))).isEqualTo(hash(cycle(1))).isNotEqualTo(hash(cycle(2)));
        assertThat(hash(loop)).hasSize(64);
    }

    @Test
    void computedPropertyIsIgnored() {
        Offer dearer = new Offer();
        dearer.price = 2;

        assertThat(hash(new Offer())).isEqualTo(hash(new Offer())).isNotEqualTo(hash(dearer));
    }

    @Test
    void hashWithoutASaltIsThatOfEarlierReleases() {
        JsonCodec codec = new JsonCodec(JSON, JSON.constructType(Map.class), "The argument");

        assertThat(new ValueHashes(codec, "").earlierDigest(Map.of("day", DayOfWeek.MONDAY)))
                .isEqualTo("34fbae8ceb0385edb88d32e4099faab50b1c369dc6f8be5ec121dc5d3b57b8e3");
    }
}
