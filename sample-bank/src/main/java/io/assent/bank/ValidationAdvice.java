package io.assent.bank;

import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.MessageSourceResolvable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.validation.FieldError;
import org.springframework.validation.ObjectError;
import org.springframework.validation.method.ParameterValidationResult;
import org.springframework.web.bind.MethodArgumentNotValidException;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.context.request.WebRequest;
import org.springframework.web.method.annotation.HandlerMethodValidationException;
import org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DatabindException;

/** Converts validation failures to problem details that list every invalid field. */
@RestControllerAdvice
class ValidationAdvice extends ResponseEntityExceptionHandler {

    private static final URI INVALID_REQUEST = URI.create("urn:assent:bank:invalid-request");

    /** An invalid field and its validation message. */
    record InvalidField(String field, @Nullable String message) {}

    @Override
    protected @Nullable ResponseEntity<Object> handleMethodArgumentNotValid(
            MethodArgumentNotValidException failure, HttpHeaders headers, HttpStatusCode status, WebRequest request) {
        List<InvalidField> fields = failure.getBindingResult().getAllErrors().stream()
                .map(ValidationAdvice::toInvalidField)
                .toList();
        return handleExceptionInternal(failure, withErrors(failure.getBody(), fields), headers, status, request);
    }

    @Override
    protected @Nullable ResponseEntity<Object> handleHandlerMethodValidationException(
            HandlerMethodValidationException failure, HttpHeaders headers, HttpStatusCode status, WebRequest request) {
        List<InvalidField> fields = failure.getParameterValidationResults().stream()
                .flatMap(ValidationAdvice::toInvalidFields)
                .toList();
        return handleExceptionInternal(failure, withErrors(failure.getBody(), fields), headers, status, request);
    }

    /** Names the field whose value has the wrong type or form. Malformed JSON has no such field. */
    @Override
    protected @Nullable ResponseEntity<Object> handleHttpMessageNotReadable(
            HttpMessageNotReadableException failure, HttpHeaders headers, HttpStatusCode status, WebRequest request) {
        if (!(failure.getCause() instanceof DatabindException invalid)
                || invalid.getPath().isEmpty()) {
            return super.handleHttpMessageNotReadable(failure, headers, status, request);
        }
        String field = invalid.getPath().stream()
                .map(JacksonException.Reference::getPropertyName)
                .collect(Collectors.joining("."));
        List<InvalidField> fields = List.of(new InvalidField(field, "has an invalid type or format"));
        return handleExceptionInternal(
                failure, withErrors(ProblemDetail.forStatus(status), fields), headers, status, request);
    }

    private static ProblemDetail withErrors(ProblemDetail problem, List<InvalidField> fields) {
        problem.setType(INVALID_REQUEST);
        problem.setDetail("The request is invalid. Correct the fields listed in 'errors' and retry.");
        problem.setProperty("errors", fields);
        return problem;
    }

    private static Stream<InvalidField> toInvalidFields(ParameterValidationResult result) {
        String parameter =
                Objects.requireNonNullElse(result.getMethodParameter().getParameterName(), "parameter");
        return result.getResolvableErrors().stream()
                .map(error -> error instanceof FieldError fieldError
                        ? toInvalidField(fieldError)
                        : toInvalidField(parameter, error));
    }

    private static InvalidField toInvalidField(ObjectError error) {
        return toInvalidField(
                error instanceof FieldError fieldError ? fieldError.getField() : error.getObjectName(), error);
    }

    private static InvalidField toInvalidField(String name, MessageSourceResolvable error) {
        return new InvalidField(name, error.getDefaultMessage());
    }
}
