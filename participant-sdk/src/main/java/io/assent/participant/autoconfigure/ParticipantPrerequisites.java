package io.assent.participant.autoconfigure;

import io.assent.participant.StartupRefusedException;
import java.util.List;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.web.context.reactive.ReactiveWebApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Fails the startup of a service that has a participant ID but lacks something that a participant needs. */
record ParticipantPrerequisites(ApplicationContext context) implements BeanFactoryPostProcessor {

    private record Library(String type, String remedy) {}

    private static final List<Library> LIBRARIES = List.of(
            new Library("org.springframework.jdbc.datasource.DelegatingDataSource", "Add spring-boot-starter-jdbc."),
            new Library(
                    "com.zaxxer.hikari.HikariDataSource",
                    "Add com.zaxxer:HikariCP, which pools the connections of branches. To keep another pool for the"
                            + " application, name its class in spring.datasource.type."),
            new Library("jakarta.servlet.Servlet", "Add spring-boot-starter-webmvc."),
            new Library(
                    "org.springframework.boot.web.server.autoconfigure.ServerProperties",
                    "Add org.springframework.boot:spring-boot-web-server."));

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        if (context instanceof ReactiveWebApplicationContext) {
            throw new StartupRefusedException(
                    "A reactive web application cannot be a participant: its requests would commit outside the branch.",
                    "Use spring-boot-starter-webmvc.");
        }
        for (Library library : LIBRARIES) {
            if (!ClassUtils.isPresent(library.type(), beans.getBeanClassLoader())) {
                throw new StartupRefusedException(
                        "assent.participant.id is set, but a required class is missing: " + library.type() + ".",
                        library.remedy());
            }
        }
        rejectOldEventRegistry(beans);
    }

    /** Version 1 cannot tell an event whose branch committed during a restart from one that is being delivered. */
    private static void rejectOldEventRegistry(ConfigurableListableBeanFactory beans) {
        ClassLoader loader = beans.getBeanClassLoader();
        String registry = "org.springframework.modulith.events.core.EventPublicationRegistry";
        if (ClassUtils.isPresent(registry, loader)
                && !ClassUtils.isPresent("org.springframework.modulith.events.ResubmissionOptions", loader)
                && beans.getBeanNamesForType(ClassUtils.resolveClassName(registry, loader), true, false).length > 0) {
            throw new StartupRefusedException(
                    "A participant cannot use the event publication registry of Spring Modulith 1,"
                            + " which would not deliver an event whose transaction commits during a restart.",
                    "Upgrade to Spring Boot 4 and Spring Modulith 2, or remove the registry and send messages from"
                            + " the confirm method of an ActionHandler.");
        }
    }
}
