package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.wire.AbortLabel;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names the service and the failure behind an abort, such as {@code stock: 409}. The cause is derived from the reason
 * and never stored. It is for operators, and no protocol decision depends on it.
 */
public final class AbortCause {

    /** A Java service that sends no label starts its message with the qualified name of an exception. */
    private static final Pattern EXCEPTION = Pattern.compile("[a-z][\\w.]{0,200}\\.([A-Z][\\w$]*)(?::|$)");

    private AbortCause() {}

    /** Returns the cause, or only the reason's code if no service is known. */
    public static String of(AbortReason reason, Transaction transaction) {
        String message = Objects.requireNonNullElse(reason.message(), "");
        String initiator = transaction.description().initiator();
        String code = reason.code().name();
        if (reason.branch() != null) {
            return join(reason.branch(), code);
        }
        Optional<AbortLabel> label = AbortLabel.read(message);
        return switch (reason.code()) {
            case INITIATOR -> label.map(AbortLabel::toString).orElseGet(() -> ofUnlabelled(message, transaction));
            case DEADLOCK -> join(label.map(AbortLabel::service).orElse(null), code);
            case TIMEOUT, BRANCH_MISMATCH -> join(initiator, code);
            case VOTE_NO, UNREACHABLE, COORDINATOR_LOST, PRESUMED, OPERATOR -> code;
        };
    }

    /** A called service that sends no label puts its participant ID before the message. */
    private static String ofUnlabelled(String message, Transaction transaction) {
        String participant = transaction.branches().stream()
                .map(Transaction.Branch::participant)
                .filter(id -> message.startsWith(id + ": "))
                .findFirst()
                .orElse(null);
        Matcher exception = EXCEPTION.matcher(message.substring(participant == null ? 0 : participant.length() + 2));
        if (!exception.lookingAt()) {
            return join(participant, AbortReason.Code.INITIATOR.name());
        }
        String service =
                participant != null ? participant : transaction.description().initiator();
        return join(service == null ? "initiator" : service, exception.group(1));
    }

    private static String join(@Nullable String service, String failure) {
        return service == null || service.isEmpty() ? failure : new AbortLabel(service, failure).toString();
    }
}
