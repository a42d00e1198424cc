package io.assent.participant.internal.saga;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.IdempotencyKeyExpression;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.json.JsonMapper;

/**
 * The application's steps and compensations, by name. They are found from the types of the beans, including lazy ones,
 * and are checked together with the {@link Saga} methods.
 */
public final class StepCatalog {

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
    private static final List<Class<? extends Annotation>> ANNOTATIONS =
            List.of(Saga.class, SagaStep.class, Compensate.class);

    private final ConfigurableListableBeanFactory beans;
    private final Supplier<JsonMapper> json = SingletonSupplier.of(JsonCodec::newMapper);
    private final TransactionAttributeSource transactions = new AnnotationTransactionAttributeSource(false);
    private final Map<String, Step> steps = new HashMap<>();
    private final Map<String, Compensation> compensations = new HashMap<>();
    private @Nullable String firstUser;

    /** A method of a bean whose target has the given type. */
    record BeanMethod(String bean, Class<?> type, Method method) {

        StartupRefusedException unusable(String problem, String remedy) {
            return SagaMethods.unusable(type, method, problem, remedy);
        }
    }

    /** A {@link SagaStep} method. */
    record Step(
            String name,
            BeanMethod source,
            @Nullable IdempotencyKeyExpression key,
            JsonCodec argument,
            JsonCodec result) {}

    /** A {@link Compensate} method. The result is null if the method does not take it. */
    record Compensation(
            BeanMethod source, JsonCodec argument, @Nullable JsonCodec result) {}

    /**
     * Finds and checks the annotated methods.
     *
     * @throws StartupRefusedException if one of them could lose work
     */
    public StepCatalog(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type =
                    ScopedProxyUtils.isScopedTarget(bean) ? null : AutoProxyUtils.determineTargetClass(beans, bean);
            if (type != null) {
                Class<?> own = ClassUtils.getUserClass(type);
                annotatedMethods(own).forEach(method -> add(new BeanMethod(bean, own, method)));
            }
        }
        steps.values().forEach(this::checkPair);
    }

    private static Set<Method> annotatedMethods(Class<?> type) {
        if (!AnnotationUtils.isCandidateClass(type, ANNOTATIONS)
                || type.getName().startsWith("org.springframework.")) {
            return Set.of();
        }
        try {
            return MethodIntrospector.selectMethods(type, (ReflectionUtils.MethodFilter) method -> ANNOTATIONS.stream()
                    .anyMatch(annotation -> AnnotatedElementUtils.hasAnnotation(method, annotation)));
        } catch (IllegalStateException | NoClassDefFoundError e) {
            return Set.of(); // The class belongs to a library with optional dependencies.
        }
    }

    /** Returns the name of a class with a saga annotation, or empty if the application has none. */
    public Optional<String> anyUser() {
        return Optional.ofNullable(firstUser);
    }

    /** Returns whether the application has a step or a compensation, and therefore needs the table. */
    public boolean hasSteps() {
        return !compensations.isEmpty();
    }

    Optional<Step> step(String name) {
        return Optional.ofNullable(steps.get(name));
    }

    Optional<Compensation> compensation(String step) {
        return Optional.ofNullable(compensations.get(step));
    }

    private void add(BeanMethod source) {
        firstUser = source.type().getName();
        Method method = source.method();
        SagaMethods.requireAdvisable(source.type(), method);
        Saga saga = AnnotatedElementUtils.findMergedAnnotation(method, Saga.class);
        SagaStep step = AnnotatedElementUtils.findMergedAnnotation(method, SagaStep.class);
        Compensate compensate = AnnotatedElementUtils.findMergedAnnotation(method, Compensate.class);
        if (compensate != null) {
            if (saga != null || step != null) {
                throw source.unusable("is both a compensation and a saga or step", "Use separate methods.");
            }
            addCompensation(source, compensate);
            return;
        }
        SagaMethods.rejectSelfInvocation(source.type(), method);
        if (saga != null) {
            checkSaga(source, saga, step != null);
        }
        if (step != null) {
            addStep(source, step);
        }
    }

    private void checkSaga(BeanMethod source, Saga saga, boolean isStep) {
        try {
            SagaInterceptor.Settings unused =
                    SagaInterceptor.Settings.of(saga, source.type(), source.method(), beans::resolveEmbeddedValue);
        } catch (IllegalArgumentException e) {
            throw source.unusable("has an invalid name, key or timeout", String.valueOf(e.getMessage()));
        }
        TransactionAttribute declared = declared(source);
        boolean writes = declared != null
                && !declared.isReadOnly()
                && declared.getPropagationBehavior() != TransactionDefinition.PROPAGATION_NOT_SUPPORTED
                && declared.getPropagationBehavior() != TransactionDefinition.PROPAGATION_NEVER;
        if (!isStep && (writes || AnnotationPointcuts.isDistributed(source.method(), source.type()))) {
            throw source.unusable(
                    "is both a saga and a transaction, whose changes would stay if the saga were cancelled",
                    "Remove @Transactional or @DistributedTransactional from the method and its class, and move the"
                            + " changes to a @SagaStep.");
        }
    }

    private void addStep(BeanMethod source, SagaStep annotation) {
        String name = annotation.value();
        checkNameAndTransaction(source, name);
        if (source.method().getParameterCount() != 1) {
            throw source.unusable(
                    "does not have exactly one parameter",
                    "Combine the values in a record, whose components are stored by name.");
        }
        Step step = new Step(
                name,
                source,
                annotation.key().isEmpty() ? null : new IdempotencyKeyExpression(annotation.key(), source.method()),
                codec(source, 0, "argument", name),
                codec(source, -1, "result", name));
        Step other = steps.put(name, step);
        if (other != null) {
            throw duplicate(source, name, other.source());
        }
    }

    private void addCompensation(BeanMethod source, Compensate annotation) {
        int parameters = source.method().getParameterCount();
        if (annotation.value().length == 0
                || source.method().getReturnType() != void.class
                || parameters < 1
                || parameters > 2) {
            throw source.unusable(
                    "does not have the form of a compensation",
                    "Name a step, return void, and take the step's argument, optionally followed by its result.");
        }
        for (String name : annotation.value()) {
            checkNameAndTransaction(source, name);
            Compensation other = compensations.put(
                    name,
                    new Compensation(
                            source,
                            codec(source, 0, "argument", name),
                            parameters == 1 ? null : codec(source, 1, "result", name)));
            if (other != null) {
                throw duplicate(source, name, other.source());
            }
        }
    }

    private void checkNameAndTransaction(BeanMethod source, String name) {
        if (!NAME.matcher(name).matches()) {
            throw source.unusable(
                    "has the invalid step name \"" + name + "\"",
                    "Use at most 64 letters, digits, dots, hyphens and underscores, beginning with a letter or digit.");
        }
        TransactionAttribute declared = declared(source);
        if (declared != null && declared.isReadOnly()) {
            throw source.unusable("has a read-only transaction", "Annotate the method itself with @Transactional.");
        }
    }

    private static StartupRefusedException duplicate(BeanMethod source, String name, BeanMethod other) {
        return source.unusable(
                "shares the step name \"" + name + "\" with the method "
                        + other.method().getName() + " of the bean \"" + other.bean() + "\"",
                "Give each step its own name and one compensation.");
    }

    /** Returns the codec of a parameter, or of the result if the index is -1. */
    private JsonCodec codec(BeanMethod source, int index, String role, String step) {
        Method method = source.method();
        java.lang.reflect.Type declared = GenericTypeResolver.resolveType(
                index < 0 ? method.getGenericReturnType() : method.getGenericParameterTypes()[index], source.type());
        JavaType type = json.get().constructType(declared instanceof Class<?> plain ? wrap(plain) : declared);
        if (type.isJavaLangObject()) {
            throw source.unusable("does not declare the type of its " + role, "Replace Object with the exact type.");
        }
        return new JsonCodec(json.get(), type, "The " + role + " of the step \"" + step + "\"");
    }

    private static Class<?> wrap(Class<?> type) {
        return type == void.class ? Void.class : ClassUtils.resolvePrimitiveIfNecessary(type);
    }

    private void checkPair(Step step) {
        Compensation compensation = compensation(step.name())
                .orElseThrow(() -> step.source()
                        .unusable(
                                "has no compensation",
                                "Add a method with @Compensate(\"" + step.name() + "\") to a bean."));
        JsonCodec result = compensation.result();
        if (!compensation.argument().type().equals(step.argument().type())
                || (result != null && !result.type().equals(step.result().type()))) {
            throw compensation
                    .source()
                    .unusable(
                            "does not take the types of the step \"" + step.name() + "\"",
                            "Declare a parameter of type "
                                    + step.argument().type().toCanonical()
                                    + ", optionally followed by one of type "
                                    + step.result().type().toCanonical() + ".");
        }
        if (!managerOf(step.source()).equals(managerOf(compensation.source()))) {
            throw compensation
                    .source()
                    .unusable(
                            "does not name the transaction manager of the step \"" + step.name() + "\"",
                            "Give both methods the same value in @Transactional.");
        }
    }

    private String managerOf(BeanMethod source) {
        TransactionAttribute declared = declared(source);
        return declared == null ? "" : Objects.toString(declared.getQualifier(), "");
    }

    private @Nullable TransactionAttribute declared(BeanMethod source) {
        return transactions.getTransactionAttribute(source.method(), source.type());
    }
}
