package io.assent.participant.internal.propagation;

import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.context.WarnOnce;
import java.net.URI;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about calls that stay outside their caller's transaction or saga. A branch or a step rejects such a call by its
 * mark, but any other route runs it. A GET request counts too, because it may write, and otherwise misses the
 * transaction's changes. This class is thread-safe.
 */
public final class OutsideCallWarnings {

    private static final Logger LOG = LoggerFactory.getLogger(OutsideCallWarnings.class);

    private final WarnOnce warn = new WarnOnce(LOG);

    /**
     * A client bean or a method whose calls stay outside.
     *
     * @param remedy the change that makes them take part, as an imperative in lower case
     */
    public record Source(String name, String remedy) {

        public static Source ofBean(String type, String name, String remedy) {
            return new Source("the " + type + " bean \"" + name + "\"", remedy);
        }

        static Source ofAsyncMethod(String name) {
            return new Source(
                    "the @Async method " + name,
                    "add io.micrometer:context-propagation, give the method's executor a ContextPropagatingTaskDecorator,"
                            + " and wait for the future. SQL that writes on that executor then needs"
                            + " @Transactional(propagation = REQUIRES_NEW), and stays independent");
        }
    }

    public void report(Source source, URI uri) {
        String host = CallRequest.originOf(uri);
        warn.about(
                source.name() + " " + host,
                "A call from {} to {} stays outside its caller's transaction or saga, so its work remains if the"
                        + " caller fails. To make it take part, {}. For independent work, use"
                        + " TransactionContext.suspend() or SagaContext.suspend(), or leave a third party out of"
                        + " assent.propagation.hosts.",
                source.name(),
                host,
                source.remedy());
    }
}
