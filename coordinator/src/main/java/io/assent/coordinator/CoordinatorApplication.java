package io.assent.coordinator;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.ConfigurationPropertiesScan;

/** Starts one coordinator node. */
@SpringBootApplication
@ConfigurationPropertiesScan
public class CoordinatorApplication {

    /**
     * Starts the node, or prints help or the version and returns.
     *
     * @param args properties as {@code --name=value}, or {@code --help} or {@code --version}
     */
    public static void main(String[] args) {
        String output = CommandLine.outputFor(List.of(args));
        if (output != null) {
            System.out.writeBytes(output.getBytes(StandardCharsets.UTF_8));
            return;
        }
        AddressCache.shorten();
        SpringApplication.run(CoordinatorApplication.class, args);
    }
}
