package io.assent.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the capabilities and numeric codes of the commit protocols. */
class ProtocolTest {

    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            protocol,     asksAcceptors, preCommits, allowsShortcuts
            TWO_PHASE,    false,         false,      true
            THREE_PHASE,  false,         true,       false
            PAXOS_COMMIT, true,          false,      false
            """)
    void eachProtocolReportsWhetherItUsesAcceptorsPreCommitAndShortcuts(
            Protocol protocol, boolean asksAcceptors, boolean preCommits, boolean allowsShortcuts) {
        assertThat(protocol.asksAcceptors()).isEqualTo(asksAcceptors);
        assertThat(protocol.preCommits()).isEqualTo(preCommits);
        assertThat(protocol.allowsShortcuts()).isEqualTo(allowsShortcuts);
    }

    /** The ID parser relies on this to detect an unknown protocol with a range check. */
    @ParameterizedTest
    @EnumSource
    void protocolCodesAreConsecutiveAndRoundTrip(Protocol protocol) {
        assertThat(protocol.code()).isBetween(0, Protocol.values().length - 1);
        assertThat(Protocol.ofCode(protocol.code())).isEqualTo(protocol);
    }
}
