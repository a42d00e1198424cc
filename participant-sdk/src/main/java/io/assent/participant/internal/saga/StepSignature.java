package io.assent.participant.internal.saga;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.saga.StepArguments.StoredParameter;
import io.assent.participant.internal.saga.StepCatalog.BeanMethod;
import io.assent.participant.internal.value.JsonCodec;
import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * The parameters and the result of a step or a compensation. Matching the two decides which values the step stores, and
 * which of them each parameter of the compensation receives.
 */
record StepSignature(BeanMethod source, String step, List<StoredParameter> parameters, StepResult result) {

    /** The types of the objects that Spring MVC provides to a controller. Most are in optional libraries. */
    private static final Pattern INFRASTRUCTURE = Pattern.compile(
            "jakarta\\.servlet\\..*|java\\.security\\.Principal"
                    + "|java\\.io\\.(InputStream|Reader)|org\\.springframework\\.((web|ui|validation|security)\\..*|http\\.HttpHeaders)");

    /** The annotations of values that can be credentials, or differ between a request and its retry. */
    private static final Pattern REQUEST_METADATA =
            Pattern.compile("org\\.springframework\\..*\\.(RequestHeader|CookieValue"
                    + "|RequestAttribute|SessionAttribute|AuthenticationPrincipal|CurrentSecurityContext)");

    /** What a compensation takes. The result, if any, is its last parameter. */
    record Binding(StepArguments arguments, @Nullable StepResult result) {

        /** Returns the arguments of the compensation. */
        @Nullable
        Object[] read(String storedArguments, String storedResult) {
            @Nullable Object[] all = new @Nullable Object[arguments.values().size() + (result == null ? 0 : 1)];
            arguments.read(storedArguments, all);
            if (result != null) {
                all[all.length - 1] = result.read(storedResult);
            }
            return all;
        }
    }

    /** What a step stores, and what its compensation takes. */
    record Match(StepArguments stored, Binding binding) {}

    static StepSignature of(BeanMethod source, String step, JsonMapper json) {
        Parameter[] declared = source.method().getParameters();
        String suffix = " of the step \"" + step + "\"";
        List<StoredParameter> parameters = IntStream.range(0, declared.length)
                .mapToObj(index -> {
                    Parameter parameter = declared[index];
                    String description = "The argument \"" + parameter.getName() + "\"" + suffix;
                    return new StoredParameter(
                            index,
                            parameter,
                            codec(source, parameter.getParameterizedType(), description, json),
                            false);
                })
                .toList();
        JsonCodec result = codec(source, source.method().getGenericReturnType(), "The result" + suffix, json);
        return new StepSignature(source, step, parameters, StepResult.of(result));
    }

    private static JsonCodec codec(BeanMethod source, Type declared, String description, JsonMapper json) {
        Type type = GenericTypeResolver.resolveType(declared, source.type());
        if (type instanceof Class<?> plain) {
            type = plain == void.class ? Void.class : ClassUtils.resolvePrimitiveIfNecessary(plain);
        }
        return new JsonCodec(json, json.constructType(type), description);
    }

    /**
     * Matches this step with its compensation: by position if the step has one value and the compensation takes it
     * first, and otherwise by name.
     *
     * @throws StartupRefusedException if a parameter of the compensation has no value, or could mean several
     */
    Match match(StepSignature compensation) {
        List<StoredParameter> taken = compensation.parameters;
        List<StoredParameter> stored = parameters.stream()
                .filter(value -> !INFRASTRUCTURE
                        .matcher(value.parameter().getType().getName())
                        .matches())
                .filter(value -> !isRequestMetadata(value) || contains(taken, value))
                .toList();
        List<StoredParameter> single = parameters.size() == 1 ? parameters : stored;
        boolean byPosition = single.size() == 1
                && (taken.size() == 1 || taken.size() == 2)
                && taken.getFirst().hasTypeOf(single.getFirst())
                && (parameters.size() == 1 || contains(single, taken.getFirst()));
        Match match = byPosition
                ? new Match(new StepArguments(single, false), compensation.bind(false, taken.size() == 2))
                : new Match(
                        byName(stored, taken),
                        compensation.bind(true, !taken.isEmpty() && !contains(stored, taken.getLast())));
        requireStorable(match.stored());
        compensation.requireStorable(match.binding().arguments());
        requireFit(compensation, match);
        return match;
    }

    private static StepArguments byName(List<StoredParameter> stored, List<StoredParameter> taken) {
        return new StepArguments(
                stored.stream()
                        .map(value -> contains(taken, value) ? value : value.forComparison())
                        .toList(),
                true);
    }

    /** Binds this compensation to the stored arguments of a step that the application no longer has. */
    Binding bindTo(String stored) {
        if (!StepArguments.hasNames(stored) && (parameters.size() == 1 || parameters.size() == 2)) {
            return bind(false, parameters.size() == 2);
        }
        return bind(true, !parameters.isEmpty() && !parameters.getLast().isIn(stored));
    }

    private Binding bind(boolean byName, boolean takesResult) {
        return new Binding(
                new StepArguments(parameters.subList(0, parameters.size() - (takesResult ? 1 : 0)), byName),
                takesResult ? StepResult.of(parameters.getLast().codec()) : null);
    }

    /** As in Spring MVC, the annotation can be on the method of an interface. */
    private boolean isRequestMetadata(StoredParameter value) {
        return MergedAnnotations.from(new AnnotatedMethod(source.method())
                        .getMethodParameters()[value.index()].getParameterAnnotations())
                .stream()
                .anyMatch(annotation ->
                        REQUEST_METADATA.matcher(annotation.getType().getName()).matches());
    }

    private static boolean contains(List<StoredParameter> values, StoredParameter wanted) {
        return values.stream().anyMatch(value -> value.name().equals(wanted.name()));
    }

    private void requireStorable(StepArguments arguments) {
        for (StoredParameter value : arguments.values()) {
            if (value.codec().type().isJavaLangObject()) {
                throw source.unusable(
                        "does not declare the type of its argument", "Replace Object with the exact type.");
            }
            if (arguments.byName() && !value.parameter().isNamePresent()) {
                throw source.unusable(
                        "has no parameter names, under which its values are stored", "Compile with -parameters.");
            }
        }
        if (!result.isEntity() && !result.hasDeclaredType()) {
            throw source.unusable("does not declare the type of its result", "Replace Object with the exact type.");
        }
    }

    private void requireFit(StepSignature compensation, Match match) {
        List<StoredParameter> stored = match.stored().values();
        List<StoredParameter> named =
                match.stored().byName() ? match.binding().arguments().values() : stored;
        for (StoredParameter taken : named) {
            if (stored.stream().noneMatch(value -> value.name().equals(taken.name()) && value.hasTypeOf(taken))) {
                throw misfit(compensation, taken, stored);
            }
        }
        StepResult takenResult = match.binding().result();
        if (takenResult == null) {
            return;
        }
        StoredParameter last = compensation.parameters.getLast();
        if (!result.hasDeclaredType()
                || !takenResult.value().type().equals(result.value().type())) {
            throw misfit(compensation, last, stored);
        }
        for (StoredParameter value : stored) {
            // A misspelled name must not silently receive the result.
            if (value.hasTypeOf(last) && !contains(named, value)) {
                throw compensation.source.unusable(
                        "has the parameter \"" + last.name() + "\", which could mean the result of the step \"" + step
                                + "\" or its argument \"" + value.name() + "\"",
                        "Rename it to \"" + value.name()
                                + "\", or add that parameter before it to receive the result.");
            }
        }
    }

    private StartupRefusedException misfit(
            StepSignature compensation, StoredParameter taken, List<StoredParameter> stored) {
        String available = stored.stream()
                .map(value -> value.codec().type().toCanonical() + " " + value.name())
                .collect(Collectors.joining(", ", "(", ")"));
        return compensation.source.unusable(
                "does not take the types and names of the step \"" + step + "\" in its parameter \"" + taken.name()
                        + "\"",
                "Declare any of the parameters " + available
                        + (result.hasDeclaredType()
                                ? ", optionally followed by the result, of type "
                                        + result.value().type().toCanonical() + " and with another name."
                                : ". To take the result too, declare the body's type in the step's ResponseEntity."));
    }
}
