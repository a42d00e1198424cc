package io.assent.coordinator.rest;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the age and expiry of reports. */
class ReportTableTest {

    @Test
    void reportAgesFromItsLastReplacementAndExpiresAfterTenMinutes() {
        ReportTable<String> table = new ReportTable<>("texts", (report, age, _) -> report + " aged " + age);
        table.replace("shop", "first", 0);
        table.replace("shop", "second", 1_000);

        assertThat(table.list(600_999)).containsExactly("second aged 599999");
        assertThat(table.list(601_000)).isEmpty();
    }
}
