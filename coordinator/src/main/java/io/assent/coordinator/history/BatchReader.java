package io.assent.coordinator.history;

import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.state.HeuristicOutcome;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Decodes a batch of finished transactions that {@link BatchWriter} encoded. */
final class BatchReader {

    private final ByteBuffer bytes;
    private final List<String> words = new ArrayList<>();

    private BatchReader(byte[] batch) {
        bytes = ByteBuffer.wrap(batch);
    }

    /**
     * Returns the transactions of a batch in the order in which they were written.
     *
     * @throws RuntimeException if the batch is damaged or has a different format version
     */
    static List<Finished> read(byte[] batch) {
        BatchReader reader = new BatchReader(batch);
        int version = reader.bytes.get();
        if (version != BatchWriter.VERSION) {
            throw new IllegalArgumentException("Unsupported history batch version " + version);
        }
        reader.words.addAll(reader.list(reader::text));
        return reader.list(reader::finished);
    }

    private <T> List<T> list(Supplier<T> one) {
        int size = size();
        List<T> all = new ArrayList<>(Math.min(size, bytes.remaining()));
        for (int i = 0; i < size; i++) {
            all.add(one.get());
        }
        return all;
    }

    private Finished finished() {
        byte[] id = new byte[TransactionId.LENGTH];
        bytes.get(id);
        Transaction transaction = new Transaction(
                TransactionId.ofBytes(id),
                constant(Transaction.State.class),
                optional(Outcome.class),
                reason(),
                list(this::heuristic),
                list(this::branch),
                description(),
                number(),
                number(),
                number(),
                number(),
                number());
        return new Finished(transaction, timeline());
    }

    private @Nullable AbortReason reason() {
        AbortReason.Code code = optional(AbortReason.Code.class);
        String branch = word();
        String message = word();
        return code == null ? null : new AbortReason(code, branch, message);
    }

    private HeuristicOutcome heuristic() {
        return new HeuristicOutcome(given(), constant(HeuristicKind.class), number() == 1);
    }

    private Transaction.Branch branch() {
        return new Transaction.Branch(
                given(), word(), word(), constant(Transaction.BranchState.class), optional(Vote.class), size(), word());
    }

    private Transaction.Description description() {
        return new Transaction.Description(word(), word(), labels());
    }

    private @Nullable Map<String, String> labels() {
        int size = size();
        if (size == 0) {
            return null;
        }
        Map<String, String> labels = new TreeMap<>();
        for (int i = 1; i < size; i++) {
            labels.put(given(), given());
        }
        return labels;
    }

    private Timeline timeline() {
        boolean complete = number() == 1;
        int size = size();
        List<Timeline.Event> events = new ArrayList<>();
        long at = 0;
        for (int i = 0; i < size; i++) {
            at += number();
            events.add(new Timeline.Event(at, constant(Timeline.Type.class), word(), word()));
        }
        return new Timeline(events, complete);
    }

    private <E extends Enum<E>> E constant(Class<E> names) {
        return Enum.valueOf(names, given());
    }

    private <E extends Enum<E>> @Nullable E optional(Class<E> names) {
        String name = word();
        return name == null ? null : Enum.valueOf(names, name);
    }

    private String given() {
        return Objects.requireNonNull(word(), "A required string is missing");
    }

    private @Nullable String word() {
        int place = size();
        return place == 0 ? null : words.get(place - 1);
    }

    private String text() {
        int length = size();
        if (length < 0 || length > bytes.remaining()) {
            throw new IllegalArgumentException("Invalid string length " + length + " in a history batch");
        }
        byte[] text = new byte[length];
        bytes.get(text);
        return new String(text, StandardCharsets.UTF_8);
    }

    private int size() {
        return Math.toIntExact(number());
    }

    private long number() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte part = bytes.get();
            value |= (long) (part & 0x7f) << shift;
            if (part >= 0) {
                return value;
            }
        }
    }
}
