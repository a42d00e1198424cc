package io.assent.test;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Applies {@link AssentTestInitializer} to the application context of an {@link AssentTest}, and to no other. */
final class AssentTestCustomizerFactory implements ContextCustomizerFactory {

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        if (!TestContextAnnotationUtils.hasAnnotation(testClass, AssentTest.class)) {
            return null;
        }
        SpringBootTest boot = TestContextAnnotationUtils.findMergedAnnotation(testClass, SpringBootTest.class);
        if (boot != null && !boot.webEnvironment().isEmbedded()) {
            throw new IllegalStateException(testClass.getName() + " has @SpringBootTest with the web environment "
                    + boot.webEnvironment() + ", in which the coordinator cannot reach the application. Remove"
                    + " @SpringBootTest, which @AssentTest includes, or set webEnvironment = RANDOM_PORT.");
        }
        return new Customizer();
    }

    /** All instances are equal, so that test classes with the same configuration share a cached context. */
    private record Customizer() implements ContextCustomizer {

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            new AssentTestInitializer().initialize(context);
        }
    }
}
