package io.assent.participant.internal.value;

import java.io.Writer;
import java.sql.Blob;
import java.sql.Clob;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.BaseStream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.InputStreamSource;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.jdk.IterableSerializer;

/**
 * Provides a mapper that writes null in place of iterators, streams and other parts of a value that may be readable
 * only once. Writing such a part would take its content away from the application.
 */
final class ReadOnceMapper {

    /**
     * The types that may be readable only once. They include suppliers, because one such as Spring Data's {@code Lazy}
     * keeps the value of its first evaluation, which would then precede the application's changes.
     */
    private static final List<Class<?>> TYPES =
            List.of(Iterator.class, BaseStream.class, InputStreamSource.class, Blob.class, Clob.class, Supplier.class);

    static final JsonMapper INSTANCE = JsonCodec.newMapper()
            .rebuild()
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .addModule(new SimpleModule("read-once").setSerializerModifier(new Selection()))
            .build();

    private ReadOnceMapper() {}

    /** Returns whether writing the value would reach a part that may be readable only once. */
    static boolean findsPartOf(@Nullable Object value) {
        AtomicBoolean found = new AtomicBoolean();
        try {
            INSTANCE.writer().withAttribute(Omission.class, found).writeValue(Writer.nullWriter(), value);
        } catch (JacksonException e) {
            return found.get(); // An ordinary write would fail at the same place, and so would reach no later part.
        }
        return found.get();
    }

    /**
     * Selects the values to omit: an {@code Iterable} that Jackson would iterate over although it is not a collection,
     * and an instance of one of the {@link #TYPES} that is neither a record nor an enum constant.
     */
    private static final class Selection extends ValueSerializerModifier {

        @Override
        public ValueSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
            Class<?> type = bean.getBeanClass();
            boolean readOnce = serializer instanceof IterableSerializer
                    || (!type.isRecord()
                            && !type.isEnum()
                            && TYPES.stream().anyMatch(each -> each.isAssignableFrom(type)));
            return readOnce ? new Omission() : serializer;
        }
    }

    /** Writes null, and sets the flag that {@link #findsPartOf} passes as an attribute of the writer. */
    private static final class Omission extends ValueSerializer<Object> {

        @Override
        public void serialize(Object value, JsonGenerator output, SerializationContext context) {
            if (context.getAttribute(Omission.class) instanceof AtomicBoolean found) {
                found.set(true);
            }
            output.writeNull();
        }
    }
}
