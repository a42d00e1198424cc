package io.assent.coordinator.leader;

import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Records outgoing messages, up to the capacity that the test sets for each endpoint. */
final class ScriptedDelivery implements Delivery {
    final List<Message> offered = new ArrayList<>();
    final List<Message> inquiries = new ArrayList<>();

    /** Whether inquiries receive no response. */
    boolean hanging;

    /** The state with which each participant replies to an inquiry outside the queue. */
    final Map<String, BranchState> states = new HashMap<>();

    final List<Address> addresses = new ArrayList<>();
    final List<Delivery.Listener> withdrawn = new ArrayList<>();
    final List<Message> withdrawnMessages = new ArrayList<>();
    final Map<String, Integer> remainingCapacity = new HashMap<>();
    final Map<String, String> lostEndpoints = new HashMap<>();
    private final Map<Delivery.Listener, Boolean> listeners = new LinkedHashMap<>();

    Delivery.Listener listener() {
        return List.copyOf(listeners.keySet()).getLast();
    }

    @Override
    public int offer(String endpoint, List<Outbound> messages, Delivery.Listener listener) {
        if (!listener.equals(HeldBranches.ABORT_LISTENER)) {
            listeners.put(listener, true);
        }
        int taken = Math.min(messages.size(), remainingCapacity.getOrDefault(endpoint, Integer.MAX_VALUE));
        messages.subList(0, taken).forEach(outbound -> offered.add(outbound.message()));
        messages.subList(0, taken).forEach(outbound -> addresses.add(outbound.to()));
        remainingCapacity.computeIfPresent(endpoint, (any, left) -> left - taken);
        return taken;
    }

    @Override
    public CompletableFuture<List<Reply>> inquire(Address to, List<Message> messages) {
        inquiries.addAll(messages);
        if (hanging) {
            return new CompletableFuture<>();
        }
        return CompletableFuture.completedFuture(messages.stream()
                .filter(message -> states.containsKey(message.branch()))
                .<Reply>map(message -> new Reply.StateReported(
                        message.transaction(), message.branch(), states.get(message.branch()), List.of()))
                .toList());
    }

    @Override
    public void tell(Outbound outbound, Delivery.Listener listener) {
        int _ = offer(outbound.to().endpoint(), List.of(outbound), listener);
    }

    @Override
    public @Nullable String problemOf(String endpoint) {
        return null;
    }

    @Override
    public @Nullable String probe(String endpoint) {
        return lostEndpoints.get(endpoint);
    }

    @Override
    public List<Endpoint> endpoints() {
        return List.of();
    }

    @Override
    public void withdraw(Delivery.Listener listener) {
        withdrawn.add(listener);
    }

    @Override
    public void withdraw(String endpoint, Message message, Delivery.Listener listener) {
        withdrawnMessages.add(message);
    }
}
