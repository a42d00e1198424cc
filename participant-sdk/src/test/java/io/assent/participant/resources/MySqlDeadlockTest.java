package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests {@link DeadlockContract} on MySQL. */
@FullTierTest
class MySqlDeadlockTest extends DeadlockContract {

    @Override
    String newDatabase() {
        return DatabaseServer.mySql().newDatabase();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void serverWithoutThePerformanceSchemaCausesAWarningUnlessPollingIsOff(CapturedOutput output) {
        String url = "spring.datasource.url="
                + DatabaseServer.mySqlWithoutPerformanceSchema().newDatabase();

        new RunningService(List.of(), url, "assent.participant.poll-lock-waits=false").close();
        assertThat(output).doesNotContain("performance_schema");

        new RunningService(List.of(), url).close();
        assertThat(output).contains("Set performance_schema=ON");
    }
}
