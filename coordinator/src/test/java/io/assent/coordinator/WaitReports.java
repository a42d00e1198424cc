package io.assent.coordinator;

/** Builds bodies for {@code POST /v1/waits}, in the notation of {@link Api#post}. */
final class WaitReports {

    private WaitReports() {}

    static String report(String participant, String... branches) {
        return "{'participant':'" + participant + "','instance':'one','branches':[" + String.join(",", branches) + "]}";
    }

    static String lockWait(String waiter, long ageMillis, String blocker) {
        return "{'transaction':'" + waiter + "','ageMillis':" + ageMillis
                + ",'waitsFor':'LOCK','blockingTransactions':['" + blocker + "']}";
    }
}
