package io.assent.participant.resources;

/** Tests {@link DeadlockContract} on H2. */
class H2DeadlockTest extends DeadlockContract {

    @Override
    String newDatabase() {
        return RunningService.newH2Database() + ";LOCK_TIMEOUT=60000";
    }
}
