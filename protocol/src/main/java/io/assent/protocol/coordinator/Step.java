package io.assent.protocol.coordinator;

import io.assent.protocol.RequestRefusal;
import io.assent.protocol.message.Message;
import io.assent.protocol.state.LogRecord;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What an event leads to.
 *
 * @param next the state from now on
 * @param append records to hand to the log, in this order; their facts come back as events
 * @param send messages that are owed newly, each to the member that its branch names
 * @param ask what is asked newly of replicas, outside of the log
 * @param refusal why the request that was the event is refused, or null; a refused request changes nothing
 */
public record Step(
        CoordinatorRole next,
        List<LogRecord.OfTransaction> append,
        List<Message> send,
        List<ReplicaRequest> ask,
        @Nullable RequestRefusal refusal) {

    /** A step that asks nothing outside of the log. */
    public Step(
            CoordinatorRole next,
            List<LogRecord.OfTransaction> append,
            List<Message> send,
            @Nullable RequestRefusal refusal) {
        this(next, append, send, List.of(), refusal);
    }

    /**
     * The step between two states: what is to be sent is what the second one owes and the first one did not, so that a
     * message can leave only because the state calls for it.
     */
    public static Step between(
            CoordinatorRole before,
            CoordinatorRole next,
            List<LogRecord.OfTransaction> append,
            @Nullable RequestRefusal refusal) {
        List<ReplicaRequest> ask = next.asked();
        if (!ask.isEmpty()) {
            List<ReplicaRequest> asked = before.asked();
            ask = ask.stream().filter(one -> !asked.contains(one)).toList();
        }
        return new Step(next, append, newlyOwed(before, next), ask, refusal);
    }

    private static List<Message> newlyOwed(CoordinatorRole before, CoordinatorRole next) {
        List<Message> owed = next.owed();
        List<Message> known = owed.isEmpty() ? List.of() : before.owed();
        if (known.isEmpty()) {
            return owed;
        }
        Set<Matter> matters = LinkedHashSet.newLinkedHashSet(known.size());
        known.forEach(message -> matters.add(Matter.of(message)));
        List<Message> send = new ArrayList<>(owed);
        send.removeIf(message -> matters.contains(Matter.of(message)));
        return List.copyOf(send);
    }

    /** What makes two messages the same debt. */
    private record Matter(Class<?> type, String branch) {
        static Matter of(Message message) {
            return new Matter(message.getClass(), message.branch());
        }
    }
}
