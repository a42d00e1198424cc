package io.assent.protocol;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.conditions.ArchPredicates.are;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import java.lang.reflect.Method;
import java.util.List;

/** Defines the coding conventions that each module's ArchitectureTest checks. */
public final class HouseRules {

    /** Matches the classes of {@code src/main}. */
    public static final DescribedPredicate<JavaClass> MAIN_CODE =
            DescribedPredicate.describe("main code", type -> !isTest(type));

    private static final DescribedPredicate<JavaClass> TEST_CODE =
            DescribedPredicate.describe("test code", HouseRules::isTest);

    @ArchTest
    public static final ArchRule PACKAGES_ARE_FREE_OF_CYCLES = slices().assignedFrom(packagesOfMainCode())
            .should()
            .beFreeOfCycles()
            .allowEmptyShould(true)
            .because("a reader must be able to start with a package that needs no other");

    @ArchTest
    public static final ArchRule CLASS_NAMES_HAVE_NO_GENERIC_SUFFIX = noClasses()
            .should()
            .haveNameMatching(".*(Impl|Manager|Helper|Util|Utils|Holder)")
            .allowEmptyShould(true)
            .because("a class name must state the role of the class");

    @ArchTest
    public static final ArchRule NO_FIELD_IS_INJECTED = fields().that()
            .areDeclaredInClassesThat(are(MAIN_CODE))
            .should()
            .notBeAnnotatedWith("org.springframework.beans.factory.annotation.Autowired")
            .andShould()
            .notBeAnnotatedWith("jakarta.inject.Inject")
            .andShould()
            .notBeAnnotatedWith("jakarta.annotation.Resource")
            .andShould()
            .notBeAnnotatedWith("jakarta.persistence.PersistenceContext")
            .allowEmptyShould(true)
            .because("constructor injection lets a test supply the dependencies");

    @ArchTest
    public static final ArchRule SETTINGS_ARE_TYPED = noClasses()
            .should()
            .dependOnClassesThat()
            .haveFullyQualifiedName("org.springframework.beans.factory.annotation.Value")
            .allowEmptyShould(true)
            .because("a setting belongs to the validated and documented properties record of its feature");

    @ArchTest
    public static final ArchRule MAIN_CODE_READS_NO_ENVIRONMENT_VARIABLES = noClasses()
            .that(are(MAIN_CODE))
            .should()
            .accessTargetWhere(calls("java.lang.System", "getenv"))
            .allowEmptyShould(true)
            .because("settings come in as properties, so that they are typed, validated and visible");

    @ArchTest
    public static final ArchRule TESTS_DO_NOT_SLEEP = noClasses()
            .that(are(TEST_CODE))
            .should()
            .accessTargetWhere(calls("java.lang.Thread", "sleep").or(calls("java.util.concurrent.TimeUnit", "sleep")))
            .allowEmptyShould(true)
            .because("a test waits for what it expects (Awaitility) or moves its own clock");

    @ArchTest
    public static final ArchRule CRASH_POINT_DECORATORS_FORWARD_EVERY_METHOD = classes()
            .that(resideInAPackage("..crash"))
            .should(overrideEveryDefaultMethod())
            .allowEmptyShould(true)
            .because("an inherited default would replace the behaviour that the crash tests are meant to test");

    private HouseRules() {}

    /**
     * Returns a rule that restricts the Assent packages on which a package's main code may depend.
     *
     * @param from the package; a trailing {@code ..} includes its subpackages
     * @param because the reason, shown when the rule is violated
     * @param allowed the other packages that it may use
     */
    public static ArchRule arrow(String from, String because, String... allowed) {
        return classes()
                .that(are(MAIN_CODE))
                .and(resideInAPackage(from))
                .should()
                .onlyDependOnClassesThat(not(resideInAPackage("io.assent.."))
                        .or(resideInAPackage(from))
                        // A module of its own that depends on nothing else in Assent, like a library.
                        .or(resideInAPackage("io.assent.transport"))
                        // Paths and other constants, which depend on nothing either.
                        .or(resideInAPackage("io.assent.protocol.wire"))
                        .or(resideInAnyPackage(allowed)))
                .allowEmptyShould(true)
                .because(because);
    }

    /** Main code uses the SDK as an application does, without its implementation packages, except for the named types. */
    public static ArchRule usesNoInternals(String because, String... except) {
        return noClasses()
                .that(are(MAIN_CODE))
                .should()
                .dependOnClassesThat(resideInAnyPackage(
                                "io.assent.coordinator..",
                                "io.assent.transport..",
                                "io.assent.participant.autoconfigure..",
                                "io.assent.participant.internal..",
                                "io.assent.protocol.state..",
                                "io.assent.protocol.message..",
                                "io.assent.protocol.wire..",
                                "io.assent.protocol.participant..",
                                "io.assent.protocol.twophase..",
                                "io.assent.protocol.threephase..",
                                "io.assent.protocol.paxoscommit..")
                        .and(DescribedPredicate.describe(
                                "are not exempt", type -> !List.of(except).contains(type.getSimpleName()))))
                .allowEmptyShould(true)
                .because(because);
    }

    private static DescribedPredicate<JavaAccess<?>> calls(String type, String method) {
        return target(owner(DescribedPredicate.describe(type, java -> java.isAssignableTo(type))))
                .and(target(name(method)));
    }

    private static ArchCondition<JavaClass> overrideEveryDefaultMethod() {
        return new ArchCondition<>("override every default method of Assent's interfaces") {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                for (Method method : type.reflect().getMethods()) {
                    if (method.isDefault()
                            && method.getDeclaringClass().getName().startsWith("io.assent.")) {
                        events.add(SimpleConditionEvent.violated(type, type.getName() + " inherits " + method));
                    }
                }
            }
        };
    }

    private static boolean isTest(JavaClass type) {
        return type.getSource()
                .map(source -> source.getUri().toString().contains("/test-classes/"))
                .orElse(false);
    }

    private static SliceAssignment packagesOfMainCode() {
        return new SliceAssignment() {
            @Override
            public SliceIdentifier getIdentifierOf(JavaClass type) {
                return isTest(type) || !type.getPackageName().startsWith("io.assent")
                        ? SliceIdentifier.ignore()
                        : SliceIdentifier.of(type.getPackageName());
            }

            @Override
            public String getDescription() {
                return "packages of main code";
            }
        };
    }
}
