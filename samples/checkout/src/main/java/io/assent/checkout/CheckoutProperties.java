package io.assent.checkout;

import jakarta.validation.constraints.NotNull;
import java.io.File;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.validation.annotation.Validated;

/**
 * The shop's settings.
 *
 * @param dataDir the directory of the embedded databases, the receipts and the event log
 * @param merchantAccount the URL of the shop's account at the sample bank
 * @param paymentProvider the base URL of the card payment API
 * @param topic the Kafka topic for events, or null to append them to a file instead
 */
@Validated
@ConfigurationProperties("checkout")
record CheckoutProperties(
        File dataDir,
        @NotNull URI merchantAccount,
        @NotNull URI paymentProvider,
        @Nullable String topic) {}
