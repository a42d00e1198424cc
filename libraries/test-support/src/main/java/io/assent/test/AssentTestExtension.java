package io.assent.test;

import java.lang.reflect.Method;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.springframework.beans.factory.annotation.Autowired;

/** Gives each test its own faults and transactions, and checks them when the test ends. */
final class AssentTestExtension
        implements BeforeEachCallback, AfterTestExecutionCallback, AfterEachCallback, ParameterResolver {

    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(AssentTestExtension.class);

    @Override
    public void beforeEach(ExtensionContext context) {
        context.getStore(NAMESPACE).put(RunningTest.class, AssentTestKit.INSTANCE.beginTest());
    }

    /** Runs before the {@code @AfterEach} methods, which may delete rows that an incomplete branch would lock. */
    @Override
    public void afterTestExecution(ExtensionContext context) {
        RunningTest test = context.getStore(NAMESPACE).get(RunningTest.class, RunningTest.class);
        if (test != null) {
            test.settle();
        }
    }

    @Override
    public void afterEach(ExtensionContext context) {
        RunningTest test = context.getStore(NAMESPACE).remove(RunningTest.class, RunningTest.class);
        if (test == null) {
            return;
        }
        try {
            test.settle();
            // A test that has failed or was skipped by an assumption may have ended before it reached the point.
            if (context.getExecutionException().isEmpty()) {
                test.faults().assertAllFired();
            }
        } finally {
            AssentTestKit.INSTANCE.endTest();
        }
    }

    /** Leaves constructors and {@code @Autowired} parameters to Spring, because JUnit allows only one resolver. */
    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == AssentTestKit.class
                && parameter.getDeclaringExecutable() instanceof Method
                && !parameter.isAnnotated(Autowired.class);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return AssentTestKit.INSTANCE;
    }
}
