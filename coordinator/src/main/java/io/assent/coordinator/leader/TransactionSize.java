package io.assent.coordinator.leader;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Estimates the heap that a transaction takes, in bytes. */
public final class TransactionSize {

    // Without the characters of any strings.
    private static final int TRANSACTION_BYTES = 600;
    private static final int BRANCH_BYTES = 300;
    private static final int STRING_BYTES = 60;

    private TransactionSize() {}

    public static int of(Transaction transaction) {
        int total = of(transaction.description(), transaction.reason());
        for (Transaction.Branch branch : transaction.branches()) {
            total += ofBranch(branch.endpoint(), branch.fallbackEndpoint()) + of(branch.lastError());
        }
        return total;
    }

    static int of(TransactionEntry entry) {
        int total = of(entry.description(), entry.role().reason());
        for (Member member : entry.role().members()) {
            total += ofBranch(member.endpoint(), member.fallbackEndpoint());
        }
        return total;
    }

    private static int of(Transaction.Description description, @Nullable AbortReason reason) {
        int total = TRANSACTION_BYTES + of(description.name()) + of(description.initiator());
        total += reason == null ? 0 : of(reason.message());
        Map<String, String> labels = description.labels();
        if (labels != null) {
            for (Map.Entry<String, String> label : labels.entrySet()) {
                total += of(label.getKey()) + of(label.getValue());
            }
        }
        return total;
    }

    public static int ofBranch(@Nullable String endpoint, @Nullable String fallbackEndpoint) {
        return BRANCH_BYTES + of(endpoint) + of(fallbackEndpoint);
    }

    /** Returns the size of a string, or 0 for null. */
    public static int of(@Nullable String text) {
        return text == null ? 0 : STRING_BYTES + text.length();
    }
}
