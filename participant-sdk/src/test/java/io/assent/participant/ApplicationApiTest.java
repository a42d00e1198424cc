package io.assent.participant;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which types and methods the SDK offers to applications. Every release commits to what it offers. */
class ApplicationApiTest {

    private static final Path SOURCES = Path.of("src/main/java/io/assent/participant");

    @Test
    void contextOffersOnlyMethodsForApplications() {
        assertThat(Stream.of(TransactionContext.class.getDeclaredMethods())
                        .filter(method -> Modifier.isPublic(method.getModifiers()))
                        .map(Method::getName))
                .containsExactlyInAnyOrder(
                        "current",
                        "bind",
                        "suspend",
                        "protocol",
                        "id",
                        "idIfBegun",
                        "isInitiated",
                        "deadline",
                        "timeLeft",
                        "setRollbackOnly",
                        "isRollbackOnly",
                        "rollbackOnlyReason",
                        "registerSynchronization");
    }

    @Test
    void javadocShowsOnlyExceptionsAndTypesForApplications() throws IOException {
        List<String> shown = new ArrayList<>();
        for (String directory : List.of("", "action", "facts", "file", "initiator", "saga")) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(SOURCES.resolve(directory), "*.java")) {
                for (Path file : files) {
                    String source = Files.readString(file);
                    assertThat(source).as("%s", file).doesNotContain("Internal: ", "@hidden");
                    if (source.contains("\npublic ")) {
                        shown.add(file.getFileName().toString().replace(".java", ""));
                    }
                }
            }
        }
        assertThat(shown)
                .filteredOn(name -> !name.endsWith("Exception"))
                .containsExactlyInAnyOrder(
                        "ActionContext",
                        "ActionHandler",
                        "Actions",
                        "Branch",
                        "BranchOutside",
                        "CommitPause",
                        "Compensate",
                        "CoordinatorClient",
                        "DatabaseGuard",
                        "Deadline",
                        "Dialect",
                        "DistributedTransactionTemplate",
                        "DistributedTransactional",
                        "GrpcCallOptions",
                        "LastCall",
                        "OptionalCall",
                        "OptionalExchange",
                        "OptionalFeignCall",
                        "Propagation",
                        "Saga",
                        "SagaContext",
                        "SagaDefinition",
                        "SagaPropagation",
                        "SagaStatus",
                        "SagaStep",
                        "Sagas",
                        "TransactionContext",
                        "TransactionalFiles");
    }
}
