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
                            + ".name is missing, or has other characters than letters, digits and ._@-, or more than 64.",
                    "Name the service or the person: the name stands in logs and refusals.");
            require(
                    names.add(name),
                    setting + ".name is \"" + name + "\", as that of an earlier client.",
                    "Give each client a name of its own. One client may have two secrets.");
            checkRights(client, setting);
            RotatingSecret secret = Secrets.read(setting + ".secret", client.secret(), client.secretFile(), nanos);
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
                    setting + ".certificate is \"" + given + "\", which is no subject of a certificate.",
                    "Write it as \"openssl x509 -noout -subject -nameopt RFC2253\" shows it, such as CN=bank-a,O=Bank.");
        }
        require(
                earlier.add(subject),
                setting + ".certificate is \"" + given + "\", as that of an earlier client.",
                "Give each client a certificate of its own: it is all that tells them apart.");
        return subject;
    }

    private static void checkRights(SecurityProperties.Client client, String setting) {
        require(
                !client.roles().isEmpty(),
                setting + ".roles is missing: the client \"" + client.name() + "\" could do nothing.",
                "Name at least one of INITIATOR, PARTICIPANT, OPERATOR, VIEWER and NODE.");
        boolean speaks = client.roles().contains(Role.PARTICIPANT);
        require(
                !speaks || !client.participants().isEmpty(),
                setting + " has the role PARTICIPANT and no participants.",
                "Set " + setting + ".participants to the participant ids for which it may speak, those of"
                        + " assent.participant.id.");
        require(
                speaks || client.participants().isEmpty(),
                setting + ".participants is set, and the role PARTICIPANT is missing.",
                "Add the role, or take the participants away.");
        for (String participant : client.participants()) {
            require(
                    Member.isParticipantId(participant),
                    setting + ".participants has \"" + participant + "\", which is no participant id.",
                    "A participant id has 1 to 64 letters, digits, dots, dashes or underscores.");
        }
    }

    private static void require(boolean holds, String description, String action) {
        if (!holds) {
            throw new StartupRefusedException(description, action);
        }
    }
}
