package io.assent.system;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import io.assent.protocol.HouseRules;

/** Tests that the system tests follow the project's architecture rules. */
@AnalyzeClasses(packages = "io.assent.system")
@ArchTag("architecture")
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);
}
