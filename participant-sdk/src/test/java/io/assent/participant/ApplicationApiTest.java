package io.assent.participant;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.Protocol;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
                        .filter(method -> !method.isAnnotationPresent(Deprecated.class))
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
    void deprecatedMembersOfTheContextAreHiddenFromTheJavadoc() throws IOException {
        assertThat(Files.readString(SOURCES.resolve("TransactionContext.java")).split("\n\n", -1))
                .filteredOn(member -> member.contains("@Deprecated"))
                .isNotEmpty()
                .allMatch(member -> member.contains("@hidden"));
    }

    @Test
    @SuppressWarnings("deprecation")
    void deprecatedMethodsShareTheStateThatTheSdkUses() {
        TransactionContext context =
                TransactionContext.initiated(Protocol.TWO_PHASE, Duration.ofMinutes(1), false, () -> {
                    throw new AssertionError("The transaction must not begin");
                });
        context.workBegan("bank");
        assertThat(ContextState.of(context).waiting()).containsExactly("bank");

        TransactionContext.Scope call = ContextState.of(context).beginCall();
        context.end();
        call.close();
        assertThat(context.isRollbackOnly()).isTrue();
    }

    @Test
    void javadocShowsOnlyExceptionsAndTypesForApplications() throws IOException {
        List<String> shown = new ArrayList<>();
        for (String directory : List.of("", "action", "facts", "file", "initiator", "saga")) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(SOURCES.resolve(directory), "*.java")) {
                for (Path file : files) {
                    String source = Files.readString(file);
                    boolean hidden = source.contains("\n * @hidden\n");
                    assertThat(source.contains("\n * Internal: "))
                            .as("%s is marked as internal", file)
                            .isEqualTo(hidden);
                    if (source.contains("\npublic ") && !hidden) {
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
                        "LastCall",
                        "OptionalCall",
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
