package io.assent.coordinator;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/** Tests that each package of the coordinator depends only on the packages that it is allowed to use. */
@AnalyzeClasses(packages = "io.assent.coordinator")
@ArchTag("architecture")
class ArchitectureTest {

    private static final String PROTOCOL = "io.assent.protocol..";
    private static final String IDS = "io.assent.protocol";
    private static final String MESSAGE = "io.assent.protocol.message";
    private static final String API = "io.assent.protocol.api";
    private static final String STATE = "io.assent.protocol.state";
    private static final String PAUSE = "io.assent.protocol.pause";
    private static final String LEADER = "io.assent.coordinator.leader";
    private static final String PAXOS = "io.assent.coordinator.paxos";
    private static final String ROUTING = "io.assent.coordinator.routing";
    private static final String REST = "io.assent.coordinator.rest";
    private static final String SECURITY = "io.assent.coordinator.security";
    private static final String STORE = "io.assent.coordinator.store";
    private static final String CLUSTER = "io.assent.protocol.cluster";
    private static final String SCALING = "io.assent.coordinator.cluster.scaling";
    private static final String VERSION = "io.assent.coordinator.cluster.version";
    private static final String FAILOVER = "io.assent.coordinator.cluster.failover";
    private static final String BACKUP = "io.assent.coordinator.backup";
    private static final String NODE = "io.assent.coordinator.node";

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule ONLY_THE_RAFT_PACKAGE_USES_RATIS = noClasses()
            .that(not(resideInAPackage("io.assent.coordinator.raft..")))
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.ratis..")
            .allowEmptyShould(true)
            .because("the Raft library stays replaceable only while a single package uses it");

    @ArchTest
    static final ArchRule LEADER_USES_ONLY_PROTOCOL_PACKAGES = HouseRules.arrow(
            LEADER + "..",
            "the leader reaches the log, delivery and further protocols only through ports",
            IDS,
            MESSAGE,
            STATE,
            CLUSTER,
            "io.assent.protocol.coordinator",
            PAUSE,
            "io.assent.protocol.twophase",
            "io.assent.protocol.threephase");

    @ArchTest
    static final ArchRule RAFT_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.raft..", "the log serves the runtime's port", PROTOCOL, LEADER, NODE, STORE);

    @ArchTest
    static final ArchRule STORE_USES_ONLY_ALLOWED_PACKAGES =
            HouseRules.arrow(STORE, "the store implements an interface of the replicated state", IDS, STATE, NODE);

    @ArchTest
    static final ArchRule ONLY_THE_STORE_SEES_ROCKSDB = noClasses()
            .that(not(resideInAPackage(STORE)))
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.rocksdb..")
            .because("a call into a closed database crashes the JVM, which only the store guards against");

    @ArchTest
    static final ArchRule DELIVERY_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.delivery..",
            "delivery carries messages and decides nothing",
            IDS,
            MESSAGE,
            LEADER,
            SECURITY);

    @ArchTest
    static final ArchRule PAXOS_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            PAXOS,
            "the leader drives it like any protocol; it does not know how acceptors are reached",
            IDS,
            STATE,
            "io.assent.protocol.coordinator",
            "io.assent.protocol.paxoscommit",
            LEADER);

    @ArchTest
    static final ArchRule ACCEPTOR_STORAGE_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.paxos.storage..",
            "an acceptor of Paxos Commit must work while its node's groups do not",
            IDS,
            MESSAGE,
            "io.assent.protocol.paxoscommit",
            NODE);

    @ArchTest
    static final ArchRule ACCEPTOR_NETWORK_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.paxos.network..",
            "it transports acceptor requests and responses without interpreting them",
            IDS,
            MESSAGE,
            API,
            STATE,
            "io.assent.protocol.paxoscommit",
            PAXOS,
            "io.assent.coordinator.paxos.storage",
            LEADER,
            ROUTING,
            SECURITY,
            NODE);

    @ArchTest
    static final ArchRule CLUSTER_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.cluster",
            "it reports on the cluster, and leaves each change to a subpackage",
            API,
            STATE,
            ROUTING,
            SECURITY,
            SCALING,
            VERSION,
            FAILOVER);

    @ArchTest
    static final ArchRule FAILOVER_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            FAILOVER, "it only reports, and reaches the probes through a port", API, STATE, LEADER, ROUTING, NODE);

    @ArchTest
    static final ArchRule MEMBERSHIP_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.cluster.membership",
            "it requests membership changes and leader transfers, which the log executes",
            IDS,
            API,
            STATE,
            LEADER,
            ROUTING,
            SECURITY,
            BACKUP,
            NODE);

    @ArchTest
    static final ArchRule VERSION_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            VERSION, "it must work before the cluster can store a catalog", API, STATE, LEADER, ROUTING, SECURITY);

    @ArchTest
    static final ArchRule BACKUP_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            BACKUP, "it reaches the logs only through ports", IDS, API, STATE, LEADER, ROUTING, SECURITY, NODE);

    @ArchTest
    static final ArchRule CONFIG_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.config",
            "the configuration is checked before the engine exists",
            ROUTING,
            SECURITY,
            NODE);

    @ArchTest
    static final ArchRule TRAINING_USES_ONLY_ALLOWED_PACKAGES =
            HouseRules.arrow("io.assent.coordinator.training", "it uses the nodes only through their REST API", IDS);

    @ArchTest
    static final ArchRule ROUTING_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            ROUTING + "..",
            "nodes, groups and slots are known by name, not by transaction",
            IDS,
            API,
            STATE,
            CLUSTER,
            LEADER,
            SECURITY);

    @ArchTest
    static final ArchRule SCALING_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            SCALING + "..",
            "it executes the planner's steps, and reaches the logs only through ports",
            IDS,
            API,
            STATE,
            CLUSTER,
            LEADER,
            ROUTING,
            SECURITY,
            NODE);

    @ArchTest
    static final ArchRule REST_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            REST + "..",
            "controllers delegate decisions to the runtime, and define the JSON of all responses",
            PAUSE,
            "io.assent.protocol.deadlock",
            IDS,
            MESSAGE,
            API,
            STATE,
            LEADER,
            ROUTING,
            SECURITY);

    @ArchTest
    static final ArchRule WAITS_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.waits",
            "it only names the victims of deadlocks, which their participants abort",
            "io.assent.protocol.deadlock",
            IDS,
            API,
            LEADER,
            ROUTING,
            SECURITY,
            REST);

    @ArchTest
    static final ArchRule SEARCH_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.search..",
            "it only reads transactions and queries other nodes",
            IDS,
            API,
            STATE,
            LEADER,
            ROUTING,
            "io.assent.coordinator.activity",
            "io.assent.coordinator.history",
            REST);

    @ArchTest
    static final ArchRule HISTORY_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.history..",
            "it only records events, and no transaction waits for it or relies on it",
            IDS,
            API,
            STATE,
            LEADER,
            ROUTING,
            REST,
            NODE);

    @ArchTest
    static final ArchRule CONTRADICTION_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.cluster.contradiction",
            "it only reports, and must work without a leader",
            IDS,
            API,
            STATE,
            LEADER,
            ROUTING,
            REST,
            NODE);

    @ArchTest
    static final ArchRule SAGA_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.saga..",
            "sagas share the log, the routing and the settings of delivery with transactions, but no protocol",
            "io.assent.protocol.saga",
            API,
            STATE,
            LEADER,
            ROUTING,
            SECURITY,
            "io.assent.coordinator.delivery",
            REST);

    @ArchTest
    static final ArchRule CONSOLE_USES_NO_OTHER_PACKAGE =
            HouseRules.arrow("io.assent.coordinator.console..", "the console gets its data from the REST API");

    @ArchTest
    static final ArchRule ACTIVITY_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.activity..",
            "it samples counts and adds nothing to the commit path",
            API,
            ROUTING,
            "io.assent.coordinator.operations");

    @ArchTest
    static final ArchRule OPERATIONS_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.operations..",
            "it sees the runtime's read side; no protocol role depends on being watched",
            IDS,
            STATE,
            PAUSE,
            LEADER,
            NODE,
            "io.assent.protocol.coordinator");

    @ArchTest
    static final ArchRule CAPACITY_USES_ONLY_ALLOWED_PACKAGES = HouseRules.arrow(
            "io.assent.coordinator.capacity..",
            "it measures the heap and the disks, and the leader reads the result through a port",
            STATE,
            LEADER,
            ROUTING,
            "io.assent.coordinator.raft");

    @ArchTest
    static final ArchRule SECURITY_USES_ONLY_ALLOWED_PACKAGES =
            HouseRules.arrow(SECURITY + "..", "both inbound and outbound code depend on it", IDS, API, NODE);

    @ArchTest
    static final ArchRule NODE_USES_NO_OTHER_PACKAGE =
            HouseRules.arrow(NODE + "..", "every package that stores files or can fail depends on it");
}
