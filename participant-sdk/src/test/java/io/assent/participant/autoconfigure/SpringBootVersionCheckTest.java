package io.assent.participant.autoconfigure;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** Tests the check for a supported Spring Boot version. */
class SpringBootVersionCheckTest {

    @Test
    void springBoot3IsRejectedAndLaterVersionsAreAccepted() {
        SpringBootVersionCheck.check("4.0.0");
        SpringBootVersionCheck.check("10.1.0-SNAPSHOT");

        assertThatThrownBy(() -> SpringBootVersionCheck.check("3.5.16")).hasMessageContaining("requires Spring Boot 4");
    }
}
