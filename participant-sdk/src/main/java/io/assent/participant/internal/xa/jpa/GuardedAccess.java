package io.assent.participant.internal.xa.jpa;

import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.access.AccessType;
import org.hibernate.cache.spi.access.CachedDomainDataAccess;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.cache.spi.access.SoftLock;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rules of {@link BranchAwareCache} to the entries of one entity, natural ID or collection.
 *
 * <p>Where Hibernate would store a new value, a thread that writes in a branch only records the change. The method then
 * returns false, which tells Hibernate that nothing was cached.
 */
abstract class GuardedAccess<T extends CachedDomainDataAccess> implements CachedDomainDataAccess {

    /**
     * Identifies one cache entry among a branch's changes. A change of all entries is recorded with {@code target}
     * itself as the identifier, instead of an {@code Entry}.
     */
    private record Entry(CachedDomainDataAccess target, Object key) {}

    final T target;
    private final CacheGuard guard;

    GuardedAccess(T target, CacheGuard guard) {
        this.target = target;
        this.guard = guard;
    }

    /** Records a change of the entry if this thread writes in a branch, and returns whether it does. */
    final boolean recordIfInBranch(Object key) {
        return guard.recordChange(new Entry(target, key));
    }

    /** Removes the entry if this thread writes in a branch, and returns whether it does. */
    final boolean removeIfInBranch(SharedSessionContractImplementor session, Object key) {
        boolean inBranch = recordIfInBranch(key);
        if (inBranch) {
            remove(session, key);
        }
        return inBranch;
    }

    /** Unlocks the entry at the outcome if this thread writes in a branch, and returns whether it does. */
    final boolean deferUnlockIfInBranch(SharedSessionContractImplementor session, Object key, @Nullable SoftLock lock) {
        return guard.defer(() -> target.unlockItem(session, key, lock));
    }

    /**
     * Runs a removal now and, if this thread writes in a branch, again at the outcome. Until the branch commits,
     * another request can cache the old value again.
     *
     * @param part an {@link Entry}, or {@code target} for all entries
     */
    private void removeNowAndAtOutcome(Object part, Runnable removal) {
        guard.recordChange(part);
        guard.defer(removal);
        removal.run();
    }

    @Override
    public DomainDataRegion getRegion() {
        return target.getRegion();
    }

    @Override
    public AccessType getAccessType() {
        return target.getAccessType();
    }

    @Override
    public boolean contains(Object key) {
        return target.contains(key);
    }

    @Override
    public @Nullable Object get(SharedSessionContractImplementor session, Object key) {
        return guard.isChanged(target) || guard.isChanged(new Entry(target, key)) ? null : target.get(session, key);
    }

    @Override
    public boolean putFromLoad(SharedSessionContractImplementor session, Object key, Object value, Object version) {
        return guard.mayPutLoaded() && target.putFromLoad(session, key, value, version);
    }

    @Override
    public boolean putFromLoad(
            SharedSessionContractImplementor session, Object key, Object value, Object version, boolean minimalPut) {
        return guard.mayPutLoaded() && target.putFromLoad(session, key, value, version, minimalPut);
    }

    @Override
    public SoftLock lockItem(SharedSessionContractImplementor session, Object key, Object version) {
        recordIfInBranch(key);
        return target.lockItem(session, key, version);
    }

    @Override
    public void unlockItem(SharedSessionContractImplementor session, Object key, SoftLock lock) {
        guard.runAtOutcome(() -> target.unlockItem(session, key, lock));
    }

    @Override
    public SoftLock lockRegion() {
        guard.recordChange(target);
        return target.lockRegion();
    }

    @Override
    public void unlockRegion(SoftLock lock) {
        guard.runAtOutcome(() -> target.unlockRegion(lock));
    }

    @Override
    public void remove(SharedSessionContractImplementor session, Object key) {
        removeNowAndAtOutcome(new Entry(target, key), () -> target.remove(session, key));
    }

    /** Hibernate calls this method between {@link #lockRegion} and {@link #unlockRegion}. */
    @Override
    public void removeAll(SharedSessionContractImplementor session) {
        target.removeAll(session);
    }

    @Override
    public void evict(Object key) {
        removeNowAndAtOutcome(new Entry(target, key), () -> target.evict(key));
    }

    @Override
    public void evictAll() {
        removeNowAndAtOutcome(target, target::evictAll);
    }

    /** The access to an entity hierarchy. */
    static final class ForEntity extends GuardedAccess<EntityDataAccess> implements EntityDataAccess {

        ForEntity(EntityDataAccess target, CacheGuard guard) {
            super(target, guard);
        }

        @Override
        public Object generateCacheKey(
                Object id, EntityPersister persister, SessionFactoryImplementor factory, String tenant) {
            return target.generateCacheKey(id, persister, factory, tenant);
        }

        @Override
        public Object getCacheKeyId(Object key) {
            return target.getCacheKeyId(key);
        }

        @Override
        public boolean insert(SharedSessionContractImplementor session, Object key, Object value, Object version) {
            return !recordIfInBranch(key) && target.insert(session, key, value, version);
        }

        @Override
        public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object value, Object version) {
            return !recordIfInBranch(key) && target.afterInsert(session, key, value, version);
        }

        @Override
        public boolean update(
                SharedSessionContractImplementor session, Object key, Object value, Object version, Object previous) {
            if (getAccessType() == AccessType.READ_ONLY) {
                // The cache rejects the update, as it does in a local transaction.
                return target.update(session, key, value, version, previous);
            }
            return !removeIfInBranch(session, key) && target.update(session, key, value, version, previous);
        }

        @Override
        public boolean afterUpdate(
                SharedSessionContractImplementor session,
                Object key,
                Object value,
                Object version,
                Object previous,
                SoftLock lock) {
            return !deferUnlockIfInBranch(session, key, lock)
                    && target.afterUpdate(session, key, value, version, previous, lock);
        }
    }

    /** The access to the natural IDs of an entity hierarchy. */
    static final class ForNaturalId extends GuardedAccess<NaturalIdDataAccess> implements NaturalIdDataAccess {

        ForNaturalId(NaturalIdDataAccess target, CacheGuard guard) {
            super(target, guard);
        }

        @Override
        public Object generateCacheKey(
                Object values, EntityPersister persister, SharedSessionContractImplementor session) {
            return target.generateCacheKey(values, persister, session);
        }

        @Override
        public Object getNaturalIdValues(Object key) {
            return target.getNaturalIdValues(key);
        }

        @Override
        public boolean insert(SharedSessionContractImplementor session, Object key, Object value) {
            return !recordIfInBranch(key) && target.insert(session, key, value);
        }

        @Override
        public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object value) {
            return !recordIfInBranch(key) && target.afterInsert(session, key, value);
        }

        @Override
        public boolean update(SharedSessionContractImplementor session, Object key, Object value) {
            return !removeIfInBranch(session, key) && target.update(session, key, value);
        }

        @Override
        public boolean afterUpdate(SharedSessionContractImplementor session, Object key, Object value, SoftLock lock) {
            return !deferUnlockIfInBranch(session, key, lock) && target.afterUpdate(session, key, value, lock);
        }
    }

    /** The access to one collection role. Hibernate puts a collection only when it loads it. */
    static final class ForCollection extends GuardedAccess<CollectionDataAccess> implements CollectionDataAccess {

        ForCollection(CollectionDataAccess target, CacheGuard guard) {
            super(target, guard);
        }

        @Override
        public Object generateCacheKey(
                Object id, CollectionPersister persister, SessionFactoryImplementor factory, String tenant) {
            return target.generateCacheKey(id, persister, factory, tenant);
        }

        @Override
        public Object getCacheKeyId(Object key) {
            return target.getCacheKeyId(key);
        }
    }
}
