package io.assent.participant.internal.xa.jpa;

import jakarta.persistence.CollectionTable;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.MappedSuperclass;
import java.util.HashSet;
import java.util.Set;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;

/**
 * An entity whose columns, natural ID and collection are cached, with a subclass for each concurrency strategy. It is
 * outside the packages that the test applications scan.
 */
@MappedSuperclass
public abstract class CachedProduct {

    @Id
    public String id = "";

    @NaturalId(mutable = true)
    public String code = "";

    public int price;

    /** Returns the lazily loaded collection. */
    public abstract Set<String> tags();

    /** Cached with soft locks. */
    @Entity(name = "Strict")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    @NaturalIdCache
    public static class Strict extends CachedProduct {
        @ElementCollection
        @CollectionTable(name = "strict_tags", joinColumns = @JoinColumn(name = "id"))
        @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
        Set<String> tags = new HashSet<>();

        @Override
        public Set<String> tags() {
            return tags;
        }
    }

    /** Cached without locks. */
    @Entity(name = "Nonstrict")
    @Cache(usage = CacheConcurrencyStrategy.NONSTRICT_READ_WRITE)
    @NaturalIdCache
    public static class Nonstrict extends CachedProduct {
        @ElementCollection
        @CollectionTable(name = "nonstrict_tags", joinColumns = @JoinColumn(name = "id"))
        @Cache(usage = CacheConcurrencyStrategy.NONSTRICT_READ_WRITE)
        Set<String> tags = new HashSet<>();

        @Override
        public Set<String> tags() {
            return tags;
        }
    }

    /** Can be inserted and deleted, but updated only in bulk. */
    @Entity(name = "Fixed")
    @Cache(usage = CacheConcurrencyStrategy.READ_ONLY)
    @NaturalIdCache
    public static class Fixed extends CachedProduct {
        @ElementCollection
        @CollectionTable(name = "fixed_tags", joinColumns = @JoinColumn(name = "id"))
        @Cache(usage = CacheConcurrencyStrategy.READ_ONLY)
        Set<String> tags = new HashSet<>();

        @Override
        public Set<String> tags() {
            return tags;
        }
    }
}
