package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.WorkOutsideBranchException;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotatedBeanDefinitionReader;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.OverridingClassLoader;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.support.GenericWebApplicationContext;

/**
 * Tests that a participant works correctly or fails to start when any one optional dependency is missing.
 *
 * <p>Only the SDK's classes are loaded again, which is much faster than {@link MissingLibrariesTest}. A
 * {@code FilteredClassLoader} alone would affect the conditions but not the linking of those classes.
 */
@FullTierTest
class EachLibraryMissingTest {

    private static final Pattern OPTIONAL =
            Pattern.compile("<artifactId>([^<]+)</artifactId>(?:(?!</?dependency>).)*<optional>true", Pattern.DOTALL);

    /** The jars that a dependency brings, where that is more than the jar of its own name. */
    private static final Map<String, String> JARS = Map.of(
            "spring-boot-starter-webmvc", "spring-webmvc|spring-boot-(webmvc|servlet|tomcat|web-server)|tomcat-embed",
            "spring-boot-starter-data-jpa",
                    "hibernate|jakarta.persistence|spring-orm|spring-data|spring-boot-(data|jpa|hibernate)",
            "spring-boot-starter-jdbc", "spring-jdbc|spring-boot-(jdbc|sql)",
            "spring-boot-starter-security", "spring-security|spring-boot-security",
            "spring-boot-starter-actuator", "spring-boot-(actuator|health|micrometer)",
            "httpclient5", "httpclient5|httpcore5",
            "jetty-client", "jetty",
            "reactor-netty-http", "reactor-netty|netty",
            "spring-boot-webclient", "spring-boot-webclient|spring-webflux");

    private static final Map<String, String> REMEDIES = Map.of(
            "spring-boot-starter-webmvc", "Add spring-boot-starter-webmvc",
            "spring-boot-starter-jdbc", "Add spring-boot-starter-jdbc",
            "HikariCP", "Add com.zaxxer:HikariCP");

    /** Defines the SDK's classes again, and hides some jars from them. */
    private static final class WithoutJars extends OverridingClassLoader {
        private final Pattern hidden;

        WithoutJars(Pattern hidden) {
            super(EachLibraryMissingTest.class.getClassLoader());
            this.hidden = hidden;
        }

        private boolean isHidden(@Nullable URL resource) {
            return resource != null && hidden.matcher(resource.toString()).find();
        }

        @Override
        protected boolean isEligibleForOverriding(String name) {
            return name.startsWith("io.assent.participant.");
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (isHidden(super.getResource(ClassUtils.convertClassNameToResourcePath(name) + ".class"))) {
                throw new ClassNotFoundException(name);
            }
            return super.loadClass(name, resolve);
        }

        @Override
        public @Nullable URL getResource(String name) {
            URL resource = super.getResource(name);
            return isHidden(resource) ? null : resource;
        }

        @Override
        public Enumeration<URL> getResources(String name) throws IOException {
            return Collections.enumeration(Collections.list(super.getResources(name)).stream()
                    .filter(resource -> !isHidden(resource))
                    .toList());
        }
    }

    /** Runs in the restricted class loader, with the URL of a database. Returns "safe" or the remedy. */
    public static final class Probe {

        private static final Pattern NEEDED = Pattern.compile(
                "io\\.assent\\..*|.*\\.(Aop|DataSource|DataSourceTransactionManager|JdbcTemplate|Transaction)AutoConfiguration");

        @EnableAutoConfiguration
        static class Service {}

        public String start(String url) throws Exception {
            ClassLoader loader = Probe.class.getClassLoader();
            String unneeded = ImportCandidates.load(AutoConfiguration.class, loader).getCandidates().stream()
                    .filter(NEEDED.asMatchPredicate().negate())
                    .collect(Collectors.joining(","));
            GenericApplicationContext application = ClassUtils.isPresent("jakarta.servlet.Servlet", loader)
                    ? new GenericWebApplicationContext()
                    : new GenericApplicationContext();
            application.setClassLoader(loader);
            TestPropertyValues.of(
                            "spring.autoconfigure.exclude=" + unneeded,
                            "spring.datasource.url=" + url,
                            "spring.datasource.username=" + DatabaseServer.USER,
                            "spring.datasource.password=" + DatabaseServer.PASSWORD,
                            "assent.coordinators=http://127.0.0.1:1",
                            "assent.participant.id=shop",
                            "assent.initiator.timeout=60s",
                            "assent.participant.database-timeout=60s",
                            "assent.participant.drain=100ms")
                    .applyTo(application);
            AnnotatedBeanDefinitionReader beans = new AnnotatedBeanDefinitionReader(application);
            beans.register(Service.class, InProcessCoordinator.class);
            if (ClassUtils.isPresent("org.springframework.jdbc.core.JdbcTemplate", loader)) {
                beans.register(JdbcService.class);
            }
            try (application) {
                application.refresh();
                JdbcService shop = JdbcService.of(application);
                JdbcService.assertCommitsAndRollsBack(shop);
                assertThatThrownBy(() -> shop.distributed(() -> shop.insert("outside")))
                        .isInstanceOf(WorkOutsideBranchException.class);
                assertThat(application.getBeanDefinitionNames())
                        .contains("assentTransactionFilter", "assentPropagatingRestClients");
                return "safe";
            } catch (StartupRefusedException e) {
                return e.action();
            }
        }
    }

    static Stream<String> optionalDependencies() throws IOException {
        return OPTIONAL.matcher(Files.readString(Path.of("pom.xml"))).results().map(found -> found.group(1));
    }

    @ParameterizedTest
    @MethodSource("optionalDependencies")
    void serviceWithoutAnOptionalLibraryWorksOrFailsStartupNamingTheDependency(String library) throws Exception {
        Pattern jars = Pattern.compile("/(" + JARS.getOrDefault(library, library) + ")[^/]*\\.jar");
        assertThat(System.getProperty("java.class.path").replace(File.separatorChar, '/'))
                .containsPattern(jars);
        String url =
                library.equals("h2") ? DatabaseServer.postgres().newDatabase() : "jdbc:h2:mem:" + UUID.randomUUID();

        MissingLibrariesTest.registerJdbcDriversOfTheTestClassLoader();
        ClassLoader loader = new WithoutJars(jars);
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            Object probe =
                    loader.loadClass(Probe.class.getName()).getConstructor().newInstance();
            Object result = probe.getClass().getMethod("start", String.class).invoke(probe, url);
            assertThat(String.valueOf(result)).startsWith(REMEDIES.getOrDefault(library, "safe"));
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }
}
