package io.assent.participant.internal.xa.resource;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.jdbc.sql.Sql;
import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Tests the {@link BranchContract} and engine-specific behavior on MySQL. */
@FullTierTest
class MySqlBranchTest extends InnoDbBranchContract {

    @Override
    DatabaseServer server() {
        return DatabaseServer.mySql();
    }

    /** The trigger records the timeout that applies to the insert, which an optimizer hint does not change. */
    @Test
    void theBranchRowIsInsertedWithAShortLockTimeoutThatIsThenRestored() throws SQLException {
        String database = url().substring(url().lastIndexOf('/') + 1);
        server().administer("CREATE TRIGGER " + database + ".seen BEFORE INSERT ON " + database
                + ".assent_branch FOR EACH ROW SET @seen = @@SESSION.innodb_lock_wait_timeout");
        ResourceBranch branch = begun(transaction());
        try {
            assertThat(Sql.number(branch.connection(), "SELECT @seen")).isEqualTo(1);
            assertThat(Sql.number(branch.connection(), "SELECT @@SESSION.innodb_lock_wait_timeout"))
                    .isEqualTo(50);
        } finally {
            branch.rollBackLive();
            server().administer("DROP TRIGGER " + database + ".seen");
        }
    }
}
