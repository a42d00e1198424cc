package io.assent.participant.internal.xa.jpa;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Supplier;
import org.hibernate.cache.spi.access.AccessType;
import org.hibernate.cache.spi.access.CachedDomainDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.SoftLock;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Applies the rules of {@link BranchAwareCache} to the entries of one entity, natural ID or collection. The three
 * interfaces name their methods alike. Those that read or write an entry take the session and then the key.
 */
record GuardedAccess(CachedDomainDataAccess target, CacheGuard guard) implements InvocationHandler {

    /** Identifies one entry among a branch's changes. The target itself stands for all of its entries. */
    private record Entry(CachedDomainDataAccess target, Object key) {}

    /** Returns a guarded view of the access, or null if there is none. */
    static <T extends CachedDomainDataAccess> @Nullable T of(Class<T> type, @Nullable T target, CacheGuard guard) {
        if (target == null) {
            return null;
        }
        InvocationHandler handler = new GuardedAccess(target, guard);
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) {
        Supplier<@Nullable Object> call = () -> ReflectionUtils.invokeMethod(method, target, arguments);
        Runnable invalidation = () -> ReflectionUtils.invokeMethod(method, target, arguments);
        return switch (method.getName()) {
            case "get" -> guard.isChanged(target) || guard.isChanged(entry(arguments[1])) ? null : call.get();
            case "putFromLoad" -> guard.mayPutLoaded() ? call.get() : false;
            case "insert", "afterInsert" -> guard.recordChange(entry(arguments[1])) ? false : call.get();
            case "update" -> rejectsUpdates(method) || !removeInBranch(arguments) ? call.get() : false;
            case "afterUpdate" -> deferUnlock(arguments) ? false : call.get();
            case "lockItem" -> recordAndCall(entry(arguments[1]), call);
            case "lockRegion" -> recordAndCall(target, call);
            case "unlockItem", "unlockRegion" -> guard.defer(invalidation) ? null : call.get();
            case "remove" -> removeNowAndAtOutcome(entry(arguments[1]), invalidation);
            case "evict" -> removeNowAndAtOutcome(entry(arguments[0]), invalidation);
            case "evictAll" -> removeNowAndAtOutcome(target, invalidation);
            case "equals" -> proxy == arguments[0];
            // The rest changes nothing, except removeAll, which Hibernate calls between lockRegion and unlockRegion.
            default -> call.get();
        };
    }

    private Entry entry(Object key) {
        return new Entry(target, key);
    }

    private @Nullable Object recordAndCall(Object part, Supplier<@Nullable Object> call) {
        guard.recordChange(part);
        return call.get();
    }

    /** A read-only entity cache rejects an update, as it does in a local transaction. */
    private boolean rejectsUpdates(Method update) {
        return update.getDeclaringClass() == EntityDataAccess.class && target.getAccessType() == AccessType.READ_ONLY;
    }

    /** Removes the entry if this thread writes in a branch, and returns whether it does. */
    private boolean removeInBranch(Object[] arguments) {
        SharedSessionContractImplementor session = (SharedSessionContractImplementor) arguments[0];
        Object key = arguments[1];
        boolean inBranch = guard.recordChange(entry(key));
        if (inBranch) {
            removeNowAndAtOutcome(entry(key), () -> target.remove(session, key));
        }
        return inBranch;
    }

    /** Unlocks the entry at the outcome if this thread writes in a branch, and returns whether it does. */
    private boolean deferUnlock(Object[] arguments) {
        SharedSessionContractImplementor session = (SharedSessionContractImplementor) arguments[0];
        SoftLock lock = (SoftLock) arguments[arguments.length - 1];
        return guard.defer(() -> target.unlockItem(session, arguments[1], lock));
    }

    /** Another request can cache the old value again until the branch commits, so the removal is then repeated. */
    private @Nullable Void removeNowAndAtOutcome(Object part, Runnable removal) {
        guard.recordChange(part);
        guard.defer(removal);
        removal.run();
        return null;
    }
}
