package io.assent.cli;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/** Tests that the tool follows the project's architecture rules. */
@AnalyzeClasses(packages = "io.assent.cli")
@ArchTag("architecture")
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule TOOL_USES_ONLY_THE_API_AND_THE_STORED_STATE = HouseRules.arrow(
            "io.assent.cli..",
            "plans come from the cluster, whose release may differ from the tool's",
            "io.assent.launcher",
            "io.assent.protocol",
            "io.assent.protocol.api",
            "io.assent.protocol.state");
}
