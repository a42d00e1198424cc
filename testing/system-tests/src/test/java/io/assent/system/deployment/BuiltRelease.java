package io.assent.system.deployment;

import io.assent.launcher.Command;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The result of {@code deploy/release} for the current commit, signed with a throwaway key.
 *
 * @param directory the directory of the release
 * @param publicKey a keyring that has only the public key
 */
record BuiltRelease(Path directory, Path publicKey) {

    /** A version that no file of the repository and no local Maven repository has. */
    static final String VERSION = "9.8.7";

    static final String URL = "https://example.com/assent";
    static final String EMAIL = "releases@example.com";

    static BuiltRelease in(Path parent) throws IOException {
        BuiltRelease release = new BuiltRelease(parent.resolve("release"), parent.resolve("public.gpg"));
        Path keys = Files.createDirectory(
                parent.resolve("keys"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Map<String, String> variables = Map.ofEntries(
                Map.entry("GNUPGHOME", keys.toString()),
                Map.entry("RELEASE_URL", URL),
                Map.entry("RELEASE_GIT_URL", URL + ".git"),
                Map.entry("RELEASE_DEVELOPER", "Example team"),
                Map.entry("RELEASE_EMAIL", EMAIL),
                Map.entry("RELEASE_KEY", EMAIL));
        try {
            run(variables, "gpg", "--batch", "--passphrase=", "--quick-generate-key", EMAIL, "ed25519", "sign");
            run(variables, "gpg", "--output=" + release.publicKey, "--export");
            run(variables, Repository.path("deploy/release").toString(), VERSION, release.directory.toString());
        } finally {
            run(variables, "gpgconf", "--kill", "gpg-agent");
        }
        return release;
    }

    private static void run(Map<String, String> variables, String... command) {
        Command.of(command)
                .environment(environment -> environment.putAll(variables))
                .timeout(Duration.ofMinutes(30))
                .output();
    }

    /** Returns a file of the release. The word {@code VERSION} in its name stands for the version. */
    Path file(String name) {
        return directory.resolve(name.replace("VERSION", VERSION));
    }

    /** Returns the files at or below the path, relative to the release's directory. */
    List<String> filesIn(String path) throws IOException {
        try (Stream<Path> files = Files.walk(file(path))) {
            return files.filter(Files::isRegularFile)
                    .map(found -> directory.relativize(found).toString())
                    .toList();
        }
    }

    /** Fails unless the file has a valid signature beside it. */
    void verifySignatureOf(String name) {
        Command.of("gpgv", "--keyring", publicKey.toString(), name + ".asc", name)
                .in(directory)
                .output();
    }
}
