package io.assent.participant.autoconfigure;

import io.assent.participant.internal.jdbc.Schema;
import io.assent.protocol.Member;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * How this service takes part in distributed transactions.
 *
 * @param id Participant id: names the database for good, in every transaction and in the database itself. 1 to 64
 *     letters, digits and ._-
 * @param url Base URL at which coordinators reach this instance. Default: http://[server.address]:[port] when that is a
 *     loopback address; otherwise it must be set.
 * @param fallbackUrl Base URL, usually of a load balancer, at which they reach any instance when this one is gone.
 * @param aliases Further base URLs under which coordinators reach this instance, such as a previous value of url.
 *     Signatures for these URLs are accepted too.
 * @param dataSource Bean name of the data source of the database; the primary one by default.
 * @param schema What is done at start about the participant's tables in its database: create, validate or none.
 * @param connections How many branches may be live or in doubt at once, each with a connection of its own. Default: the
 *     size of the application's connection pool.
 * @param secondLevelCache What is done about a second-level or query cache of Hibernate, which shows work before the
 *     outcome is known: refuse to start, or evict it at the end of every unit of work and of every branch.
 * @param peers Whether other members of a THREE_PHASE transaction may ask this one what it knows, and are asked, when no
 *     coordinator can be reached. Whoever answers decides over money, so all members must be trusted, and the secret set.
 * @param directVotes Whether votes in a PAXOS_COMMIT transaction also go straight to its acceptors, which are coordinators'
 *     nodes. Otherwise their leader passes them on, which takes one message delay more.
 * @param directVoteTimeout How long an acceptor may take to accept a direct vote before the vote is also sent to the
 *     remaining acceptors.
 * @param databaseTimeout Time limit of each XA call and of the SDK's own statements. A statement of the application in a
 *     branch may take until the transaction's deadline plus this limit.
 * @param bypassWrappers Whether to start although branches would bypass a data source wrapper or a pool subclass that
 *     the SDK cannot intercept. Enable it only if the wrapper selects no tenant, schema or role.
 * @param checkUnsavedEntities Whether a transaction aborts if its initiating method modifies a JPA entity outside a
 *     local transaction and never saves it.
 * @param drain How long a shutdown waits for branches to be decided.
 * @param lookup How a prepared branch asks for its outcome.
 */
@ConfigurationProperties("assent.participant")
public record ParticipantProperties(
        String id,
        @Nullable URI url,
        @Nullable URI fallbackUrl,
        @DefaultValue List<URI> aliases,
        @Nullable String dataSource,
        @DefaultValue("create") Schema schema,
        @Nullable Integer connections,
        @DefaultValue("refuse") SecondLevelCache secondLevelCache,
        @DefaultValue("false") boolean peers,
        @DefaultValue("true") boolean directVotes,
        @DefaultValue("500ms") Duration directVoteTimeout,
        @DefaultValue("15s") Duration databaseTimeout,
        @DefaultValue("false") boolean bypassWrappers,
        @DefaultValue("true") boolean checkUnsavedEntities,
        @DefaultValue("10s") Duration drain,
        @DefaultValue Lookup lookup) {

    /** What is done about a cache that Hibernate fills before the outcome is known. */
    public enum SecondLevelCache {
        /** The service does not start. */
        REFUSE,
        /** It is emptied again and again. */
        EVICT
    }

    /**
     * Checks ranges and forms.
     *
     * @throws IllegalArgumentException when one is wrong
     */
    public ParticipantProperties {
        if (!Member.isParticipantId(id)) {
            throw new IllegalArgumentException("assent.participant.id must be 1 to 64 letters, digits, dots, hyphens or"
                    + " underscores, not \"" + id + "\"");
        }
        check("url", url);
        check("fallback-url", fallbackUrl);
        aliases = List.copyOf(aliases);
        aliases.forEach(alias -> check("aliases", alias));
        if (connections != null && connections < 1) {
            throw new IllegalArgumentException("assent.participant.connections must be 1 or more, not " + connections);
        }
        if (databaseTimeout.compareTo(Duration.ofSeconds(2)) < 0) {
            throw new IllegalArgumentException(
                    "assent.participant.database-timeout must be at least 2s, because the SDK"
                            + " waits up to 1s for a lock. It is " + databaseTimeout);
        }
        if (directVoteTimeout.toMillis() < 1) {
            throw new IllegalArgumentException(
                    "assent.participant.direct-vote-timeout must be at least 1ms. It is " + directVoteTimeout);
        }
        if (drain.isNegative()) {
            throw new IllegalArgumentException("assent.participant.drain must not be negative: " + drain);
        }
    }

    private static void check(String name, @Nullable URI url) {
        if (url != null) {
            BaseUrls.check("assent.participant." + name, url, "a service");
        }
    }

    /**
     * How a prepared branch asks for its outcome.
     *
     * @param after How long a branch is in doubt before it asks for the first time.
     * @param longest The longest pause between its questions; each pause is twice the one before.
     * @param scan The pause between two listings of what the database holds prepared.
     */
    public record Lookup(
            @DefaultValue("2s") Duration after,
            @DefaultValue("30s") Duration longest,
            @DefaultValue("30s") Duration scan) {

        /**
         * Checks the ranges.
         *
         * @throws IllegalArgumentException when one is left
         */
        public Lookup {
            if (after.toMillis() < 1 || longest.compareTo(after) < 0 || scan.toMillis() < 1) {
                throw new IllegalArgumentException("assent.participant.lookup: after and scan must be at least 1 ms and"
                        + " longest not less than after; they are " + after + ", " + scan + ", " + longest);
            }
        }
    }
}
