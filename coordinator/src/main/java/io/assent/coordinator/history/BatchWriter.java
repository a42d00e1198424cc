package io.assent.coordinator.history;

import io.assent.coordinator.leader.Timeline;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.leader.Transaction.BranchState;
import io.assent.coordinator.leader.Varint;
import io.assent.protocol.AbortReason;
import io.assent.protocol.state.HeuristicOutcome;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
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
    private final ByteArrayOutputStream stringTable = new ByteArrayOutputStream(4_096);
    private final Map<String, Integer> stringPositions = new HashMap<>();

    private BatchWriter() {}

    static byte[] write(List<FinishedTransaction> batch) {
        BatchWriter writer = new BatchWriter();
        batch.forEach(writer::write);
        ByteArrayOutputStream all = new ByteArrayOutputStream(writer.stringTable.size() + writer.body.size() + 16);
        all.write(VERSION);
        Varint.write(writer.stringPositions.size(), all::write);
        all.writeBytes(writer.stringTable.toByteArray());
        Varint.write(batch.size(), all::write);
        all.writeBytes(writer.body.toByteArray());
        all.writeBytes(checksum(all.toByteArray(), all.size()));
        return all.toByteArray();
    }

    /**
     * Returns the checksum that ends a batch, without which a flipped bit could change an outcome. H2 does not verify
     * the content of its pages. Earlier releases neither write nor read these bytes.
     */
    static byte[] checksum(byte[] batch, int length) {
        CRC32C crc = new CRC32C();
        crc.update(batch, 0, length);
        return ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array();
    }

    private void write(FinishedTransaction finished) {
        Transaction transaction = finished.transaction();
        body.writeBytes(transaction.id().toByteArray());
        writeString(transaction.state());
        writeString(transaction.outcome());
        AbortReason reason = transaction.reason();
        writeString(reason == null ? null : reason.code());
        writeString(reason == null ? null : reason.branch());
        writeString(reason == null ? null : reason.message());
        writeVarLong(transaction.heuristics().size());
        for (HeuristicOutcome heuristic : transaction.heuristics()) {
            writeString(heuristic.participant());
            writeString(heuristic.kind());
            writeVarLong(heuristic.resolved() ? 1 : 0);
        }
        writeVarLong(transaction.branches().size());
        transaction.branches().forEach(this::write);
        write(transaction.description());
        writeVarLong(transaction.term());
        writeVarLong(transaction.createdAt());
        writeVarLong(transaction.deadline());
        writeVarLong(transaction.decidedAt());
        writeVarLong(transaction.completedAt());
        write(finished.timeline());
    }

    private void write(Transaction.Branch branch) {
        writeString(branch.participant());
        writeString(branch.endpoint());
        writeString(branch.fallbackEndpoint());
        // The format predates UNKNOWN, as which a finished transaction's WORKING is reported too.
        writeString(branch.state() == BranchState.UNKNOWN ? BranchState.WORKING : branch.state());
        writeString(branch.vote());
        writeVarLong(branch.attempts());
        writeString(branch.lastError());
    }

    private void write(Transaction.Description description) {
        writeString(description.name());
        writeString(description.initiator());
        Map<String, String> labels = description.labels();
        writeVarLong(labels == null ? 0 : labels.size() + 1);
        if (labels != null) {
            labels.forEach((name, value) -> {
                writeString(name);
                writeString(value);
            });
        }
    }

    private void write(Timeline timeline) {
        writeVarLong(timeline.complete() ? 1 : 0);
        writeVarLong(timeline.events().size());
        long previous = 0;
        for (Timeline.Event event : timeline.events()) {
            long at = Math.max(previous, event.at()); // The leader's clock never runs backwards.
            writeVarLong(at - previous);
            writeString(event.type());
            writeString(event.branch());
            writeString(event.detail());
            previous = at;
        }
    }

    private void writeString(@Nullable Enum<?> constant) {
        writeString(constant == null ? null : constant.name());
    }

    private void writeString(@Nullable String text) {
        if (text == null) {
            writeVarLong(0);
            return;
        }
        Integer position = stringPositions.get(text);
        if (position == null) {
            position = stringPositions.size() + 1;
            stringPositions.put(text, position);
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            Varint.write(bytes.length, stringTable::write);
            stringTable.writeBytes(bytes);
        }
        writeVarLong(position);
    }

    private void writeVarLong(long value) {
        Varint.write(value, body::write);
    }
}
