package io.assent.coordinator.rest;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.assent.protocol.api.AttentionView;
import io.assent.protocol.api.BatchAnswer;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BeginRequest;
import io.assent.protocol.api.BranchView;
import io.assent.protocol.api.CommitRequest;
import io.assent.protocol.api.EventView;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.HeuristicView;
import io.assent.protocol.api.LiveEventView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.ProblemView;
import io.assent.protocol.api.ReasonView;
import io.assent.protocol.api.ResolutionView;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.message.VotesAnswerForm;
import java.util.List;
import java.util.Map;
import org.springframework.boot.http.converter.autoconfigure.ServerHttpMessageConvertersCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.converter.json.JacksonJsonHttpMessageConverter;
import org.springframework.http.converter.yaml.JacksonYamlHttpMessageConverter;
import tools.jackson.core.JsonParser;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.deser.jdk.StringDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.LogicalType;

/**
 * Configures strict JSON mapping for the REST API only. Messages from participants are parsed leniently elsewhere.
 *
 * <p>A request with an unknown, duplicate or mistyped field is rejected, so that a request that uses a feature of a
 * later version is never executed in part.
 */
@Configuration(proxyBeanMethods = false)
class RestJson {

    /** A mix-in for types whose optional fields are omitted rather than written as {@code null}. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    private interface AbsentWhenNull {}

    /** A mix-in that omits the field which few transactions have. */
    interface AbsentResolutions {
        @JsonInclude(JsonInclude.Include.NON_NULL)
        List<ResolutionView> resolutions();
    }

    /** A mix-in that accepts numbers and booleans as label values. */
    interface ScalarLabels {
        @JsonDeserialize(contentUsing = LabelValueDeserializer.class)
        Map<String, String> labels();
    }

    /** Reads a number or boolean as its literal text, so that {@code 1.50} does not become {@code "1.5"}. */
    static final class LabelValueDeserializer extends ValueDeserializer<String> {
        @Override
        public String deserialize(JsonParser parser, DeserializationContext context) {
            return parser.currentToken().isScalarValue()
                    ? parser.getString()
                    : (String) context.handleUnexpectedToken(String.class, parser);
        }
    }

    /** Replaces Jackson's own deserializer, with which a list of strings reads into a nested list and loses its place. */
    static final class ElementDeserializer extends StringDeserializer {}

    /** The strict mapper. It is not a bean, so that it is not injected anywhere else. */
    static final JsonMapper STRICT = strictMapper();

    static {
        // Jackson introspects a type at its first use, which on a follower would prolong a failover.
        for (Class<?> type : List.of(
                BatchRequest.class,
                BatchAnswer.class,
                BeginRequest.class,
                CommitRequest.class,
                TransactionView.class,
                BranchView.class,
                ProblemView.class)) {
            STRICT.readerFor(type);
            STRICT.writerFor(type);
        }
    }

    private static JsonMapper strictMapper() {
        return JsonMapper.builder(JsonFactory.builder()
                        .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                        .build())
                .enable(
                        DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
                .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS, MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
                .withCoercionConfig(
                        LogicalType.Textual,
                        config -> config.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
                                .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
                                .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail))
                .addModule(new SimpleModule().addDeserializer(String.class, new ElementDeserializer()))
                .addMixIn(BeginRequest.class, ScalarLabels.class)
                .addMixIn(TransactionView.class, AbsentResolutions.class)
                .addMixIn(FoundTransactionView.class, AbsentResolutions.class)
                .addMixIn(ResolutionView.class, AbsentWhenNull.class)
                .addMixIn(LookupAnswer.Item.class, AbsentWhenNull.class)
                .addMixIn(ProblemView.class, AbsentWhenNull.class)
                .addMixIn(ReasonView.class, AbsentWhenNull.class)
                .addMixIn(HeuristicView.class, AbsentWhenNull.class)
                .addMixIn(AttentionView.class, AbsentWhenNull.class)
                .addMixIn(EventView.class, AbsentWhenNull.class)
                .addMixIn(LiveEventView.class, AbsentWhenNull.class)
                .addMixIn(VotesAnswerForm.Item.class, AbsentWhenNull.class)
                .addMixIn(BatchAnswer.class, AbsentWhenNull.class)
                .build();
    }

    /** Spring MVC would also accept and produce YAML, without the strict rules, because springdoc depends on it. */
    @Bean
    ServerHttpMessageConvertersCustomizer strictRestJson() {
        return builder -> builder.withJsonConverter(new JacksonJsonHttpMessageConverter(STRICT))
                .configureMessageConvertersList(
                        converters -> converters.removeIf(JacksonYamlHttpMessageConverter.class::isInstance));
    }
}
