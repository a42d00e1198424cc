package io.assent.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the permissions of the directories that {@code assent dev} creates. */
@DisabledOnOs(OS.WINDOWS)
class DataDirectoryTest {

    @TempDir
    Path parent;

    @Test
    void createsDirectoriesThatOnlyTheOwnerCanEnter() throws IOException {
        try (DataDirectory data = DataDirectory.open(parent.resolve("new"))) {
            for (Path directory : List.of(data.path(), data.logs(), data.coordinator())) {
                assertThat(permissions(directory)).isEqualTo("rwx------");
            }
        }
    }

    @Test
    void keepsThePermissionsOfAnExistingDirectory() throws IOException {
        Files.setPosixFilePermissions(parent, PosixFilePermissions.fromString("rwxr-xr-x"));

        try (DataDirectory data = DataDirectory.open(parent)) {
            assertThat(permissions(parent)).isEqualTo("rwxr-xr-x");
            assertThat(permissions(data.logs())).isEqualTo("rwx------");
        }
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
