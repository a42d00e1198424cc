package io.assent.cli.options;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.ErrorResponseException;
import io.assent.cli.client.Request;
import io.assent.cli.client.Response;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The name under which the coordinators record an operator's intervention. */
public final class OperatorOptions {

    @Option(
            names = "--by",
            paramLabel = "NAME",
            description = "Your name. Default: that of your own credential, which you cannot override, or else your"
                    + " login name.")
    volatile @Nullable String by;

    /**
     * Posts a change. Only the coordinator knows whether the credential has a name, so the login name is sent when it
     * asks for one.
     *
     * @param body creates the request body for a name, which may be null
     */
    public Response post(ApiClient client, String path, Function<@Nullable String, Object> body) {
        String name = by;
        try {
            return client.send(Request.change("POST", path, body.apply(name)));
        } catch (ErrorResponseException e) {
            if (name != null || !e.isAboutField("by")) {
                throw e;
            }
            by = System.getProperty("user.name");
            return client.send(Request.change("POST", path, body.apply(by)));
        }
    }
}
