package io.assent.coordinator.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.transport.BearerToken;
import io.assent.transport.RotatingSecret;
import io.assent.transport.SecurityPropertyException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.MockedStatic;
import org.mockito.Mockito;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the authentication of callers by shared and per-client secrets, including their rotation. */
class CallerAuthenticatorTest {

    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final String OLD = "the-old-one-0123456789abcdef0123456789abcdef";
    private static final String NEW = "the-new-one-0123456789abcdef0123456789abcdef";

    private final AtomicLong nanos = new AtomicLong();

    private static SecurityProperties settings(
            @Nullable String secret, @Nullable Path file, SecurityProperties.Client... clients) {
        return TestSecurity.properties(secret, file, List.of(clients), null);
    }

    private static SecurityProperties.Client client(String name, @Nullable String secret, @Nullable Path file) {
        return new SecurityProperties.Client(name, secret, file, null, List.of(Role.NODE), List.of());
    }

    private CallerAuthenticator callers(SecurityProperties.Client... clients) {
        return TestSecurity.callers(settings(null, null, clients), nanos::get);
    }

    private static @Nullable String nameOf(@Nullable Caller caller) {
        return caller == null ? null : caller.name();
    }

    private static @Nullable String callerName(CallerAuthenticator callers, String secret) {
        return nameOf(callers.identify("Bearer " + secret));
    }

    @Test
    void allCallersAreUnrestrictedIfNoSecretIsConfigured() {
        CallerAuthenticator callers = TestSecurity.callers(settings(null, null));

        assertThat(callers.requiresAuthentication()).isFalse();
        assertThat(callers.identify(null)).isEqualTo(Caller.UNRESTRICTED);
        assertThat(callers.nodeAuthorization()).isEmpty();
    }

    @Test
    void onlyTheExactSharedSecretAuthenticatesAndGrantsAllPermissions() {
        CallerAuthenticator callers = TestSecurity.callers(settings(SECRET, null));

        assertThat(callers.identify("Bearer " + SECRET)).isEqualTo(Caller.SHARED);
        assertThat(callers.identify("bearer  " + SECRET)).isEqualTo(Caller.SHARED);
        assertThat(callers.identify(callers.nodeAuthorization().orElseThrow())).isEqualTo(Caller.SHARED);
        assertThat(Caller.SHARED.hasAllPermissions()).isTrue();
        assertThat(callers.identify(null)).isNull();
        assertThat(callers.identify(SECRET)).isNull();
        assertThat(callers.identify("Bearer ")).isNull();
        assertThat(callers.identify("Bearer " + SECRET.substring(1))).isNull();
        assertThat(callers.identify("Bearer " + SECRET.toUpperCase(Locale.ROOT)))
                .isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "short", "0123456789abcdef0123456789abcde", "with space 0123456789abcdef0123456789"})
    void rejectsAWeakSharedSecretWithoutRevealingIt(String weak) {
        assertThatThrownBy(() -> TestSecurity.callers(settings(weak, null)))
                .isInstanceOf(SecurityPropertyException.class)
                .satisfies(e -> assertThat(weak.isEmpty() || !e.getMessage().contains(weak))
                        .isTrue());
    }

    @Test
    void readsTheSharedSecretFromAFile(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), SECRET + "\n");

        assertThat(TestSecurity.callers(settings(null, file)).identify("Bearer " + SECRET))
                .isEqualTo(Caller.SHARED);
        assertThatThrownBy(() -> TestSecurity.callers(settings(SECRET, file)))
                .isInstanceOf(SecurityPropertyException.class);
        assertThatThrownBy(() -> TestSecurity.callers(settings(null, directory.resolve("missing"))))
                .isInstanceOf(SecurityPropertyException.class);
    }

    @Test
    void acceptsBothSecretsOfAClientAndSendsTheFirstToOtherNodes() {
        CallerAuthenticator callers = callers(client("a", NEW + ", " + OLD, null), client("b", SECRET, null));

        assertThat(callerName(callers, OLD)).isEqualTo("a");
        assertThat(callerName(callers, NEW)).isEqualTo("a");
        assertThat(callerName(callers, SECRET)).isEqualTo("b");
        assertThat(callers.identify("Bearer " + NEW + OLD)).isNull();
        assertThat(callers.identify(null)).isNull();
        assertThat(callers.nodeAuthorization()).contains("Bearer " + NEW);
    }

    @Test
    void aChangedSecretFileTakesEffectAfterTheReloadInterval(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), OLD);
        CallerAuthenticator callers = callers(client("a", null, file));

        Files.writeString(file, NEW + "\n" + OLD + "\n");
        assertThat(callerName(callers, NEW))
                .as("the file is not read for each request")
                .isNull();
        nanos.addAndGet(RotatingSecret.RELOAD_INTERVAL.toNanos());

        assertThat(callerName(callers, NEW)).isEqualTo("a");
        assertThat(callerName(callers, OLD)).isEqualTo("a");
        Files.writeString(file, NEW);
        nanos.addAndGet(RotatingSecret.RELOAD_INTERVAL.toNanos());
        assertThat(callerName(callers, OLD)).isNull();
        assertThat(callers.nodeAuthorization()).contains("Bearer " + NEW);
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"", "hunter2"})
    @ExtendWith(OutputCaptureExtension.class)
    void secretOfAMissingOrInvalidFileIsWithdrawnAfterTheGracePeriod(
            String contents, @TempDir Path directory, CapturedOutput output) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), OLD);
        CallerAuthenticator callers = callers(client("a", null, file));
        Files.delete(file);
        if (contents != null) {
            Files.writeString(file, contents);
        }

        nanos.addAndGet(RotatingSecret.GRACE_PERIOD.toNanos());
        assertThat(callerName(callers, OLD)).isEqualTo("a");

        for (int read = 0; read < 2; read++) {
            nanos.addAndGet(RotatingSecret.RELOAD_INTERVAL.toNanos());
            assertThat(callerName(callers, OLD)).isNull();
        }
        assertThat(callers.identify(null)).isNull();
        assertThat(callers.nodeSecrets())
                .as("without a secret, the Raft port would admit anyone")
                .singleElement()
                .matches(token -> !token.text().equals(OLD));
        assertThat(output.getOut()).containsOnlyOnce("is withdrawn").doesNotContain("hunter2");

        Files.writeString(file, NEW);
        nanos.addAndGet(RotatingSecret.RELOAD_INTERVAL.toNanos());
        assertThat(callerName(callers, NEW)).isEqualTo("a");
    }

    @Test
    void firstUseAfterAnIdleTimeWaitsForAFileThatIsBeingReplaced(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), OLD);
        CallerAuthenticator callers = callers(client("a", null, file));
        nanos.addAndGet(RotatingSecret.GRACE_PERIOD.multipliedBy(2).toNanos());

        try (MockedStatic<Files> files = Mockito.mockStatic(Files.class, Mockito.CALLS_REAL_METHODS)) {
            files.when(() -> Files.readString(file)).thenReturn("", NEW + " " + OLD);

            assertThat(callerName(callers, OLD)).isEqualTo("a");
        }
    }

    @Test
    void secretFileMayHaveAByteOrderMarkAndAWindowsLineEnding(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), "\uFEFF" + OLD + "\r\n");

        assertThat(callerName(callers(client("a", null, file)), OLD)).isEqualTo("a");
    }

    /** Otherwise a client whose file was changed by mistake could impersonate the other client. */
    @Test
    void aSecretSharedByTwoClientsAfterAReloadAuthenticatesNeither(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), OLD);
        CallerAuthenticator callers = callers(client("a", null, file), client("b", SECRET, null));

        Files.writeString(file, SECRET);
        nanos.addAndGet(RotatingSecret.RELOAD_INTERVAL.toNanos());

        assertThat(callers.identify("Bearer " + SECRET)).isNull();
        Files.writeString(file, NEW + "\n" + NEW);
        nanos.addAndGet(RotatingSecret.RELOAD_INTERVAL.toNanos());
        assertThat(callerName(callers, NEW))
                .as("a client may list the same secret twice")
                .isEqualTo("a");
    }

    @Test
    void toStringRevealsNoSecret() {
        SecurityProperties settings = TestSecurity.properties(SECRET, null, List.of(client("a", NEW, null)), OLD);

        assertThat(settings.toString() + BearerToken.of(SECRET)).doesNotContain(SECRET, NEW, OLD);
        assertThat(Objects.requireNonNull(TestSecurity.callers(settings).identify("Bearer " + NEW))
                        .toString())
                .doesNotContain(NEW);
    }

    @Test
    void sharedSecretFileRotatesWithoutARestart(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("secret"), OLD);
        CallerAuthenticator callers = TestSecurity.callers(settings(null, file), nanos::get);

        Files.writeString(file, NEW + "\n" + OLD + "\n");
        nanos.addAndGet(RotatingSecret.RELOAD_INTERVAL.toNanos());
        assertThat(callers.identify("Bearer " + OLD)).isEqualTo(Caller.SHARED);
        assertThat(callers.identify("Bearer " + NEW)).isEqualTo(Caller.SHARED);
        assertThat(callers.nodeAuthorization()).contains("Bearer " + NEW);

        Files.writeString(file, NEW);
        nanos.addAndGet(RotatingSecret.RELOAD_INTERVAL.toNanos());
        assertThat(callers.identify("Bearer " + OLD)).isNull();
    }
}
