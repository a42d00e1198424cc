package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.protocol.FullTierTest;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Tests that a service without optional libraries either works correctly or fails to start with a remedy. Each case
 * runs in a class loader that lacks those libraries.
 */
@FullTierTest
class MissingLibrariesTest {

    private static final String CLIENTS_AND_TOOLS =
            "httpclient5|httpcore5|jetty|reactor|webflux|webclient|feign|spring-cloud|tomcat-jdbc|dbcp2"
                    + "|security|actuator|spring-boot-health|micrometer-(core|tracing|jakarta)|spring-boot-micrometer|context-propagation|resilience4j";
    private static final String JPA = "hibernate|jakarta.persistence|spring-orm|jpa";

    /** Runs in the restricted class loader. */
    public static final class Probe implements Callable<String> {

        @SpringBootConfiguration(proxyBeanMethods = false)
        @EnableAutoConfiguration
        static class Service {}

        @Override
        public String call() throws Exception {
            SpringApplication service = new SpringApplicationBuilder(Service.class, InProcessCoordinator.class)
                    .sources(
                            ClassUtils.isPresent("org.springframework.jdbc.core.JdbcTemplate", null)
                                    ? JdbcService.class
                                    : Service.class)
                    .registerShutdownHook(false)
                    .properties(
                            "server.port=0",
                            "server.address=127.0.0.1",
                            "spring.main.banner-mode=off",
                            "logging.level.root=off",
                            "spring.flyway.enabled=false",
                            "assent.coordinators=http://127.0.0.1:1",
                            "assent.participant.id=shop")
                    .build();
            try (ConfigurableApplicationContext application = service.run()) {
                JdbcService shop = JdbcService.of(application);
                JdbcService.assertCommitsAndRollsBack(shop);
                assertThatThrownBy(() -> shop.distributed(() -> shop.insert("outside")))
                        .isInstanceOf(WorkOutsideBranchException.class);
                assertThat(application.containsBean("assentTransactionFilter")).isTrue();
                return "safe";
            } catch (StartupRefusedException e) {
                return e.action();
            }
        }
    }

    /**
     * DriverManager searches for drivers once per JVM, in the context class loader of its first caller. If that were a
     * restricted loader, later tests would fail with "No suitable driver".
     */
    @BeforeAll
    static void registerJdbcDriversOfTheTestClassLoader() {
        assertThat(DriverManager.drivers()).isNotEmpty();
    }

    static Stream<Arguments> missing() {
        return Stream.of(
                Arguments.of(JPA + "|" + CLIENTS_AND_TOOLS, "safe"),
                Arguments.of(JPA + "|restclient|spring-boot-http-client|webmvc|spring-cloud", "safe"),
                Arguments.of(JPA + "|spring-boot-webclient|spring-cloud|httpclient5|security", "safe"),
                Arguments.of(JPA + "|HikariCP", "Add com.zaxxer:HikariCP"),
                Arguments.of(JPA + "|spring-jdbc|boot-jdbc|flyway|mybatis", "Add spring-boot-starter-jdbc"));
    }

    @ParameterizedTest
    @MethodSource("missing")
    void serviceWithoutOptionalLibrariesWorksOrFailsStartupNamingTheDependency(String libraries, String expected)
            throws Exception {
        Pattern absent = Pattern.compile(libraries);
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!absent.matcher(new File(entry).getName()).find()) {
                classPath.add(new File(entry).toURI().toURL());
            }
        }
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        // It stays open, because the shutdown hooks of its libraries load classes.
        URLClassLoader loader = new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        Thread.currentThread().setContextClassLoader(loader);
        try {
            // A JVM accepts only one URL handler factory, which each copy of Tomcat would try to install.
            loader.loadClass("org.apache.catalina.webresources.TomcatURLStreamHandlerFactory")
                    .getMethod("disable")
                    .invoke(null);
            Callable<?> probe = (Callable<?>)
                    loader.loadClass(Probe.class.getName()).getConstructor().newInstance();
            assertThat(String.valueOf(probe.call())).startsWith(expected);
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }
}
