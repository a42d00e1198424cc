package io.assent.participant.internal.saga;

import io.assent.participant.internal.saga.StepArguments.Form;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.internal.value.ResultCodec;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.GenericTypeResolver;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * The parameters and the result of a step or a compensation, each with the codec for its declared type. {@link
 * SignatureMatcher} pairs the signature of a step with that of its compensation.
 *
 * @param step the name of the step
 */
record StepSignature(BeanMethod source, String step, List<StoredParameter> parameters, ResultCodec result) {

    /**
     * The stored values that a compensation takes.
     *
     * @param result reads the step's result for the last parameter, or null if the compensation does not take it
     */
    record Binding(StepArguments arguments, @Nullable ResultCodec result) {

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

    static StepSignature of(BeanMethod source, String step, JsonMapper json) {
        String suffix = " of the step \"" + step + "\"";
        JsonCodec result = codec(source.type(), source.method().getGenericReturnType(), "The result" + suffix, json);
        return new StepSignature(
                source, step, parametersOf(source.method(), source.type(), suffix, json), ResultCodec.of(result));
    }

    /**
     * Returns all parameters of a bean's method.
     *
     * @param suffix names the method in error messages
     */
    static List<StoredParameter> parametersOf(Method method, Class<?> bean, String suffix, JsonMapper json) {
        Parameter[] declared = method.getParameters();
        return IntStream.range(0, declared.length)
                .mapToObj(index -> {
                    Parameter parameter = declared[index];
                    String description = "The argument \"" + parameter.getName() + "\"" + suffix;
                    return new StoredParameter(
                            index,
                            parameter,
                            codec(bean, parameter.getParameterizedType(), description, json),
                            /* onlyCompared= */ false);
                })
                .toList();
    }

    private static JsonCodec codec(Class<?> bean, Type declared, String description, JsonMapper json) {
        Type type = GenericTypeResolver.resolveType(declared, bean);
        if (type instanceof Class<?> plain) {
            type = plain == void.class ? Void.class : ClassUtils.resolvePrimitiveIfNecessary(plain);
        }
        return new JsonCodec(json, json.constructType(type), description);
    }

    /** Binds this compensation's first parameter to the step's only argument, and any second one to the result. */
    Binding bindByPosition() {
        return bind(Form.SINGLE_VALUE, parameters.size() == 2);
    }

    /** Returns whether this compensation has one parameter for the argument, and at most one more for the result. */
    boolean canBindByPosition() {
        return parameters.size() == 1 || parameters.size() == 2;
    }

    /**
     * Binds this compensation's parameters to the step's arguments of the same names. If the step has no argument with
     * the name of the last parameter, that parameter receives the result.
     */
    Binding bindByName(Predicate<StoredParameter> isArgument) {
        return bind(Form.BY_NAME, !parameters.isEmpty() && !isArgument.test(parameters.getLast()));
    }

    /**
     * Binds this compensation for a step that has been renamed or removed. The step's signature is gone, so the binding
     * is inferred from its stored arguments.
     */
    Binding bindTo(String stored) {
        return !StepArguments.hasNames(stored) && canBindByPosition()
                ? bindByPosition()
                : bindByName(parameter -> parameter.isIn(stored));
    }

    private Binding bind(Form form, boolean takesResult) {
        return new Binding(
                new StepArguments(parameters.subList(0, parameters.size() - (takesResult ? 1 : 0)), form),
                takesResult ? ResultCodec.of(parameters.getLast().codec()) : null);
    }
}
