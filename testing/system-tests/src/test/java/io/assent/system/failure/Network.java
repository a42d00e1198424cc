package io.assent.system.failure;

import io.assent.launcher.Command;
import io.assent.launcher.Host;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A virtual network with one host for each server, to which this process is connected. Each host is a network
 * namespace, as is the switch between them. The local machine gets one additional interface.
 *
 * <p>Hosts can be partitioned. Packets between them then go to an unused Ethernet address and are silently dropped.
 * This process still reaches every host. A link can also be held in one direction, and its connections broken.
 *
 * <p>The names contain the ID of this process, so that the next run can find and remove what a killed run left behind.
 */
final class Network implements AutoCloseable {

    private static final String PREFIX = "assent-test-";
    private static final Pattern NAME = Pattern.compile("(?m)^(" + PREFIX + "([0-9]+)-\\S+)");
    private static final String UNUSED_MAC_ADDRESS = "06:00:00:00:00:00";
    private static final int SUBNETS = 250;

    /** The headers of IP and TCP, with the options of a connection request or one selective acknowledgement. */
    private static final int MAX_ACKNOWLEDGEMENT_BYTES = 64;

    private final String namespacePrefix = PREFIX + ProcessHandle.current().pid() + "-";
    private final String hub = namespacePrefix + "hub";
    private final String uplink = "assent" + ProcessHandle.current().pid();
    private final String subnet;
    private final Map<String, String> addresses = new TreeMap<>();
    private final Set<Cut> cuts = new LinkedHashSet<>();
    private final Set<Cut> held = new LinkedHashSet<>();
    private final Set<String> delayed = new LinkedHashSet<>();
    private final Thread shutdownHook = new Thread(this::remove);

    /** A blocked direction between two hosts. */
    private record Cut(String from, String to) {}

    private Network(List<String> hosts) {
        this.subnet = findFreeSubnet();
        for (int i = 0; i < hosts.size(); i++) {
            addresses.put(hosts.get(i), subnet + (i + 1));
        }
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /** Returns the reason why this machine cannot create such a network, if there is one. */
    static Optional<String> unavailableReason() {
        if (!Command.isInstalled("ip")) {
            return Optional.of("the command ip is missing (package iproute2)");
        }
        String probe = PREFIX + ProcessHandle.current().pid() + "-probe";
        Optional<String> failure = ipCommand("netns", "add", probe).outputIfFailed();
        tryRun("netns", "del", probe);
        return failure.map(output -> "this user may not create network namespaces: " + output);
    }

    /** Creates a network with these hosts. */
    static Network of(List<String> hosts) {
        removeLeftovers();
        Network network = new Network(hosts);
        boolean complete = false;
        try {
            network.connect();
            complete = true;
            return network;
        } finally {
            if (!complete) {
                network.close();
            }
        }
    }

    private static String findFreeSubnet() {
        String taken = ip("-4", "-o", "addr");
        int first = (int) (ProcessHandle.current().pid() % SUBNETS);
        return IntStream.range(0, SUBNETS)
                .mapToObj(n -> "10.78." + (1 + (first + n) % SUBNETS) + ".")
                .filter(candidate -> !taken.contains(" " + candidate))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("All networks 10.78.* are taken"));
    }

    private void connect() {
        ip("netns", "add", hub);
        ipInNamespace(hub, "link", "add", "name", "switch", "type", "bridge");
        ipInNamespace(hub, "link", "set", "switch", "up");
        String pid = Long.toString(ProcessHandle.current().pid());
        ipInNamespace(hub, "link", "add", "uplink", "type", "veth", "peer", "name", uplink, "netns", pid);
        ipInNamespace(hub, "link", "set", "uplink", "master", "switch", "up");
        ip("addr", "add", localAddress() + "/24", "dev", uplink);
        ip("link", "set", uplink, "up");
        addresses.forEach((host, address) -> {
            String namespace = namespacePrefix + host;
            ip("netns", "add", namespace);
            ipInNamespace(namespace, "link", "set", "lo", "up");
            ipInNamespace(hub, "link", "add", host, "type", "veth", "peer", "name", "eth", "netns", namespace);
            ipInNamespace(hub, "link", "set", host, "master", "switch", "up");
            ipInNamespace(namespace, "addr", "add", address + "/24", "dev", "eth");
            ipInNamespace(namespace, "link", "set", "eth", "up");
        });
    }

    /** Returns the address range of all hosts in CIDR notation. */
    String range() {
        return subnet + "0/24";
    }

    /** Returns the address at which the hosts reach this process. */
    String localAddress() {
        return subnet + "254";
    }

    /** Returns the host on which the server with this name runs. */
    Host host(String host) {
        return new Host(address(host), List.of("ip", "netns", "exec", namespacePrefix + host));
    }

    private String address(String host) {
        String address = addresses.get(host);
        if (address == null) {
            throw new IllegalStateException("There is no host " + host);
        }
        return address;
    }

    /** Drops all traffic between the two groups of hosts, in both directions, until {@link #heal} is called. */
    void cut(Collection<String> oneSide, Collection<String> otherSide) {
        for (String one : oneSide) {
            for (String other : otherSide) {
                cut(new Cut(one, other));
                cut(new Cut(other, one));
            }
        }
    }

    /** Drops the packets from one host to another, but not those in the other direction. */
    void cutOneWay(String from, String to) {
        cut(new Cut(from, to));
    }

    /**
     * Holds back the data that one host sends to another, until TCP retransmits it after a {@link #release}. Unlike with
     * {@link #cutOneWay}, acknowledgements pass, so data keeps flowing in the other direction.
     */
    void hold(String from, String to) {
        held.add(new Cut(from, to));
        filter(to);
    }

    void release(String from, String to) {
        held.remove(new Cut(from, to));
        filter(to);
    }

    /** Replaces the rules of the receiving host. A sender would notice that its own rules drop a packet. */
    private void filter(String receiver) {
        String rules = held.stream()
                .filter(link -> link.to().equals(receiver))
                .map(link -> "add rule held input ip saddr " + address(link.from()) + " meta length > "
                        + MAX_ACKNOWLEDGEMENT_BYTES + " drop;")
                .collect(Collectors.joining());
        execute(
                receiver,
                "nft",
                "flush ruleset; table held { chain input { type filter hook input priority 0; }; };" + rules);
    }

    /** Resets every connection between two hosts, and discards the data that they have not delivered. */
    void breakConnections(String one, String other) {
        execute(one, "ss", "--kill", "--tcp", "dst", address(other));
        execute(other, "ss", "--kill", "--tcp", "dst", address(one));
    }

    private void execute(String host, String... command) {
        Command.of(Stream.concat(host(host).prefix().stream(), Stream.of(command))
                        .toList())
                .output();
    }

    /** Limits the bandwidth of a host until {@link #heal} is called, so that its packets queue for up to a second. */
    void delay(String host) {
        delayed.add(host);
        queueing(host, "replace dev eth root tbf rate 256kbit burst 4kb latency 1s");
    }

    private void queueing(String host, String arguments) {
        Command.of(("tc -n " + namespacePrefix + host + " qdisc " + arguments).split(" "))
                .output();
    }

    private void cut(Cut cut) {
        cuts.add(cut);
        ipInNamespace(
                namespacePrefix + cut.from(),
                "neigh",
                "replace",
                address(cut.to()),
                "lladdr",
                UNUSED_MAC_ADDRESS,
                "nud",
                "permanent",
                "dev",
                "eth");
    }

    /** Returns whether the traffic between any two hosts is dropped. */
    boolean isPartitioned() {
        return !cuts.isEmpty();
    }

    /** Restores all traffic. */
    void heal() {
        cuts.forEach(
                cut -> ipInNamespace(namespacePrefix + cut.from(), "neigh", "del", address(cut.to()), "dev", "eth"));
        cuts.clear();
        List.copyOf(held).forEach(link -> release(link.from(), link.to()));
        delayed.forEach(host -> queueing(host, "del dev eth root"));
        delayed.clear();
    }

    /** Removes the network and kills the processes that still run on its hosts. */
    @Override
    public void close() {
        remove();
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException e) {
            // The JVM is shutting down. The hook also runs, and finds nothing to remove.
        }
    }

    private void remove() {
        tryRun("link", "del", uplink);
        addresses.keySet().forEach(host -> remove(namespacePrefix + host));
        remove(hub);
    }

    private static void removeLeftovers() {
        Matcher name = NAME.matcher(ip("netns", "list"));
        while (name.find()) {
            if (ProcessHandle.of(Long.parseLong(name.group(2))).isEmpty()) {
                remove(name.group(1));
            }
        }
    }

    private static void remove(String namespace) {
        tryRun("netns", "pids", namespace)
                .lines()
                .filter(line -> line.matches("[0-9]+"))
                .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
                .forEach(ProcessHandle::destroyForcibly);
        tryRun("netns", "del", namespace);
    }

    private static void ipInNamespace(String namespace, String... arguments) {
        List<String> all = new ArrayList<>(List.of("-n", namespace));
        all.addAll(List.of(arguments));
        ip(all.toArray(String[]::new));
    }

    private static String ip(String... arguments) {
        return ipCommand(arguments).output();
    }

    /** Returns the command's output, or an empty string if it fails. */
    private static String tryRun(String... arguments) {
        return ipCommand(arguments).outputIfSuccessful().orElse("");
    }

    private static Command ipCommand(String... arguments) {
        return Command.of(Stream.concat(Stream.of("ip"), Stream.of(arguments)).toList());
    }
}
