package io.assent.demo;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/**
 * Tests that the demo and the launcher follow the project's architecture rules. The launcher is checked here, so that
 * its own build need not wait for the module that defines the rules.
 */
@AnalyzeClasses(packages = {"io.assent.demo", "io.assent.launcher"})
@ArchTag("architecture")
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule DEMO_USES_NO_INTERNAL_CLASSES = HouseRules.usesNoInternals(
            "the demo observes the system as a user would",
            "DistributedTransactions",
            "LocalBranches",
            "PropagationInterceptor",
            "RestCoordinatorClient");
}
