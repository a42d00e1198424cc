package io.assent.participant.internal.xa.branch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.action.Actions;
import io.assent.protocol.SystemTest;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/**
 * Tests how startup creates or validates the tables that store actions, and which configurations it rejects. An action
 * makes a reservation in another system, which the SDK confirms after a commit or cancels after an abort.
 */
@SystemTest
class ActionStartupTest {

    @TempDir
    Path folder;

    @AutoClose
    private final FakeCoordinator coordinator = new FakeCoordinator(2598);

    @EnableAutoConfiguration
    static class WithoutHandlers {}

    private Bank start(Class<?> application, String... more) {
        String[] settings = new String[more.length + 2];
        settings[0] = ActionApplication.WITHOUT_JPA;
        settings[1] = "logging.level.org.springframework.boot=off";
        System.arraycopy(more, 0, settings, 2, more.length);
        return Bank.start(coordinator, folder, application, ActionApplication.settings(folder, null, settings));
    }

    @Test
    void actionTablesAreRequiredOnlyWithHandlersAndMayComeFromAMigration() {
        try (Bank plain = start(WithoutHandlers.class)) {
            assertThat(plain.count("information_schema.tables WHERE table_name LIKE 'ASSENT_ACTION%'"))
                    .isZero();
            assertThat(plain.context().getBeanNamesForType(Actions.class)).isEmpty();
            assertThat(plain.context().getBeanNamesForType(CommitGate.class)).isEmpty();
            assertThat(plain.bean(ParticipantIdentity.class).onePhase()).isTrue();
        }

        String validate = "assent.participant.schema=validate";
        assertThatThrownBy(() -> start(ActionApplication.class, validate))
                .rootCause()
                .hasMessageContaining("assent_action is missing")
                .isInstanceOfSatisfying(
                        StartupRefusedException.class,
                        refusal -> assertThat(refusal.action()).contains("schema/h2-actions.sql"));

        try (Bank migrated = start(
                ActionApplication.class,
                validate,
                "spring.sql.init.mode=always",
                "spring.sql.init.schema-locations=classpath:io/assent/participant/schema/h2-actions.sql")) {
            assertThat(migrated.count("assent_action")).isZero();
        }
    }

    @Test
    void startupFailsWithAFallbackUrlIfActionsAreStoredInEmbeddedH2() {
        assertThatThrownBy(() -> start(ActionApplication.class, "assent.participant.fallback-url=http://127.0.0.1:1"))
                .rootCause()
                .hasMessageStartingWith("Actions are stored in an embedded H2 database");
    }
}
