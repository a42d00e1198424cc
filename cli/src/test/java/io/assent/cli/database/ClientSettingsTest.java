package io.assent.cli.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.cli.output.CommandException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the translation of a database URL for the engines' programs. */
class ClientSettingsTest {

    private static ClientSettings of(String text) throws IOException {
        DatabaseUrl url = DatabaseUrl.parse(text, new PostgresDefaults());
        return ClientSettings.of(url, url.driver());
    }

    @ParameterizedTest
    @CsvSource({"postgres, PGPASSWORD", "mariadb, MYSQL_PWD", "mysql, MYSQL_PWD"})
    void passesThePasswordOnlyInTheEnvironment(String scheme, String variable) throws IOException {
        ClientSettings settings = of(scheme + "://u:hunter2%20%27@127.0.0.1/shop");

        ProcessBuilder process = settings.process("program", List.of());

        assertThat(process.environment().get(variable)).isEqualTo("hunter2 '");
        assertThat(process.command() + " " + settings).doesNotContain("hunter2");
    }

    @Test
    void passesPostgresTheAddressAndTheTlsSettingsAsText() throws IOException {
        assertThat(of("postgres://u@[::1]:5433/host%3Dx?sslmode=require&sslrootcert=/my%20ca.pem")
                        .variables())
                .isEqualTo(Map.of(
                        "PGHOST", "::1",
                        "PGPORT", "5433",
                        "PGDATABASE", "host=x",
                        "PGUSER", "u",
                        "PGSSLMODE", "verify-ca",
                        "PGSSLROOTCERT", "/my ca.pem"));
    }

    @Test
    void passesTheAuthoritiesThatTheDriverTrusts() throws IOException {
        Map<String, String> variables =
                of("postgres://u@127.0.0.1/shop?sslrootcert=system").variables();

        assertThat(variables).containsEntry("PGSSLMODE", "verify-full");
        assertThat(Path.of(variables.get("PGSSLROOTCERT"))).content().startsWith("-----BEGIN CERTIFICATE-----");
    }

    @ParameterizedTest
    @CsvSource({
        "mysql://u@127.0.0.1/a?sslmode=require, --ssl-mode=REQUIRED",
        "mysql://u@127.0.0.1/a?ssl=true, --ssl-mode=VERIFY_IDENTITY",
        "mariadb://u@127.0.0.1/a?sslmode=require, --ssl",
        "mariadb://u@127.0.0.1/a?sslmode=verify-full, --ssl-verify-server-cert",
        "jdbc:mariadb://127.0.0.1/a?sslMode=verify-ca&serverSslCert=/ca.pem, --ssl-ca=/ca.pem"
    })
    void passesTheTlsModeToMySqlAndMariaDb(String url, String argument) throws IOException {
        assertThat(of(url).arguments()).contains(argument);
    }

    @ParameterizedTest
    @CsvSource({
        "postgres://u@127.0.0.1/a?sslpassword=hunter2, sslpassword",
        "jdbc:mysql://127.0.0.1/a?trustCertificateKeyStorePassword=hunter2, trustCertificateKeyStorePassword"
    })
    void rejectsATlsSettingThatTheProgramsWouldLose(String url, String name) {
        assertThatThrownBy(() -> of(url))
                .isInstanceOf(CommandException.class)
                .hasMessageContaining(name)
                .hasMessageNotContaining("hunter2");
    }
}
