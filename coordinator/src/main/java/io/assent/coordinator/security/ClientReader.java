package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.Member;
import io.assent.transport.RotatingSecret;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/** Validates {@code assent.security.clients} and converts its entries to clients. */
final class ClientReader {

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._@-]{1,64}");

    private ClientReader() {}

    static List<CallerAuthenticator.Client> read(List<SecurityProperties.Client> configured, LongSupplier nanos) {
        List<CallerAuthenticator.Client> clients = new ArrayList<>();
        Set<String> names = new HashSet<>();
        Set<X500Principal> certificates = new HashSet<>();
        for (int i = 0; i < configured.size(); i++) {
            String property = "assent.security.clients[" + i + "]";
            SecurityProperties.Client client = configured.get(i);
            String name = String.valueOf(client.name());
            require(
                    client.name() != null && NAME.matcher(name).matches(),
                    property
                            + ".name is missing or invalid. It must consist of 1 to 64 letters, digits or the"
                            + " characters ._@-.",
                    "Set it to the name of the service or person. The name appears in logs and error responses.");
            require(
                    names.add(name),
                    property + ".name is \"" + name + "\", which another client already uses.",
                    "Give each client a unique name. One client may have two secrets.");
            checkPermissions(client, property);
            RotatingSecret secret =
                    RotatingSecret.of(property + ".secret", client.secret(), client.secretFile(), nanos);
            require(
                    secret != null || client.certificate() != null,
                    property + " has no secret.",
                    "Set " + property + ".secret, " + property + ".secret-file or " + property + ".certificate.");
            Set<Role> roles = EnumSet.copyOf(client.roles());
            clients.add(new CallerAuthenticator.Client(
                    Caller.client(name, roles, Set.copyOf(client.participants())),
                    secret,
                    certificate(client.certificate(), property, certificates)));
        }
        return clients;
    }

    private static @Nullable X500Principal certificate(
            @Nullable String configured, String property, Set<X500Principal> seenSubjects) {
        if (configured == null) {
            return null;
        }
        X500Principal subject;
        try {
            subject = new X500Principal(configured);
        } catch (IllegalArgumentException e) {
            throw new StartupRefusedException(
                    property + ".certificate is \"" + configured + "\", which is not a valid certificate subject.",
                    "Use the format that \"openssl x509 -noout -subject -nameopt RFC2253\" prints, such as"
                            + " CN=bank-a,O=Bank.");
        }
        require(
                seenSubjects.add(subject),
                property + ".certificate is \"" + configured + "\", which another client already uses.",
                "Give each client a unique certificate subject, because the subject identifies the client.");
        return subject;
    }

    private static void checkPermissions(SecurityProperties.Client client, String property) {
        require(
                !client.roles().isEmpty(),
                property + ".roles is missing, so the client \"" + client.name() + "\" has no permissions.",
                "Set at least one of INITIATOR, PARTICIPANT, OPERATOR, VIEWER, PAUSER and NODE.");
        boolean isParticipant = client.roles().contains(Role.PARTICIPANT);
        require(
                !isParticipant || !client.participants().isEmpty(),
                property + " has the role PARTICIPANT but no participants.",
                "Set " + property
                        + ".participants to the participant IDs (assent.participant.id) for which the client may act.");
        require(
                isParticipant || client.participants().isEmpty(),
                property + ".participants is set, but the role PARTICIPANT is missing.",
                "Add the role, or remove the participants.");
        for (String participant : client.participants()) {
            require(
                    Member.isParticipantId(participant),
                    property + ".participants contains \"" + participant + "\", which is not a valid participant ID.",
                    "A participant ID consists of 1 to 64 letters, digits, dots, dashes or underscores.");
        }
    }

    private static void require(boolean condition, String description, String action) {
        if (!condition) {
            throw new StartupRefusedException(description, action);
        }
    }
}
