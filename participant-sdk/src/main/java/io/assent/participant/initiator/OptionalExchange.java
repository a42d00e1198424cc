package io.assent.participant.initiator;

import io.assent.protocol.api.Headers;
import io.assent.protocol.wire.HeaderValues;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.core.annotation.AliasFor;
import org.springframework.web.service.annotation.HttpExchange;

/**
 * Declares a method of an HTTP service interface as an {@link OptionalCall}. It replaces the method's
 * {@code @PostExchange} or {@link HttpExchange}.
 *
 * {@snippet :
 * interface Stock {
 *     @OptionalExchange("/items/{item}/take")
 *     void take(@PathVariable String item);
 * }
 * }
 *
 * @since 0.1.0
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@HttpExchange(headers = {Headers.OPTIONAL + "=" + HeaderValues.TRUE, Headers.UNDO + "=" + HeaderValues.TRUE})
public @interface OptionalExchange {

    /** The URL of the request, as {@link HttpExchange#value}. */
    @AliasFor(annotation = HttpExchange.class)
    String value() default "";

    /** The URL of the request, as {@link HttpExchange#url}. */
    @AliasFor(annotation = HttpExchange.class)
    String url() default "";

    /** The HTTP method. */
    @AliasFor(annotation = HttpExchange.class)
    String method() default "POST";

    /** The media type of the request's body. */
    @AliasFor(annotation = HttpExchange.class)
    String contentType() default "";

    /** The acceptable media types of the response. */
    @AliasFor(annotation = HttpExchange.class)
    String[] accept() default {};
}
