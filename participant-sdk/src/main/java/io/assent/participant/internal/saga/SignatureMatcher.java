package io.assent.participant.internal.saga;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.saga.StepArguments.Form;
import io.assent.participant.internal.saga.StepSignature.Binding;
import io.assent.participant.internal.value.ResultCodec;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.core.MethodParameter;
import org.springframework.core.annotation.AnnotatedMethod;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * Decides at startup which arguments a step stores, and which stored value each parameter of its compensation receives.
 *
 * <p>If the step stores a single argument and the compensation's first parameter takes it, the two
 * {@linkplain #matchesByPosition match by position}. Otherwise the parameters match by name. In both cases, an
 * additional last parameter of the compensation receives the step's result.
 */
record SignatureMatcher(StepSignature step, StepSignature compensation) {

    /** The types of the objects that Spring MVC provides to a controller. Most are in optional libraries. */
    private static final Pattern INFRASTRUCTURE = Pattern.compile(
            "jakarta\\.servlet\\..*|java\\.security\\.Principal"
                    + "|java\\.io\\.(InputStream|Reader)|org\\.springframework\\.((web|ui|validation|security)\\..*|http\\.HttpHeaders)");

    /** The annotations of values that can be credentials, or differ between a request and its retry. */
    private static final Pattern REQUEST_METADATA =
            Pattern.compile("org\\.springframework\\..*\\.(RequestHeader|CookieValue"
                    + "|RequestAttribute|SessionAttribute|AuthenticationPrincipal|CurrentSecurityContext)");

    /** What a step stores, and what its compensation takes. */
    record Match(StepArguments stored, Binding binding) {}

    /**
     * Matches the two signatures.
     *
     * @throws StartupRefusedException if a parameter of the compensation matches no stored value, or is ambiguous
     */
    Match match() {
        Match match = matchByPositionOrName();
        requireStorable(step, match.stored());
        requireStorable(compensation, match.binding().arguments());
        requireFit(match);
        return match;
    }

    private Match matchByPositionOrName() {
        List<StoredParameter> values =
                step.parameters().stream().filter(this::isStored).toList();
        // The only parameter of a step can match by position even if it would otherwise not be stored.
        List<StoredParameter> positional = step.parameters().size() == 1 ? step.parameters() : values;
        return matchesByPosition(positional)
                ? new Match(new StepArguments(positional, Form.SINGLE_VALUE), compensation.bindByPosition())
                : matchByName(values);
    }

    /**
     * Returns whether the step stores this argument. It omits an object that Spring MVC provides, and stores request
     * metadata only if the compensation takes it. {@link #matchByPositionOrName} makes an exception for a step's only
     * parameter.
     */
    private boolean isStored(StoredParameter value) {
        boolean infrastructure =
                INFRASTRUCTURE.matcher(value.parameter().getType().getName()).matches();
        return !infrastructure && (!isRequestMetadata(value) || isTakenByCompensation(value));
    }

    private boolean isTakenByCompensation(StoredParameter value) {
        return value.isNamedIn(compensation.parameters());
    }

    /** Checks the parameter's annotations. As in Spring MVC, they can also be on the method of an interface. */
    private boolean isRequestMetadata(StoredParameter value) {
        MethodParameter parameter = new AnnotatedMethod(step.source().method()).getMethodParameters()[value.index()];
        return MergedAnnotations.from(parameter.getParameterAnnotations()).stream()
                .anyMatch(annotation ->
                        REQUEST_METADATA.matcher(annotation.getType().getName()).matches());
    }

    /**
     * Returns whether the step stores a single value, and the first of the compensation's one or two parameters has its
     * type. If the step has further parameters, the names must be equal too, because the compensation could mean one of
     * the others.
     */
    private boolean matchesByPosition(List<StoredParameter> values) {
        if (values.size() != 1 || !compensation.canBindByPosition()) {
            return false;
        }
        StoredParameter first = compensation.parameters().getFirst();
        return first.hasTypeOf(values.getFirst()) && (step.parameters().size() == 1 || first.isNamedIn(values));
    }

    /** Matches by name. A value that the compensation does not take is stored only as hashes, to recognize a retry. */
    private Match matchByName(List<StoredParameter> values) {
        List<StoredParameter> stored = values.stream()
                .map(value -> isTakenByCompensation(value) ? value : value.forComparison())
                .toList();
        return new Match(
                new StepArguments(stored, Form.BY_NAME),
                compensation.bindByName(parameter -> parameter.isNamedIn(values)));
    }

    private static void requireStorable(StepSignature signature, StepArguments arguments) {
        BeanMethod source = signature.source();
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
        if (!signature.result().isEntity() && !signature.result().hasDeclaredType()) {
            throw source.unusable("does not declare the type of its result", "Replace Object with the exact type.");
        }
    }

    /** Checks that each parameter of the compensation has the type of the value that it receives. */
    private void requireFit(Match match) {
        List<StoredParameter> stored = match.stored().values();
        // A match by position takes the step's one value, under whatever name.
        List<StoredParameter> taken =
                match.stored().byName() ? match.binding().arguments().values() : stored;
        for (StoredParameter wanted : taken) {
            if (stored.stream().noneMatch(value -> value.name().equals(wanted.name()) && value.hasTypeOf(wanted))) {
                throw misfit(wanted, stored);
            }
        }
        ResultCodec takenResult = match.binding().result();
        if (takenResult != null) {
            requireResultFits(takenResult, stored, taken);
        }
    }

    private void requireResultFits(ResultCodec takenResult, List<StoredParameter> stored, List<StoredParameter> taken) {
        StoredParameter last = compensation.parameters().getLast();
        ResultCodec result = step.result();
        if (!result.hasDeclaredType()
                || !takenResult.value().type().equals(result.value().type())) {
            throw misfit(last, stored);
        }
        for (StoredParameter value : stored) {
            // A parameter that misspells the name of this argument must not silently receive the result.
            if (value.hasTypeOf(last) && !value.isNamedIn(taken)) {
                throw compensation
                        .source()
                        .unusable(
                                "has the parameter \"" + last.name() + "\", which could mean the result of the step \""
                                        + step.step() + "\" or its argument \"" + value.name() + "\"",
                                "Rename it to \"" + value.name()
                                        + "\", or add that parameter before it to receive the result.");
            }
        }
    }

    private StartupRefusedException misfit(StoredParameter wanted, List<StoredParameter> stored) {
        ResultCodec result = step.result();
        String available = stored.stream()
                .map(value -> value.codec().type().toCanonical() + " " + value.name())
                .collect(Collectors.joining(", ", "(", ")"));
        return compensation
                .source()
                .unusable(
                        "does not take the types and names of the step \"" + step.step() + "\" in its parameter \""
                                + wanted.name() + "\"",
                        "Declare any of the parameters " + available
                                + (result.hasDeclaredType()
                                        ? ", optionally followed by the result, of type "
                                                + result.value().type().toCanonical() + " and with another name."
                                        : ". To take the result too, declare the body's type in the step's ResponseEntity."));
    }
}
