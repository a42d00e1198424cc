package io.assent.coordinator;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

@AnalyzeClasses(packages = "io.assent.coordinator")
class ArchitectureTest {

    private static final String PROTOCOL = "io.assent.protocol..";
    private static final String IDS = "io.assent.protocol";
    private static final String MESSAGE = "io.assent.protocol.message";
    private static final String API = "io.assent.protocol.api";
    private static final String STATE = "io.assent.protocol.state";
    private static final String LEADER = "io.assent.coordinator.leader";
    private static final String PAXOS = "io.assent.coordinator.paxos";
    private static final String ROUTING = "io.assent.coordinator.routing";
    private static final String SECURITY = "io.assent.coordinator.security";
    private static final String STORE = "io.assent.coordinator.store";
    private static final String CLUSTER = "io.assent.protocol.cluster";
    private static final String CATALOG = "io.assent.coordinator.catalog";
    private static final String NODE = "io.assent.coordinator.node";

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule ONLY_LOG_SEES_RATIS = noClasses()
            .that(not(resideInAPackage("io.assent.coordinator.raft..")))
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.apache.ratis..")
            .allowEmptyShould(true)
            .because("the replicated log can be replaced only as long as one package knows whose it is");

    @ArchTest
    static final ArchRule LEADER_KNOWS_ITS_PORTS_ONLY = HouseRules.arrow(
            LEADER + "..",
            "nothing calls up: log, delivery, and a protocol that needs more than these, come in through ports",
            IDS,
            MESSAGE,
            STATE,
            CLUSTER,
            "io.assent.protocol.coordinator",
            "io.assent.protocol.twophase",
            "io.assent.protocol.threephase");

    @ArchTest
    static final ArchRule LOG_IS_AN_ADAPTER = HouseRules.arrow(
            "io.assent.coordinator.raft..", "the log serves the runtime's port", PROTOCOL, LEADER, NODE, STORE);

    @ArchTest
    static final ArchRule STORE_KNOWS_ONLY_THE_STATE =
            HouseRules.arrow(STORE, "the store implements an interface of the replicated state", IDS, STATE, NODE);

    @ArchTest
    static final ArchRule ONLY_THE_STORE_SEES_ROCKSDB = noClasses()
            .that(not(resideInAPackage(STORE)))
            .should()
            .dependOnClassesThat()
            .resideInAPackage("org.rocksdb..")
            .because("a call into a closed database crashes the JVM, which only the store guards against");

    @ArchTest
    static final ArchRule DELIVERY_IS_AN_ADAPTER = HouseRules.arrow(
            "io.assent.coordinator.delivery..",
            "delivery carries messages and decides nothing",
            IDS,
            MESSAGE,
            LEADER,
            SECURITY);

    @ArchTest
    static final ArchRule PAXOS_COMMIT_SERVES_THE_LEADER = HouseRules.arrow(
            PAXOS,
            "the leader drives it like any protocol; it does not know how acceptors are reached",
            IDS,
            STATE,
            "io.assent.protocol.coordinator",
            "io.assent.protocol.paxoscommit",
            LEADER);

    @ArchTest
    static final ArchRule ACCEPTORS_STORAGE_IS_ITS_OWN_SERVICE = HouseRules.arrow(
            "io.assent.coordinator.paxos.storage..",
            "an acceptor of Paxos Commit must work while its node's groups do not",
            IDS,
            MESSAGE,
            "io.assent.protocol.paxoscommit",
            NODE);

    @ArchTest
    static final ArchRule ACCEPTORS_NETWORK_IS_AN_ADAPTER = HouseRules.arrow(
            "io.assent.coordinator.paxos.network..",
            "it carries questions and answers between acceptors and who asks them, and judges neither",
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
    static final ArchRule MEMBERSHIP_ASKS = HouseRules.arrow(
            "io.assent.coordinator.membership..",
            "it asks groups as a whole to change their members or their leader, and for copies; the log does that",
            CATALOG,
            IDS,
            API,
            STATE,
            LEADER,
            ROUTING,
            SECURITY,
            "io.assent.coordinator.paxos.network",
            NODE);

    @ArchTest
    static final ArchRule ROUTING_STEERS_GROUPS = HouseRules.arrow(
            ROUTING + "..",
            "nodes, groups and slots are known by name, not by transaction",
            IDS,
            API,
            STATE,
            CLUSTER,
            LEADER);

    @ArchTest
    static final ArchRule CATALOG_EXECUTES_THE_PLAN = HouseRules.arrow(
            CATALOG + "..",
            "it executes the planner's steps, and reaches the logs only through ports",
            IDS,
            API,
            STATE,
            CLUSTER,
            LEADER,
            ROUTING,
            SECURITY,
            "io.assent.coordinator.paxos.network",
            NODE);

    @ArchTest
    static final ArchRule REST_IS_THE_SURFACE = HouseRules.arrow(
            "io.assent.coordinator.rest..",
            "controllers ask the runtime and never decide; the JSON of all answers is set here, those to votes too",
            IDS,
            MESSAGE,
            API,
            STATE,
            LEADER,
            ROUTING,
            SECURITY);

    @ArchTest
    static final ArchRule SEARCH_READS = HouseRules.arrow(
            "io.assent.coordinator.search..",
            "it looks at transactions and asks other nodes; nothing that is at work depends on being found",
            IDS,
            API,
            STATE,
            LEADER,
            ROUTING,
            "io.assent.coordinator.history",
            "io.assent.coordinator.rest");

    @ArchTest
    static final ArchRule HISTORY_LISTENS = HouseRules.arrow(
            "io.assent.coordinator.history..",
            "it is told what happened, and nothing that is at work waits for it or believes it",
            IDS,
            API,
            STATE,
            LEADER,
            ROUTING,
            "io.assent.coordinator.rest");

    @ArchTest
    static final ArchRule CONSOLE_IS_FILES = HouseRules.arrow(
            "io.assent.coordinator.console..", "it learns what it shows as everybody does, over the API");

    @ArchTest
    static final ArchRule ACTIVITY_READS_METERS = HouseRules.arrow(
            "io.assent.coordinator.activity..",
            "it samples meters and adds nothing to the commit path",
            API,
            ROUTING,
            "io.assent.coordinator.operations");

    @ArchTest
    static final ArchRule OPERATIONS_READ = HouseRules.arrow(
            "io.assent.coordinator.operations..",
            "it sees the runtime's read side; no protocol role depends on being watched",
            IDS,
            STATE,
            LEADER,
            "io.assent.protocol.coordinator");

    @ArchTest
    static final ArchRule CAPACITY_SERVES_THE_LEADER = HouseRules.arrow(
            "io.assent.coordinator.capacity..",
            "it measures the heap and the disks, and the leader reads the result through a port",
            STATE,
            LEADER,
            ROUTING,
            "io.assent.coordinator.raft",
            "io.assent.coordinator.paxos.network");

    @ArchTest
    static final ArchRule SECURITY_JUDGES_ALONE = HouseRules.arrow(
            SECURITY + "..", "whoever calls or is called may ask it, because it needs none of them", IDS, API, NODE);

    @ArchTest
    static final ArchRule A_NODE_STANDS_ON_NOTHING =
            HouseRules.arrow(NODE + "..", "whatever has files or can fail needs it, and so it needs nothing of theirs");
}
