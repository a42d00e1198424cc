package io.assent.benchmarks;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.junit.ArchTests;
import com.tngtech.archunit.lang.ArchRule;
import io.assent.protocol.HouseRules;

/** Tests that the benchmarks follow the project's architecture rules and measure coordinators from outside. */
@AnalyzeClasses(packages = "io.assent.benchmarks")
@ArchTag("architecture")
class ArchitectureTest {

    @ArchTest
    static final ArchTests HOUSE_RULES = ArchTests.in(HouseRules.class);

    @ArchTest
    static final ArchRule LOAD_GENERATORS_USE_ONLY_THE_REST_API = HouseRules.arrow(
            "io.assent.benchmarks.load..",
            "the load must reach a coordinator as any client would",
            "io.assent.benchmarks.participant",
            "io.assent.benchmarks.process",
            "io.assent.launcher",
            "io.assent.protocol.api");

    @ArchTest
    static final ArchRule COORDINATORS_ARE_MEASURED_FROM_OUTSIDE = HouseRules.arrow(
            "io.assent.benchmarks..",
            "the benchmarks measure the shipped program; only its store is filled directly",
            "io.assent.coordinator.store",
            "io.assent.launcher",
            "io.assent.protocol..",
            "io.assent.participant..");
}
