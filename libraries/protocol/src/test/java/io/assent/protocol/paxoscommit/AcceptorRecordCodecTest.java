package io.assent.protocol.paxoscommit;

import static io.assent.protocol.paxoscommit.BranchValue.ABORTED;
import static io.assent.protocol.paxoscommit.BranchValue.PREPARED;
import static io.assent.protocol.paxoscommit.PaxosFixtures.A;
import static io.assent.protocol.paxoscommit.PaxosFixtures.PARTICIPANTS;
import static io.assent.protocol.paxoscommit.PaxosFixtures.T;
import static io.assent.protocol.paxoscommit.PaxosFixtures.acceptor;
import static io.assent.protocol.paxoscommit.PaxosFixtures.ballot;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase1a;
import static io.assent.protocol.paxoscommit.PaxosFixtures.phase2a;
import static io.assent.protocol.paxoscommit.PaxosFixtures.proposal;
import static io.assent.protocol.paxoscommit.PaxosFixtures.seal;
import static io.assent.protocol.paxoscommit.PaxosFixtures.votes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.protocol.TestIds;
import io.assent.protocol.state.Horizon;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the binary format of the records that an acceptor persists. */
@Tag("3.1")
class AcceptorRecordCodecTest {

    private static final List<AcceptorRecord> EVERY_KIND = List.of(
            new AcceptorRecord.Promised(T, ballot(4)),
            new AcceptorRecord.Voted(T, PARTICIPANTS, List.of("bank-a")),
            new AcceptorRecord.Voted(T, null, List.of("bank-a", "bank-b")),
            new AcceptorRecord.Accepted(T, ballot(7), proposal(PREPARED, ABORTED)),
            new AcceptorRecord.Accepted(T, ballot(8), Proposal.ABORT),
            new AcceptorRecord.MarkedLearned(T),
            acceptor(A, votes("bank-a")).kept(T),
            acceptor(A, votes("bank-a"), phase2a(3, Proposal.ABORT), phase1a(9), new AcceptorRequest.Learned(T))
                    .kept(T),
            acceptor(A, phase1a(9)).kept(T),
            new AcceptorRecord.SealSet(seal(3)),
            new AcceptorRecord.HorizonPassed(TestIds.INCARNATION, new Horizon(5, 10)),
            new AcceptorRecord.RoundsUsed(99));

    @Test
    void roundTripsEveryRecordType() {
        assertThat(AcceptorRecordCodec.decode(AcceptorRecordCodec.encode(EVERY_KIND)))
                .isEqualTo(EVERY_KIND);
        assertThat(AcceptorRecordCodec.decode(AcceptorRecordCodec.encode(List.of())))
                .isEmpty();
    }

    @Test
    void decodesALegacySealRecordWithoutALeaderTerm() {
        String incarnation = HexFormat.of().toHexDigits(TestIds.INCARNATION);
        byte[] kindSix = HexFormat.of()
                .parseHex("01" + "00000001" + "06" + incarnation + "0000000000000001" + "0000000000000005"
                        + "000000000000000a" + "0000000000000003");
        assertThat(AcceptorRecordCodec.decode(kindSix))
                .containsExactly(new AcceptorRecord.SealSet(PaxosFixtures.seal(0, 3)));
    }

    /** A failure means that the records of an earlier version can no longer be read. */
    @Test
    void encodedRecordsMatchTheGoldenBytes() {
        assertThat(HexFormat.of()
                        .formatHex(AcceptorRecordCodec.encode(List.of(
                                new AcceptorRecord.Promised(T, ballot(4)),
                                new AcceptorRecord.Voted(T, PaxosFixtures.registered("p"), List.of("p")),
                                new AcceptorRecord.RoundsUsed(9)))))
                .isEqualTo(GOLDEN.replace("<id>", HexFormat.of().formatHex(T.toByteArray())));
    }

    private static final String GOLDEN = "01" + "00000003" + "01<id>0000000000000004"
            + "02<id>01" + "00000001" + "000170" + "0008687474703a2f2f70" + "00000001" + "000170"
            + "080000000000000009";

    @Test
    void rejectsTruncatedInputTrailingBytesAndUnknownVersionsOrTypes() {
        byte[] bytes = AcceptorRecordCodec.encode(EVERY_KIND);
        for (int length = 0; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> AcceptorRecordCodec.decode(cut)).isInstanceOf(UncheckedIOException.class);
        }
        assertThatThrownBy(() -> AcceptorRecordCodec.decode(Arrays.copyOf(bytes, bytes.length + 1)))
                .hasMessageContaining("trailing bytes");
        assertThatThrownBy(() -> AcceptorRecordCodec.decode(new byte[] {2, 0, 0, 0, 0}))
                .hasMessageContaining("run a newer version");
        assertThatThrownBy(() -> AcceptorRecordCodec.decode(new byte[] {1, 0, 0, 0, 1, 99}))
                .hasMessageContaining("kind 99");
    }
}
