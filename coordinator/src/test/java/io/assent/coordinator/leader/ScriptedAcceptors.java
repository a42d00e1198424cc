package io.assent.coordinator.leader;

import io.assent.coordinator.paxos.Acceptors;
import io.assent.coordinator.paxos.storage.AcceptorStore;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.paxoscommit.Acceptor;
import io.assent.protocol.paxoscommit.AcceptorRecord;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;

/** Provides three in-memory acceptors, n1 to n3, that reply immediately. The leader's own acceptor is n1. */
final class ScriptedAcceptors implements Acceptors {

    static final AcceptorList THREE = list(1, 2, 3);

    final Map<AcceptorId, Acceptor> all = new HashMap<>();
    /** Acceptors with files, which a test may list in place of the three in memory. */
    final Map<AcceptorId, AcceptorStore> stores = new HashMap<>();

    final List<AcceptorRequest> requests = new ArrayList<>();
    final List<AcceptorId> unresponsive = new ArrayList<>();
    AcceptorId self = id(1);
    Optional<AcceptorList> discovered = Optional.of(THREE);

    BiConsumer<AcceptorId, AcceptorReply.VotesAccepted> listener = (by, votes) -> {};

    ScriptedAcceptors() {
        for (AcceptorList.Entry entry : THREE.acceptors()) {
            all.put(entry.id(), new Acceptor(entry.id(), 0));
        }
    }

    /** Acceptors n1, n2 and so on, with these incarnations of their storages. */
    static AcceptorList list(long... incarnations) {
        List<AcceptorList.Entry> entries = new ArrayList<>();
        for (long incarnation : incarnations) {
            String replica = "n" + (entries.size() + 1);
            entries.add(new AcceptorList.Entry(new AcceptorId(replica, incarnation), "http://127.0.0.1:1/" + replica));
        }
        return new AcceptorList(entries);
    }

    static AcceptorId id(int number) {
        return THREE.acceptors().get(number - 1).id();
    }

    /** Sends a request directly to an acceptor, even an unresponsive one, and returns its reply. */
    AcceptorReply send(AcceptorId to, AcceptorRequest request) {
        if (stores.containsKey(to)) {
            return stores.get(to).submit(request).join();
        }
        Acceptor acceptor = all.get(to);
        if (acceptor == null) {
            return new AcceptorReply.Misaddressed(id(1));
        }
        Acceptor.Step step = acceptor.on(to, request);
        AcceptorRecord record = step.record();
        if (record != null) {
            acceptor.apply(record);
        }
        return step.reply();
    }

    @Override
    public AcceptorId self() {
        return self;
    }

    @Override
    public CompletableFuture<Optional<AcceptorList>> discover() {
        return CompletableFuture.completedFuture(discovered);
    }

    @Override
    public CompletableFuture<AcceptorReply> ask(AcceptorList.Entry to, AcceptorRequest request) {
        requests.add(request);
        return unresponsive.contains(to.id())
                ? CompletableFuture.failedFuture(new CompletionException(new IllegalStateException("silent")))
                : CompletableFuture.completedFuture(send(to.id(), request));
    }

    @Override
    public void listen(BiConsumer<AcceptorId, AcceptorReply.VotesAccepted> newListener) {
        listener = newListener;
    }
}
