package io.assent.coordinator.rest;

import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.http.MediaType;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Tests that the advice reports the exceptions that Spring MVC would mistake for a disconnected client. */
class ProblemAdviceTest {

    /** An inner class, so that component scanning ignores it. */
    @RestController
    @SuppressWarnings("ClassCanBeStatic")
    class Failing {

        private final Exception failure;

        Failing(Exception failure) {
            this.failure = failure;
        }

        @PostMapping("/")
        Map<String, String> fail() throws Exception {
            throw failure;
        }
    }

    static List<Exception> failures() {
        return List.of(
                new EOFException(),
                new UncheckedIOException(new IOException("Broken pipe")),
                new IllegalStateException("Connection reset by peer"));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void brokenConnectionToAnotherServerIsAnInternalError(Exception failure) throws Exception {
        MockMvcBuilders.standaloneSetup(new Failing(failure))
                .setControllerAdvice(new ProblemAdvice())
                .build()
                .perform(post("/").accept(MediaType.TEXT_PLAIN))
                .andExpect(status().isInternalServerError());
    }
}
