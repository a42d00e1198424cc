package io.assent.protocol.state;

import io.assent.protocol.TransactionId;
import io.assent.protocol.state.GroupState.KeyedBegin;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Keeps retained facts in the heap. The simulator uses it as the whole store, and a coordinator as a write buffer. */
public final class InMemoryFacts implements RetainedFacts {

    private final FinishedTransactions outcomes = new FinishedTransactions();
    private final ConcurrentNavigableMap<String, KeyedBegin> begins = new ConcurrentSkipListMap<>();
    private final NavigableMap<TransactionId, String> keysByTransaction = new TreeMap<>();

    @Override
    public TransactionStatus.@Nullable Finished outcome(Horizon birth) {
        return outcomes.get(birth);
    }

    @Override
    public @Nullable KeyedBegin key(String key) {
        return begins.get(key);
    }

    @Override
    public void putOutcome(Horizon birth, TransactionStatus.Finished outcome) {
        outcomes.put(birth, outcome.outcome(), outcome.members());
    }

    @Override
    public void putKey(String key, KeyedBegin begin) {
        begins.put(key, begin);
        keysByTransaction.put(begin.transaction(), key);
    }

    @Override
    public void forget(Horizon horizon) {
        outcomes.forget(horizon);
        while (!keysByTransaction.isEmpty() && horizon.covers(keysByTransaction.firstKey())) {
            begins.remove(keysByTransaction.pollFirstEntry().getValue());
        }
    }

    @Override
    public void clear() {
        outcomes.clear();
        begins.clear();
        keysByTransaction.clear();
    }

    @Override
    public void forEachOutcome(BiConsumer<Horizon, TransactionStatus.Finished> visitor) {
        outcomes.forEach(visitor);
    }

    @Override
    public void forEachKey(BiConsumer<String, KeyedBegin> visitor) {
        begins.forEach(visitor);
    }
}
