package io.assent.participant.internal.initiator;

import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.initiator.Propagation;
import io.assent.participant.internal.value.ResultCodec;
import io.assent.protocol.Protocol;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A template that runs its callbacks with fixed settings, and with an idempotency key if it has one. */
final class ConfiguredTemplate extends DistributedTransactionTemplate {

    private final DistributedTransactions transactions;
    private final TransactionSettings settings;
    private final @Nullable IdempotencyKey key;

    ConfiguredTemplate(
            DistributedTransactions transactions, TransactionSettings settings, @Nullable IdempotencyKey key) {
        this.transactions = transactions;
        this.settings = settings;
        this.key = key;
    }

    @Override
    public DistributedTransactionTemplate withProtocol(Protocol protocol) {
        return with(settings.name(), protocol, settings.timeout(), settings.propagation(), settings.repeatableCalls());
    }

    @Override
    public DistributedTransactionTemplate withTimeout(Duration timeout) {
        return with(settings.name(), settings.protocol(), timeout, settings.propagation(), settings.repeatableCalls());
    }

    @Override
    public DistributedTransactionTemplate withName(String name) {
        return with(name, settings.protocol(), settings.timeout(), settings.propagation(), settings.repeatableCalls());
    }

    @Override
    public DistributedTransactionTemplate withLabel(String name, @Nullable String value) {
        return new ConfiguredTemplate(transactions, settings.withLabel(name, value), key);
    }

    @Override
    public DistributedTransactionTemplate withPropagation(Propagation propagation) {
        return with(settings.name(), settings.protocol(), settings.timeout(), propagation, settings.repeatableCalls());
    }

    @Override
    public DistributedTransactionTemplate withRepeatableCalls() {
        return with(settings.name(), settings.protocol(), settings.timeout(), settings.propagation(), true);
    }

    @Override
    public DistributedTransactionTemplate withIdempotencyKey(@Nullable String key, @Nullable String fingerprint) {
        return new ConfiguredTemplate(
                transactions, settings, key == null ? null : new IdempotencyKey(key, fingerprint, null));
    }

    private DistributedTransactionTemplate with(
            String name, Protocol protocol, Duration timeout, Propagation propagation, boolean repeatableCalls) {
        return new ConfiguredTemplate(
                transactions,
                new TransactionSettings(
                        name,
                        protocol,
                        timeout,
                        propagation,
                        repeatableCalls,
                        settings.rollbackOn(),
                        settings.labels()),
                key);
    }

    @Override
    public <T extends @Nullable Object> T execute(Callback<T> callback) {
        return execute(key, callback);
    }

    @Override
    public <T extends @Nullable Object> T executeAndStore(Class<T> resultType, Callback<T> callback) {
        return execute(
                key == null
                        ? null
                        : new IdempotencyKey(
                                key.value(), key.fingerprint(), ResultCodec.ofCall(resultType, settings.name())),
                callback);
    }

    private <T extends @Nullable Object> T execute(@Nullable IdempotencyKey callKey, Callback<T> callback) {
        try {
            return transactions.run(settings, callKey, callback::doInTransaction);
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            // Reached only if the callback throws an undeclared checked exception.
            throw new UndeclaredThrowableException(e);
        }
    }

    @Override
    public void executeWithoutResult(Consumer<TransactionContext> callback) {
        try {
            transactions.runWithoutResult(settings, key, context -> {
                callback.accept(context);
                return true;
            });
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new UndeclaredThrowableException(e);
        }
    }
}
