package io.assent.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.core.annotation.AliasFor;

/**
 * Marks a {@link SpringBootTest} whose application runs on a random port and uses a real coordinator in the same JVM.
 * All such tests share one coordinator, and they do not run in parallel with each other.
 *
 * <p>A test method can declare an {@link AssentTestKit} parameter to inject faults and to check outcomes. After each
 * test method, the test waits for its transactions to complete. It fails if they do not, or if a fault that it has
 * armed never fired.
 *
 * <pre>
 * &#64;AssentTest
 * class OrdersTest {
 *
 *     &#64;Test
 *     void keepsNoOrderIfThePrepareFails(&#64;Autowired Orders orders, AssentTestKit assent) {
 *         assent.failOnce("orders", Point.BEFORE_PREPARE);
 *
 *         assertThatThrownBy(() -&gt; orders.place("tea")).isInstanceOf(TransactionAbortedException.class);
 *
 *         assent.assertAborted();
 *         assertThat(orders.findAll()).isEmpty();
 *     }
 * }
 * </pre>
 *
 * @see AssentTestInitializer
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@ExtendWith(AssentTestExtension.class)
@ResourceLock("io.assent.test.AssentTest")
public @interface AssentTest {

    /** Properties in the form {@code key=value} to add to the application's environment. */
    @AliasFor(annotation = SpringBootTest.class)
    String[] properties() default {};

    /** The application's configuration classes. By default, Spring Boot searches for them. */
    @AliasFor(annotation = SpringBootTest.class)
    Class<?>[] classes() default {};
}
