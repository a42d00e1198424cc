package io.assent.participant.internal.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.math.BigDecimal;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Collection;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/** Tests that the value of an action is read back exactly, in this release and in a later one, or is rejected. */
class StoredValueTest {

    private static final JsonMapper JSON = JsonCodec.newMapper();

    static class Posting {
        public long cents = 700;
    }

    static class Refund extends Posting {}

    static class Fluent {
        private long cents;

        public String getCard() {
            return "visa";
        }

        Fluent add(long amount) {
            cents = Math.addExact(cents, amount);
            return this;
        }
    }

    static class Excluding {
        public long cents = 700;

        @JsonIgnore
        public Object client = new Object();

        transient Object cache = new Object();
    }

    record Booking(List<Posting> postings, Set<Posting> pending, Collection<String> tags) {}

    record Untyped(Object value) {}

    record Typed(ZonedDateTime at, BigDecimal amount, Optional<UUID> id, Map<Long, Double> rates, String text) {}

    record Flagged(String card, long cents, boolean express) {}

    record Renamed(String card, Long amount) {}

    @JsonIgnoreProperties(ignoreUnknown = true)
    record RenamedLeniently(String card, long amount) {}

    record RenamedWithOldGetter(String card, long amount) {
        public long getCents() {
            return amount;
        }
    }

    record Aliased(String card, @JsonAlias("cents") long amount) {}

    @JsonIgnoreProperties("card")
    record Reduced(long cents) {}

    record Nested(Reduced fee, String token) {}

    record Changing(long cents) {
        public long getNow() {
            return System.nanoTime();
        }
    }

    record Ranked(SortedSet<String> names) {}

    record Entity(Date created, HashSet<Posting> postings) {}

    private static JsonCodec stored(Class<?> type) {
        return new JsonCodec(JSON, JSON.constructType(type), "The value");
    }

    static Stream<Object> changingValues() {
        return Stream.of(
                new Booking(List.of(new Refund()), Set.of(), List.of()),
                new Booking(List.of(), Set.of(new Posting(), new Refund()), List.of()),
                new Fluent().add(700),
                new Ranked(new TreeSet<>(Set.of("a", "b")).descendingSet()),
                new Untyped(Map.of("id", 5L)),
                new Untyped(Map.of(5, "id")),
                new Untyped(Set.of("a")));
    }

    @ParameterizedTest
    @MethodSource("changingValues")
    void rejectsAValueWhoseCopyDiffers(Object value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> stored(value.getClass()).write(value))
                .withMessageContaining("would be read back");
    }

    @Test
    void acceptsOtherCollectionClassesAndExcludedFields() {
        Booking booking = new Booking(List.of(new Posting()), Set.of(new Posting()), Set.of("a", "b"));

        assertThat(stored(Booking.class).write(booking)).contains("700");
        assertThat(stored(Excluding.class).write(new Excluding())).isEqualTo("{\"cents\":700}");
    }

    @ParameterizedTest
    @ValueSource(classes = {Renamed.class, RenamedLeniently.class, RenamedWithOldGetter.class})
    void doesNotReadAValueWhosePropertyWouldBeLost(Class<?> type) {
        assertThatThrownBy(() -> stored(type).read("{\"card\":\"visa\",\"cents\":700}"))
                .hasMessageContainingAll("cents", "@JsonAlias");
    }

    @ParameterizedTest
    @ValueSource(classes = {Flagged.class, Aliased.class, Reduced.class})
    void readsAValueAfterASafeChangeOfItsType(Class<?> type) {
        assertThat(stored(type).read("{\"card\":\"visa\",\"cents\":700}"))
                .asString()
                .contains("=700");
    }

    @Test
    void propertyThatOneClassHasDroppedStillCountsInAnother() {
        assertThatThrownBy(() -> stored(Nested.class).read("{\"fee\":{\"cents\":7},\"card\":[]}"))
                .hasMessageContaining("[card]");
    }

    @Test
    void computedPropertyMayChangeItsValue() {
        assertThat(stored(Changing.class).read(stored(Changing.class).write(new Changing(7))))
                .isEqualTo(new Changing(7));
    }

    @Test
    void acceptsATimestampAsADateAndAHashSetOfObjectsWithoutEquals() {
        HashSet<Posting> postings = new HashSet<>();
        for (int cents = 0; cents < 20; cents++) {
            Posting posting = new Posting();
            posting.cents = cents;
            postings.add(posting);
        }

        assertThat(stored(Entity.class).write(new Entity(Timestamp.from(Instant.EPOCH), postings)))
                .contains("1970");
    }

    @Test
    void doesNotTruncateADecimalWhoseFieldHasBecomeAnInteger() {
        assertThatThrownBy(() -> stored(Reduced.class).read("{\"cents\":7.50}")).hasMessageContaining("7.50");
    }

    @Test
    void randomValuesAreReadBackEqualOrRejected() {
        Random random = new Random(1);
        JsonCodec untyped = stored(Untyped.class);
        JsonCodec typed = stored(Typed.class);
        int accepted = 0;
        for (int i = 0; i < 1_000; i++) {
            Typed declared = typed(random);
            assertThat(typed.read(typed.write(declared))).isEqualTo(declared);
            Untyped value = new Untyped(any(random, 3));
            try {
                assertThat(untyped.read(untyped.write(value))).isEqualTo(value);
                accepted++;
            } catch (IllegalArgumentException rejection) {
                assertThat(rejection).hasMessageStartingWith("The value");
            }
        }
        assertThat(accepted).isBetween(200, 800);
    }

    private static Typed typed(Random random) {
        return new Typed(
                Instant.ofEpochSecond(random.nextInt(), random.nextInt()).atZone(ZoneId.of("Europe/Paris")),
                BigDecimal.valueOf(random.nextLong(), random.nextInt(-3, 30)),
                Optional.of(new UUID(random.nextLong(), 0)).filter(id -> random.nextBoolean()),
                Map.of(random.nextLong(), Double.longBitsToDouble(random.nextLong())),
                new String(random.ints(5, 0, 0x11000).toArray(), 0, 5));
    }

    private static Object any(Random random, int depth) {
        return switch (random.nextInt(depth == 0 ? 7 : 11)) {
            case 0 -> random.nextInt();
            case 1 -> random.nextLong() >> random.nextInt(64);
            case 2 -> random.nextDouble();
            case 3 -> typed(random).amount();
            case 4 -> typed(random).text();
            case 5 -> random.nextBoolean();
            case 6 -> typed(random);
            case 7 -> Set.of(any(random, depth - 1));
            case 8 -> Map.of(any(random, 0), any(random, depth - 1));
            default -> List.of(any(random, depth - 1), any(random, depth - 1));
        };
    }
}
