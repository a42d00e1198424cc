package io.assent.lra.tck;

import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import org.eclipse.microprofile.config.inject.ConfigProperty;

/** Provides the application's own URL as a bean, because Quarkus injects the TCK's tests through CDI. */
@Singleton
public class BaseUrlProducer {

    @Produces
    URL baseUrl(@ConfigProperty(name = "lra.tck.base.url") String value) throws MalformedURLException {
        return URI.create(value).toURL();
    }
}
