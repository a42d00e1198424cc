package io.assent.protocol.state;

import io.assent.protocol.TransactionId;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.GroupState.KeyedBegin;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Maps idempotency keys to the transactions that were begun with them (rule D2). This class supports a single writer
 * and any number of concurrent readers.
 */
final class KeyedBegins {

    private final ConcurrentNavigableMap<String, KeyedBegin> begins = new ConcurrentSkipListMap<>();
    private final NavigableMap<TransactionId, String> keysByTransaction = new TreeMap<>();

    /** Returns the transaction that holds the key, or null if the key is unused. */
    @Nullable
    KeyedBegin get(String key) {
        return begins.get(key);
    }

    /** Returns a live view of all keys and their transactions. */
    NavigableMap<String, KeyedBegin> all() {
        return Collections.unmodifiableNavigableMap(begins);
    }

    /** Returns the reason why the transaction cannot take the key, or null if it can or already holds it. */
    @Nullable
    ApplyResult checkKey(String key, KeyedBegin begin, LogRecord.@Nullable Founded founded) {
        KeyedBegin holder = begins.get(key);
        if (holder != null) {
            boolean same = holder.transaction().equals(begin.transaction());
            return same
                    ? null
                    : new ApplyResult.KeyOf(
                            holder.transaction(), holder.digest().equals(begin.digest()));
        }
        int slot = SlotRange.slotOf(key);
        boolean owned = founded != null && founded.slots().stream().anyMatch(range -> range.contains(slot));
        return owned ? null : Known.SLOT_ELSEWHERE;
    }

    void put(String key, KeyedBegin begin) {
        begins.put(key, begin);
        keysByTransaction.put(begin.transaction(), key);
    }

    /** Removes the keys of transactions at or below the horizon. */
    void forget(Horizon horizon) {
        while (!keysByTransaction.isEmpty() && horizon.covers(keysByTransaction.firstKey())) {
            begins.remove(keysByTransaction.pollFirstEntry().getValue());
        }
    }

    void clear() {
        begins.clear();
        keysByTransaction.clear();
    }
}
