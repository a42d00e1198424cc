package io.assent.system.healthy;

import io.assent.protocol.Protocol;
import io.assent.system.healthy.Work.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** A random tree of calls that follows the manual's rules, and shares no row with another order. */
final class RandomOrder {

    private static final String SAGA = "SAGA";
    private static final List<String> PROTOCOLS =
            List.of("TWO_PHASE", "TWO_PHASE", "TWO_PHASE", "THREE_PHASE", "PAXOS_COMMIT", SAGA);

    private static final List<Kind> CALLS =
            List.of(Kind.READ, Kind.READ, Kind.QUERY, Kind.WRITE, Kind.WRITE, Kind.WRITE, Kind.DECLINE);

    private final int number;
    private final Random random;
    private final String protocol;

    /** Whether the order is one of a series that all make one call to the same service, whose messages then queue. */
    private final boolean rush;

    /** The instances that can still be called, one for each participant. */
    private final List<Service> callable;

    private final Set<Service> called = new HashSet<>();
    private final Set<String> features = new TreeSet<>();
    private final Set<String> rows = new TreeSet<>();
    private final Work.Order request;
    private int works;

    RandomOrder(int number, long seed, List<Service> services) {
        this.number = number;
        random = new Random(seed);
        rush = number % 150 >= 90;
        protocol = rush ? "TWO_PHASE" : any(PROTOCOLS);
        List<Service> shuffled = new ArrayList<>(services);
        Collections.shuffle(shuffled, random);
        Map<String, Service> instances = new LinkedHashMap<>();
        shuffled.stream()
                .filter(service -> service.type().isSpring() || !protocol.equals("THREE_PHASE"))
                .forEach(service -> instances.putIfAbsent(service.participant(), service));
        callable = new ArrayList<>(instances.values());
        if (rush) {
            callable.removeIf(service -> !service.type().isSpring());
            callable.sort(Comparator.comparing(Service::type));
        }
        Service initiator = callable.removeFirst();
        Kind kind = kindAt(initiator, List.of(Kind.NONE, Kind.READ, Kind.QUERY, Kind.WRITE));
        features.addAll(List.of(protocol, initiator.type() + " initiates"));
        String id = record(initiator, kind);
        Work work =
                new Work(id, kind, initiator.url().toString(), false, false, calls(List.of(initiator), rush ? 1 : 3));
        request = new Work.Order(protocol, random.nextInt(4) == 0, work);
    }

    /** Returns the features that the orders of a run must cover between them. */
    static List<String> allFeatures() {
        List<String> all = new ArrayList<>(List.of(SAGA, "SPRING_WITH_ACTIONS ACTION", "last READ", "last WRITE"));
        Stream.of(Protocol.values()).map(Protocol::name).forEach(all::add);
        for (Service.Type type : Service.Type.values()) {
            Stream.of("initiates", "READ", "QUERY", "WRITE", "DECLINE", "STEP", "chained", "optional")
                    .forEach(feature -> all.add(type + " " + feature));
            if (type.acceptsSeveralCalls()) {
                all.add(type + " repeated");
            }
        }
        return all;
    }

    /** Formats a row of a participant's table. */
    static String row(String participant, String id, String kind) {
        return id + " " + kind + " at " + participant;
    }

    Work.Order request() {
        return request;
    }

    String url() {
        return request.work().url() + (protocol.equals(SAGA) ? "/sagas" : "/transactions");
    }

    Set<String> features() {
        return features;
    }

    /** Returns the rows that exist once the order has committed. */
    Set<String> rows() {
        return rows;
    }

    /** Plans the calls of the last service on a path. A call back along the path would wait for its own caller. */
    private List<Work> calls(List<Service> path, int most) {
        List<Work> calls = new ArrayList<>();
        for (int left = 1 + random.nextInt(most); left > 0; left--) {
            List<Service> candidates =
                    callable.stream().filter(service -> !path.contains(service)).toList();
            List<Service> known = candidates.stream().filter(called::contains).toList();
            if (!candidates.isEmpty()) {
                calls.add(call(path, any(!known.isEmpty() && random.nextInt(3) == 0 ? known : candidates)));
            }
        }
        return calls;
    }

    private Work call(List<Service> path, Service service) {
        Kind kind = rush ? any(List.of(Kind.READ, Kind.WRITE)) : kindAt(service, CALLS);
        boolean inTransaction = kind != Kind.STEP;
        boolean optional = kind == Kind.DECLINE || (inTransaction && random.nextInt(5) == 0);
        boolean last = inTransaction && path.getLast().type().isSpring() && random.nextInt(4) == 0;
        if (last || (inTransaction && !service.type().acceptsSeveralCalls())) {
            callable.remove(service);
        }
        String id = record(service, kind);
        boolean repeated = !called.add(service);
        boolean passesOn = kind != Kind.READ && kind != Kind.DECLINE && path.size() < 3 && random.nextBoolean();
        List<Work> calls = passesOn
                ? calls(Stream.concat(path.stream(), Stream.of(service)).toList(), 2)
                : List.of();
        features.add(service.type() + " " + kind);
        addFeature(service.type() + " optional", optional);
        addFeature(service.type() + " repeated", repeated && inTransaction);
        addFeature(service.type() + " chained", !calls.isEmpty() && inTransaction);
        addFeature("last " + kind, last && protocol.equals("TWO_PHASE"));
        return new Work(id, kind, service.url().toString(), last, optional, calls);
    }

    private void addFeature(String feature, boolean present) {
        if (present) {
            features.add(feature);
        }
    }

    private Kind kindAt(Service service, List<Kind> usual) {
        if (protocol.equals(SAGA)) {
            return Kind.STEP;
        }
        return service.type() == Service.Type.SPRING_WITH_ACTIONS && random.nextInt(5) == 0 ? Kind.ACTION : any(usual);
    }

    /** Returns the ID of a new work, and expects its row if it leaves one. */
    private String record(Service service, Kind kind) {
        String id = number + "." + works++;
        if (kind == Kind.WRITE || kind == Kind.ACTION || kind == Kind.STEP) {
            rows.add(row(service.participant(), id, kind.name()));
        }
        return id;
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
