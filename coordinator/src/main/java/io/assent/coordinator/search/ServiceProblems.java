package io.assent.coordinator.search;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.assent.coordinator.activity.RecentOutcomes;
import io.assent.coordinator.rest.ExpiredLookups;
import io.assent.coordinator.rest.ExpiredLookups.Lookups;
import io.assent.protocol.api.ParticipantsView.Endpoint;
import io.assent.protocol.api.ParticipantsView.Problem;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Derives the problems of services from the observations of all nodes. The console and {@code assent status} show the
 * results unchanged.
 *
 * @param endpoints the status of each endpoint
 * @param outcomes the outcomes of the last minute
 * @param expired each node's lookups of expired outcomes
 */
record ServiceProblems(List<Endpoint> endpoints, RecentOutcomes outcomes, List<Lookups> expired) {

    static final String CAUSES_ABORTS = "CAUSES_ABORTS";

    private static final int MAX_PROBLEMS = 50;
    private static final int MAX_NAMED_CAUSES = 3;

    /** The failures that show an outage. Any other, such as the status 409, may be the service's normal work. */
    private static final Pattern OUTAGE = Pattern.compile("no response|UNREACHABLE|5\\d\\d");

    private static final int MIN_ABORTS_OF_OUTAGE = 3;

    /** Aborts for other failures count from this number, and only if they outnumber the cluster's commits. */
    private static final int MIN_OTHER_ABORTS = 10;

    private static final String SEPARATOR = ": ";

    /** The number of aborts with a cause such as {@code stock: 409}. */
    private record Aborts(String cause, long count) {

        String service() {
            return cause.substring(0, cause.indexOf(SEPARATOR));
        }

        boolean showsOutage() {
            return OUTAGE.matcher(cause.substring(service().length() + SEPARATOR.length()))
                    .matches();
        }
    }

    /** Returns the problems, the most serious first. */
    List<Problem> find() {
        return Stream.of(heldLocks(), causedAborts(), failingEndpoints())
                .flatMap(Function.identity())
                .limit(MAX_PROBLEMS)
                .toList();
    }

    /** A single lookup does not show that a branch is still waiting. Its repetition may have reached another node. */
    private Stream<Problem> heldLocks() {
        return expired.stream()
                .collect(groupingBy(lookups -> List.of(lookups.participant(), lookups.transaction())))
                .values()
                .stream()
                .filter(ofBranch -> ofBranch.stream().mapToLong(Lookups::count).sum() > 1)
                .map(ServiceProblems::latest)
                .collect(groupingBy(Lookups::participant, TreeMap::new, toList()))
                .values()
                .stream()
                .map(ServiceProblems::describeLocks);
    }

    private static Lookups latest(List<Lookups> all) {
        return all.stream().min(Comparator.comparingLong(Lookups::ageMillis)).orElseThrow();
    }

    private static Problem describeLocks(List<Lookups> branches) {
        Lookups latest = latest(branches);
        String service = latest.participant();
        return new Problem(
                "HOLDS_LOCKS",
                service,
                service + " holds locks that only an operator can free",
                service + " has repeatedly looked up the expired or resolved outcome of at least "
                        + transactions(branches.size())
                        + ", most recently " + latest.transaction() + ", " + latest.ageMillis() / 1000
                        + " s ago. A prepared branch keeps its locks until an operator decides it.",
                "Run \"assent prepared-branches\" with the databases of all services, as in \"The outcome of a branch"
                        + " has expired\" in the runbook. This report ends " + ExpiredLookups.RETENTION.toSeconds()
                        + " s after the last lookup.");
    }

    private Stream<Problem> causedAborts() {
        Map<String, List<Aborts>> byService = outcomes.abortCauses().entrySet().stream()
                .filter(entry -> entry.getKey().contains(SEPARATOR))
                .map(entry -> new Aborts(entry.getKey(), entry.getValue()))
                .sorted(Comparator.comparingLong(Aborts::count).reversed().thenComparing(Aborts::cause))
                .collect(groupingBy(aborts -> nameOf(aborts.service()), TreeMap::new, toList()));
        return byService.entrySet().stream()
                .filter(entry -> isAbnormal(entry.getValue()))
                .map(entry -> describeAborts(entry.getKey(), entry.getValue()));
    }

    private boolean isAbnormal(List<Aborts> causes) {
        long all = total(causes.stream());
        return total(causes.stream().filter(Aborts::showsOutage)) >= MIN_ABORTS_OF_OUTAGE
                || (all >= MIN_OTHER_ABORTS && all > outcomes.committed());
    }

    private static long total(Stream<Aborts> causes) {
        return causes.mapToLong(Aborts::count).sum();
    }

    /** A caller that receives no response knows only an address. Returns the only participant there, if there is one. */
    private String nameOf(String service) {
        String origin = "://" + service.toLowerCase(Locale.ROOT) + "/";
        List<String> participants = endpoints.stream()
                .filter(endpoint -> endpoint.endpoint().toLowerCase(Locale.ROOT).contains(origin))
                .flatMap(endpoint -> endpoint.participants().stream())
                .distinct()
                .toList();
        boolean isParticipantId =
                endpoints.stream().anyMatch(endpoint -> endpoint.participants().contains(service));
        return participants.size() == 1 && !isParticipantId ? participants.getFirst() : service;
    }

    private Problem describeAborts(String service, List<Aborts> causes) {
        return new Problem(
                CAUSES_ABORTS,
                service,
                service + " makes transactions abort",
                "In the last minute, " + transactions(total(causes.stream())) + " aborted because of " + service
                        + ", and the cluster committed " + outcomes.committed() + ". Most frequent: "
                        + causes.stream()
                                .limit(MAX_NAMED_CAUSES)
                                .map(aborts -> "\"" + aborts.cause() + "\" (" + aborts.count() + ")")
                                .collect(joining(", "))
                        + ".",
                (causes.stream().anyMatch(Aborts::showsOutage)
                                ? "Check that " + service + " and its database are running, and read its log."
                                : "Check in the log of " + service + " whether these failures are intended.")
                        + " To find the transactions, search by their cause.");
    }

    private Stream<Problem> failingEndpoints() {
        return endpoints.stream()
                .filter(endpoint -> EndpointState.named(endpoint.state()) == EndpointState.DOWN)
                .map(ServiceProblems::describeEndpoint);
    }

    private static Problem describeEndpoint(Endpoint endpoint) {
        List<String> participants = endpoint.participants();
        String service = participants.size() == 1 ? participants.getFirst() : endpoint.endpoint();
        return new Problem(
                "ENDPOINT_DOWN",
                service,
                "Requests to " + service + " fail",
                Objects.requireNonNullElse(endpoint.lastError(), "The last request has failed."),
                "Check that the service is running, and that the coordinators can reach its endpoint.");
    }

    private static String transactions(long count) {
        return count + (count == 1 ? " transaction" : " transactions");
    }
}
