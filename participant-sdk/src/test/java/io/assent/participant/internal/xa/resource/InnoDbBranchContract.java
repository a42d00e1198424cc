package io.assent.participant.internal.xa.resource;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.TransactionId;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Adds the behavior that MariaDB and MySQL share to the {@link BranchContract}. */
abstract class InnoDbBranchContract extends BranchContract {

    @Test
    void neitherTheOpeningNorAnIntegrityCheckTakesTheSnapshot() throws SQLException {
        TransactionId transaction = transaction();
        ResourceBranch branch = begun(transaction);
        assertThat(branch.isIntact()).isTrue();
        try (Connection other = DatabaseServer.connect(url())) {
            execute(other, "INSERT INTO account VALUES ('" + transaction + "', 7)");
        }

        assertThat(Sql.number(branch.connection(), "SELECT balance FROM account WHERE id = '" + transaction + "'"))
                .isEqualTo(7);
        branch.rollBackLive();
    }
}
