package io.assent.coordinator.cluster.scaling;

import io.assent.coordinator.node.PropertiesFile;
import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.state.Catalog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** This node's copy of the catalog, with which it starts and serves its groups even if group 0 is unavailable. */
record CatalogFile(Path dataDir) {

    private static final String PROPERTY = "catalog";

    private Path file() {
        return dataDir.resolve("catalog");
    }

    /**
     * Returns the stored catalog, or null if there is none.
     *
     * @throws StartupRefusedException if the file is damaged
     */
    @Nullable
    Catalog read() throws IOException {
        if (!Files.exists(file())) {
            return null;
        }
        try {
            return CatalogClient.decode(
                    PropertiesFile.read(file(), "checksum", PROPERTY).getProperty(PROPERTY, ""));
        } catch (StartupRefusedException | IllegalArgumentException e) {
            throw new StartupRefusedException(
                    "The file " + file() + " is damaged.",
                    "Delete it, set assent.cluster.join to the URL of a running node, and restart this node. If there"
                            + " is no other node, restore a backup.",
                    e);
        }
    }

    void write(Catalog catalog) throws IOException {
        PropertiesFile.write(file(), PROPERTY + "=" + CatalogClient.encode(catalog) + "\n");
    }
}
