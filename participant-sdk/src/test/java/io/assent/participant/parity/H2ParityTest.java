package io.assent.participant.parity;

/** Tests the {@link ParityContract} on H2. */
class H2ParityTest extends ParityContract {

    @Override
    String engine() {
        return "h2";
    }

    @Override
    String newDatabase() {
        return "jdbc:h2:mem:parity;DB_CLOSE_DELAY=-1";
    }
}
