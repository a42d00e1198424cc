package io.assent.coordinator.leader;

import io.assent.coordinator.leader.Transaction.Branch;
import io.assent.coordinator.leader.Transaction.Description;
import io.assent.coordinator.leader.Transaction.Resolution;
import io.assent.protocol.AbortReason;
import io.assent.protocol.HeuristicKind;
import io.assent.protocol.Outcome;
import io.assent.protocol.Vote;
import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.HeuristicOutcome;
import io.assent.protocol.state.RecordFields;
import java.io.ByteArrayInputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Encodes a {@link TransactionNote}. The format is persistent, and includes the names of enum constants. */
final class NoteCodec {

    private static final int FORMAT = 1;
    private static final int ABSENT = -1;

    private NoteCodec() {}

    static Bytes encode(TransactionNote note) {
        return Bytes.of(RecordFields.encode(FORMAT, List.of(note), NoteCodec::writeNote));
    }

    static TransactionNote decode(Bytes encoded) {
        DataInput in = new DataInputStream(new ByteArrayInputStream(encoded.toByteArray()));
        try {
            int format = in.readUnsignedByte();
            if (format != FORMAT) {
                throw new IllegalArgumentException(
                        "A transaction's note has format " + format + ": run a newer release");
            }
            return RecordFields.readAll(in, NoteCodec::readNote).getFirst();
        } catch (IOException e) {
            throw new UncheckedIOException("A transaction's note is truncated", e);
        }
    }

    private static void writeNote(DataOutput out, TransactionNote note) throws IOException {
        RecordFields.writeId(out, note.id());
        writeDescription(out, note.description());
        out.writeLong(note.createdAt());
        out.writeLong(note.deadline());
        RecordFields.writeAll(out, note.heuristics(), NoteCodec::writeHeuristic);
        RecordFields.writeAll(out, note.resolutions(), NoteCodec::writeResolution);
        TransactionNote.Abort abort = note.abort();
        out.writeBoolean(abort != null);
        if (abort != null) {
            writeReason(out, abort.reason());
            out.writeLong(abort.at());
            RecordFields.writeAll(out, abort.branches(), NoteCodec::writeBranch);
        }
    }

    private static TransactionNote readNote(DataInput in) throws IOException {
        return new TransactionNote(
                RecordFields.readId(in),
                readDescription(in),
                /* createdAt= */ in.readLong(),
                /* deadline= */ in.readLong(),
                RecordFields.readAll(in, NoteCodec::readHeuristic),
                RecordFields.readAll(in, NoteCodec::readResolution),
                in.readBoolean()
                        ? new TransactionNote.Abort(
                                readReason(in), in.readLong(), RecordFields.readAll(in, NoteCodec::readBranch))
                        : null);
    }

    private static void writeDescription(DataOutput out, Description description) throws IOException {
        writeText(out, description.name());
        writeText(out, description.initiator());
        Map<String, String> labels = description.labels();
        out.writeBoolean(labels != null);
        if (labels != null) {
            RecordFields.writeAll(out, labels.entrySet(), (to, label) -> {
                writeText(to, label.getKey());
                writeText(to, label.getValue());
            });
        }
    }

    private static Description readDescription(DataInput in) throws IOException {
        String name = readOptionalText(in);
        String initiator = readOptionalText(in);
        if (!in.readBoolean()) {
            return new Description(name, initiator, null);
        }
        Map<String, String> labels = new TreeMap<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            labels.put(readText(in), readText(in));
        }
        return new Description(name, initiator, labels);
    }

    private static void writeHeuristic(DataOutput out, HeuristicOutcome heuristic) throws IOException {
        writeText(out, heuristic.participant());
        writeText(out, heuristic.kind().name());
        out.writeBoolean(heuristic.resolved());
    }

    private static HeuristicOutcome readHeuristic(DataInput in) throws IOException {
        return new HeuristicOutcome(readText(in), HeuristicKind.valueOf(readText(in)), in.readBoolean());
    }

    private static void writeResolution(DataOutput out, Resolution resolution) throws IOException {
        writeText(out, resolution.participant());
        writeText(out, resolution.outcome().name());
        writeText(out, resolution.operator());
        writeText(out, resolution.requestedBy());
        writeText(out, resolution.reason());
        out.writeLong(resolution.at());
    }

    private static Resolution readResolution(DataInput in) throws IOException {
        return new Resolution(
                readText(in),
                Outcome.valueOf(readText(in)),
                /* operator= */ readText(in),
                /* requestedBy= */ readOptionalText(in),
                /* reason= */ readText(in),
                in.readLong());
    }

    private static void writeReason(DataOutput out, @Nullable AbortReason reason) throws IOException {
        writeText(out, reason == null ? null : reason.code().name());
        if (reason != null) {
            writeText(out, reason.branch());
            writeText(out, reason.message());
        }
    }

    private static @Nullable AbortReason readReason(DataInput in) throws IOException {
        String code = readOptionalText(in);
        return code == null
                ? null
                : new AbortReason(AbortReason.Code.valueOf(code), readOptionalText(in), readOptionalText(in));
    }

    private static void writeBranch(DataOutput out, Branch branch) throws IOException {
        Vote vote = branch.vote();
        writeText(out, branch.participant());
        writeText(out, branch.endpoint());
        writeText(out, branch.fallbackEndpoint());
        writeText(out, branch.state().name());
        writeText(out, vote == null ? null : vote.name());
    }

    private static Branch readBranch(DataInput in) throws IOException {
        String participant = readText(in);
        String endpoint = readOptionalText(in);
        String fallbackEndpoint = readOptionalText(in);
        Transaction.BranchState state = Transaction.BranchState.valueOf(readText(in));
        String vote = readOptionalText(in);
        return new Branch(
                participant, endpoint, fallbackEndpoint, state, vote == null ? null : Vote.valueOf(vote), 0, null);
    }

    /** Avoids {@code writeUTF}, because the limits of texts can be configured above its own. */
    private static void writeText(DataOutput out, @Nullable String text) throws IOException {
        if (text == null) {
            out.writeInt(ABSENT);
        } else {
            byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
            out.writeInt(utf8.length);
            out.write(utf8);
        }
    }

    private static String readText(DataInput in) throws IOException {
        return Objects.requireNonNull(readOptionalText(in), "A required text is missing");
    }

    private static @Nullable String readOptionalText(DataInput in) throws IOException {
        int length = in.readInt();
        if (length == ABSENT) {
            return null;
        }
        byte[] utf8 = new byte[length];
        in.readFully(utf8);
        return new String(utf8, StandardCharsets.UTF_8);
    }
}
