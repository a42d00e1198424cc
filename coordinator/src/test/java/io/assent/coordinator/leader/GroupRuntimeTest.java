package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.paxos.PaxosCommit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The thread of a group. */
class GroupRuntimeTest {

    @Test
    void aLoopThatDiesEndsItsNode() throws Exception {
        Stage stage = Stage.founded();
        Log log = mock(Log.class);
        when(log.state()).thenThrow(new OutOfMemoryError("no heap"));
        CompletableFuture<String> ended = new CompletableFuture<>();
        try (GroupRuntime runtime = new GroupRuntime(
                3, log, stage.delivery, access -> new PaxosCommit(access, stage.acceptors), stage.settings)) {
            runtime.start((reason, cause) -> ended.complete(reason + " " + cause.getMessage()));
            runtime.gained(2);

            assertThat(ended.get(1, TimeUnit.MINUTES)).isEqualTo("The event loop of group 3 failed. no heap");
        }
    }
}
