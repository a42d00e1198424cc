package io.assent.participant.initiator;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares a method of a Feign client as an {@link OptionalCall}.
 *
 * {@snippet :
 * @OptionalFeignCall
 * @PostMapping("/items/{item}/take")
 * void take(@PathVariable String item);
 * }
 *
 * @since 0.1.0
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface OptionalFeignCall {}
