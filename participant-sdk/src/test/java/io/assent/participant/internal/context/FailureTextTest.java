package io.assent.participant.internal.context;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.action.PermanentActionException;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.ErrorResponseException;

/** Tests which parts of an exception may leave the service. An exception that this class creates counts as the SDK's. */
class FailureTextTest {

    private static final String ROW = "Failing row contains (7, 4000-1234-5678)";

    private static <T extends Throwable> T thrownByALibrary(T failure) {
        failure.setStackTrace(new StackTraceElement[] {new StackTraceElement("org.library.Driver", "run", null, 1)});
        return failure;
    }

    private static SQLException violation() {
        return thrownByALibrary(new SQLException(ROW, "23514"));
    }

    @Test
    void foreignExceptionIsReducedToItsTypeAndSqlState() {
        assertThat(FailureText.of(thrownByALibrary(new DataIntegrityViolationException("Insert; " + ROW, violation()))))
                .isEqualTo("org.springframework.dao.DataIntegrityViolationException (SQL state 23514)");
        assertThat(FailureText.of(thrownByALibrary(new IllegalStateException(ROW))))
                .isEqualTo("java.lang.IllegalStateException");
    }

    @Test
    void messageOfTheSdkIsKeptWithoutTheCauseThatItQuotes() {
        assertThat(FailureText.of(new IllegalStateException("Failed to write the journal: " + ROW, violation())))
                .isEqualTo("java.lang.IllegalStateException: Failed to write the journal: ... (SQL state 23514)");
    }

    @Test
    void messageOfTheSdkIsKeptIfALibraryHasWrappedIt() {
        RuntimeException wrapper = new RuntimeException(ROW, new IllegalStateException("Remove the statement"));

        assertThat(FailureText.of(thrownByALibrary(wrapper)))
                .isEqualTo("java.lang.RuntimeException: Remove the statement");
    }

    @Test
    void messageThatTheApplicationHasWrittenForOperatorsIsKept() {
        assertThat(FailureText.of(thrownByALibrary(new PermanentActionException("The hold has expired", violation()))))
                .endsWith("PermanentActionException: The hold has expired");
    }

    @Test
    void problemDetailIsReducedToItsExplanationIfMessagesArePublicAndOmittedOtherwise() {
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "No tea is left.");
        Throwable rejection = thrownByALibrary(new ErrorResponseException(HttpStatus.CONFLICT, problem, null));
        String readable = "org.springframework.web.ErrorResponseException: 409 CONFLICT, No tea is left.";

        assertThat(FailureText.of(rejection, true)).isEqualTo(readable);
        assertThat(FailureText.of(new RuntimeException(rejection), true)).endsWith(readable);
        assertThat(FailureText.of(rejection, false)).isEqualTo("org.springframework.web.ErrorResponseException");
    }

    @Test
    void messagesStayPrivateUnlessEveryApplicationDeclaresThemPublic() {
        FailureText.Policy declaring = new FailureText.Policy(true);
        FailureText.Policy other = new FailureText.Policy(false);
        try (declaring;
                other) {
            assertThat(FailureText.of(violation())).doesNotContain(ROW);
        }
    }
}
