package io.assent.benchmarks;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/** Checks the architecture rules. */
@AnalyzeClasses(packages = "io.assent.benchmarks")
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule LOAD_KNOWS_THE_WIRE_ONLY = HouseRules.arrow(
            "io.assent.benchmarks.load..",
            "what is measured is what any client sees",
            "io.assent.benchmarks.participant",
            "io.assent.benchmarks.process",
            "io.assent.launcher",
            "io.assent.protocol.api");

    @ArchTest
    static final ArchRule COORDINATORS_ARE_MEASURED_FROM_OUTSIDE = HouseRules.arrow(
            "io.assent.benchmarks..",
            "what is measured is the program that people run; only its store is filled directly",
            "io.assent.coordinator.store",
            "io.assent.launcher",
            "io.assent.protocol..",
            "io.assent.participant..");
}
