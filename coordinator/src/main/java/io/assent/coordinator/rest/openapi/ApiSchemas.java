package io.assent.coordinator.rest.openapi;

import io.assent.protocol.api.ActionReport;
import io.assent.protocol.api.BatchRequest;
import io.assent.protocol.api.BranchRequest;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.LeaseRequest;
import io.assent.protocol.api.LeasedIds;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.ResolutionRequest;
import io.assent.protocol.api.ResumptionReport;
import io.assent.protocol.api.SagaActionRequest;
import io.assent.protocol.api.WaitReport;
import io.assent.protocol.message.VotesForm;
import io.swagger.v3.core.converter.AnnotatedType;
import io.swagger.v3.core.converter.ModelConverter;
import io.swagger.v3.core.converter.ModelConverterContext;
import io.swagger.v3.oas.models.media.JsonSchema;
import io.swagger.v3.oas.models.media.Schema;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.stereotype.Component;
import tools.jackson.databind.type.TypeFactory;

/**
 * Adds to the OpenAPI schemas what the Java types of the API records do not express: the enum values of string fields,
 * the required fields, and unique names for nested records. Without unique names, all records named {@code Item} would
 * share one schema.
 */
@Component
final class ApiSchemas implements ModelConverter {

    private static final String PACKAGE = "io.assent.protocol.";
    private static final Set<String> INSTANTS =
            Set.of("deadline", "createdAt", "decidedAt", "completedAt", "since", "at", "joinedAt", "nextAttemptAt");

    /**
     * The required fields of each request. Request records accept {@code null} for every field, so that one response
     * can list all missing fields.
     */
    private static final Map<Class<?>, List<String>> REQUIRED_FIELDS = Map.ofEntries(
            Map.entry(BranchRequest.class, List.of("participant", "endpoint")),
            Map.entry(CommitBranch.class, List.of("participant")),
            Map.entry(LookupRequest.class, List.of("branches")),
            Map.entry(LookupRequest.Item.class, List.of("transaction", "branch")),
            Map.entry(WaitReport.class, List.of("participant", "instance")),
            Map.entry(WaitReport.Entry.class, List.of("transaction")),
            Map.entry(ActionReport.class, List.of("participant")),
            Map.entry(ActionReport.Entry.class, List.of("transaction", "id", "handler", "step")),
            Map.entry(ResumptionReport.class, List.of("participant")),
            Map.entry(ResumptionReport.Entry.class, List.of("id", "name")),
            Map.entry(ResolutionRequest.class, List.of("branch", "outcome", "reason")),
            Map.entry(SagaActionRequest.class, List.of()),
            Map.entry(BatchRequest.class, List.of("requests")),
            Map.entry(BatchRequest.LocalBranch.class, List.of("participant")),
            Map.entry(BatchRequest.Acknowledgement.class, List.of("transaction", "participant")),
            Map.entry(LeaseRequest.class, List.of("count")),
            Map.entry(LeasedIds.class, List.of("transactions")),
            Map.entry(VotesForm.class, List.of("acceptor", "incarnation", "votes")),
            Map.entry(VotesForm.Item.class, List.of("transaction", "branch", "participants")));

    private final Properties descriptions;

    /** Loads the field descriptions. */
    ApiSchemas() throws IOException {
        descriptions = PropertiesLoaderUtils.loadProperties(new ClassPathResource("api-fields.properties"));
    }

    @Override
    public @Nullable Schema<?> resolve(
            AnnotatedType type, ModelConverterContext context, Iterator<ModelConverter> others) {
        if (!others.hasNext()) {
            return null;
        }
        Class<?> described = TypeFactory.createDefaultInstance()
                .constructType(type.getType())
                .getRawClass();
        if (!described.getName().startsWith(PACKAGE)) {
            return others.next().resolve(type, context, others);
        }
        String name = name(described);
        Schema<?> resolved = others.next().resolve(type.name(name), context, others);
        Schema<?> definition = context.getDefinedModels().get(name);
        if (definition != null && definition.getProperties() != null) {
            describe(described, name, definition, context);
        }
        return resolved;
    }

    private static String name(Class<?> described) {
        Class<?> outer = described.getDeclaringClass();
        return outer == null
                ? described.getSimpleName()
                : outer.getSimpleName().replaceAll("(View|Form)$", "") + described.getSimpleName();
    }

    private void describe(Class<?> described, String name, Schema<?> definition, ModelConverterContext context) {
        List<String> required = required(described);
        definition.setRequired(required);
        definition.getProperties().replaceAll((field, schema) -> {
            Schema<?> documented = ApiEnum.ofField(name, field)
                    .<Schema<?>>map(values -> {
                        context.defineModel(values.schema(), values.definition());
                        return withEnum(schema, values);
                    })
                    .orElse(schema);
            if (!required.contains(field)) {
                documented = nullable(documented);
            }
            documented.setDescription(description(name, field));
            if (INSTANTS.contains(field)) {
                documented.setFormat("date-time");
            }
            return documented;
        });
    }

    private static Schema<?> withEnum(Schema<?> text, ApiEnum values) {
        if (text.getItems() == null) {
            return values.reference();
        }
        text.setItems(values.reference());
        return text;
    }

    /** Returns the description of a field. A search result falls back to the descriptions of a transaction's fields. */
    private @Nullable String description(String schema, String field) {
        return descriptions.getProperty(
                schema + "." + field, descriptions.getProperty(schema.replace("Found", "") + "." + field));
    }

    /**
     * Allows {@code null} for an optional field, which responses can contain. It also keeps generated clients from
     * sending an unset list as an empty one: a commit request without {@code branches} has a different meaning.
     */
    private static Schema<?> nullable(Schema<?> schema) {
        if (schema.get$ref() != null) {
            return new JsonSchema()
                    .addAnyOfItem(new JsonSchema().$ref(schema.get$ref()))
                    .addAnyOfItem(new JsonSchema().types(Set.of("null")));
        }
        if (schema.getTypes() != null) {
            schema.addType("null");
        }
        return schema;
    }

    private static List<String> required(Class<?> described) {
        if (REQUIRED_FIELDS.containsKey(described) || !described.isRecord()) {
            return REQUIRED_FIELDS.getOrDefault(described, List.of());
        }
        return Arrays.stream(described.getRecordComponents())
                .filter(component -> !component.getAnnotatedType().isAnnotationPresent(Nullable.class))
                .map(RecordComponent::getName)
                .toList();
    }
}
