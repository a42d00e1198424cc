package io.assent.coordinator.routing;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.leader.Log;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.wire.ApiPaths;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.stereotype.Component;

/**
 * Routes a request to the leader of a group. The request is handled locally if this node is the leader, and is
 * forwarded otherwise. A forwarded request is never forwarded again.
 *
 * <p>While there is no leader, the request is held and retried within the limits of {@link BoundedWait}. A leader
 * whose host is lost refuses nothing, so a forwarded request is also retried once another node leads the group.
 */
@Component
public final class LeaderRouting {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderRouting.class);

    /** How many redirects are followed without a pause: to the target of a slot move, and on to a key's home group. */
    private static final int MAX_REDIRECTS = 2;

    /**
     * The number of successive checks that must find another leader before a forwarded request is abandoned. A former
     * leader that is still running responds meanwhile, as after a planned transfer.
     */
    private static final int CHECKS_BEFORE_ABANDONING = 3;

    private final ClusterLayout layout;
    private final HostedGroups groups;
    private final Forwarder forwarder;
    private final OwnUrl ownUrl;
    private final BoundedWait wait;
    private final Duration peerTimeout;
    private final LeaderHints hints;

    /** Handles a request locally when this node leads the group. */
    @FunctionalInterface
    public interface Here {
        /** Returns the response, or empty if this node turns out to be no longer the leader. */
        Optional<ResponseEntity<?>> respond(Group group);
    }

    // Justification for ParameterNumber: Spring injects the collaborators.
    LeaderRouting(
            ClusterLayout layout,
            HostedGroups groups,
            Forwarder forwarder,
            OwnUrl ownUrl,
            BoundedWait wait,
            LeaderHints hints,
            ClusterProperties properties) {
        this.layout = layout;
        this.groups = groups;
        this.forwarder = forwarder;
        this.ownUrl = ownUrl;
        this.wait = wait;
        this.hints = hints;
        this.peerTimeout = properties.peerTimeout();
    }

    /**
     * Executes a request at the leader of a group and returns the response.
     *
     * @param maxWait how long the request itself may wait at the leader; added to the forwarding timeout
     * @throws NoLeaderException if no leader responded in time
     * @throws RejectedRequestException if the limit on concurrent forwarded requests is reached
     */
    public ResponseEntity<?> atLeader(int group, IncomingRequest request, Duration maxWait, Here here) {
        Attempt attempt = new Attempt(group, request, maxWait, here);
        return attempt.requireUnambiguous(wait.until(attempt::run).orElseGet(attempt::giveUp));
    }

    /**
     * Forwards a request to a remote leader once, without waiting for an election.
     *
     * @param timeout the response timeout
     * @return the response, or empty if no remote leader is known, it did not respond, or the request has already been
     *     forwarded
     */
    public Optional<ResponseEntity<byte[]>> askLeader(int group, IncomingRequest request, Duration timeout) {
        return leaderUrl(group).flatMap(url -> ask(group, url, request, timeout));
    }

    /** Returns the URLs at which to find the leader: its own if this node follows it, and otherwise those of all hosts. */
    public List<String> possibleLeaders(int group) {
        boolean follows = groups.founded(group).isPresent() && !layout.isChangingHere(group);
        List<String> hosts = follows || group >= layout.groups().size()
                ? List.of()
                : layout.others(layout.groups().get(group).replicas());
        return Stream.concat(leaderUrl(group).stream().filter(url -> follows || hosts.contains(url)), hosts.stream())
                .distinct()
                .toList();
    }

    /** Forwards a request to a host of the group once. Returns empty without a response, or if it was already forwarded. */
    public Optional<ResponseEntity<byte[]>> ask(int group, String url, IncomingRequest request, Duration timeout) {
        if (request.forwarded() || url.equals(ownUrl.get())) {
            return Optional.empty();
        }
        try {
            return Optional.of(forwarder.forward(request, url, timeout, new OtherLeaderCheck(group, url)));
        } catch (IOException e) {
            LOG.debug("No response to a forwarded query: url={}", url, e);
            return Optional.empty();
        }
    }

    /** Returns whether a response names another group that must handle the request. */
    public static boolean isRedirect(ResponseEntity<?> response) {
        return response.getHeaders().containsHeader(Headers.GROUP);
    }

    /** Returns the group if this node leads it and is ready to serve requests. */
    public Optional<Group> ledHere(int group) {
        return groups.group(group).filter(Group::isLedHere);
    }

    /** Returns the base URL of the group's leader, if known. */
    public Optional<String> leaderUrl(int group) {
        Optional<Group> hosted = groups.group(group);
        if (hosted.isEmpty()) {
            return hints.get(group);
        }
        String leader = hosted.get().leadership().leader();
        return layout.self().id().equals(leader) ? Optional.of(ownUrl.get()) : urlOf(leader);
    }

    private Optional<String> urlOf(@Nullable String node) {
        return layout.node(node).flatMap(known -> Optional.ofNullable(known.url()));
    }

    /** Returns the local replica of a group, unless it is being added or removed and may know an outdated leader. */
    private Optional<Group> followed(int group) {
        return groups.group(group).filter(any -> !layout.isChangingHere(group));
    }

    /** Tells a request that waits for one node to give up, because another node leads the group. */
    private final class OtherLeaderCheck implements BooleanSupplier {
        private final int group;
        private final String url;
        private int checksWithOtherLeader;

        OtherLeaderCheck(int group, String url) {
            this.group = group;
            this.url = url;
        }

        @Override
        public boolean getAsBoolean() {
            boolean otherLeads =
                    currentLeader().filter(leader -> !leader.equals(url)).isPresent();
            checksWithOtherLeader = otherLeads ? checksWithOtherLeader + 1 : 0;
            return hasGivenUp();
        }

        boolean hasGivenUp() {
            return checksWithOtherLeader >= CHECKS_BEFORE_ABANDONING;
        }

        private Optional<String> currentLeader() {
            if (followed(group).isPresent()) {
                return leaderUrl(group);
            }
            hints.refresh(group, url);
            return hints.get(group);
        }
    }

    /** The routing state of one request across its retries. */
    private final class Attempt {
        private int group;
        private IncomingRequest request;
        private final Duration maxWait;
        private final Here here;
        private int nextReplica;
        private boolean abandoned;
        private @Nullable ResponseEntity<?> lastUnavailable;

        Attempt(int group, IncomingRequest request, Duration maxWait, Here here) {
            this.group = group;
            this.request = request;
            this.maxWait = maxWait;
            this.here = here;
        }

        /** Returns the last 503 response from another node, or throws {@link NoLeaderException} if there was none. */
        ResponseEntity<?> giveUp() {
            if (lastUnavailable != null) {
                return lastUnavailable;
            }
            throw new NoLeaderException(group, leaderUrl(group).orElse(null));
        }

        /**
         * Rejects a begin request that has found a transaction under its key after this node abandoned an attempt.
         * That attempt may have begun it, so a client that took it for another caller's would wait for its timeout. A
         * client that has repeated the request itself knows that it must abort the transaction.
         */
        ResponseEntity<?> requireUnambiguous(ResponseEntity<?> response) {
            if (abandoned
                    && request.target().endsWith(ApiPaths.TRANSACTIONS)
                    && request.headers().containsKey(Headers.IDEMPOTENCY_KEY)
                    && response.getStatusCode().isSameCodeAs(HttpStatus.OK)) {
                throw RejectedRequestException.of(
                        ProblemType.NOT_READY,
                        "The leader changed during the request, which may have begun the transaction. Retry the same"
                                + " request after the Retry-After delay.");
            }
            return response;
        }

        private boolean isOther(Log.Leadership leadership) {
            return leadership.leader() != null && !layout.self().id().equals(leadership.leader());
        }

        /** Tries the group, and follows redirects to other groups unless the request's sender does that. */
        Optional<ResponseEntity<?>> run() {
            for (int redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
                Optional<ResponseEntity<?>> response = tryGroup();
                Optional<ClusterLayout.Group> next = response.filter(any -> !request.forwarded())
                        .flatMap(known -> layout.group(known.getHeaders().getFirst(Headers.GROUP)));
                if (next.isEmpty()) {
                    return response;
                }
                lastUnavailable = response.orElseThrow();
                group = next.get().id();
                request = request.toGroup(group);
            }
            return Optional.empty();
        }

        private Optional<ResponseEntity<?>> tryGroup() {
            Optional<Group> led = ledHere(group);
            if (led.isPresent()) {
                return here.respond(led.get());
            }
            Optional<Group> hosted = followed(group);
            if (request.forwarded()) {
                // A forwarded request waits for this node to become the leader, and fails if another node leads.
                if (hosted.isEmpty() || isOther(hosted.get().leadership())) {
                    giveUp();
                }
                return Optional.empty();
            }
            Optional<String> url = hosted.isPresent()
                    ? Optional.of(hosted.get().leadership())
                            .filter(this::isOther)
                            .flatMap(leadership -> urlOf(leadership.leader()))
                    : hintOrReplica();
            return url.flatMap(this::forward);
        }

        /**
         * Selects the target for a group without a local replica: the last reported leader, or else each replica in
         * turn.
         */
        private Optional<String> hintOrReplica() {
            List<String> others = hints.hostsOf(group);
            return hints.get(group)
                    .filter(others::contains)
                    .or(() -> others.isEmpty()
                            ? Optional.empty()
                            : Optional.of(others.get(nextReplica++ % others.size())));
        }

        private Optional<ResponseEntity<?>> forward(String url) {
            OtherLeaderCheck check = new OtherLeaderCheck(group, url);
            try {
                ResponseEntity<byte[]> response = forwarder.forward(request, url, peerTimeout.plus(maxWait), check);
                hints.remember(group, response.getHeaders().getFirst(Headers.LEADER));
                if (response.getStatusCode().isSameCodeAs(HttpStatus.SERVICE_UNAVAILABLE) && !isRedirect(response)) {
                    lastUnavailable = response;
                    return Optional.empty();
                }
                return Optional.of(response);
            } catch (IOException e) {
                abandoned |= check.hasGivenUp();
                hints.forget(group, url);
                LOG.debug("No response to a forwarded request: url={} group={}", url, group, e);
                return Optional.empty();
            }
        }
    }

    /**
     * Selects the home group of a new transaction, which never changes afterwards (rule D1).
     *
     * <p>With an idempotency key, this is the owner of the key's slot (D2). Otherwise it is the locally led group with
     * the fewest open transactions, which avoids forwarding. If this node leads no group, it is a hosted group with a
     * known leader, or else a random group.
     */
    public int homeOf(@Nullable String key) {
        if (key != null) {
            return layout.groupOf(key);
        }
        if (layout.groups().size() == 1) {
            return 0;
        }
        List<Group> inUse = groups.all().stream()
                .filter(group -> layout.isInUse(group.number()))
                .toList();
        return inUse.stream()
                .filter(Group::isLedHere)
                .min(Comparator.comparingInt(Group::openTransactions))
                .or(() -> inUse.stream()
                        .filter(group -> group.leadership().leader() != null)
                        .findFirst())
                .map(Group::number)
                .orElseGet(this::randomGroup);
    }

    private int randomGroup() {
        int group = ThreadLocalRandom.current().nextInt(layout.groups().size());
        return layout.isInUse(group) ? group : 0;
    }
}
