package io.assent.participant.internal.xa.branch;

import io.assent.participant.internal.xa.jpa.CachedProduct;
import jakarta.persistence.EntityManager;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.hibernate.Session;
import org.hibernate.jpa.HibernateHints;
import org.springframework.beans.BeanUtils;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;

/** Reads and writes one product of a service that uses Hibernate's caches. */
record CachedShop(Bank bank, Class<? extends CachedProduct> type, String id) {

    static final String EVICT = "assent.participant.second-level-cache=evict";

    /** The bank, with the cached entities. */
    @Import(BankApplication.class)
    static class Application {
        @Bean
        PersistenceManagedTypes managedTypes() {
            return PersistenceManagedTypes.of(
                    BankApplication.Account.class.getName(),
                    CachedProduct.Strict.class.getName(),
                    CachedProduct.Nonstrict.class.getName(),
                    CachedProduct.Fixed.class.getName());
        }
    }

    /** The product as each of the caches presents it. A list is empty if there is no such row. */
    record View(
            List<Integer> found,
            Set<String> tags,
            List<String> byOldCode,
            List<String> byNewCode,
            List<Integer> queried) {}

    /** Returns the properties that enable both caches with new regions, followed by further ones. */
    static String[] settings(String... more) {
        String prefix = "spring.jpa.properties.hibernate.cache.";
        return Stream.concat(
                        Stream.of(
                                prefix + "region.factory_class=" + CachingRegions.class.getName(),
                                prefix + "region_prefix=" + UUID.randomUUID(),
                                prefix + "use_query_cache=true"),
                        Stream.of(more))
                .toArray(String[]::new);
    }

    /** Chooses a product that does not exist yet. */
    static CachedShop of(Bank bank, Class<? extends CachedProduct> type) {
        return new CachedShop(bank, type, UUID.randomUUID().toString());
    }

    /** Commits a new product with the price 1, and loads it into all caches. */
    static CachedShop stocked(Bank bank, Class<? extends CachedProduct> type) throws Exception {
        CachedShop shop = of(bank, type);
        bank.work().required(shop::insert);
        shop.viewOfOthers();
        return shop;
    }

    EntityManager entities() {
        return bank.accounts().entities();
    }

    String table() {
        return type.getSimpleName();
    }

    CachedProduct find() {
        return entities().find(type, id);
    }

    CachedProduct insert() {
        CachedProduct product = BeanUtils.instantiateClass(type);
        product.id = id;
        product.code = "old-" + id;
        product.price = 1;
        product.tags().add("old");
        entities().persist(product);
        return product;
    }

    int setPrice(int price) {
        find().price = price;
        return price;
    }

    /** Changes the row without Hibernate's knowledge. */
    int setPriceWithJdbc(int price) {
        return bank.accounts().jdbc().update("UPDATE " + table() + " SET price = ? WHERE id = ?", price, id);
    }

    /** Reads the product through Hibernate, without help from the persistence context. */
    View view() {
        entities().clear();
        CachedProduct product = find();
        List<Integer> found = product == null ? List.of() : List.of(product.price);
        Set<String> tags = product == null ? Set.of() : Set.copyOf(product.tags());
        List<Integer> queried = entities()
                .createQuery("SELECT price FROM " + table() + " WHERE id = :id", Integer.class)
                .setParameter("id", id)
                .setHint(HibernateHints.HINT_CACHEABLE, true)
                .getResultList();
        return new View(found, tags, byCode("old-" + id), byCode("new-" + id), queried);
    }

    @SuppressWarnings({"deprecation", "removal"}) // Hibernate 6 has no other API for natural IDs.
    private List<String> byCode(String code) {
        entities().clear();
        // A reference shows a cached ID even if its row does not exist.
        Object product =
                entities().unwrap(Session.class).bySimpleNaturalId(type).getReference(code);
        return product == null ? List.of() : List.of(id);
    }

    /** Returns the {@link #view} of another request. */
    View viewOfOthers() {
        return onAnotherThread(() -> bank.work().readOnly(this::view));
    }

    /** Reads the rows that the current transaction sees, without any cache. */
    View rows() {
        JdbcTemplate jdbc = bank.accounts().jdbc();
        List<Integer> price = jdbc.queryForList("SELECT price FROM " + table() + " WHERE id = ?", Integer.class, id);
        String byCode = "SELECT id FROM " + table() + " WHERE code = ?";
        return new View(
                price,
                Set.copyOf(jdbc.queryForList("SELECT tags FROM " + table() + "_tags WHERE id = ?", String.class, id)),
                jdbc.queryForList(byCode, String.class, "old-" + id),
                jdbc.queryForList(byCode, String.class, "new-" + id),
                price);
    }

    static <T> T onAnotherThread(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform().start(task);
        try {
            return task.get(60, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
