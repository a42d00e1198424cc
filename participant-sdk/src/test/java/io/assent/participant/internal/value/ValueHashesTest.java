package io.assent.participant.internal.value;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/** Tests that an argument's hashes recognize a retry, tell other values apart, and take linear time. */
class ValueHashesTest {

    private static final JsonMapper JSON = JsonCodec.newMapper();
    private static final AtomicInteger READS = new AtomicInteger();

    static class Offer {
        public int price = 7;

        public int getSecondsLeft() {
            return READS.incrementAndGet();
        }
    }

    static class WithNote extends Offer {
        @JsonIgnore
        public String note = "ignored";
    }

    static class WithFlag extends Offer {
        private boolean isGift = true;

        public boolean isGift() {
            return isGift;
        }

        public void setGift(boolean gift) {
            isGift = gift;
        }
    }

    static class WithPassword extends WithNote {
        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        public String password = "";

        WithPassword withPassword() {
            password = "opensesame";
            return this;
        }
    }

    @JsonIdentityInfo(generator = ObjectIdGenerators.UUIDGenerator.class)
    static class WithRandomId {
        public WithRandomId self = this;
    }

    record Slot(@JsonFormat(pattern = "yyyy-MM-dd HH:mm") LocalDateTime at) {}

    record Parcel(Set<String> tags, List<String> stops, Map<String, BigDecimal> fees, Date sent) {}

    record Mixed(WithNote offer, Cart cart) {}

    record Before(int amount) {}

    record Renamed(@JsonProperty("amount") int cents) {}

    @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
    static class Order {
        public Set<Line> lines = new LinkedHashSet<>();
    }

    static class Line {
        public Order order = new Order();
        private int number;

        public int getNumber() {
            READS.incrementAndGet();
            return number;
        }
    }

    private static ValueHashes hashesOf(Object value) {
        return new ValueHashes(new JsonCodec(JSON, JSON.constructType(value.getClass()), "The argument"), "salt");
    }

    private static boolean isRetry(Object first, Object second) {
        List<String> stored = hashesOf(first).fingerprint(first);
        assertThat(stored).hasSize(2);
        return hashesOf(second).matches(stored, second);
    }

    static Stream<Object> valuesWhoseJsonChanges() {
        return Stream.of(
                new Offer(),
                new WithNote(),
                new WithFlag(),
                new WithPassword().withPassword(),
                new WithRandomId(),
                new Mixed(new WithNote(), new Cart()));
    }

    @ParameterizedTest
    @MethodSource("valuesWhoseJsonChanges")
    void sameObjectIsARetryAlthoughItsJsonChanges(Object value) {
        assertThat(isRetry(value, value)).isTrue();
    }

    @Test
    void timesThatAPatternShortensAreDifferent() {
        LocalDateTime nine = LocalDateTime.of(2030, 1, 1, 9, 0, 10);

        assertThat(isRetry(new Slot(nine), new Slot(nine))).isTrue();
        assertThat(isRetry(new Slot(nine), new Slot(nine.plusSeconds(30)))).isFalse();
    }

    @SuppressWarnings("JavaUtilDate") // Applications still pass such arguments.
    private static Parcel parcel(List<String> tags, List<String> stops, String fee, long sent) {
        return new Parcel(new LinkedHashSet<>(tags), stops, Map.of("post", new BigDecimal(fee)), new Date(sent));
    }

    @Test
    void everyDifferenceCountsExceptTheOrderOfASet() {
        List<String> up = List.of("a", "b");
        Parcel parcel = parcel(up, up, "1.0", 1);

        assertThat(isRetry(parcel, parcel(up.reversed(), up, "1.0", 1))).isTrue();
        assertThat(List.of(
                        parcel(List.of("a"), up, "1.0", 1),
                        parcel(up, up.reversed(), "1.0", 1),
                        parcel(up, up, "1.1", 1),
                        parcel(up, up, "1.0", 2)))
                .noneMatch(other -> isRetry(parcel, other));
    }

    @Test
    void renamedClassAndFieldWithTheSameJsonAreARetry() {
        assertThat(isRetry(new Before(5), new Renamed(5))).isTrue();
        assertThat(isRetry(new Before(5), new Renamed(6))).isFalse();
    }

    static class Attributes {
        @JsonIgnore
        private final Map<String, Integer> others = new HashMap<>();

        @JsonAnyGetter
        public Map<String, Integer> getOthers() {
            return others;
        }

        @JsonAnySetter
        public Attributes with(String name, Integer value) {
            others.put(name, value);
            return this;
        }
    }

    static class Amount {
        @JsonIgnore
        private BigDecimal euros = BigDecimal.ZERO;

        public long getCents() {
            return euros.movePointRight(2).longValueExact();
        }

        public Amount setCents(long cents) {
            euros = BigDecimal.valueOf(cents, 2);
            return this;
        }
    }

    @Test
    void dataInAnIgnoredFieldCountsIfAPropertyShowsIt() {
        assertThat(isRetry(new Attributes().with("amount", 10), new Attributes().with("amount", 10)))
                .isTrue();
        assertThat(isRetry(new Attributes().with("amount", 10), new Attributes().with("amount", 99)))
                .isFalse();
        assertThat(isRetry(new Amount().setCents(10), new Amount().setCents(99)))
                .isFalse();
    }

    record Upload(String name, InputStream content) {
        public String getText() throws IOException {
            return new String(content.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    static class Cart {
        public List<Integer> prices = new ArrayList<>(List.of(10));
        private transient int total;

        public int getTotal() {
            if (total == 0) {
                total = prices.stream().mapToInt(Integer::intValue).sum();
            }
            return total;
        }
    }

    @Test
    void computedGettersOfTheArgumentDoNotRun() throws IOException {
        Upload upload = new Upload("a", new ByteArrayInputStream("hello".getBytes(StandardCharsets.UTF_8)));
        Cart cart = new Cart();

        assertThat(hashesOf(upload).fingerprint(upload)).hasSize(1);
        assertThat(hashesOf(cart).fingerprint(cart)).hasSize(2);
        cart.prices.add(5);

        assertThat(upload.getText()).isEqualTo("hello");
        assertThat(cart.getTotal()).isEqualTo(15);
    }

    @SuppressWarnings("JavaUtilDate") // Applications still pass such arguments.
    static class Day extends Date {
        private static final long serialVersionUID = 1;

        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        Day(Date at) {
            super(at.getTime());
        }

        static Day of(long millis) {
            return new Day(new Date(millis));
        }
    }

    @Test
    void dataInASuperclassOfTheJdkCounts() {
        assertThat(isRetry(Day.of(0), Day.of(0))).isTrue();
        assertThat(isRetry(Day.of(0), Day.of(86_400_000))).isFalse();
    }

    record Loose(Collection<String> tags, Map<String, Object> details) {}

    @Test
    void sameJsonIsARetryAlthoughOnlyOneValueCanBeRestored() {
        UUID id = new UUID(1, 2);
        List<String> up = List.of("a", "b");

        assertThat(isRetry(
                        new Loose(new LinkedHashSet<>(up), Map.of("id", id.toString())),
                        new Loose(new LinkedHashSet<>(up.reversed()), Map.of("id", id))))
                .isTrue();
    }

    private static Order order(int lines, int firstNumber) {
        Order order = new Order();
        for (int i = 0; i < lines; i++) {
            Line line = new Line();
            line.order = order;
            line.number = firstNumber + i;
            order.lines.add(line);
        }
        return order;
    }

    @Test
    void linesThatReferToTheirOrderAreCompared() {
        assertThat(isRetry(order(3, 0), order(3, 0))).isTrue();
        assertThat(isRetry(order(3, 0), order(3, 1))).isFalse();
    }

    @Test
    void readsOfLinesThatReferToTheirOrderGrowLinearly() {
        Order order = order(5_000, 0);
        ValueHashes hashes = hashesOf(order);
        READS.set(0);

        List<String> fingerprint = hashes.fingerprint(order);

        assertThat(READS.get()).isBetween(5_000, 4 * 5_000);
        assertThat(fingerprint)
                .hasSize(1)
                .isEqualTo(hashes.fingerprint(order(5_000, 0)))
                .isNotEqualTo(hashes.fingerprint(order(5_000, 1)));
    }

    /** Release 0.0.9 has computed the expected value. */
    @Test
    void recordWithoutAFingerprintKeepsItsDigest() {
        Order order = order(2, 0);

        assertThat(hashesOf(order).earlierDigest(order))
                .isEqualTo("ad5b8e29ff4788972e35fae3897b78966a086c4786e8b9d799ca6569d9b52c17");
    }
}
