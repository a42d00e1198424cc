package io.assent.participant.internal.xa.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.facts.Dialect;
import io.assent.participant.internal.jdbc.RegisteredDialects;
import io.assent.participant.internal.jdbc.Schema;
import io.assent.participant.internal.jdbc.dialect.DatabaseTraits;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that two instances of a participant that share a database agree on which transactions have expired. A
 * transaction expires when the retention horizon passes its ID. Only one instance is told the new horizon.
 */
@Tag("P7")
@Tag("P9")
class TwoInstancesTest {

    private static final String PARTICIPANT = "bank-a";
    private static final IncarnationKey KEY = new IncarnationKey(new byte[IncarnationKey.LENGTH]);

    private final JdbcDataSource database = new JdbcDataSource();
    private final Dialect dialect = RegisteredDialects.create("H2Dialect");
    private final DatabaseLedger firstLedger =
            new DatabaseLedger(PARTICIPANT, database, dialect, DatabaseTraits.standard(""));
    private final BranchRecordStore firstStore =
            new BranchRecordStore(PARTICIPANT, database, dialect, DatabaseTraits.standard(""));
    private final DatabaseLedger secondLedger =
            new DatabaseLedger(PARTICIPANT, database, dialect, DatabaseTraits.standard(""));
    private final BranchRecordStore secondStore =
            new BranchRecordStore(PARTICIPANT, database, dialect, DatabaseTraits.standard(""));

    private Connection open;

    @BeforeEach
    void start() throws SQLException {
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        open = database.getConnection();
        Schema.CREATE.apply(database, dialect, Schema.BRANCH_TABLES);
        firstLedger.open();
        secondLedger.open();
    }

    @AfterEach
    void end() throws SQLException {
        open.close();
    }

    private static TransactionId.Birth birth(long sequence) {
        return new TransactionId.Birth(0, 7, 3, sequence);
    }

    private static TransactionId transaction(long sequence) {
        return TransactionId.issue(birth(sequence), Protocol.TWO_PHASE, 5, KEY);
    }

    private void commitAndForget(TransactionId transaction, String horizon) throws SQLException {
        open.setAutoCommit(false);
        assertThat(firstStore.insertInBranch(open, transaction)).isEmpty();
        open.commit();
        assertThat(firstLedger.advance(horizon)).isTrue();
        assertThat(firstStore.forget(horizon)).isEqualTo(1);
    }

    @Test
    void branchRowsCanBeWrittenAfterTheConnectionThatCreatedTheTablesCloses() throws SQLException {
        open.setAutoCommit(false);
        assertThat(firstStore.insertInBranch(open, transaction(1))).isEmpty();
        assertThat(firstStore.writeTombstone(transaction(2))).isEqualTo(TombstoneResult.STANDS);
    }

    @Test
    void abortIsNotRecordedForATransactionExpiredByAnotherInstance_P7() throws SQLException {
        TransactionId committed = transaction(1);
        commitAndForget(committed, TransactionId.upperBound(birth(1)));
        assertThat(secondLedger.isForgotten(committed))
                .as("expired in the second ledger")
                .isFalse();

        assertThat(secondStore.writeTombstone(committed)).isEqualTo(TombstoneResult.UNKNOWN);

        assertThat(secondStore.row(committed)).isEmpty();
        assertThat(secondStore.isForgotten(committed)).isTrue();
    }

    @Test
    void branchCannotBeginInATransactionExpiredByAnotherInstance_P7() throws SQLException {
        TransactionId committed = transaction(1);
        commitAndForget(committed, TransactionId.upperBound(birth(1)));

        assertThat(secondStore.insertInBranch(open, committed)).contains(Obstacle.FORGOTTEN);

        open.rollback();
        assertThat(secondStore.row(committed)).isEmpty();
        assertThat(secondStore.insertInBranch(open, transaction(2))).isEmpty();
    }

    @Test
    void abortIsRecordedForATransactionAboveTheRetentionHorizon_F3() throws SQLException {
        commitAndForget(transaction(1), TransactionId.upperBound(birth(1)));
        TransactionId above = transaction(2);

        assertThat(secondStore.writeTombstone(above)).isEqualTo(TombstoneResult.STANDS);

        assertThat(secondStore.row(above)).contains(RecordedOutcome.ABORTED);
        assertThat(secondStore.isForgotten(above)).isFalse();
    }

    @Test
    void retentionHorizonDoesNotExpireTransactionsOfAnotherClusterIncarnation_D3() throws SQLException {
        commitAndForget(transaction(9), TransactionId.upperBound(birth(9)));
        TransactionId ofAnother = TransactionId.issue(new TransactionId.Birth(0, 6, 3, 1), Protocol.TWO_PHASE, 5, KEY);

        assertThat(secondStore.writeTombstone(ofAnother)).isEqualTo(TombstoneResult.STANDS);
    }
}
