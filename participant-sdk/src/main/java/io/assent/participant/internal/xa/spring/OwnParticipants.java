package io.assent.participant.internal.xa.spring;

import java.util.List;
import java.util.Optional;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * The participants of this service, one for each of its databases. The main participant comes first. A service without
 * a participant ID has none.
 */
public record OwnParticipants(List<XaParticipant> all) {

    /** The participants of a service that has no participant ID. */
    public static final OwnParticipants NONE = new OwnParticipants(List.of());

    /** Returns the participant that {@code assent.participant.id} names. */
    Optional<XaParticipant> main() {
        return all.isEmpty() ? Optional.empty() : Optional.of(all.getFirst());
    }

    boolean isMain(XaParticipant participant) {
        return all.indexOf(participant) == 0;
    }

    /** Returns the participant for which the manager is configured, or else the main one. */
    Optional<XaParticipant> of(PlatformTransactionManager manager) {
        for (int i = 1; i < all.size(); i++) {
            if (all.get(i).isManagedBy(manager)) {
                return Optional.of(all.get(i));
            }
        }
        return main();
    }

    Optional<XaParticipant> named(String participant) {
        for (XaParticipant each : all) {
            if (each.id().equals(participant)) {
                return Optional.of(each);
            }
        }
        return Optional.empty();
    }

    /** Returns the participants' resources that are in a local transaction on this thread. */
    List<Object> resourcesInTransactions() {
        return all.stream()
                .flatMap(each -> each.manager().map(each::requestResources).map(RequestResources::bound).stream())
                .filter(RequestResources::isInTransaction)
                .toList();
    }
}
