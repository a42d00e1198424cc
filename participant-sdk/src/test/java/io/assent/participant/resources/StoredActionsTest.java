package io.assent.participant.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.server.DatabaseServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.init.ScriptUtils;

/** Tests that the SDK completes actions and staged files that were stored in the journal's first format. */
class StoredActionsTest {

    @TempDir
    private Path root;

    /** Has versions for two keys before the journal is first scanned. */
    static class FilledCaches {

        private final CaffeineCacheManager caches = new CaffeineCacheManager();

        @Bean
        CacheManager caches() {
            caches.setCacheSpecification("maximumSize=10");
            List.of("stored", "other").forEach(key -> versions().put(key, "1"));
            return caches;
        }

        Cache versions() {
            return caches.getCache("items-versions");
        }
    }

    private Path stagingDirectory(int action) throws IOException {
        return Files.createDirectories(root.resolve(".assent/volume/00000000-0000-0000-0000-00000000000" + action));
    }

    @Test
    void completesFileAndCacheChangesStoredInTheFirstJournalFormat() throws IOException, SQLException {
        String url = RunningService.newH2Database();
        try (Connection connection = DatabaseServer.connect(url)) {
            ScriptUtils.executeSqlScript(connection, new ClassPathResource("stored/actions.sql"));
        }
        Files.writeString(stagingDirectory(1).resolve("written"), "new");
        Files.writeString(root.resolve("applied"), "new");
        Files.writeString(root.resolve("deleted"), "old");
        stagingDirectory(3);
        Files.writeString(stagingDirectory(4).resolve("aborted"), "new");

        try (RunningService service = new RunningService(
                List.of(FilledCaches.class),
                "spring.datasource.url=" + url,
                "assent.files.root=" + root,
                "assent.cache.names=items")) {
            service.awaitActions();

            Cache versions = service.bean(FilledCaches.class).versions();
            assertThat(versions.get("stored")).isNull();
            assertThat(versions.get("other", String.class)).isEqualTo("1");
        }

        assertThat(root.toFile().list()).containsExactlyInAnyOrder(".assent", "written", "applied");
        assertThat(root.resolve("written")).hasContent("new");
        assertThat(FileContract.staged(root)).isEmpty();
    }
}
