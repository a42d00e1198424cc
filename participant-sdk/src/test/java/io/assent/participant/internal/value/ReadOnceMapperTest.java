package io.assent.participant.internal.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verifyNoInteractions;

import java.sql.Blob;
import java.sql.Clob;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.data.util.Lazy;
import tools.jackson.databind.json.JsonMapper;

/** Tests that storing a value which no compensation takes leaves its content to the application. */
class ReadOnceMapperTest {

    private static final JsonMapper JSON = JsonCodec.newMapper();

    record Batch(String name, Object rows) {}

    private static JsonCodec codec(Class<?> type) {
        return new JsonCodec(JSON, JSON.constructType(type), "The value");
    }

    @Test
    void iteratorsAndStreamsInsideAValueAreNotConsumedAndItsOtherFieldsStillDistinguishIt() {
        Iterator<Integer> rows = List.of(1, 2).iterator();
        Iterable<Integer> once = () -> rows;
        Stream<Integer> stream = Stream.of(3);
        IntStream numbers = IntStream.of(4);
        JsonCodec codec = codec(Batch.class);

        for (Object part : List.of(rows, once, stream, numbers, Map.of("rows", rows), Optional.of(rows))) {
            assertThat(codec.writeIfRestorable(new Batch("a", part))).isEmpty();
            assertThat(new ValueHashes(codec, "salt").earlierDigest(new Batch("a", part)))
                    .isNotEqualTo(new ValueHashes(codec, "salt").earlierDigest(new Batch("b", part)));
        }
        assertThat(codec(Iterable.class).writeIfRestorable(once)).isEmpty();

        assertThat(rows).toIterable().containsExactly(1, 2);
        assertThat(stream).containsExactly(3);
        assertThat(numbers).containsExactly(4);
    }

    @Test
    void collectionThatIsDeclaredAsIterableIsStored() {
        assertThat(codec(Iterable.class).writeIfRestorable(List.of(1, 2))).hasValue("[1,2]");
    }

    @Test
    void lazyValuesAndLargeObjectsAreNotRead() {
        Supplier<String> source = mock();
        Blob blob = mock();
        Clob clob = mock();

        for (Object part : List.of(Lazy.of(source), blob, clob)) {
            assertThat(codec(Batch.class).writeIfRestorable(new Batch("a", part)))
                    .isEmpty();
        }

        verifyNoInteractions(source, blob, clob);
    }
}
