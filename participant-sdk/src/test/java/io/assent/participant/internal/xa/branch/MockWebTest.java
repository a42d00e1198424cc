package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.Applications;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.webmvc.test.autoconfigure.AutoConfigureMockMvc;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;

/** Tests that an application's MockMvc tests work without a web server or a configured participant URL. */
@SystemTest
@SpringBootTest(
        classes = BankApplication.class,
        properties = {
            "assent.participant.id=bank-a",
            "spring.datasource.url=jdbc:h2:mem:mock",
            "spring.jpa.hibernate.ddl-auto=update",
            "spring.autoconfigure.exclude=" + Applications.NO_SECURITY,
            "spring.main.banner-mode=off",
            "logging.level.root=warn"
        })
@AutoConfigureMockMvc
class MockWebTest {

    private static final FakeCoordinator COORDINATOR = new FakeCoordinator(161);

    @Autowired
    private MockMvc requests;

    @Autowired
    private BankApplication.Work work;

    @Autowired
    private BankApplication.Accounts accounts;

    @DynamicPropertySource
    static void settings(DynamicPropertyRegistry settings) {
        settings.add("assent.coordinators", COORDINATOR::url);
    }

    @AfterAll
    static void tearDown() {
        COORDINATOR.close();
    }

    @Test
    void aTransactionalRequestAndADistributedMethodWorkWithoutAWebServer() throws Exception {
        String branch = requests.perform(MockMvcRequestBuilders.post("/accounts/a")
                        .header("Assent-Transaction", COORDINATOR.transaction().toString()))
                .andReturn()
                .getResponse()
                .getHeader("Assent-Branch");
        assertThat(branch).contains("bank-a");

        TransactionId transaction = COORDINATOR.transaction();
        COORDINATOR.stubBegin(transaction);
        COORDINATOR.stubCommit(transaction);
        work.distributed(() -> work.required(() -> accounts.insert("b")));
        assertThat(COORDINATOR
                        .commitRequest(transaction)
                        .get("branches")
                        .get(0)
                        .get("vote")
                        .asString())
                .isEqualTo("YES");
    }
}
