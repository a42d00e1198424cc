package io.assent.participant.internal.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.time.LocalDate;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** Tests that a value written for Jackson 2 is stored exactly or is rejected. */
class Jackson2ValuesTest {

    record Plain(@JsonProperty("due_on") LocalDate due) {}

    record Custom(
            @JsonSerialize(using = ToStringSerializer.class) long card) {}

    record Both(
            @JsonSerialize(using = ToStringSerializer.class) @tools.jackson.databind.annotation.JsonSerialize
            long card) {}

    record Tree(JsonNode node) {}

    private static String write(Object value) {
        JsonMapper json = JsonCodec.newMapper();
        return new JsonCodec(json, json.constructType(value.getClass()), "The argument").write(value);
    }

    @Test
    void appliesTheCommonAnnotations() {
        assertThat(write(new Plain(LocalDate.of(2030, 1, 2)))).isEqualTo("{\"due_on\":\"2030-01-02\"}");
    }

    @Test
    void rejectsASerializerUnlessJackson3IsConfiguredToo() {
        assertThatThrownBy(() -> write(new Custom(7))).hasMessageContaining("Jackson 2's @JsonSerialize on card");
        assertThat(write(new Both(7))).isEqualTo("{\"card\":7}");
    }

    @Test
    void rejectsATree() {
        assertThatThrownBy(() ->
                        write(new Tree(JsonNodeFactory.instance.objectNode().put("cents", 7))))
                .hasMessageContaining("cannot be written as JSON and read back");
    }
}
