package io.assent.coordinator;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.test.context.TestConstructor;

/**
 * Marks a test that calls a {@link FakeCoordinator} over HTTP. Test classes share the node unless they set their own
 * properties. The constructor can take the {@link Api} and the {@link FakeGroup}, which is reset before each test.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@SpringBootTest(
        classes = FakeCoordinator.class,
        webEnvironment = WebEnvironment.RANDOM_PORT,
        properties = {"assent.cluster.hold=100ms", "assent.limits.wait-default=2s"})
@ExtendWith(ResetFakesExtension.class)
@TestConstructor(autowireMode = TestConstructor.AutowireMode.ALL)
@interface ApiTest {}
