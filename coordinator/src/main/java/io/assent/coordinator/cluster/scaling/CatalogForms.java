package io.assent.coordinator.cluster.scaling;

import org.jspecify.annotations.Nullable;

/** The bodies of the requests between nodes. Catalogs and log records are sent as {@link ClusterCodec} text. */
final class CatalogForms {

    private CatalogForms() {}

    /** The response of {@code GET /v1/cluster/catalog}. */
    record CatalogForm(String catalog) {}

    /**
     * The body of {@code POST /v1/cluster/catalog}, to which a node responds with its {@link NodeReport}.
     *
     * @param catalog the latest catalog, or null if the node has reported it
     * @param confirmed the epoch of the catalog whose steps may be executed now (E2), or 0
     * @param horizons a HOMES record with the horizons of all groups, or null
     * @param leader a leadership transfer to start, or null
     */
    record SyncForm(
            long cluster,
            @Nullable String catalog,
            long confirmed,
            @Nullable String horizons,
            @Nullable LeaderMove leader) {

        /** Asks only for the report. */
        static final SyncForm PROBE = new SyncForm(0, null, 0, null, null);
    }

    /** An order to transfer the leadership of a group to a node. */
    record LeaderMove(int group, String node) {}

    /** The body of {@code POST /v1/cluster/keys}: an IMPORT record for a group. */
    record ImportForm(int group, String page) {}

    /**
     * The response to an {@link ImportForm} whose page is stored.
     *
     * @param acquired whether the group now owns the page's slots
     * @param backlogged whether the next page must wait
     */
    record ImportResult(boolean acquired, boolean backlogged) {}

    /** The body of {@code POST /v1/cluster/nodes}. */
    record JoinForm(@Nullable String id, @Nullable String url) {}
}
