package io.assent.participant;

import io.assent.protocol.Member;
import java.util.regex.Pattern;
import org.greenbytes.http.sfv.Parameters;
import org.greenbytes.http.sfv.StringItem;
import org.jspecify.annotations.Nullable;

/**
 * Internal: names the sender of a response in {@code Assent-Branch} (rule L9). The caller presents the instance and the
 * route in later calls, to show that their responses reach it.
 *
 * @param service the participant ID of the service
 * @param route the service's own tag for the route
 * @param instance the random tag of the process
 * @param endpoint the participant endpoint of that process
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public record PathProof(String service, String route, String instance, String endpoint) {

    private static final Pattern TAG = Pattern.compile("[0-9a-z]{1,16}");

    static @Nullable PathProof of(Parameters parameters) {
        return parameters.get("by") instanceof StringItem by
                        && Member.isParticipantId(by.get())
                        && parameters.get("route") instanceof StringItem route
                        && TAG.matcher(route.get()).matches()
                        && parameters.get("instance") instanceof StringItem instance
                        && TAG.matcher(instance.get()).matches()
                        && parameters.get("at") instanceof StringItem endpoint
                ? new PathProof(by.get(), route.get(), instance.get(), endpoint.get())
                : null;
    }

    String toParameters() {
        return ";by=\"" + service + "\";route=\"" + route + "\";instance=\"" + instance + "\";at=\"" + endpoint + "\"";
    }
}
