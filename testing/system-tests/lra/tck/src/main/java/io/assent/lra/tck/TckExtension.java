package io.assent.lra.tck;

import org.eclipse.microprofile.lra.LRAResponse;
import org.eclipse.microprofile.lra.tck.service.spi.LRARecoveryService;
import org.jboss.arquillian.container.test.spi.client.deployment.ApplicationArchiveProcessor;
import org.jboss.arquillian.core.spi.LoadableExtension;
import org.jboss.arquillian.test.spi.TestClass;
import org.jboss.shrinkwrap.api.Archive;
import org.jboss.shrinkwrap.api.spec.WebArchive;

/** An Arquillian extension that puts the adapters of this package into every application that the TCK deploys. */
public final class TckExtension implements LoadableExtension {

    @Override
    public void register(ExtensionBuilder extensions) {
        extensions.service(ApplicationArchiveProcessor.class, AdapterInstaller.class);
    }

    /** Completes an application before Quarkus builds it. */
    public static final class AdapterInstaller implements ApplicationArchiveProcessor {

        @Override
        public void process(Archive<?> application, TestClass testClass) {
            application
                    .as(WebArchive.class)
                    .addAsServiceProvider(LRARecoveryService.class, CoordinatorRecovery.class)
                    .addClasses(CoordinatorRecovery.class, BaseUrlProducer.class)
                    .addPackage(LRAResponse.class.getPackage());
        }
    }
}
