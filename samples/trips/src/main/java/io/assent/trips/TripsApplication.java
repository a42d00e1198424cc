package io.assent.trips;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.ConfigurationPropertiesScan;

/** The sample travel service. It acts as the agency if {@code trips.airline} is set, and as a supplier in any case. */
@SpringBootApplication
@ConfigurationPropertiesScan
public class TripsApplication {

    public static void main(String[] arguments) {
        SpringApplication.run(TripsApplication.class, arguments);
    }
}
