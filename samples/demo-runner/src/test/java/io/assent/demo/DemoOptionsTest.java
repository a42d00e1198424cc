package io.assent.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.demo.cluster.Databases;
import io.assent.demo.cluster.DemoException;
import io.assent.launcher.Engine;
import io.assent.protocol.Protocol;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parsing of the demo's protocol and database options. */
class DemoOptionsTest {

    private static String nameOf(Protocol protocol) {
        return protocol.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @ParameterizedTest
    @EnumSource
    void acceptsEveryProtocol(Protocol protocol) {
        assertThat(Demo.protocol(nameOf(protocol))).isEqualTo(protocol);
    }

    @Test
    void rejectsAnUnknownProtocolAndListsTheValidOnes() {
        assertThatThrownBy(() -> Demo.protocol("four-phase"))
                .isInstanceOf(DemoException.class)
                .hasMessageContainingAll(Arrays.stream(Protocol.values())
                        .map(DemoOptionsTest::nameOf)
                        .toArray(String[]::new));
    }

    @Test
    void theDemoScriptListsEveryProtocolAndDatabaseEngine() throws IOException {
        assertThat(Files.readString(Repository.path("demo")))
                .contains("PROTOCOLS=\""
                        + Arrays.stream(Protocol.values())
                                .map(DemoOptionsTest::nameOf)
                                .collect(Collectors.joining(" ")) + '"')
                .contains("ENGINES=\""
                        + Arrays.stream(Engine.values()).map(Engine::toString).collect(Collectors.joining(" ")) + '"');
    }

    @ParameterizedTest
    @CsvSource({"postgres, POSTGRES, POSTGRES", "postgres+mariadb, POSTGRES, MARIADB", "mariadb+h2, MARIADB, H2"})
    void acceptsOneDatabaseEnginePerBankOrASharedEngine(String option, Engine bankA, Engine bankB) {
        assertThat(Databases.parse(option, Path.of("database")).engines()).containsExactly(bankA, bankB);
    }

    @ParameterizedTest
    @ValueSource(strings = {"oracle", "", "postgres+", "H2", "h2+h2+h2"})
    void rejectsAnInvalidDatabaseOption(String option) {
        assertThatThrownBy(() -> Databases.parse(option, Path.of("database")))
                .isInstanceOf(DemoException.class)
                .hasMessageStartingWith("--database: ");
    }
}
