package io.assent.test;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/** Tests that the test support follows the project's architecture rules and has only the intended public types. */
@AnalyzeClasses(packages = "io.assent.test")
@ArchTag("architecture")
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule THE_PUBLIC_API_HAS_FOUR_TYPES = classes()
            .that(HouseRules.MAIN_CODE)
            .and()
            .arePublic()
            .should()
            .haveNameMatching(".*\\.(AssentTest|AssentTestInitializer|AssentTestKit|Point)")
            .because("every public type must keep working in later releases");
}
