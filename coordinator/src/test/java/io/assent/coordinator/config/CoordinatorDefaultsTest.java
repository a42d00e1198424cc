package io.assent.coordinator.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.CoordinatorApplication;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.bootstrap.DefaultBootstrapContext;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.util.ResourceUtils;

/** Tests that the coordinator's default properties do not affect other applications on the same class path. */
class CoordinatorDefaultsTest {

    private static StandardEnvironment environmentOf(Class<?> application) {
        StandardEnvironment environment = new StandardEnvironment();
        new CoordinatorDefaults()
                .onApplicationEvent(new ApplicationEnvironmentPreparedEvent(
                        new DefaultBootstrapContext(), new SpringApplication(application), new String[0], environment));
        return environment;
    }

    @Test
    void defaultsApplyOnlyToTheCoordinatorApplication() {
        assertThat(environmentOf(CoordinatorApplication.class).getProperty("spring.application.name"))
                .isEqualTo("assent-coordinator");
        assertThat(environmentOf(CoordinatorDefaultsTest.class).containsProperty("spring.application.name"))
                .isFalse();
    }

    @Test
    void defaultsAreNotPackagedAsApplicationYaml() throws IOException {
        Path classes = ResourceUtils.getFile(CoordinatorApplication.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation())
                .toPath();
        assertThat(classes.resolve("assent-coordinator.yaml")).exists();
        assertThat(classes.resolve("application.yaml")).doesNotExist();
    }
}
