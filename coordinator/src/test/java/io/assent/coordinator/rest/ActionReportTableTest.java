package io.assent.coordinator.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.api.ActionsView;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the age and expiry of reports. */
class ActionReportTableTest {

    @Test
    void reportAgesFromItsLastReplacementAndExpiresAfterTenMinutes() {
        ActionReportTable table = new ActionReportTable();
        ActionsView.Report report = new ActionsView.Report("shop", 0, 5, 2, List.of());
        table.replace(report, 0);
        table.replace(report, 1_000);

        assertThat(table.view(600_999).reports())
                .containsExactly(new ActionsView.Report("shop", 599_999, 5, 2, List.of()));
        assertThat(table.view(601_000).reports()).isEmpty();
    }
}
