package io.assent.system.compatibility;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * The index of a data set: a zip file with the data that a coordinator and a bank left on disk when they were killed.
 *
 * @param transactions the transactions in the data, in order
 * @param history the transactions in the history database; null in data sets that predate it
 * @param restored the outcomes that a coordinator restored from the backup reports; null in data sets without a backup
 * @param sagas the sagas in the data; null in data sets that predate them
 */
record StoredData(
        List<Transaction> transactions,
        @Nullable List<Transaction> history,
        @Nullable List<Transaction> restored,
        @Nullable List<Saga> sagas) {

    /** The directory of the backup within a data set. */
    static final String BACKUPS = "backups";

    private static final String INDEX = "transactions.json";
    private static final List<String> DIRECTORIES = List.of("coordinator", "bank", BACKUPS);
    private static final JsonMapper JSON = JsonMapper.builder().build();

    /**
     * A stored transaction.
     *
     * @param name the state in which it was left
     * @param outcome the final result of the bank's lookup: COMMITTED, ABORTED or EXPIRED
     */
    record Transaction(String name, String id, String outcome) {}

    /**
     * A stored saga.
     *
     * @param path the path of its URL
     * @param state the state in which it was left
     * @param deadline its deadline, or null if it had ended
     * @param callbacks the callbacks that follow, in order, if it is cancelled while active or retried after a failure
     * @param restored the same callbacks after a restore, or null if the backup does not have the saga
     */
    record Saga(
            String name,
            String path,
            String state,
            @Nullable String deadline,
            List<String> callbacks,
            @Nullable List<String> restored) {}

    /** Packs the data in the directory. The servers must have exited. */
    void pack(Path directory, Path file) throws IOException {
        try (FileSystem archive = Archive.create(file)) {
            for (String each : DIRECTORIES) {
                Archive.copy(directory.resolve(each), archive.getPath(each));
            }
            Files.writeString(
                    archive.getPath(INDEX),
                    JSON.writerWithDefaultPrettyPrinter().writeValueAsString(this));
        }
    }

    /** Unpacks a data set into an empty directory. */
    static StoredData unpack(Path file, Path directory) throws IOException {
        try (FileSystem archive = Archive.open(file)) {
            Archive.copy(archive.getPath("/"), directory);
        }
        return JSON.readValue(Files.readString(directory.resolve(INDEX)), StoredData.class);
    }

    /** Returns the ID of the transaction with this name. */
    String id(String name) {
        return transactions.stream()
                .filter(transaction -> transaction.name().equals(name))
                .findFirst()
                .orElseThrow()
                .id();
    }
}
