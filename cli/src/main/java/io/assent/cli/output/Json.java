package io.assent.cli.output;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.ResolutionView;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.api.TransactionsView;
import java.util.List;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.json.JsonMapper;

/** The JSON mapping of responses, results and backup manifests. */
public final class Json {

    /** Ignores the additional fields of later releases, rejects a missing list, and writes only ASCII. */
    public static final JsonMapper MAPPER = JsonMapper.builder()
            .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
            .withConfigOverride(List.class, lists -> lists.setNullHandling(JsonSetter.Value.forValueNulls(Nulls.FAIL)))
            .addMixIn(TransactionView.class, OptionalLists.class)
            .addMixIn(FoundTransactionView.class, OptionalLists.class)
            .addMixIn(TransactionsView.class, OptionalLists.class)
            .build();

    /** A mix-in for the lists that a response may omit. */
    interface OptionalLists {
        @JsonSetter(nulls = Nulls.SET)
        List<ResolutionView> resolutions();

        @JsonSetter(nulls = Nulls.SET)
        List<MissingNodeView> gaps();
    }

    private Json() {}

    public static String indented(Object value) {
        return MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(value);
    }
}
