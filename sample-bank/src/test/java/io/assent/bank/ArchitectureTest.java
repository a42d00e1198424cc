package io.assent.bank;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/** Tests that the sample bank follows the project's architecture rules and uses only Assent's public API. */
@AnalyzeClasses(packages = "io.assent.bank")
@ArchTag("architecture")
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    /** The exception lets the audits of the demo and the tests list the prepared branches. */
    @ArchTest
    static final ArchRule BANK_USES_NO_INTERNAL_CLASSES = HouseRules.usesNoInternals(
            "the sample shows that an application needs only the public API", "BranchResource");
}
