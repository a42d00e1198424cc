package io.assent.bank.account;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;

import org.junit.jupiter.api.Test;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Tests that transient database failures become responses with status 503 that name the cause. */
class TransientFailureAdviceTest {

    @RestController
    record FailingController(RuntimeException failure) {
        @GetMapping("/")
        void fail() {
            throw failure;
        }
    }

    private static String problemFor(RuntimeException failure) throws Exception {
        MockHttpServletResponse response = MockMvcBuilders.standaloneSetup(new FailingController(failure))
                .setControllerAdvice(new TransientFailureAdvice())
                .build()
                .perform(get("/"))
                .andReturn()
                .getResponse();
        assertThat(response.getStatus()).isEqualTo(503);
        assertThat(response.getHeader("Retry-After")).isEqualTo("1");
        return response.getContentAsString();
    }

    @Test
    void aLockTimeoutIsReportedAsALockedAccount() throws Exception {
        assertThat(problemFor(new CannotAcquireLockException("timeout")))
                .contains("urn:assent:bank:account-busy", "locked");
    }

    @Test
    void otherTransientFailuresAreReportedAsAnUnavailableDatabase() throws Exception {
        assertThat(problemFor(new QueryTimeoutException("cancelled")))
                .contains("urn:assent:bank:database-unavailable")
                .doesNotContain("locked");
        assertThat(problemFor(new TransientDataAccessResourceException("connection reset")))
                .contains("urn:assent:bank:database-unavailable")
                .doesNotContain("locked", "connection reset");
    }
}
