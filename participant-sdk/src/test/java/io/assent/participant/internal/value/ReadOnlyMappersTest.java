package io.assent.participant.internal.value;

import static com.fasterxml.jackson.annotation.JsonProperty.Access.READ_ONLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/** Tests values with {@code READ_ONLY} properties, which are either derived from the others or generated. */
class ReadOnlyMappersTest {

    private static final JsonMapper JSON = JsonCodec.newMapper();

    interface Label {
        String getText();
    }

    record Text(String text) implements Label {
        @Override
        public String getText() {
            return text;
        }
    }

    @SuppressWarnings("UnusedVariable") // Jackson reads the field.
    static class WithInterface {
        @JsonProperty(access = READ_ONLY)
        private final Label label;

        public final int cents;

        WithInterface(@JsonProperty("cents") int cents) {
            this.cents = cents;
            this.label = new Text(cents + " cents");
        }
    }

    @SuppressWarnings("UnusedVariable") // Only the setter's type matters.
    static class WithOtherType {
        public List<Integer> amounts = List.of(1, 2);
        private transient int total;

        @JsonProperty(access = READ_ONLY)
        public String getTotal() {
            return amounts.size() + " items";
        }

        public void setTotal(int total) {
            this.total = total;
        }
    }

    static class WithRejectingSetter {
        public int cents = 7;

        @JsonProperty(access = READ_ONLY)
        public int getTwice() {
            return 2 * cents;
        }

        public void setTwice(int unused) {
            throw new UnsupportedOperationException();
        }
    }

    static class WithId {
        @JsonProperty(access = READ_ONLY)
        public long id;
    }

    private static JsonCodec codec(Class<?> type) {
        return new JsonCodec(JSON, JSON.constructType(type), "The value");
    }

    static Stream<Object> derived() {
        return Stream.of(new WithInterface(7), new WithOtherType(), new WithRejectingSetter());
    }

    @ParameterizedTest
    @MethodSource("derived")
    void derivedPropertyThatCannotBeReadBackIsNotStored(Object value) {
        JsonCodec codec = codec(value.getClass());

        assertThat(codec.read(codec.write(value))).usingRecursiveComparison().isEqualTo(value);
    }

    @ParameterizedTest
    @MethodSource("derived")
    void derivedPropertyThatAnEarlierReleaseHasStoredIsSkipped(Object value) {
        String stored = JsonMapper.shared().writeValueAsString(value);

        assertThat(codec(value.getClass()).read(stored))
                .usingRecursiveComparison()
                .isEqualTo(value);
    }

    @Test
    void generatedIdIsReadBackOrRejectedButNeverSkipped() {
        WithId saved = new WithId();
        saved.id = 41;
        JsonCodec codec = codec(WithId.class);

        assertThat(codec.read(codec.write(saved))).usingRecursiveComparison().isEqualTo(saved);
        assertThatThrownBy(() -> codec.read("{\"id\":\"a-41\"}")).hasMessageContaining("does not fit");
    }
}
