package io.assent.protocol.state;

import io.assent.protocol.Outcome;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Encodes the sections of a snapshot that list the retained facts. Each section starts with its size, so writing visits
 * the store twice instead of copying it.
 */
final class FactsCodec {

    private FactsCodec() {}

    private interface Write {
        void run() throws IOException;
    }

    static void writeKeys(DataOutput out, RetainedFacts facts) throws IOException {
        int[] count = {0};
        facts.forEachKey((key, begin) -> count[0] = Math.incrementExact(count[0]));
        out.writeInt(count[0]);
        rethrowing(() -> facts.forEachKey((key, begin) -> unchecked(() -> {
            out.writeUTF(key);
            RecordFields.writeId(out, begin.transaction());
            out.writeUTF(begin.digest());
        })));
    }

    static void readKeys(DataInput in, RetainedFacts facts) throws IOException {
        int count = in.readInt();
        for (int i = 0; i < count; i++) {
            facts.putKey(in.readUTF(), new GroupState.KeyedBegin(RecordFields.readId(in), in.readUTF()));
        }
    }

    /** Writes the distinct member lists, and then each outcome with the number of its list. */
    static void writeOutcomes(DataOutput out, RetainedFacts facts) throws IOException {
        Map<List<MemberVote>, Integer> numbers = new LinkedHashMap<>();
        long[] count = {0};
        facts.forEachOutcome((birth, finished) -> {
            numbers.putIfAbsent(finished.members(), numbers.size());
            count[0]++;
        });
        RecordFields.writeAll(out, numbers.keySet(), RecordFields::writeVotes);
        out.writeLong(count[0]);
        rethrowing(() -> facts.forEachOutcome((birth, finished) -> unchecked(() -> {
            out.writeInt((int) birth.term());
            out.writeInt((int) birth.sequence());
            out.writeInt(Objects.requireNonNull(numbers.get(finished.members())) << 2
                    | finished.outcome().code());
        })));
    }

    static void readOutcomes(DataInput in, RetainedFacts facts) throws IOException {
        List<List<MemberVote>> lists = RecordFields.readAll(in, RecordFields::readVotes);
        long count = in.readLong();
        for (long i = 0; i < count; i++) {
            Horizon birth = new Horizon(Integer.toUnsignedLong(in.readInt()), Integer.toUnsignedLong(in.readInt()));
            int cell = in.readInt();
            facts.putOutcome(birth, new TransactionStatus.Finished(Outcome.ofCode(cell & 3), lists.get(cell >>> 2)));
        }
    }

    private static void unchecked(Write write) {
        try {
            write.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void rethrowing(Runnable visit) throws IOException {
        try {
            visit.run();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }
}
