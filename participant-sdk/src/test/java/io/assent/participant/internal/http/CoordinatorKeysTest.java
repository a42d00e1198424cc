package io.assent.participant.internal.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.protocol.api.CoordinatorSignature;
import io.assent.protocol.api.KeysView;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Whom a participant takes for a coordinator by its signature. */
class CoordinatorKeysTest {

    private static final long NOW = 1_800_000_000L;
    private static final String ID = "0123456789abcdef";

    private final KeyPair pair = newPair();
    private final CoordinatorClient coordinators = mock(CoordinatorClient.class);
    private final CoordinatorKeys keys =
            new CoordinatorKeys("bank-a", coordinators, InstantSource.fixed(Instant.ofEpochSecond(NOW)));

    private static KeyPair newPair() {
        try {
            return KeyPairGenerator.getInstance(CoordinatorSignature.ALGORITHM).generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private void coordinatorsTell(KeyPair known) {
        String text = Base64.getEncoder().encodeToString(known.getPublic().getEncoded());
        when(coordinators.keys(any()))
                .thenReturn(new KeysView(
                        List.of(new KeysView.Key(ID, "n1", CoordinatorSignature.ALGORITHM, text)), List.of()));
    }

    private String sign(KeyPair by, String participant, long until) {
        return CoordinatorSignature.of(by.getPrivate(), ID, participant, until).toString();
    }

    @Test
    void aSignatureForThisParticipantIsTakenAndTheKeysAreAskedForOnce() {
        coordinatorsTell(pair);
        String signature = sign(pair, "bank-a", NOW + 10);

        assertThat(keys.admit(signature)).isTrue();
        assertThat(keys.admit(signature)).isTrue();
        assertThat(keys.admit(sign(pair, "other", NOW + 10) + " " + signature)).isTrue();
        verify(coordinators, times(1)).keys(any());
    }

    /** What one participant has been sent must not let it speak to another one. */
    @Test
    void whatWasSignedForAnotherParticipantIsRefused() {
        coordinatorsTell(pair);

        assertThat(keys.admit(sign(pair, "bank-b", NOW + 10))).isFalse();
        assertThat(keys.admit(sign(pair, "bank-a 1", NOW + 10))).isFalse();
    }

    @Test
    void anotherKeyAnOldSignatureAndOtherTextAreRefused() {
        coordinatorsTell(pair);
        String good = sign(pair, "bank-a", NOW + 10);

        assertThat(keys.admit(sign(newPair(), "bank-a", NOW + 10))).isFalse();
        assertThat(keys.admit(sign(pair, "bank-a", NOW - 1))).isFalse();
        assertThat(keys.admit(good.replace("." + (NOW + 10), "." + (NOW + 99)))).isFalse();
        assertThat(keys.admit(null)).isFalse();
        assertThat(keys.admit("")).isFalse();
        assertThat(keys.admit("Bearer x")).isFalse();
        assertThat(keys.admit(good)).isTrue();
    }

    @Test
    void withoutKeysNothingIsTaken() {
        when(coordinators.keys(any())).thenThrow(new CoordinatorUnavailableException("none", null));

        assertThat(keys.admit(sign(pair, "bank-a", NOW + 10))).isFalse();
        assertThat(keys.admit(sign(pair, "bank-a", NOW + 11))).isFalse();
        verify(coordinators, times(1)).keys(any());
    }
}
