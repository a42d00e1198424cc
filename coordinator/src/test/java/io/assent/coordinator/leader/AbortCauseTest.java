package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.wire.AbortLabel;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the cause that is derived from the abort reason of a transaction of "shop" with a branch at "stock". */
class AbortCauseTest {

    private static String causeOf(AbortReason.Code code, @Nullable String branch, @Nullable String message) {
        AbortReason reason = new AbortReason(code, branch, message);
        Transaction transaction = new Transaction(
                TransactionId.parse("0009bh3vt1to2eod0000008000000f26tgvvmasm"),
                Transaction.State.ABORTED,
                Outcome.ABORTED,
                reason,
                List.of(),
                List.of(new Transaction.Branch("stock", null, null, Transaction.BranchState.ABORTED, null, 0, null)),
                new Transaction.Description("order", "shop", null),
                1,
                0,
                0,
                0,
                0);
        return AbortCause.of(reason, transaction);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            INITIATOR        |       | [stock: 409] Item 17 is sold out                 | stock: 409
            INITIATOR        |       | [depot:8080: no response]                        | depot:8080: no response
            INITIATOR        |       | java.lang.IllegalStateException: order 17        | shop: IllegalStateException
            INITIATOR        |       | stock: com.example.SoldOut: item 17              | stock: SoldOut
            INITIATOR        |       | stock: The service responded with status 409.    | stock: INITIATOR
            INITIATOR        |       | Order17: Missing                                 | INITIATOR
            INITIATOR        |       | [409] during [POST]                              | INITIATOR
            INITIATOR        |       |                                                  | INITIATOR
            DEADLOCK         |       | [stock: 500] Deadlock between services           | stock: DEADLOCK
            VOTE_NO          | stock | [depot: 409] The reason of a vote is not a label | stock: VOTE_NO
            UNREACHABLE      | stock |                                                  | stock: UNREACHABLE
            TIMEOUT          |       |                                                  | shop: TIMEOUT
            COORDINATOR_LOST |       |                                                  | COORDINATOR_LOST
            """)
    void namesTheServiceAndTheFailureAsFarAsTheyAreKnown(
            AbortReason.Code code, @Nullable String branch, @Nullable String message, String cause) {
        assertThat(causeOf(code, branch, message)).isEqualTo(cause);
    }

    @Test
    void readsTheLabelOfAnyServiceName() {
        String message = new AbortLabel("my [shop]\n" + "x".repeat(200), "E".repeat(100)).before("text");

        assertThat(causeOf(AbortReason.Code.INITIATOR, null, message))
                .isEqualTo("my_[shop__" + "x".repeat(118) + ": " + "E".repeat(64));
    }

    @Test
    void ignoresALabelWithAControlCharacterOrAnOverlongPart() {
        assertThat(List.of("[stock: a\nb] text", "[stock: " + "E".repeat(65) + "] text"))
                .allSatisfy(message -> assertThat(causeOf(AbortReason.Code.INITIATOR, null, message))
                        .isEqualTo("INITIATOR"));
    }
}
