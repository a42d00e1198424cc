package io.assent.coordinator.rest;

import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.security.AllowedEndpoints;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.MalformedTransactionIdException;
import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.api.ProblemView.FieldError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Collects the validation errors of a request, so that one response can report all invalid fields. */
public final class FieldErrors {

    private static final int MAX_SHOWN = 5;

    /** A body can have an error in every few bytes, and each takes far more memory than these. */
    private static final int MAX_RECORDED = 1_000;

    private final List<FieldError> errors = new ArrayList<>();
    private ProblemType type = ProblemType.ENDPOINT_NOT_ALLOWED;

    /** Records an invalid field. The message follows the field name, as in "must not be negative". */
    public void add(String field, String message) {
        type = ProblemType.INVALID_REQUEST;
        record(field, message);
    }

    private void record(String field, String message) {
        if (errors.size() < MAX_RECORDED) {
            errors.add(new FieldError(field, message));
        }
    }

    /** Records an invalid field unless the condition holds. */
    public void require(boolean condition, String field, String message) {
        if (!condition) {
            add(field, message);
        }
    }

    /** Records an error if the text has more than {@code max} code points. */
    public void requireLength(@Nullable String text, int max, String field) {
        int length = text == null ? 0 : text.codePointCount(0, text.length());
        if (length > max) {
            add(field, "has " + length + " characters, but the maximum is " + max);
        }
    }

    /** Returns a text, and records an error if it is missing, is empty or has more than {@code max} code points. */
    public String requiredText(@Nullable String text, int max, String field) {
        String value = Objects.requireNonNullElse(text, "");
        require(!value.isEmpty(), field, "is missing");
        requireLength(value, max, field);
        return value;
    }

    /** Records an error if the duration is outside the given inclusive range. */
    void requireBetween(Duration duration, Duration min, Duration max, String field) {
        if (duration.compareTo(min) < 0 || duration.compareTo(max) > 0) {
            add(field, "must be between " + min + " and " + max);
        }
    }

    /** Records a well-formed URL that this node is not permitted to call. */
    void addForbiddenEndpoint(String field, String message) {
        record(field, message);
    }

    /** Records an error if the URL is malformed or not in the allowlist. */
    void requireAllowed(@Nullable String url, AllowedEndpoints endpoints, String field) {
        if (url == null) {
            return;
        }
        endpoints.findRejection(url).ifPresent(rejection -> {
            if (rejection.kind() == AllowedEndpoints.Reason.NOT_A_URL) {
                add(field, rejection.sentence());
            } else {
                addForbiddenEndpoint(field, rejection.sentence());
            }
        });
    }

    /**
     * Parses a duration such as {@code 30s} or {@code PT30S}, and records an error if it is malformed.
     *
     * @return the duration, or {@code fallback} if the text is {@code null} or malformed
     */
    public Duration duration(@Nullable String text, Duration fallback, String field) {
        if (text == null) {
            return fallback;
        }
        Optional<Duration> duration = InputFormats.parseDuration(text);
        require(duration.isPresent(), field, "must be a duration with a unit, for example 30s, 500ms or PT30S");
        return duration.orElse(fallback);
    }

    /**
     * Parses an enum value in any accepted spelling, and records an error if it is not one of the allowed constants.
     *
     * @return the constant, or {@code null} if the text is {@code null} or not allowed
     */
    public <E extends Enum<E>> @Nullable E constant(@Nullable String text, E[] allowed, String field) {
        if (text == null) {
            return null;
        }
        Optional<E> constant = InputFormats.parseConstant(text, allowed);
        if (constant.isEmpty()) {
            add(field, Arrays.stream(allowed).map(Enum::name).collect(Collectors.joining(", ", "must be one of ", "")));
        }
        return constant.orElse(null);
    }

    /** Returns the value of the field {@code participant}, and records an error if it is missing or malformed. */
    public String participant(@Nullable String text) {
        String participant = Objects.requireNonNullElse(text, "");
        require(
                Member.isParticipantId(participant),
                "participant",
                participant.isEmpty() ? "is missing" : "must be 1 to 64 letters, digits, dots, dashes or underscores");
        return participant;
    }

    /**
     * Parses a transaction ID, and records an error if it is missing or malformed. Accepts any well-formed ID, because
     * a branch has locks and actions even if this cluster did not issue its ID.
     */
    public Optional<TransactionId> transactionId(@Nullable String text, String field) {
        if (text == null) {
            add(field, "is missing");
            return Optional.empty();
        }
        try {
            return Optional.of(TransactionId.parse(text));
        } catch (MalformedTransactionIdException e) {
            add(field, "is not a transaction ID");
            return Optional.empty();
        }
    }

    /** Returns the operator to record. A named caller can act only under its own name; any other must state one. */
    String operator(@Nullable String by, Caller caller, int maxLength) {
        String name = caller.name();
        boolean stated = by != null && !by.isBlank();
        if (name == null) {
            require(stated, "by", "is missing");
            requireLength(by, maxLength, "by");
            return Objects.requireNonNullElse(by, "");
        }
        require(!stated || name.equals(by), "by", "must be \"" + name + "\" (the authenticated caller) or be omitted");
        return name;
    }

    /** Adds all errors of another instance. */
    void addAll(FieldErrors others) {
        errors.addAll(others.errors);
    }

    boolean isEmpty() {
        return errors.isEmpty();
    }

    /** Returns a summary of the first few errors. */
    @Override
    public String toString() {
        return errors.stream()
                .limit(MAX_SHOWN)
                .map(error -> error.field() + " " + error.message())
                .collect(Collectors.joining("; ", "", errors.size() > MAX_SHOWN ? "; …" : ""));
    }

    /**
     * Rejects the request if any error was recorded.
     *
     * @throws RejectedRequestException if a field is invalid
     */
    public void throwIfAny() {
        if (!errors.isEmpty()) {
            throw RejectedRequestException.ofFields(type, List.copyOf(errors));
        }
    }
}
