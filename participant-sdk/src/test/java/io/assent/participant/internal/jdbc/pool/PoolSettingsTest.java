package io.assent.participant.internal.jdbc.pool;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the pool for branches inherits the settings of the application's pool. */
class PoolSettingsTest {

    @Test
    void theLifetimeAndValidationOfHikariAreCopiedAndItsCredentialsProviderIsUsed() {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setKeepaliveTime(31_000);
            pool.setMaxLifetime(62_000);
            pool.setValidationTimeout(1_234);
            pool.setConnectionTestQuery("SELECT 7");
            pool.setCredentialsProvider(() -> Credentials.of("user", "token"));
            HikariConfig copy = new HikariConfig();

            PoolSettings settings = PoolSettings.of(pool);
            settings.copy().accept(copy);

            assertThat(List.of(copy.getKeepaliveTime(), copy.getMaxLifetime(), copy.getValidationTimeout()))
                    .containsExactly(31_000L, 62_000L, 1_234L);
            assertThat(copy.getConnectionTestQuery()).isEqualTo("SELECT 7");
            assertThat(settings.credentials().get().getPassword()).isEqualTo("token");
        }
    }
}
