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

    static List<Callers.Client> read(List<SecurityProperties.Client> given, LongSupplier nanos) {
        List<Callers.Client> clients = new ArrayList<>();
        Set<String> names = new HashSet<>();
        Set<X500Principal> certificates = new HashSet<>();
        for (int i = 0; i < given.size(); i++) {
            String setting = "assent.security.clients[" + i + "]";
            SecurityProperties.Client client = given.get(i);
            String name = String.valueOf(client.name());
            require(
                    client.name() != null && NAME.matcher(name).matches(),
                    setting
                            + ".name is missing or invalid. It must consist of 1 to 64 letters, digits or the characters ._@-.",
                    "Set it to the name of the service or person. The name appears in logs and error responses.");
            require(
                    names.add(name),
                    setting + ".name is \"" + name + "\", which another client already uses.",
                    "Give each client a unique name. One client may have two secrets.");
            checkRights(client, setting);
            RotatingSecret secret = RotatingSecret.of(setting + ".secret", client.secret(), client.secretFile(), nanos);
            require(
                    secret != null || client.certificate() != null,
                    setting + " has no secret.",
                    "Set " + setting + ".secret, " + setting + ".secret-file or " + setting + ".certificate.");
            Set<Role> roles = EnumSet.copyOf(client.roles());
            clients.add(new Callers.Client(
                    Caller.client(name, roles, Set.copyOf(client.participants())),
                    secret,
                    certificate(client.certificate(), setting, certificates)));
        }
        return clients;
    }

    private static @Nullable X500Principal certificate(
            @Nullable String given, String setting, Set<X500Principal> earlier) {
        if (given == null) {
            return null;
        }
        X500Principal subject;
        try {
            subject = new X500Principal(given);
        } catch (IllegalArgumentException e) {
            throw new StartupRefusedException(
                    setting + ".certificate is \"" + given + "\", which is not a valid certificate subject.",
                    "Use the format that \"openssl x509 -noout -subject -nameopt RFC2253\" prints, such as CN=bank-a,O=Bank.");
        }
        require(
                earlier.add(subject),
                setting + ".certificate is \"" + given + "\", which another client already uses.",
                "Give each client a unique certificate subject, because the subject identifies the client.");
        return subject;
    }

    private static void checkRights(SecurityProperties.Client client, String setting) {
        require(
                !client.roles().isEmpty(),
                setting + ".roles is missing, so the client \"" + client.name() + "\" has no permissions.",
                "Set at least one of INITIATOR, PARTICIPANT, OPERATOR, VIEWER and NODE.");
        boolean speaks = client.roles().contains(Role.PARTICIPANT);
        require(
                !speaks || !client.participants().isEmpty(),
                setting + " has the role PARTICIPANT but no participants.",
                "Set " + setting
                        + ".participants to the participant IDs (assent.participant.id) for which the client may act.");
        require(
                speaks || client.participants().isEmpty(),
                setting + ".participants is set, but the role PARTICIPANT is missing.",
                "Add the role, or remove the participants.");
        for (String participant : client.participants()) {
            require(
                    Member.isParticipantId(participant),
                    setting + ".participants contains \"" + participant + "\", which is not a valid participant ID.",
                    "A participant ID consists of 1 to 64 letters, digits, dots, dashes or underscores.");
        }
    }

    private static void require(boolean holds, String description, String action) {
        if (!holds) {
            throw new StartupRefusedException(description, action);
        }
    }
}
