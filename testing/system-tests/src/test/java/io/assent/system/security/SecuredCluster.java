package io.assent.system.security;

import io.assent.launcher.ChildProcess;
import io.assent.launcher.Coordinators;
import io.assent.launcher.Coordinators.Node;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.system.FailoverDrill;
import io.assent.system.ServerGroup;
import io.assent.system.TestJars;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Three coordinators and two banks, configured as the security page of the manual describes: TLS from a private
 * authority on every connection, a secret and roles for each client, and required signatures. Only bank-b is pinned to
 * its host, and the participant secret is sent everywhere, so that the tests can try what an endpoint receives.
 */
final class SecuredCluster implements AutoCloseable {

    /** The least roles that each client needs. Of the banks, only bank-a begins transactions. */
    static final Map<String, String> CLIENTS = new TreeMap<>(Map.of(
            "coordinators", "NODE",
            "bank-a", "INITIATOR,PARTICIPANT",
            "bank-b", "PARTICIPANT",
            "shop", "INITIATOR",
            "anna", "OPERATOR",
            "prometheus", "VIEWER"));

    /** The holder of the secret that all participants share. */
    static final String PARTICIPANTS = "participants";

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    final PrivateCertificateAuthority authority;
    final SecretFiles secrets;
    final List<Server> coordinators = new ArrayList<>();
    final List<Server> banks = new ArrayList<>();

    private final Path directory;
    private final ServerGroup servers;
    private final Map<String, URI> urls = new HashMap<>();
    private final Map<String, Integer> raftPorts = new HashMap<>();
    private volatile HttpClient http;

    SecuredCluster(Path directory) throws IOException {
        this.directory = directory;
        this.servers = new ServerGroup(directory);
        this.authority = new PrivateCertificateAuthority(directory.resolve("certificates"));
        Set<String> holders = new HashSet<>(CLIENTS.keySet());
        holders.add(PARTICIPANTS);
        this.secrets = new SecretFiles(directory.resolve("secrets"), holders);
        for (String name : List.of("n1", "n2", "n3", "bank-a", "bank-b", "test")) {
            authority.issue(name);
            urls.put(name, URI.create("https://127.0.0.1:" + Ports.free()));
        }
        NODES.forEach(node -> raftPorts.put(node, Ports.free()));
        this.http = newClient();
    }

    private HttpClient newClient() {
        return HttpClient.newBuilder()
                .sslContext(authority.bundle("test").createSslContext())
                .build();
    }

    /** Restarts the programs that do not reload their trust stores: the banks, which call each other, and this client. */
    void restartClients() {
        http.shutdownNow();
        http = newClient();
        ChildProcess.stopAll(banks);
        banks.forEach(Server::start);
        banks.forEach(bank -> bank.awaitReady(Timeouts.CONDITION, () -> isReady(bank)));
    }

    /** Runs the {@link FailoverDrill}, which leaves one coordinator dead. */
    void verifyFailover() {
        FailoverDrill.run(coordinators, this::send, as("shop"));
    }

    void start() {
        List<String> listing =
                Coordinators.listing(NODES.stream().map(this::node).toList());
        for (String node : NODES) {
            coordinators.add(start(node, coordinatorProgram(), coordinatorArguments(node, listing)));
        }
        for (String bank : List.of("bank-a", "bank-b")) {
            banks.add(
                    start(bank, Timeouts.withLongServiceTimeouts(TestJars.bank().program()), bankArguments(bank)));
        }
        for (Server server : all()) {
            server.awaitReady(Timeouts.CONDITION, () -> isReady(server));
        }
    }

    /** Starts another coordinator, and waits until it has joined. */
    void join(String node) throws IOException {
        authority.issue(node);
        urls.put(node, URI.create("https://127.0.0.1:" + Ports.free()));
        raftPorts.put(node, Ports.free());
        List<String> arguments = coordinatorArguments(
                node, node(node).joining(coordinators.getFirst().url()));
        Server server = start(node, coordinatorProgram(), arguments);
        coordinators.add(server);
        server.awaitReady(Timeouts.CONDITION, () -> isReady(server));
    }

    /** An election on a busy machine would abort transfers for a reason that these tests are not about. */
    private static List<String> coordinatorProgram() {
        return Timeouts.withSlowElections(TestJars.coordinator().program());
    }

    private Server start(String name, List<String> program, List<String> own) {
        List<String> arguments = new ArrayList<>(own);
        arguments.addAll(authority.bundleArguments(name));
        arguments.add("--server.ssl.bundle=own");
        return servers.start(name, urls.get(name), program, arguments);
    }

    private Node node(String id) {
        return new Node(id, urls.get(id), raftPorts.get(id));
    }

    private List<String> coordinatorArguments(String id, List<String> membership) {
        List<String> arguments = new ArrayList<>(node(id).arguments(directory, membership));
        arguments.addAll(List.of(
                "--assent.raft.ssl-bundle=own",
                "--assent.delivery.ssl-bundle=own",
                "--assent.security.participant-secret-file=" + secrets.file(PARTICIPANTS),
                "--assent.security.participant-secret-hosts=*",
                "--assent.security.participant-hosts.bank-b="
                        + urls.get("bank-b").getAuthority()));
        List<String> names = List.copyOf(CLIENTS.keySet());
        for (int i = 0; i < names.size(); i++) {
            String prefix = "--assent.security.clients[" + i + "].";
            String name = names.get(i);
            arguments.addAll(List.of(
                    prefix + "name=" + name,
                    prefix + "roles=" + CLIENTS.get(name),
                    prefix + "secret-file=" + secrets.file(name)));
            if (CLIENTS.get(name).contains("PARTICIPANT")) {
                arguments.add(prefix + "participants=" + name);
            }
        }
        return arguments;
    }

    private List<String> bankArguments(String bank) {
        List<String> arguments = new ArrayList<>(servers.databaseOf(bank).arguments());
        arguments.addAll(List.of(
                "--assent.participant.id=" + bank,
                "--assent.participant.peers=true",
                "--assent.participant.direct-vote-timeout=10s",
                Coordinators.argumentFor(coordinators),
                "--assent.security.ssl-bundle=own",
                "--assent.security.client-secret-file=" + secrets.file(bank),
                "--assent.security.secret-file=" + secrets.file(PARTICIPANTS),
                "--assent.security.require-signature=true",
                "--bank.transfer.prepare-early=" + bank.equals("bank-a"),
                "--spring.http.clients.ssl.bundle=own"));
        return arguments;
    }

    private boolean isReady(Server server) {
        try {
            return send("GET", server.url() + "/actuator/health/readiness", "", Map.of())
                            .statusCode()
                    == 200;
        } catch (UncheckedIOException e) {
            return false;
        }
    }

    List<Server> all() {
        return Stream.concat(coordinators.stream(), banks.stream()).toList();
    }

    /** Returns every port on which the server accepts TLS connections. */
    List<Integer> ports(Server server) {
        return Stream.concat(Stream.of(server.url().getPort()), Stream.ofNullable(raftPorts.get(server.name())))
                .toList();
    }

    /** Returns the header with the holder's current secret. */
    Map<String, String> as(String holder) {
        return Map.of("Authorization", "Bearer " + secrets.secret(holder));
    }

    /** Sends a request. Single quotes in the JSON body stand for double quotes. */
    HttpResponse<String> send(String method, String url, String json, Map<String, String> headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                .timeout(Timeouts.CONDITION)
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
        headers.forEach(request::header);
        try {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        servers.close();
        http.shutdownNow();
    }
}
