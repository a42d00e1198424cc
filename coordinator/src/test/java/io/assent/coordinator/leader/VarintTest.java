package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the encoding of integers against fixed bytes, because the history stores it. */
class VarintTest {

    @ParameterizedTest
    @CsvSource({"0, 00", "127, 7f", "128, 8001", "300, ac02", "2147483647, ffffffff07", "-1, ffffffffffffffffff01"})
    void valueIsWrittenAsItsStoredBytesAndReadBack(long value, String hex) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Varint.write(value, out::write);
        assertThat(HexFormat.of().formatHex(out.toByteArray())).isEqualTo(hex);

        ByteBuffer in = ByteBuffer.wrap(out.toByteArray());
        assertThat(Varint.read(in)).isEqualTo(value);
        assertThat(in.remaining()).isZero();
    }
}
