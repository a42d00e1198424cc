package io.assent.trips;

import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of one service.
 *
 * @param airline Base URL of the airline. Only the agency has it.
 * @param hotel Base URL of the hotel. Only the agency has it.
 * @param maxTravelers Size of the largest party that this service accepts.
 */
@ConfigurationProperties("trips")
record TripsProperties(
        @Nullable URI airline,
        @Nullable URI hotel,
        @DefaultValue("9") int maxTravelers) {}
