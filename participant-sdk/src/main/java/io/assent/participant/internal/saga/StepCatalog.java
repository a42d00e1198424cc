package io.assent.participant.internal.saga;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.advice.IdempotencyKeyExpression;
import io.assent.participant.internal.saga.StepSignature.Binding;
import io.assent.participant.internal.value.ResultCodec;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.SagaStep;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * The application's steps and compensations, by name. {@link StepScanner} finds and checks them once, at startup.
 * {@link StepRunner} looks up the step that it runs, and {@link StepCallbacks} looks up the compensation for the
 * <i>record</i> that a step has stored, which holds the step's arguments and result.
 */
public final class StepCatalog {

    private final Map<String, Step> steps;
    private final Map<String, StepSignature> compensations;

    /**
     * The stored values that each compensation takes from one of its <i>current</i> steps, which are those that the
     * application still declares. A compensation without a current step has no entry.
     */
    private final Map<BeanMethod, Binding> bindings;

    private final Map<String, ResumableMethod> resumable;
    private final @Nullable String anyAnnotatedClass;
    private final boolean hasIdempotencyKeys;

    /**
     * A {@link SagaStep} method.
     *
     * @param key distinguishes several runs of the step in one saga, or null if the step may run only once
     * @param binding the stored values that its compensation takes
     */
    record Step(
            String name,
            @Nullable IdempotencyKeyExpression key,
            StepArguments arguments,
            ResultCodec result,
            Binding binding) {

        ResultCodec.Reader resultReader() {
            return binding.result() == null ? ResultCodec.Reader.RETRY_ONLY : ResultCodec.Reader.COMPENSATION;
        }
    }

    /** A {@link Compensate} method, and the stored values that it takes. */
    record Compensation(BeanMethod source, Binding binding) {}

    /**
     * Finds and checks the annotated methods.
     *
     * @throws StartupRefusedException if a method has a mistake, such as one that could lose work. The exception lists
     *     all mistakes
     */
    public StepCatalog(ConfigurableListableBeanFactory beans) {
        StepScanner.Findings found = StepScanner.scan(beans);
        this.steps = found.steps();
        this.compensations = found.compensations();
        this.bindings = found.bindings();
        this.resumable = found.resumable();
        this.anyAnnotatedClass = found.anyAnnotatedClass();
        this.hasIdempotencyKeys = found.hasIdempotencyKeys();
    }

    /** Returns the name of a class with a saga annotation, or empty if the application has none. */
    public Optional<String> anyAnnotatedClass() {
        return Optional.ofNullable(anyAnnotatedClass);
    }

    /**
     * Returns whether the application has a step or a compensation, and therefore needs the table of step records.
     * Testing the compensations suffices, because startup fails if a step has none.
     */
    public boolean hasSteps() {
        return !compensations.isEmpty();
    }

    /** Returns whether a saga method declares an idempotency key, so that the application needs the table of keys. */
    public boolean hasIdempotencyKeys() {
        return hasIdempotencyKeys;
    }

    Optional<ResumableMethod> resumable(String saga) {
        return Optional.ofNullable(resumable.get(saga));
    }

    Optional<Step> step(String name) {
        return Optional.ofNullable(steps.get(name));
    }

    /** Returns the compensation for a record, whose step the application may have renamed or removed. */
    Optional<Compensation> compensation(String step, String storedArguments) {
        return Optional.ofNullable(compensations.get(step))
                .map(method -> new Compensation(method.source(), bindingOf(method, step, storedArguments)));
    }

    private Binding bindingOf(StepSignature compensation, String stepName, String storedArguments) {
        Step current = steps.get(stepName);
        return current != null ? current.binding() : bindingOfFormerStep(compensation, storedArguments);
    }

    /**
     * Returns the stored values that a compensation takes from the record of a step that has been renamed or removed.
     * The signature of that step is gone, so the binding must normally be inferred from the stored arguments.
     *
     * <p>If the arguments are stored by name, the inference assumes that the compensation's last parameter receives the
     * step's result, unless a stored argument has that parameter's name. The assumption is wrong if the parameter is
     * for an argument that a later release of the application has added. A compensation that also serves a current
     * step, as it does after a rename, therefore keeps the binding that was checked at startup.
     */
    private Binding bindingOfFormerStep(StepSignature compensation, String storedArguments) {
        Binding ofCurrentStep = bindings.get(compensation.source());
        if (ofCurrentStep != null && StepArguments.hasNames(storedArguments)) {
            return ofCurrentStep;
        }
        return compensation.bindTo(storedArguments);
    }
}
