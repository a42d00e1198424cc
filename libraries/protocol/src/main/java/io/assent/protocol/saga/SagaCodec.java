package io.assent.protocol.saga;

import io.assent.protocol.state.Bytes;
import io.assent.protocol.state.RecordFields;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Encodes a saga as the value of its row. The value starts with the revision, which guards each change. Persistent. */
final class SagaCodec {

    private static final int FORMAT = 1;

    private SagaCodec() {}

    static Bytes encode(Saga saga) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(1_024);
        try {
            write(new DataOutputStream(bytes), saga);
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to encode saga " + saga.id(), e);
        }
        return Bytes.of(bytes.toByteArray());
    }

    static Saga decode(SagaId id, Bytes value) {
        try {
            return read(id, new DataInputStream(new ByteArrayInputStream(value.toByteArray())));
        } catch (IOException e) {
            throw new UncheckedIOException("The row of saga " + id + " is truncated", e);
        }
    }

    private static void write(DataOutput out, Saga saga) throws IOException {
        out.writeLong(saga.stamp().revision());
        out.writeByte(FORMAT);
        out.writeInt(saga.stamp().lastParticipant());
        out.writeUTF(saga.phase().name());
        out.writeLong(saga.stamp().since());
        out.writeUTF(saga.origin().secret());
        out.writeUTF(saga.origin().baseUrl());
        out.writeLong(saga.incarnation());
        RecordFields.writeAll(out, saga.scopes(), SagaCodec::writeScope);
        RecordFields.writeAll(out, saga.participants(), SagaCodec::writeParticipant);
        writeNullable(out, saga.intervention(), SagaCodec::writeAction);
        writeSuffixes(out, saga);
    }

    /** Writes the optional parts, which earlier versions ignore. Each part requires those before it. */
    private static void writeSuffixes(DataOutput out, Saga saga) throws IOException {
        Scope.End end = saga.root().end();
        CancelReason reason = end == null ? CancelReason.NONE : end.stated();
        boolean described = !saga.origin().key().isEmpty() || !reason.equals(CancelReason.NONE);
        if (described || saga.scopes().stream().anyMatch(scope -> scope.joinDeadline() != Scope.NO_DEADLINE)) {
            for (Scope scope : saga.scopes()) {
                out.writeLong(scope.joinDeadline());
            }
        }
        if (described) {
            out.writeUTF(saga.origin().key());
            out.writeUTF(reason.cause().name());
            out.writeUTF(reason.text());
        }
    }

    private static Saga read(SagaId id, DataInputStream in) throws IOException {
        long revision = in.readLong();
        int format = in.readUnsignedByte();
        if (format != FORMAT) {
            throw new IllegalArgumentException("Saga " + id + " has format " + format
                    + ", but this version reads only format " + FORMAT + ": run a newer version");
        }
        Saga.Stamp stamp = new Saga.Stamp(revision, in.readInt(), SagaPhase.valueOf(in.readUTF()), in.readLong());
        Saga saga = new Saga(
                new Saga.Origin(id, in.readUTF(), in.readUTF()),
                stamp,
                in.readLong(),
                RecordFields.readAll(in, SagaCodec::readScope),
                RecordFields.readAll(in, SagaCodec::readParticipant),
                in.readBoolean() ? readAction(in) : null);
        if (in.available() > 0) {
            for (Scope scope : saga.scopes()) {
                saga = saga.with(scope.limitedTo(in.readLong()));
            }
        }
        if (in.available() > 0) {
            saga = saga.withKey(in.readUTF())
                    .withStatedReason(new CancelReason(CancelReason.Cause.valueOf(in.readUTF()), in.readUTF()));
        }
        return saga;
    }

    private static void writeScope(DataOutput out, Scope scope) throws IOException {
        out.writeShort(scope.number());
        out.writeShort(scope.parent());
        out.writeUTF(scope.name());
        out.writeLong(scope.startedAt());
        out.writeLong(scope.deadline());
        writeNullable(out, scope.end(), (to, end) -> {
            to.writeBoolean(end.cancel());
            to.writeUTF(end.cause().name());
            to.writeLong(end.at());
            to.writeBoolean(end.provisional());
        });
    }

    private static Scope readScope(DataInput in) throws IOException {
        return new Scope(
                in.readShort(),
                in.readShort(),
                in.readUTF(),
                in.readLong(),
                in.readLong(),
                in.readBoolean()
                        ? new Scope.End(
                                in.readBoolean(), Scope.Cause.valueOf(in.readUTF()), in.readLong(), in.readBoolean())
                        : null);
    }

    private static void writeParticipant(DataOutput out, Participant participant) throws IOException {
        out.writeInt(participant.number());
        out.writeShort(participant.scope());
        for (Relation relation : Relation.values()) {
            writeNullable(out, participant.links().urls().get(relation), DataOutput::writeUTF);
        }
        out.writeUTF(participant.data());
        out.writeLong(participant.joinedAt());
        Progress progress = participant.progress();
        out.writeUTF(progress.result().name());
        out.writeUTF(progress.forget().name());
        writeNullable(out, progress.notified(), (to, status) -> to.writeUTF(status.name()));
        out.writeInt(progress.attempts().count());
        writeNullable(out, progress.attempts().lastError(), DataOutput::writeUTF);
        writeNullable(out, progress.settlement(), (to, settlement) -> {
            writeAction(to, settlement.action());
            to.writeBoolean(settlement.abandoned());
        });
    }

    private static Participant readParticipant(DataInput in) throws IOException {
        int number = in.readInt();
        int scope = in.readShort();
        SortedMap<Relation, String> urls = new TreeMap<>();
        for (Relation relation : Relation.values()) {
            if (in.readBoolean()) {
                urls.put(relation, in.readUTF());
            }
        }
        return new Participant(number, scope, new Links(urls), in.readUTF(), in.readLong(), readProgress(in));
    }

    private static Progress readProgress(DataInput in) throws IOException {
        return new Progress(
                Progress.Result.valueOf(in.readUTF()),
                Progress.Forget.valueOf(in.readUTF()),
                in.readBoolean() ? SagaStatus.valueOf(in.readUTF()) : null,
                new Progress.Attempts(in.readInt(), in.readBoolean() ? in.readUTF() : null),
                in.readBoolean() ? new Progress.Settlement(readAction(in), in.readBoolean()) : null);
    }

    private static void writeAction(DataOutput out, OperatorAction action) throws IOException {
        out.writeUTF(action.by());
        out.writeUTF(action.reason());
        out.writeLong(action.at());
    }

    private static OperatorAction readAction(DataInput in) throws IOException {
        return new OperatorAction(in.readUTF(), in.readUTF(), in.readLong());
    }

    private static <T> void writeNullable(DataOutput out, @Nullable T value, RecordFields.Writer<T> writer)
            throws IOException {
        out.writeBoolean(value != null);
        if (value != null) {
            writer.write(out, value);
        }
    }
}
