package io.assent.participant;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.equivalentTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.conditions.ArchPredicates.are;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import com.zaxxer.hikari.HikariConfig;
import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.protocol.HouseRules;
import java.sql.Connection;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** Tests that the SDK's packages depend on each other only in the permitted directions. */
@AnalyzeClasses(packages = "io.assent.participant")
@ArchTag("architecture")
class ArchitectureTest {

    private static final String IDS = "io.assent.protocol";
    private static final String MESSAGE = "io.assent.protocol.message";
    private static final String API = "io.assent.protocol.api";
    private static final String ROLE = "io.assent.protocol.participant";
    private static final String WAITS = "io.assent.protocol.deadlock";
    private static final String ROOT = "io.assent.participant";
    private static final String CONTEXT = "io.assent.participant.internal.context";
    private static final String STATE = "io.assent.participant.internal.state";
    private static final String RESOURCE = "io.assent.participant.internal.resource";
    private static final String INITIATOR_API = "io.assent.participant.initiator";
    private static final String INITIATOR = "io.assent.participant.internal.initiator";
    private static final String ADVICE = "io.assent.participant.internal.advice";
    private static final String BRANCH = "io.assent.participant.internal.xa.branch";
    private static final String SPRING = "io.assent.participant.internal.xa.spring";
    private static final String ACTION_API = "io.assent.participant.action";
    private static final String ACTION = "io.assent.participant.internal.action";
    private static final String JOURNAL = ACTION + ".journal";
    private static final String JDBC = "io.assent.participant.internal.jdbc..";
    private static final String XA = "io.assent.participant.internal.xa..";
    private static final String VALUE = "io.assent.participant.internal.value";
    private static final String PROPAGATION = "io.assent.participant.internal.propagation..";
    private static final String THREADS = "io.assent.participant.internal.concurrent";
    private static final String HTTP = "io.assent.participant.internal.http";

    private static final DescribedPredicate<JavaClass> RULES_FOR_A_CALL = resideInAnyPackage(
                    ROOT + ".internal.call", ROOT + ".internal.propagation", ROOT + ".internal.transaction", STATE)
            .or(nameMatching(".*\\.saga\\.(ReceivedSaga|SagaCall|CallResponse|SagaWork|TrackedCall)(\\$.*)?"));

    /** The participant's engine, which the auto-configuration and the resolver both assemble. */
    private static final String[] ENGINE = {
        ROOT + ".internal.xa.engine",
        BRANCH,
        ROOT + ".internal.xa.store",
        ROOT + ".internal.xa.resource",
        ROOT + ".internal.xa.http",
        RESOURCE
    };

    /** The packages for connections, SQL and the coordinators' protocol on which the engine is built. */
    private static final String[] BELOW_ENGINE = {
        ROOT + ".internal.jdbc.dialect..",
        ROOT + ".internal.jdbc.pool",
        ROOT + ".internal.jdbc.sql",
        HTTP + ".coordinator",
        HTTP + ".endpoint"
    };

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    /** The named types lie in packages that also serve the integration, but they need no container themselves. */
    @ArchTest
    static final ArchRule ENGINE_DOES_NOT_DEPEND_ON_THE_INTEGRATION = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(resideInAnyPackage(ENGINE))
            .should()
            .dependOnClassesThat(resideInAPackage(ROOT + "..")
                    .and(not(resideInAnyPackage(ENGINE)))
                    .and(not(resideInAnyPackage(BELOW_ENGINE)))
                    .and(not(resideInAnyPackage(ROOT, ROOT + ".facts")))
                    .and(not(named("Schema", "LocalTransactions", "IsolationControl")))
                    .and(not(named("BaseUrls", "ClientSecurity", "ProblemResponse", "WireJson")))
                    .and(not(named("BranchMember", "KeyTable", "CompletionCallbacks", "ThrowingCall")))
                    .and(not(named("BackgroundThreads", "Interrupts", "Throttle", "FailureText", "WarnOnce"))))
            .because("the resolver runs the engine without the Spring integration");

    /**
     * The engine uses Spring only as a library: its utilities, its HTTP client, and its exceptions for data access and
     * SQL scripts. Three types of Spring's transaction API are values that pass through it. A unit of work hands in its
     * {@code Isolation} and its {@code TransactionSynchronization} callbacks, and a branch that cannot restart throws
     * {@code CannotCreateTransactionException} to the application.
     */
    @ArchTest
    static final ArchRule ENGINE_USES_SPRING_ONLY_AS_A_LIBRARY = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(resideInAnyPackage(ENGINE))
            .should()
            .dependOnClassesThat(resideInAPackage("org.springframework..")
                    .and(not(resideInAnyPackage(
                            "org.springframework.core",
                            "org.springframework.util..",
                            "org.springframework.http..",
                            "org.springframework.dao",
                            "org.springframework.jdbc.datasource.init")))
                    .and(not(named("Isolation", "TransactionSynchronization", "CannotCreateTransactionException"))))
            .because("the engine needs no application context, no beans and no transaction manager");

    @ArchTest
    static final ArchRule PACKAGES_BELOW_THE_ENGINE_NEED_NO_APPLICATION_CONTEXT = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(resideInAnyPackage(BELOW_ENGINE))
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                    "org.springframework.context..",
                    "org.springframework.beans.factory..",
                    ROOT + ".internal.xa.spring",
                    ROOT + ".internal.xa.connection"))
            .because("the engine would need the Spring integration through them");

    /** Matches the top-level types with these simple names, and the types that they contain. */
    private static DescribedPredicate<JavaClass> named(String... names) {
        String pattern = ".*\\.(" + String.join("|", names) + ")(\\$.*)?";
        return describe(String.join(", ", names), type -> type.getName().matches(pattern));
    }

    @ArchTest
    static final ArchRule API_DOES_NOT_DEPEND_ON_IMPLEMENTATION =
            HouseRules.arrow(ROOT, "the API must not depend on its implementation", CONTEXT, IDS, MESSAGE, API, ROLE);

    @ArchTest
    static final ArchRule CONTEXT_DEPENDS_ON_NO_OTHER_PACKAGE_OF_THE_SDK =
            HouseRules.arrow(CONTEXT, "the API depends on it", IDS, API);

    @ArchTest
    static final ArchRule INITIATOR_DOES_NOT_DEPEND_ON_BRANCHES = HouseRules.arrow(
            INITIATOR,
            "a service may begin transactions and hold no resource",
            ROOT,
            INITIATOR_API,
            CONTEXT,
            STATE,
            ADVICE,
            VALUE,
            IDS,
            API);

    @ArchTest
    static final ArchRule BRANCHES_DO_NOT_DEPEND_ON_RESOURCE_KINDS = HouseRules.arrow(
            BRANCH,
            "a resource kind is added without changing the branch life cycle",
            ROOT,
            STATE,
            RESOURCE,
            ADVICE,
            THREADS,
            IDS,
            MESSAGE,
            API,
            ROLE,
            WAITS);

    @ArchTest
    static final ArchRule BRANCHES_USE_NO_JDBC_TYPE_EXCEPT_CONNECTION = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(resideInAPackage(BRANCH))
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                            "java.sql..", "javax.sql..", "javax.transaction.xa..", "org.springframework.jdbc..")
                    .and(not(equivalentTo(Connection.class))))
            .orShould()
            .accessClassesThat(equivalentTo(Connection.class))
            .because("the branch life cycle passes a connection on without using it");

    @ArchTest
    static final ArchRule SHARED_CODE_DOES_NOT_DEPEND_ON_AN_ENGINE = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(not(resideInAPackage(ROOT + ".internal.jdbc.dialect.*")))
            .should()
            .dependOnClassesThat(resideInAPackage(ROOT + ".internal.jdbc.dialect.*"))
            .because("an engine is reached only through the dialect interfaces");

    @ArchTest
    static final ArchRule PROPAGATION_DOES_NOT_DEPEND_ON_OTHER_HTTP_JOBS = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(resideInAnyPackage(PROPAGATION, ROOT + ".internal.transaction..", INITIATOR))
            .should()
            .dependOnClassesThat(resideInAnyPackage(HTTP + ".coordinator", HTTP + ".endpoint", XA))
            .because("propagation reaches the coordinators only through CoordinatorClient");

    @ArchTest
    static final ArchRule SPRING_INTEGRATION_DOES_NOT_DEPEND_ON_JDBC_OR_HTTP = HouseRules.arrow(
            SPRING,
            "units of work reach their resource only through BranchAccess",
            ROOT,
            STATE,
            RESOURCE,
            CONTEXT,
            ADVICE,
            THREADS,
            BRANCH,
            ROOT + ".internal.xa.inspection",
            ROOT + ".internal.jdbc",
            IDS,
            API,
            ROLE);

    @ArchTest
    static final ArchRule JDBC_DOES_NOT_DEPEND_ON_HTTP = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(resideInAnyPackage(JDBC, XA))
            .and(not(resideInAPackage(ROOT + ".internal.xa.http")))
            .should()
            .dependOnClassesThat(resideInAnyPackage(HTTP + "..", ROOT + ".internal.xa.http"))
            .because("a resource does not depend on the transport");

    @ArchTest
    static final ArchRule ACTIONS_DO_NOT_DEPEND_ON_JDBC = HouseRules.arrow(
            ACTION,
            "actions reach the database only through their journal",
            ROOT,
            CONTEXT,
            STATE,
            ACTION_API,
            JOURNAL,
            VALUE,
            THREADS,
            BRANCH,
            SPRING,
            IDS,
            API,
            MESSAGE);

    @ArchTest
    static final ArchRule FILES_DO_NOT_DEPEND_ON_BRANCHES = HouseRules.arrow(
            ROOT + ".internal.file",
            "files need no access to a branch",
            ROOT,
            ROOT + ".file",
            THREADS,
            API,
            ACTION_API,
            ACTION,
            JOURNAL);

    @ArchTest
    static final ArchRule CACHES_DO_NOT_DEPEND_ON_BRANCHES = HouseRules.arrow(
            ROOT + ".internal.cache",
            "caches need no access to a branch",
            ROOT,
            CONTEXT,
            ADVICE,
            VALUE,
            ACTION_API,
            ACTION);

    @ArchTest
    static final ArchRule TRANSACTIONS_DO_NOT_DEPEND_ON_SAGAS = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(not(resideInAnyPackage("..saga..", PROPAGATION, "..autoconfigure")))
            .should()
            .dependOnClassesThat(resideInAPackage(ROOT + "..saga.."))
            .because("a service that uses only transactions needs no saga code");

    @ArchTest
    static final ArchRule SAGAS_DO_NOT_DEPEND_ON_THE_XA_PARTICIPANT = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(resideInAnyPackage("..saga..", JDBC, HTTP + "..", VALUE, ADVICE))
            .should()
            .dependOnClassesThat(resideInAnyPackage(XA, ACTION, JOURNAL))
            .because("a step commits in a local transaction, and needs only the shared packages");

    /** The exception continues the work of one caller, and so keeps that caller's values. */
    @ArchTest
    static final ArchRule THREADS_INHERIT_NOTHING_FROM_A_REQUEST = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(not(resideInAPackage(THREADS)))
            .and()
            .haveNameNotMatching(".*\\.FutureCall")
            .should()
            .accessTargetWhere(describe("it creates threads that inherit", ArchitectureTest::createsInheritingThreads))
            .because("any request can cause the creation of a thread, so use BackgroundThreads");

    private static boolean createsInheritingThreads(JavaAccess<?> access) {
        JavaClass owner = access.getTargetOwner();
        if (owner.isEquivalentTo(Thread.class)) {
            return access.getName().matches("<init>|ofVirtual|ofPlatform|startVirtualThread");
        }
        boolean createsExecutor = owner.isEquivalentTo(Executors.class)
                || (access.getName().equals("<init>")
                        && (owner.isAssignableTo(Executor.class) || owner.isEquivalentTo(HikariConfig.class)));
        return createsExecutor
                && access.getOriginOwner().getDirectDependenciesFromSelf().stream()
                        .noneMatch(used -> used.getTargetClass().isEquivalentTo(BackgroundThreads.class));
    }

    @ArchTest
    static final ArchRule CLASSES_OF_THE_SPRING_INTEGRATION_ARE_FREE_OF_CYCLES = freeOfCycles(SPRING);

    @ArchTest
    static final ArchRule INTERNAL_SUBJECTS_ARE_FREE_OF_CYCLES = freeOfCycles(ROOT + ".internal");

    /** Requires one-way dependencies between the classes and the whole subpackages that a package directly contains. */
    private static ArchRule freeOfCycles(String parent) {
        SliceAssignment children = new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                return HouseRules.MAIN_CODE.test(type) && type.getName().startsWith(parent + ".")
                        ? SliceIdentifier.of(
                                type.getName().substring(parent.length() + 1).split("[.$]", -1)[0])
                        : SliceIdentifier.ignore();
            }

            @Override
            public String getDescription() {
                return "the parts of " + parent;
            }
        };
        return slices().assignedFrom(children)
                .should()
                .beFreeOfCycles()
                .because("a reader must be able to start with a part that needs no other");
    }

    @ArchTest
    static final ArchRule ONLY_AUTOCONFIGURE_SEES_AUTOCONFIGURATION = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(not(resideInAPackage("io.assent.participant.autoconfigure..")))
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("org.springframework.boot.autoconfigure..", "io.assent.participant.autoconfigure..")
            .allowEmptyShould(true)
            .because("the SDK must be usable without auto-configuration");

    @ArchTest
    static final ArchRule NO_METHOD_REFERENCE_TO_DATA_BUFFER_UTILS = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName("org.springframework.core.io.buffer.DataBuffers")
            .because("Spring Boot 4.1 lacks that class, to which a reference to a method of DataBufferUtils binds");

    @ArchTest
    static final ArchRule RULES_FOR_A_CALL_DO_NOT_DEPEND_ON_A_TRANSPORT = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(RULES_FOR_A_CALL)
            .should()
            .dependOnClassesThat(resideInAnyPackage(
                    ROOT + "..http..",
                    "org.springframework.http..",
                    "..grpc..",
                    "..redirect..",
                    "jakarta.servlet..",
                    "org.springframework.web..",
                    "feign.."))
            .because("a transport is added without changing a rule");

    @ArchTest
    static final ArchRule ONLY_ITS_ADAPTER_DEPENDS_ON_GRPC = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(not(resideInAPackage("..grpc..")))
            .and()
            .haveNameNotMatching(".*\\.Grpc\\w+(\\$.*)?")
            .should()
            .dependOnClassesThat(resideInAPackage("..grpc.."))
            .because("a service without gRPC must not need it");
}
