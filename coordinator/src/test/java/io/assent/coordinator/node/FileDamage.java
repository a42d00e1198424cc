package io.assent.coordinator.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;

/** The ways in which tests damage a file. Positions refer to its content, without any preallocated zeros. */
public enum FileDamage {
    DELETED,
    EMPTIED,
    HALVED,
    LAST_BYTE_CUT,
    END_ZEROED,
    FIRST_BYTE_FLIPPED,
    MIDDLE_BYTE_FLIPPED,
    LAST_BYTE_FLIPPED,
    OVERWRITTEN;

    public void applyTo(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int used = bytes.length;
        while (used > 0 && bytes[used - 1] == 0) {
            used--;
        }
        if (used == 0) {
            used = Math.max(1, bytes.length);
            bytes = new byte[used];
        }
        switch (this) {
            case DELETED, EMPTIED -> bytes = new byte[0];
            case HALVED -> bytes = Arrays.copyOf(bytes, used / 2);
            case LAST_BYTE_CUT -> bytes = Arrays.copyOf(bytes, used - 1);
            case END_ZEROED -> Arrays.fill(bytes, used - used / 4, used, (byte) 0);
            case FIRST_BYTE_FLIPPED -> bytes[0] ^= 1;
            case MIDDLE_BYTE_FLIPPED -> bytes[used / 2] ^= 1;
            case LAST_BYTE_FLIPPED -> bytes[used - 1] ^= 1;
            case OVERWRITTEN -> new Random(1).nextBytes(bytes);
        }
        if (this == DELETED) {
            Files.delete(file);
        } else {
            Files.write(file, bytes);
        }
    }
}
