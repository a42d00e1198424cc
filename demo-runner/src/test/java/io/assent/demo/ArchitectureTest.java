package io.assent.demo;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/** Also covers the launcher, which has no dependency on the house rules so that it builds beside the protocol module. */
@AnalyzeClasses(packages = {"io.assent.demo", "io.assent.launcher"})
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule DEMO_IS_AN_ORDINARY_USER =
            HouseRules.usesNoInternals("the demo observes the system as a user would");
}
