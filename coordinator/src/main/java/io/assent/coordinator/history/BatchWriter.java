package io.assent.coordinator.history;

import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.protocol.AbortReason;
import io.assent.protocol.state.HeuristicOutcome;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a batch of finished transactions in about 100 bytes each. {@link BatchReader} decodes it.
 *
 * <p>Each distinct string is stored once per batch and referenced by its position, starting at 1. Numbers use a
 * variable-length encoding. Enum constants are stored by name, so that the format does not depend on their order.
 */
final class BatchWriter {

    /**
     * The format version, stored in the first byte. Increment it on any change; batches of other versions are skipped.
     */
    static final int VERSION = 1;

    private final ByteArrayOutputStream body = new ByteArrayOutputStream(65_536);
    private final ByteArrayOutputStream words = new ByteArrayOutputStream(4_096);
    private final Map<String, Integer> places = new HashMap<>();

    private BatchWriter() {}

    static byte[] write(List<Finished> batch) {
        BatchWriter writer = new BatchWriter();
        batch.forEach(writer::write);
        ByteArrayOutputStream all = new ByteArrayOutputStream(writer.words.size() + writer.body.size() + 16);
        all.write(VERSION);
        number(all, writer.places.size());
        all.writeBytes(writer.words.toByteArray());
        number(all, batch.size());
        all.writeBytes(writer.body.toByteArray());
        return all.toByteArray();
    }

    private void write(Finished finished) {
        Transaction transaction = finished.transaction();
        body.writeBytes(transaction.id().toByteArray());
        word(transaction.state());
        word(transaction.outcome());
        AbortReason reason = transaction.reason();
        word(reason == null ? null : reason.code());
        word(reason == null ? null : reason.branch());
        word(reason == null ? null : reason.message());
        number(transaction.heuristics().size());
        for (HeuristicOutcome heuristic : transaction.heuristics()) {
            word(heuristic.participant());
            word(heuristic.kind());
            number(heuristic.resolved() ? 1 : 0);
        }
        number(transaction.branches().size());
        transaction.branches().forEach(this::write);
        write(transaction.description());
        number(transaction.term());
        number(transaction.createdAt());
        number(transaction.deadline());
        number(transaction.decidedAt());
        number(transaction.completedAt());
        write(finished.timeline());
    }

    private void write(Transaction.Branch branch) {
        word(branch.participant());
        word(branch.endpoint());
        word(branch.fallbackEndpoint());
        word(branch.state());
        word(branch.vote());
        number(branch.attempts());
        word(branch.lastError());
    }

    private void write(Transaction.Description description) {
        word(description.name());
        word(description.initiator());
        Map<String, String> labels = description.labels();
        number(labels == null ? 0 : labels.size() + 1);
        if (labels != null) {
            labels.forEach((name, value) -> {
                word(name);
                word(value);
            });
        }
    }

    private void write(Timeline timeline) {
        number(timeline.complete() ? 1 : 0);
        number(timeline.events().size());
        long before = 0;
        for (Timeline.Event event : timeline.events()) {
            long at = Math.max(before, event.at()); // The leader's clock never runs backwards.
            number(at - before);
            word(event.type());
            word(event.branch());
            word(event.detail());
            before = at;
        }
    }

    private void word(@Nullable Enum<?> constant) {
        word(constant == null ? null : constant.name());
    }

    private void word(@Nullable String text) {
        if (text == null) {
            number(0);
            return;
        }
        Integer known = places.get(text);
        if (known == null) {
            known = places.size() + 1;
            places.put(text, known);
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            number(words, bytes.length);
            words.writeBytes(bytes);
        }
        number(known);
    }

    private void number(long value) {
        number(body, value);
    }

    /** Writes a variable-length integer: seven bits per byte, lowest first, with the high bit set if more follow. */
    private static void number(ByteArrayOutputStream out, long value) {
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            out.write((int) (rest & 0x7f) | 0x80);
            rest >>>= 7;
        }
        out.write((int) rest);
    }
}
