package io.assent.participant.autoconfigure;

import io.assent.participant.file.TransactionalFiles;
import io.assent.participant.internal.action.ActionProperties;
import io.assent.participant.internal.action.ActionRunner;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.file.FileChanges;
import io.assent.participant.internal.file.FileRoot;
import io.assent.participant.internal.file.StagedFiles;
import io.assent.participant.internal.file.StagingArea;
import java.nio.file.Path;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/** Configures {@link TransactionalFiles} if {@code assent.files.root} is set. */
@AutoConfiguration(before = ActionAutoConfiguration.class)
@ConditionalOnProperty("assent.files.root")
@EnableConfigurationProperties(FileProperties.class)
public final class FileAutoConfiguration {

    @Bean
    FileRoot assentFileRoot(FileProperties properties) {
        return new FileRoot(Path.of(properties.root()));
    }

    /** The primary journal is that of the main participant. There is none if the SDK is disabled. */
    @Bean
    StagingArea assentStagingArea(
            FileRoot root, ObjectProvider<ActionJournal> journals, ObjectProvider<ActionProperties> actions) {
        ActionJournal journal = journals.getIfAvailable();
        return journal == null
                ? StagingArea.withoutJournal(root)
                : StagingArea.open(root, journal, !actions.getObject().paused());
    }

    @Bean(FileChanges.NAME)
    FileChanges assentFiles(FileRoot root, StagingArea area, FileProperties properties) {
        return new FileChanges(root, area, properties.maxSize());
    }

    @Bean
    TransactionalFiles assentTransactionalFiles(
            FileRoot root, FileChanges changes, ActionRunner actions, FileProperties properties) {
        return new StagedFiles(root, changes, actions, properties.lockTimeout());
    }
}
