package io.assent.participant.internal.file;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.FileSystemUtils;

/**
 * The directory {@code .assent/<volume>} below {@code assent.files.root}, in which {@link FileChanges} keeps one
 * directory for each pending change. While the application runs, this class also removes abandoned directories.
 *
 * <p>All instances of the service must mount the same volume. An instance with another volume would not find a staged
 * change, and could conclude that the change is complete. The name {@code <volume>} is therefore random and stored in
 * the participant's database, and an instance that lacks the directory fails.
 */
public final class StagingArea implements SmartLifecycle {

    private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(1);
    private static final Pattern ACTION_ID = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
    private static final Logger LOG = LoggerFactory.getLogger(StagingArea.class);

    private final Path directory;

    /** Tells the cleanup which actions are pending. Null if there is no cleanup. */
    private final @Nullable ActionJournal journalForCleanup;

    /** Null if the SDK is disabled. */
    private final @Nullable VolumeRevision revision;

    private @Nullable ScheduledExecutorService cleaner;

    private StagingArea(Path directory, @Nullable ActionJournal journalForCleanup, @Nullable VolumeRevision revision) {
        this.directory = directory;
        this.journalForCleanup = journalForCleanup;
        this.revision = revision;
    }

    /** Opens an area for tests that disable the SDK. */
    public static StagingArea withoutJournal(FileRoot root) {
        return new StagingArea(root.staging().resolve(createVolume(root, "local")), null, null);
    }

    /**
     * Opens the area of a participant, and creates it on the first start.
     *
     * @param cleanUp whether to remove directories that belong to no action in the journal
     */
    public static StagingArea open(FileRoot root, ActionJournal journal, boolean cleanUp) {
        // Only the first start creates a volume. Later ones read its name from the database.
        String volume = journal.sharedValue(
                "file-volume", () -> createVolume(root, UUID.randomUUID().toString()));
        Path directory = root.staging().resolve(volume);
        if (!Files.isDirectory(directory)) {
            throw new StartupRefusedException(
                    "The directory in assent.files.root is not the one that this participant has used before: "
                            + directory + " is missing.",
                    "Mount the same persistent volume in all instances. If you have moved the files, also move the"
                            + " directory .assent. To start with another directory, create the missing one in it.");
        }
        VolumeRevision revision = new VolumeRevision(directory, journal);
        try {
            revision.requireCurrent();
        } catch (IOException e) {
            throw new StartupRefusedException(
                    "Unable to use " + directory + ": " + e.getMessage(),
                    "Check the volume that is mounted at assent.files.root.");
        }
        return new StagingArea(directory, cleanUp ? journal : null, revision);
    }

    /** Fails if the root is an outdated copy of the volume. */
    void requireCurrentVolume() throws IOException {
        if (revision != null) {
            revision.requireCurrent();
        }
    }

    /** Records that a change has been applied, which outdates all copies of the volume. */
    void advanceRevision() throws IOException {
        if (revision != null) {
            revision.advance();
        }
    }

    /** Durably creates the directory of a volume, and returns its name. */
    private static String createVolume(FileRoot root, String name) {
        try {
            Files.createDirectories(root.staging().resolve(name));
            DurableFiles.sync(root.staging());
            DurableFiles.sync(Objects.requireNonNull(root.staging().getParent()));
            return name;
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to create a directory in " + root.staging() + ": " + e, e);
        }
    }

    /** Returns the directory of an action, after checking that the volume is still mounted. */
    Path directoryOf(UUID action) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException("The directory " + directory + " is missing. Check that the volume is mounted.");
        }
        return directory.resolve(action.toString());
    }

    /** Durably removes the directory of an action, if it exists. */
    void remove(UUID action) throws IOException {
        Path staged = directoryOf(action);
        // A concurrent attempt can delete a file first, which ends this attempt's deletion halfway.
        while (Files.exists(staged)) {
            try {
                FileSystemUtils.deleteRecursively(staged);
            } catch (NoSuchFileException e) {
                LOG.debug("Another attempt is completing the same action: action={}", action, e);
            }
        }
        DurableFiles.sync(directory);
    }

    /**
     * Removes the directories that belong to no action. One remains if a slow thread stages a change after its action
     * has been cancelled.
     *
     * <p>The directories must be listed before the journal is read. An action enters the journal before its directory
     * is created, so a listed directory without an action is finished. In the other order, a change that is staged
     * between the two reads would be removed.
     */
    void removeOrphans(ActionJournal actions) throws IOException {
        List<UUID> staged;
        try (Stream<Path> entries = Files.list(directory)) {
            staged = entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(ACTION_ID.asMatchPredicate())
                    .map(UUID::fromString)
                    .toList();
        }
        Set<UUID> pending = staged.isEmpty() ? Set.of() : actions.idsOf(FileChanges.NAME);
        for (UUID action : staged) {
            if (!pending.contains(action)) {
                remove(action);
            }
        }
    }

    @Override
    public synchronized void start() {
        ActionJournal actions = journalForCleanup;
        if (actions == null || cleaner != null) {
            return;
        }
        cleaner = Executors.newSingleThreadScheduledExecutor(BackgroundThreads.virtual("assent-files"));
        ScheduledFuture<?> _ = cleaner.scheduleWithFixedDelay(
                () -> cleanUp(actions), 0, CLEANUP_INTERVAL.toSeconds(), TimeUnit.SECONDS);
    }

    private void cleanUp(ActionJournal actions) {
        try {
            removeOrphans(actions);
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "Failed to remove abandoned staged files. The cleanup will be retried: directory={}", directory, e);
        }
    }

    /** Does not interrupt a running cleanup, because an interrupt would make H2 close the database file. */
    @Override
    public synchronized void stop() {
        if (cleaner != null) {
            cleaner.shutdown();
            cleaner = null;
        }
    }

    @Override
    public synchronized boolean isRunning() {
        return cleaner != null;
    }
}
