package io.assent.compliance;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/** Tests that the kit follows the project's architecture rules. */
@AnalyzeClasses(packages = "io.assent.compliance")
@ArchTag("architecture")
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule KIT_USES_ONLY_THE_LAUNCHER = HouseRules.arrow(
            "io.assent.compliance..",
            "the kit must share no code with a participant that it judges",
            "io.assent.launcher");
}
