package io.assent.coordinator;

import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Resets the {@link FakeGroup} and the {@link FakeEndpoints} before each test. */
final class ResetFakesExtension implements BeforeEachCallback {

    @Override
    public void beforeEach(ExtensionContext test) {
        SpringExtension.getApplicationContext(test).getBean(FakeGroup.class).reset();
        SpringExtension.getApplicationContext(test).getBean(FakeEndpoints.class).set();
    }
}
