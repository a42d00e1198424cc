package io.assent.protocol;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.conditions.ArchPredicates.are;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.UUID;
import java.util.stream.Stream;

/** Tests that the protocol module is deterministic plain Java, and that its packages use only allowed packages. */
@AnalyzeClasses(packages = "io.assent.protocol")
@ArchTag("architecture")
class ArchitectureTest {

    private static final String COORDINATOR = "io.assent.protocol.coordinator";
    private static final String WIRE = "io.assent.protocol.wire";
    private static final String ALONE = "each protocol must be understandable without the others";

    /** The packages that all roles share: IDs, messages, API types, the replicated state and wire constants. */
    private static final String[] SHARED_PACKAGES = {
        "io.assent.protocol", "io.assent.protocol.message", "io.assent.protocol.api", "io.assent.protocol.state", WIRE
    };

    private static final DescribedPredicate<JavaClass> PLAIN_JAVA = resideInAnyPackage(
            "io.assent.protocol..",
            "java.lang..",
            "java.math",
            "java.nio",
            "java.nio.charset",
            "java.security",
            "java.time",
            "java.util",
            "java.util.concurrent.atomic",
            "java.util.function",
            "java.util.regex",
            "java.util.stream",
            "javax.crypto..",
            "org.jspecify.annotations");

    /** Ordered collections that can be read while another thread applies records. */
    private static final DescribedPredicate<JavaClass> ORDERED_CONCURRENT = nameMatching(
                    "java\\.util\\.concurrent\\.Concurrent(NavigableMap|Skip|Linked).*")
            .forSubtype();

    /** The in-memory streams that the codecs use. File and console streams are excluded. */
    private static final DescribedPredicate<JavaClass> BYTES = nameMatching(
                    "java\\.io\\.((Data|ByteArray)?(Input|Output)(Stream)?|\\w*Exception)")
            .forSubtype();

    private static final DescribedPredicate<JavaClass> NONDETERMINISTIC = resideInAPackage("java.time..")
            .and(not(belongToAnyOf(Duration.class)))
            .and(not(nameMatching(".*Exception")))
            .or(belongToAnyOf(System.class, Thread.class, ThreadLocal.class))
            .or(nameMatching(".*Random"));

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule PROTOCOL_USES_NO_FRAMEWORK_OR_IO = classes()
            .that(are(HouseRules.MAIN_CODE))
            .should()
            .onlyDependOnClassesThat(PLAIN_JAVA.or(ORDERED_CONCURRENT).or(BYTES))
            .because("the protocols are pure functions: no framework, logger, JSON, thread or I/O");

    @ArchTest
    static final ArchRule PROTOCOL_USES_NO_CLOCK_THREAD_OR_RANDOMNESS = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .should()
            .dependOnClassesThat(NONDETERMINISTIC)
            .orShould()
            .callMethod(UUID.class, "randomUUID")
            .orShould()
            .callMethod(Math.class, "random")
            .because("a seed reproduces a run only if timeouts and IDs are passed in");

    @ArchTest
    static final ArchRule PROTOCOL_USES_NO_HASH_MAP_OR_HASH_SET = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .should()
            .dependOnClassesThat(belongToAnyOf(HashMap.class, HashSet.class))
            .because("an order that differs between two runs leaks into messages, snapshots and traces");

    @ArchTest
    static final ArchRule SHARED_PACKAGES_DEPEND_ON_NO_COMMIT_PROTOCOL = noClasses()
            .that(are(HouseRules.MAIN_CODE))
            .and(resideInAnyPackage(SHARED_PACKAGES))
            .should()
            .dependOnClassesThat(not(resideInAnyPackage(SHARED_PACKAGES)).and(resideInAPackage("io.assent..")))
            .because("a protocol can be added without touching what all protocols share");

    @ArchTest
    static final ArchRule WIRE_USES_NO_OTHER_PACKAGE = HouseRules.arrow(WIRE, "every package may depend on it");

    @ArchTest
    static final ArchRule COORDINATOR_USES_ONLY_SHARED_PACKAGES = role("coordinator", ALONE);

    @ArchTest
    static final ArchRule TWO_PHASE_USES_NO_OTHER_PROTOCOL = role("twophase", ALONE, COORDINATOR);

    @ArchTest
    static final ArchRule THREE_PHASE_USES_NO_PROTOCOL_EXCEPT_TWO_PHASE = role(
            "threephase",
            "three-phase commit decides as two-phase commit does, by the same record",
            COORDINATOR,
            "io.assent.protocol.twophase");

    @ArchTest
    static final ArchRule PAXOS_COMMIT_USES_NO_OTHER_PROTOCOL = role("paxoscommit", ALONE, COORDINATOR);

    @ArchTest
    static final ArchRule PARTICIPANT_USES_ONLY_SHARED_PACKAGES = role("participant", ALONE);

    @ArchTest
    static final ArchRule CLUSTER_CHANGES_USE_NO_COMMIT_PROTOCOL = role("cluster", ALONE, "io.assent.protocol.api");

    @ArchTest
    static final ArchRule DEADLOCK_DETECTION_USES_NO_COMMIT_PROTOCOL = role("deadlock", ALONE);

    @ArchTest
    static final ArchRule SAGAS_USE_NO_COMMIT_PROTOCOL = role("saga", ALONE);

    @ArchTest
    static final ArchRule PAUSES_USE_NO_COMMIT_PROTOCOL = role("pause", ALONE, COORDINATOR);

    private static ArchRule role(String simpleName, String because, String... others) {
        return HouseRules.arrow(
                "io.assent.protocol." + simpleName + "..",
                because,
                Stream.concat(
                                Stream.of(
                                        "io.assent.protocol", "io.assent.protocol.message", "io.assent.protocol.state"),
                                Stream.of(others))
                        .toArray(String[]::new));
    }
}
