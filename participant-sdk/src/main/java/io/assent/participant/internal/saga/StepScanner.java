package io.assent.participant.internal.saga;

import io.assent.participant.BranchOutside;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.advice.AnnotationPointcuts;
import io.assent.participant.internal.advice.IdempotencyKeyExpression;
import io.assent.participant.internal.advice.ResponseObservers;
import io.assent.participant.internal.saga.StepCatalog.Step;
import io.assent.participant.internal.value.JsonCodec;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.expression.ParseException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.json.JsonMapper;

/**
 * Finds the {@link Saga}, {@link SagaStep} and {@link Compensate} methods for the {@link StepCatalog}, and checks them.
 * It reads only the types of the beans, so it also finds lazy beans without creating them.
 *
 * <p>The first pass checks each annotated method on its own. The second pairs each step with its compensation.
 */
final class StepScanner {

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    private final ConfigurableListableBeanFactory beans;
    private final Supplier<JsonMapper> json = SingletonSupplier.of(JsonCodec::newMapper);
    private final AnnotationTransactionAttributeSource transactions = new AnnotationTransactionAttributeSource(false);

    /** The step methods that the first pass has found, by name. The second pass turns them into {@link #steps}. */
    private final Map<String, BeanMethod> stepMethods = new TreeMap<>();

    private final Map<String, Step> steps = new HashMap<>();
    private final Map<String, StepSignature> compensations = new HashMap<>();
    private final Map<BeanMethod, StepSignature.Binding> bindings = new HashMap<>();
    private final Map<String, ResumableMethod> resumable = new HashMap<>();
    private final List<StartupRefusedException> mistakes = new ArrayList<>();
    private @Nullable String annotatedClass;
    private boolean hasIdempotencyKeys;

    /**
     * The result of a scan.
     *
     * @param steps the steps, by name
     * @param compensations the compensations, under each step name that they list, even if that step no longer exists
     * @param bindings for each compensation, the arguments and result that it takes from one of its existing steps
     * @param resumable the saga methods whose calls the service finishes by itself, by the name of their saga
     * @param anyAnnotatedClass the name of a class with a saga annotation, or null if there is none
     * @param hasIdempotencyKeys whether a saga method declares an idempotency key
     */
    record Findings(
            Map<String, Step> steps,
            Map<String, StepSignature> compensations,
            Map<BeanMethod, StepSignature.Binding> bindings,
            Map<String, ResumableMethod> resumable,
            @Nullable String anyAnnotatedClass,
            boolean hasIdempotencyKeys) {}

    private StepScanner(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        transactions.setEmbeddedValueResolver(new EmbeddedValueResolver(beans));
    }

    /**
     * Scans all beans.
     *
     * @throws StartupRefusedException with all mistakes, if there are any
     */
    static Findings scan(ConfigurableListableBeanFactory beans) {
        return new StepScanner(beans).scanBeans();
    }

    private Findings scanBeans() {
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type =
                    ScopedProxyUtils.isScopedTarget(bean) ? null : AutoProxyUtils.determineTargetClass(beans, bean);
            if (type != null) {
                Class<?> userClass = ClassUtils.getUserClass(type);
                SagaMethods.annotatedMethods(userClass).forEach(method -> add(new BeanMethod(bean, userClass, method)));
            }
        }
        stepMethods.forEach((name, source) -> collectMistake(() -> pairWithCompensation(name, source)));
        throwMistakes();
        return new Findings(steps, compensations, bindings, resumable, annotatedClass, hasIdempotencyKeys);
    }

    private void throwMistakes() {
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

    /** Runs a check and adds its failure to the {@link #mistakes}, so that one start reports all of them. */
    private void collectMistake(Runnable check) {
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

    private void add(BeanMethod source) {
        annotatedClass = source.type().getName();
        Method method = source.method();
        Saga saga = AnnotatedElementUtils.findMergedAnnotation(method, Saga.class);
        SagaStep step = AnnotatedElementUtils.findMergedAnnotation(method, SagaStep.class);
        Compensate compensate = AnnotatedElementUtils.findMergedAnnotation(method, Compensate.class);
        boolean onlySaga = step == null && compensate == null;
        collectMistake(() -> InterceptionChecks.requireAdvisable(source, onlySaga));
        if (compensate != null) {
            if (saga != null || step != null) {
                mistakes.add(source.unusable("is both a compensation and a saga or step", "Use separate methods."));
            }
            addCompensation(source, compensate);
            return;
        }
        collectMistake(() -> InterceptionChecks.rejectSelfInvocation(source));
        if (saga != null) {
            addSaga(source, saga);
            if (step == null) {
                // Only a saga method that is also a step may write in a transaction, because a step is compensated.
                rejectTransactionalSaga(source);
            }
        }
        if (step != null) {
            addStep(source, step);
        }
    }

    private void addSaga(BeanMethod source, Saga saga) {
        hasIdempotencyKeys |= !saga.idempotencyKey().isEmpty();
        try {
            // Creating the settings validates them.
            SagaSettings settings = SagaSettings.of(saga, source.type(), source.method(), beans::resolveEmbeddedValue);
            StepArguments arguments = settings.arguments();
            if (arguments != null && resumable.put(settings.name(), new ResumableMethod(source, arguments)) != null) {
                mistakes.add(source.unusable(
                        "has autoResume, and shares the saga name \"" + settings.name()
                                + "\" with another method or bean",
                        "Give each method its own name, and declare its bean once."));
            }
        } catch (IllegalArgumentException e) {
            mistakes.add(source.unusable(
                    "has an invalid name, key or timeout, or attributes that do not fit",
                    String.valueOf(e.getMessage())));
        }
    }

    private void rejectTransactionalSaga(BeanMethod source) {
        if (hasWritingTransaction(source) || AnnotationPointcuts.isDistributed(source.method(), source.type())) {
            mistakes.add(source.unusable(
                    "is both a saga and a transaction, whose changes would stay if the saga were cancelled",
                    "Remove @Transactional or @DistributedTransactional from the method and its class, and move the"
                            + " changes to a @SagaStep."));
        }
    }

    private boolean hasWritingTransaction(BeanMethod source) {
        TransactionAttribute declared = transactionOf(source);
        return declared != null
                && !declared.isReadOnly()
                && declared.getPropagationBehavior() != TransactionDefinition.PROPAGATION_NOT_SUPPORTED
                && declared.getPropagationBehavior() != TransactionDefinition.PROPAGATION_NEVER;
    }

    private void addStep(BeanMethod source, SagaStep step) {
        if (ResponseObservers.isParameterOf(source.method())) {
            mistakes.add(source.unusable(
                    "is a step and a gRPC method, so a retry would have no response",
                    "Move the work to a @SagaStep method of another bean that returns its result, and call that."));
            return;
        }
        collectMistake(() -> checkNameAndTransaction(source, step.value()));
        if (step.outside() == BranchOutside.LOCAL && transactionOf(source) == null) {
            mistakes.add(source.unusable(
                    "has outside = LOCAL, but no transaction for callers without a saga", "Add @Transactional."));
        }
        BeanMethod other = stepMethods.putIfAbsent(step.value(), source);
        if (other != null) {
            mistakes.add(duplicate(source, step.value(), other));
        }
    }

    private void pairWithCompensation(String name, BeanMethod source) {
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
        SignatureMatcher.Match match = new SignatureMatcher(signature, compensation).match();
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
            collectMistake(() -> checkNameAndTransaction(source, name));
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
        TransactionAttribute declared = transactionOf(source);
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

    /** Returns the name of the transaction manager in {@code @Transactional}, or the empty string if none is named. */
    private String managerOf(BeanMethod source) {
        TransactionAttribute declared = transactionOf(source);
        return declared == null ? "" : Objects.toString(declared.getQualifier(), "");
    }

    private @Nullable TransactionAttribute transactionOf(BeanMethod source) {
        return transactions.getTransactionAttribute(source.method(), source.type());
    }
}
