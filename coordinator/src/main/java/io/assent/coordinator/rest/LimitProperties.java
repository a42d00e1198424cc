package io.assent.coordinator.rest;

import static org.springframework.util.Assert.isTrue;

import io.assent.coordinator.leader.Log;
import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Limits and defaults for REST API requests.
 *
 * @param body Maximum size of a request body. Acceptor, catalog and key transfer requests get at least 1 MB. A node
 *     also needs about 110 times the size of a body as its heap, and rejects a larger one with status 413.
 * @param branches Maximum number of branches in a transaction.
 * @param lookups Maximum number of branches in one outcome lookup.
 * @param labels Maximum number of labels on a transaction.
 * @param labelName Maximum length of a label key, in characters.
 * @param labelValue Maximum length of a label value, in characters.
 * @param name Maximum length of a transaction name, in characters.
 * @param initiator Maximum length of an initiator name, in characters.
 * @param message Maximum length of an abort message, in characters.
 * @param endpoint Maximum length of an endpoint URL, in characters.
 * @param token Maximum length of a live branch's token, in characters.
 * @param timeout Transaction timeout to use when the begin request does not specify one.
 * @param timeoutMin Minimum transaction timeout that a begin request can specify.
 * @param timeoutMax Maximum transaction timeout that a begin request can specify.
 * @param waitDefault Time that a commit request waits for its result when it does not specify a wait time.
 * @param waitMax Maximum wait time that a commit request can specify.
 */
@ConfigurationProperties("assent.limits")
public record LimitProperties(
        @DefaultValue("1MB") DataSize body,
        @DefaultValue("128") int branches,
        @DefaultValue("1000") int lookups,
        @DefaultValue("16") int labels,
        @DefaultValue("64") int labelName,
        @DefaultValue("256") int labelValue,
        @DefaultValue("128") int name,
        @DefaultValue("64") int initiator,
        @DefaultValue("1024") int message,
        @DefaultValue("1024") int endpoint,
        @DefaultValue("128") int token,
        @DefaultValue("30s") Duration timeout,
        @DefaultValue("100ms") Duration timeoutMin,
        @DefaultValue("24h") Duration timeoutMax,
        @DefaultValue("10s") Duration waitDefault,
        @DefaultValue("60s") Duration waitMax) {

    private static final DataSize MAX_BODY = DataSize.ofMegabytes(64);

    /** The size of a member in a log entry, without URLs and token: a 64-character ID and small fields. */
    private static final int MEMBER_BYTES = 64 + 32;

    /**
     * An upper bound on the size of a log entry without its members (header, transaction, idempotency key and digest).
     * It also bounds a request to a participant without its members, which have no fallback URL or token there.
     */
    private static final int ENTRY_BYTES = 20 * 1024;

    /** The maximum length of a string in a log entry. */
    private static final int MAX_TEXT = 32_768;

    public LimitProperties {
        isTrue(
                body.toBytes() >= 1_024 && body.compareTo(MAX_BODY) <= 0,
                "assent.limits.body must be between 1KB and 64MB");
        isTrue(branches >= 1 && branches <= 1_024, "assent.limits.branches must be between 1 and 1,024");
        isTrue(
                endpoint >= 1 && endpoint <= MAX_TEXT && token >= 1 && token <= MAX_TEXT,
                "assent.limits.endpoint and assent.limits.token must be between 1 and 32,768");
        isTrue(lookups >= 1, "assent.limits.lookups must be at least 1");
        int maxBranches = (int) ((Log.MAX_ENTRY_BYTES - ENTRY_BYTES) / (MEMBER_BYTES + 2L * endpoint + token));
        isTrue(
                branches <= maxBranches,
                "assent.limits.branches must be at most " + maxBranches + " while assent.limits.endpoint is " + endpoint
                        + " and assent.limits.token is " + token
                        + ", because a transaction's decision must fit in one log entry of "
                        + Log.MAX_ENTRY_BYTES + " bytes. Reduce one of the three properties");
        isTrue(
                labels >= 0 && labelName >= 1 && labelValue >= 0 && name >= 0 && initiator >= 0 && message >= 0,
                "assent.limits.labels, label-value, name, initiator and message must not be negative,"
                        + " and assent.limits.label-name must be at least 1");
        isTrue(
                timeoutMin.toMillis() >= 1
                        && timeoutMin.compareTo(timeout) <= 0
                        && timeout.compareTo(timeoutMax) <= 0
                        && timeoutMax.compareTo(Duration.ofDays(365)) <= 0,
                "assent.limits.timeout must be between assent.limits.timeout-min (at least 1ms) and"
                        + " assent.limits.timeout-max (at most 365d)");
        isTrue(
                !waitDefault.isNegative()
                        && waitDefault.compareTo(waitMax) <= 0
                        && waitMax.compareTo(Duration.ofDays(1)) <= 0,
                "assent.limits.wait-default must be between 0 and assent.limits.wait-max (at most 1d)");
    }
}
