package io.assent.participant.resources;

import io.assent.protocol.SystemTest;

/** Tests {@link DeadlockContract} on H2. */
@SystemTest
class H2DeadlockTest extends DeadlockContract {

    @Override
    String newDatabase() {
        return RunningService.newH2Database() + ";LOCK_TIMEOUT=60000";
    }
}
