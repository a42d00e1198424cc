package io.assent.participant.internal.propagation;

import io.assent.participant.BranchField;
import io.assent.participant.ContextState;
import io.assent.participant.PathProof;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.PathHeader;
import io.assent.protocol.AbortReason;
import io.assent.protocol.api.Headers;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;

/**
 * Checks that the response to one request is about that request, and aborts the transaction if it may hide work (rule
 * L9). It also keeps the {@link ProvenPaths} up to date.
 */
final class ResponseCheck {

    private final ProvenPaths paths;
    private final String path;
    private final TransactionContext context;
    private final boolean mayWrite;
    private final ProvenPaths.Expectation expected;
    private final long call = PathHeader.newCall();
    private final long sentAt = System.nanoTime();

    /** The service whose proof the request has presented, if another one has responded. */
    private volatile @Nullable ProvenService bypassed;

    ResponseCheck(ProvenPaths paths, String path, TransactionContext context, boolean mayWrite) {
        this.paths = paths;
        this.path = path;
        this.context = context;
        this.mayWrite = mayWrite;
        this.expected = paths.expect(path);
    }

    /** Returns the value of the request's {@code Assent-Path} header. */
    String pathHeader() {
        ProvenService service = expected.service();
        return service == null ? "unproven" : service.pathHeader(call);
    }

    /** Returns whether the response belongs to another transaction, so that its branches must be ignored. */
    boolean rejectsAsForeign(BranchField.Answer header) {
        String named = header.transaction();
        if (named == null || named.equals(context.idIfBegun().orElseThrow().toString())) {
            return false;
        }
        if (mayWrite && (!header.members().isEmpty() || expected.service() != null)) {
            abort("belongs to another transaction, so a cache or a gateway has replayed it. Let every request with the"
                    + " header " + Headers.TRANSACTION
                    + " reach its service, or use a new idempotency key in each transaction");
        }
        return true;
    }

    /**
     * Handles a response of this transaction that has the branch header.
     *
     * <p>If this service is the initiator, the path is proven only after the commit, when the coordinators have
     * compared the branches seen with those enlisted. The header alone proves nothing, because a gateway may call
     * several services and forward the header of only one.
     */
    void onHeader(BranchField.Answer header, boolean success) {
        ProvenService presented = expected.service();
        boolean hasBranches = !header.members().isEmpty();
        if (success && presented != null && presented.isNamed() && !presented.hasSent(header, mayWrite)) {
            paths.share(path);
            bypassed = presented;
        } else if (!header.ended()) {
            paths.remove(path);
        } else if (success && (hasBranches || mayWrite)) {
            // A response without a branch needs no proof, and a cache may serve the next one.
            MarkProven mark = new MarkProven(
                    paths, path, hasBranches ? header.proof() : null, hasBranches && header.transaction() == null);
            if (context.isInitiated()) {
                ContextState.of(context).afterCommit(mark);
            } else {
                mark.run();
            }
        }
    }

    /** Returns the action that revokes the request's proof or aborts, if another service has responded. */
    Optional<Runnable> revocation(ProofRevoker revoker) {
        return Optional.ofNullable(bypassed).map(service -> () -> revoke(revoker, service));
    }

    private void revoke(ProofRevoker revoker, ProvenService service) {
        revoker.revoke(service, call, sentAt)
                .ifPresent(reason -> abort("came from another service or route than earlier ones, and may hide work of "
                        + service.name() + ". Retry the transaction, and let a gateway send each request to one service"
                        + " only. The check at " + service.name() + " failed: " + reason));
    }

    /** Handles a successful response without the branch header. On a proven path, its service may not have enlisted. */
    void onMissingHeader(HttpHeaders headers) {
        if (!expected.header()) {
            return;
        }
        paths.distrust(path);
        boolean cachedRead = !mayWrite && headers.getFirst(HttpHeaders.AGE) != null;
        if (!cachedRead) {
            abort("lacks the header " + Headers.BRANCH
                    + ", which earlier responses had. A proxy now removes headers, or"
                    + " a cache or another service responded. If the request lost its headers, the called service may have"
                    + " committed its work alone, so check that before you retry. Configure gateways to forward request"
                    + " and response headers that begin with Assent-");
        }
    }

    private void abort(String problem) {
        ContextState.of(context)
                .setRollbackOnly(new AbortReason(
                        AbortReason.Code.BRANCH_MISMATCH, null, "The response to " + path + " " + problem));
    }

    /** An after-commit action that marks a path as proven. As a record, it is registered only once. */
    private record MarkProven(
            ProvenPaths paths, String path, @Nullable PathProof proof, boolean unnamed) implements Runnable {
        @Override
        public void run() {
            paths.add(path, proof, unnamed);
        }
    }
}
