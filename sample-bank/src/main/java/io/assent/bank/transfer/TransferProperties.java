package io.assent.bank.transfer;

import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties for transfers.
 *
 * @param allowedHosts Hosts of the banks that a transfer may name. Prevents a request from making this service call
 *     arbitrary hosts.
 * @param prepareEarly Whether the last request to each bank makes it prepare before it responds. Saves a message and a
 *     round trip at commit, but the branch stays prepared slightly longer.
 */
@ConfigurationProperties("bank.transfer")
public record TransferProperties(
        @DefaultValue({"127.0.0.1", "localhost", "[::1]"}) List<String> allowedHosts,
        @DefaultValue("true") boolean prepareEarly) {}
