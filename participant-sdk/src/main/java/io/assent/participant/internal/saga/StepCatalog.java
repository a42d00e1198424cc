package io.assent.participant.internal.saga;

import io.assent.participant.BranchOutside;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.IdempotencyKeyExpression;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.expression.ParseException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;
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
    private final AnnotationTransactionAttributeSource transactions = new AnnotationTransactionAttributeSource(false);
    private final Map<String, Step> steps = new HashMap<>();
    private final Map<String, BeanMethod> stepMethods = new TreeMap<>();
    private final Map<String, StepSignature> compensations = new HashMap<>();

    /** What each compensation takes from one of its steps, which also applies to the earlier names that it lists. */
    private final Map<BeanMethod, StepSignature.Binding> bindings = new HashMap<>();

    private final List<StartupRefusedException> mistakes = new ArrayList<>();
    private @Nullable String firstUser;
    private boolean hasIdempotencyKeys;

    /** A method of a bean whose target has the given type. */
    record BeanMethod(String bean, Class<?> type, Method method) {

        StartupRefusedException unusable(String problem, String remedy) {
            return SagaMethods.unusable(type, method, problem, remedy);
        }
    }

    /** A {@link SagaStep} method. */
    record Step(
            String name,
            @Nullable IdempotencyKeyExpression key,
            StepArguments arguments,
            StepResult result,
            StepSignature.Binding compensation) {}

    /** A {@link Compensate} method, and the stored values that it takes. */
    record Compensation(BeanMethod source, StepSignature.Binding binding) {}

    /**
     * Finds and checks the annotated methods.
     *
     * @throws StartupRefusedException with all their mistakes, if one of them could lose work
     */
    public StepCatalog(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        transactions.setEmbeddedValueResolver(new EmbeddedValueResolver(beans));
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type =
                    ScopedProxyUtils.isScopedTarget(bean) ? null : AutoProxyUtils.determineTargetClass(beans, bean);
            if (type != null) {
                Class<?> own = ClassUtils.getUserClass(type);
                annotatedMethods(own).forEach(method -> add(new BeanMethod(bean, own, method)));
            }
        }
        stepMethods.forEach((name, source) -> check(() -> addStep(name, source)));
        if (mistakes.size() == 1) {
            throw mistakes.getFirst();
        }
        if (!mistakes.isEmpty()) {
            throw new StartupRefusedException(
                    "The saga methods have " + mistakes.size() + " problems:\n"
                            + listMistakes(mistake -> String.valueOf(mistake.getMessage())),
                    listMistakes(StartupRefusedException::action));
        }
    }

    /** Continues after a failed check, so that one start reports all mistakes. */
    private void check(Runnable check) {
        try {
            check.run();
        } catch (StartupRefusedException mistake) {
            mistakes.add(mistake);
        }
    }

    private String listMistakes(Function<StartupRefusedException, String> text) {
        return IntStream.range(0, mistakes.size())
                .mapToObj(index -> (index + 1) + ". " + text.apply(mistakes.get(index)))
                .collect(Collectors.joining("\n"));
    }

    static Set<Method> annotatedMethods(Class<?> type) {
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

    /** Returns whether a saga method declares an idempotency key, so that the application needs the table of keys. */
    public boolean hasIdempotencyKeys() {
        return hasIdempotencyKeys;
    }

    Optional<Step> step(String name) {
        return Optional.ofNullable(steps.get(name));
    }

    /** Returns the compensation for a record, whose step the application may have renamed or removed. */
    Optional<Compensation> compensation(String step, String storedArguments) {
        return Optional.ofNullable(compensations.get(step))
                .map(method -> new Compensation(
                        method.source(),
                        step(step)
                                .map(Step::compensation)
                                .or(() -> Optional.ofNullable(bindings.get(method.source()))
                                        .filter(binding -> StepArguments.hasNames(storedArguments)))
                                .orElseGet(() -> method.bindTo(storedArguments))));
    }

    private void add(BeanMethod source) {
        firstUser = source.type().getName();
        Method method = source.method();
        Saga saga = AnnotatedElementUtils.findMergedAnnotation(method, Saga.class);
        SagaStep step = AnnotatedElementUtils.findMergedAnnotation(method, SagaStep.class);
        Compensate compensate = AnnotatedElementUtils.findMergedAnnotation(method, Compensate.class);
        check(() -> SagaMethods.requireAdvisable(source.type(), method, step == null && compensate == null));
        if (compensate != null) {
            if (saga != null || step != null) {
                mistakes.add(source.unusable("is both a compensation and a saga or step", "Use separate methods."));
            }
            addCompensation(source, compensate);
            return;
        }
        check(() -> SagaMethods.rejectSelfInvocation(source.type(), method));
        if (saga != null) {
            checkSaga(source, saga, step != null);
        }
        if (step != null) {
            check(() -> checkNameAndTransaction(source, step.value()));
            if (step.outside() == BranchOutside.LOCAL && declared(source) == null) {
                mistakes.add(source.unusable(
                        "has outside = LOCAL, but no transaction for callers without a saga", "Add @Transactional."));
            }
            BeanMethod other = stepMethods.putIfAbsent(step.value(), source);
            if (other != null) {
                mistakes.add(duplicate(source, step.value(), other));
            }
        }
    }

    private void checkSaga(BeanMethod source, Saga saga, boolean isStep) {
        hasIdempotencyKeys |= !saga.idempotencyKey().isEmpty();
        try {
            SagaInterceptor.Settings unused =
                    SagaInterceptor.Settings.of(saga, source.type(), source.method(), beans::resolveEmbeddedValue);
        } catch (IllegalArgumentException e) {
            mistakes.add(source.unusable("has an invalid name, key or timeout", String.valueOf(e.getMessage())));
        }
        TransactionAttribute declared = declared(source);
        boolean writes = declared != null
                && !declared.isReadOnly()
                && declared.getPropagationBehavior() != TransactionDefinition.PROPAGATION_NOT_SUPPORTED
                && declared.getPropagationBehavior() != TransactionDefinition.PROPAGATION_NEVER;
        if (!isStep && (writes || AnnotationPointcuts.isDistributed(source.method(), source.type()))) {
            mistakes.add(source.unusable(
                    "is both a saga and a transaction, whose changes would stay if the saga were cancelled",
                    "Remove @Transactional or @DistributedTransactional from the method and its class, and move the"
                            + " changes to a @SagaStep."));
        }
    }

    private void addStep(String name, BeanMethod source) {
        StepSignature compensation = compensations.get(name);
        if (compensation == null) {
            throw source.unusable("has no compensation", "Add a method with @Compensate(\"" + name + "\") to a bean.");
        }
        if (!managerOf(source).equals(managerOf(compensation.source()))) {
            mistakes.add(compensation
                    .source()
                    .unusable(
                            "does not name the transaction manager of the step \"" + name + "\"",
                            "Give both methods the same value in @Transactional."));
        }
        StepSignature signature = StepSignature.of(source, name, json.get());
        StepSignature.Match match = signature.match(compensation);
        steps.put(name, new Step(name, keyOf(source), match.stored(), signature.result(), match.binding()));
        bindings.put(compensation.source(), match.binding());
    }

    private static @Nullable IdempotencyKeyExpression keyOf(BeanMethod step) {
        String key = Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(step.method(), SagaStep.class))
                .key();
        try {
            return key.isEmpty() ? null : new IdempotencyKeyExpression(key, step.method());
        } catch (ParseException e) {
            throw step.unusable("has an invalid key", "The key must be a SpEL expression: " + e.getMessage());
        }
    }

    private void addCompensation(BeanMethod source, Compensate annotation) {
        if (annotation.value().length == 0 || source.method().getReturnType() != void.class) {
            mistakes.add(source.unusable("does not have the form of a compensation", "Name a step, and return void."));
        }
        for (String name : annotation.value()) {
            check(() -> checkNameAndTransaction(source, name));
            StepSignature other = compensations.putIfAbsent(name, StepSignature.of(source, name, json.get()));
            if (other != null) {
                mistakes.add(duplicate(source, name, other.source()));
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

    private String managerOf(BeanMethod source) {
        TransactionAttribute declared = declared(source);
        return declared == null ? "" : Objects.toString(declared.getQualifier(), "");
    }

    private @Nullable TransactionAttribute declared(BeanMethod source) {
        return transactions.getTransactionAttribute(source.method(), source.type());
    }
}
