package io.assent.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.assent.launcher.Command;
import java.util.stream.Stream;

/**
 * An external program that a system test needs.
 *
 * @param debianPackage the package that provides it
 */
public record RequiredProgram(String name, String debianPackage) {

    /** Skips the test if the program is not installed. {@code .ci/run} installs it, and fails on such a skip. */
    public void assumeInstalled() {
        assumeTrue(Command.isInstalled(name), "skipped: needs the Debian package " + debianPackage);
    }

    /** Runs the program, and fails the test with its output unless it succeeds. */
    public void check(String... arguments) {
        assumeInstalled();
        Command.Result result = Command.of(
                        Stream.concat(Stream.of(name), Stream.of(arguments)).toList())
                .run();
        assertThat(result.status()).as(result.output()).isZero();
    }
}
