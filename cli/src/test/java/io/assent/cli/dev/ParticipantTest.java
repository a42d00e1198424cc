package io.assent.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.cli.database.DatabaseUrl.Credentials;
import io.assent.cli.database.PostgresDefaults;
import io.assent.cli.output.CommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Tests the translation of the arguments of {@code assent dev} into the settings of a resolver. */
class ParticipantTest {

    private final PostgresDefaults variables = new PostgresDefaults();

    private Participant parse(String argument) {
        return Participant.parseAll(List.of(argument), variables).getFirst();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgres://u:p@db/w                                | jdbc:postgresql://db:5432/w
            postgresql+psycopg://u@[::1]:6432/w                | jdbc:postgresql://[::1]:6432/w
            postgresql:///w                                    | jdbc:postgresql://localhost:5432/w
            postgresql://?host=::1&port=1&dbname=w             | jdbc:postgresql://[::1]:1/w
            id=postgres://db/a%20b+c                           | jdbc:postgresql://db:5432/a%20b%2Bc
            postgres://db/w?schema=Shop&connection_limit=5     | jdbc:postgresql://db:5432/w?currentSchema=%22Shop%22
            postgres://db/w?sslmode=verify-ca&sslrootcert=a/b  | jdbc:postgresql://db:5432/w?sslmode=verify-ca&sslrootcert=a%2Fb
            postgresql+asyncpg://db/w?ssl=require              | jdbc:postgresql://db:5432/w?sslmode=require
            postgres://db/w?options=-c+search_path%3Ds         | jdbc:postgresql://db:5432/w?options=-c%20search_path%3Ds
            mysql+pymysql://u:p@db/w?charset=utf8mb4           | jdbc:mysql://db:3306/w
            mysql://db/w?ssl-mode=VERIFY_IDENTITY              | jdbc:mysql://db:3306/w?sslMode=VERIFY_IDENTITY
            mariadb://my_db/w?sslaccept=accept_invalid_certs   | jdbc:mariadb://my_db:3306/w?sslMode=trust
            jdbc:postgresql://db/w?user=u&password=p&sslfactory=x | jdbc:postgresql://db:5432/w?sslfactory=x
            """)
    void translatesAUrlIntoAJdbcUrlWithoutCredentials(String argument, String expected) {
        assertThat(parse(argument).url().jdbcUrl()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgres://a%40b:p%2F%3A%25%C3%A9+@db/w        | a@b | p/:%é+
            mysql://u:p@ss:=word@db/w                      | u   | p@ss:=word
            postgres://other:wrong@db/w?user=u&password=p  | u   | p
            jdbc:postgresql://db/w?user=u&password=a+%26   | u   | a &
            jdbc:mariadb://db/w?user=u&password=a+%        | u   | a+%
            """)
    void decodesTheCredentialsAsTheServicesDriverDoes(String argument, String user, String password) {
        assertThat(parse(argument).url().credentials()).isEqualTo(new Credentials(user, password));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ssl=true                               | false | sslmode=verify-full&JVM
            ssl=true                               | true  | sslmode=verify-full
            sslrootcert=system                     | true  | sslmode=verify-full&JVM
            sslrootcert=system&sslmode=verify-full | false | sslmode=verify-full&JVM
            sslmode=verify-full&sslrootcert=ca     | false | sslmode=verify-full&sslrootcert=ca
            sslmode=verify-ca                      | false | sslmode=verify-ca
            ssl=true&sslcert=me                    | false | sslmode=verify-full&sslcert=me
            ssl=require&channel_binding=require    | false | sslmode=require&channelBinding=require
            """)
    void verifiesPostgresWithTheJvmsAuthoritiesUnlessThereIsARootCertificate(
            String query, boolean hasDefaultFile, String expected, @TempDir Path home) throws IOException {
        if (hasDefaultFile) {
            Files.createFile(Files.createDirectory(home.resolve(".postgresql")).resolve("root.crt"));
        }
        String previous = System.setProperty("user.home", home.toString());
        try {
            assertThat(parse("postgres://db/w?" + query).url().jdbcUrl())
                    .endsWith("?" + expected.replace("JVM", "sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory"));
        } finally {
            System.setProperty("user.home", previous);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            mysql://db/w?tls=true                               | sslMode=VERIFY_IDENTITY
            mysql://db/w?tls=skip-verify                        | sslMode=REQUIRED
            mysql://db/w?useSSL=true&requireSSL=false           | sslMode=VERIFY_IDENTITY
            mysql://db/w?useSSL=false                           | sslMode=DISABLED
            mariadb://db/w?useSsl=true                          | sslMode=verify-full
            mysql://db/w?ssl=true&sslaccept=accept_invalid_certs | sslMode=REQUIRED
            postgres://db/w?ssl=require&sslmode=disable         | sslmode=require
            postgres://db/w?sslmode=require&sslrootcert=ca      | sslmode=verify-ca&sslrootcert=ca
            postgres://db/w?sslmode=no-verify&sslrootcert=ca    | sslmode=require&sslrootcert=ca
            postgres://db/w?sslrootcert=ca                      | sslmode=verify-ca&sslrootcert=ca
            jdbc:postgresql://db/w?ssl=true&useSSL=false        | ssl=true&useSSL=false
            jdbc:mysql://db/w?useSSL=true&requireSSL=true       | useSSL=true&requireSSL=true
            """)
    void keepsTheStrongestRequestForTlsInAnySpelling(String argument, String query) {
        assertThat(parse(argument).url().jdbcUrl()).endsWith("/w?" + query);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            PGSSLMODE=require                         | postgres://db/w                       | ?sslmode=require
            PGREQUIRESSL=1                            | postgres://db/w                       | ?sslmode=require
            PGSSLMODE=                                | postgres://db/w                       | ''
            PGSSLMODE=require                         | mysql://db/w                          | ''
            PGSSLMODE=require                         | postgres://db/w?ssl=false             | ?sslmode=disable
            PGSSLMODE=require PGSSLROOTCERT=/ca       | postgres://db/w                       | ?sslmode=verify-ca&sslrootcert=%2Fca
            PGSSLCERT=c PGSSLKEY=k                    | postgres://db/w?sslmode=require       | ?sslmode=require&sslcert=c&sslkey=k
            PGCHANNELBINDING=require                  | postgres://db/w                       | ?channelBinding=require
            PGSSLMODE=require                         | jdbc:postgresql://db/w                | ?sslmode=require
            PGSSLMODE=verify-full PGSSLROOTCERT=other | jdbc:postgresql://db/w?sslrootcert=ca | ?sslrootcert=ca&sslmode=verify-full
            """)
    void takesTheTlsSettingsThatAPostgresUrlLacksFromTheVariables(String assignments, String argument, String query) {
        // The options stand for the variables, which a test cannot set.
        String options = assignments.replace("PG", "--pg-").toLowerCase(Locale.ROOT);
        CommandLine.populateCommand(variables, options.split(" "));

        assertThat(parse(argument).url().jdbcUrl()).endsWith("/w" + query);
    }

    @Test
    void rejectsATlsVariableThatTheDriverCannotHonour() {
        variables.unsupported = "/revoked.crl";

        assertThatThrownBy(() -> parse("postgres://db/w")).hasMessageContainingAll("PGSSLCRL", "Unset the variable");
    }

    @Test
    void completesOnlyAPostgresUrlFromTheVariables() {
        variables.host = "elsewhere";
        variables.port = "6432";
        variables.user = "ann";
        variables.password = "secret";

        assertThat(parse("postgres:///w").url().address()).isEqualTo("elsewhere:6432");
        assertThat(parse("postgres:///w").url().credentials()).isEqualTo(new Credentials("ann", "secret"));
        assertThat(parse("postgres://bob:own@db/w").url().credentials()).isEqualTo(new Credentials("bob", "own"));
        assertThat(parse("mysql://db/w").url().credentials())
                .isEqualTo(new Credentials(System.getProperty("user.name"), null));
    }

    @Test
    void takesTheIdFromThePrefixOrElseFromTheDatabase() {
        assertThat(Participant.parseAll(List.of("shop=postgres://a/w", "postgres://b/w?schema=x"), variables))
                .extracting(Participant::id)
                .containsExactly("shop", "w");
    }

    @Test
    void rejectsARepeatedId() {
        assertThatThrownBy(() -> Participant.parseAll(List.of("postgres://a/w", "mysql://b/w"), variables))
                .hasMessageContainingAll("URL 2 repeats the participant ID \"w\"", "w2=postgres://");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            u:secret@db/w                            | is malformed
            postgres://u:1/secret@db/w               | percent-encode
            postgres://u:secret#@db/w                | percent-encode
            postgres://u:secret%zz@db/w              | as %25
            postgres://u:secret@db                   | names no database
            postgres://u:secret@db:99999/w           | invalid port
            postgres://u:secret@a,b/w                | Name one host
            postgres://u:secret@/w?host=/run/pg      | Unix socket
            mysql://u:secret@db/w?ssl_ca=secret      | TLS setting
            postgres://db/w?sslmode=secret           | TLS setting
            postgres://db/w?sslrootcert=system&ssl=0 | verify-full
            postgres://db/w?sslrootcert=system&sslkey=secret | client certificate
            mysql://db/w?tls=secret                  | TLS setting
            mysql://db/w?tlsVersions=secret          | TLS setting
            mysql://db/w?verifyServerCertificate=1   | TLS setting
            mariadb://db/w?sslmode=prefer            | sslmode=require or sslmode=disable
            jdbc:postgresql://db/w?sslMode=require   | driver ignores: sslMode. Use sslmode=
            jdbc:postgresql://db/w?ssl=require       | driver ignores: ssl
            jdbc:mysql://db/w?ssl-mode=REQUIRED      | driver ignores: ssl-mode. Use sslMode=
            jdbc:mariadb://db/w?tls=true             | driver ignores: tls
            mongodb://u:secret@db/w                  | supported database
            password=secret host=db                  | is malformed
            a b=postgres://u:secret@db/w             | needs a participant ID
            postgres://u:secret@db/a%20b             | needs a participant ID
            """)
    void explainsABadUrlWithoutQuotingIt(String argument, String explanation) {
        assertThatThrownBy(() -> parse(argument))
                .isInstanceOf(CommandException.class)
                .hasMessageContaining(explanation)
                .hasMessageNotContaining("secret");
    }
}
