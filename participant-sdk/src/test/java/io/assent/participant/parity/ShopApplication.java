package io.assent.participant.parity;

import io.assent.participant.Branch;
import io.assent.participant.CleanThread;
import jakarta.persistence.CascadeType;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.PostPersist;
import jakarta.persistence.TableGenerator;
import jakarta.persistence.Version;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.hibernate.annotations.FilterDef;
import org.hibernate.annotations.ParamDef;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostCommitInsertEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Lock;
import org.springframework.data.jpa.repository.Modifying;
import org.springframework.data.jpa.repository.Query;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** The application in which the scenarios run. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableTransactionManagement
@EnableRetry
@EnableJpaRepositories(considerNestedRepositories = true)
@Import({
    InProcessCoordinator.class,
    Shop.class,
    Boundary.Local.class,
    Boundary.InBranch.class,
    Boundary.InitiatingWithLocal.class,
    Boundary.Initiating.class
})
class ShopApplication {

    /** Runs the code that the test has stored, on a request thread. */
    @RestController
    static class Requests {

        final AtomicReference<Runnable> next = new AtomicReference<>();

        @PostMapping("/run")
        void run() {
            next.get().run();
        }
    }

    /** Collects the state that requests leave on the server's threads. */
    @Component
    @Order(Ordered.HIGHEST_PRECEDENCE)
    static class LeftoverFilter implements Filter {

        final List<Object> found = new CopyOnWriteArrayList<>();

        @Override
        public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
                throws IOException, ServletException {
            try {
                chain.doFilter(request, response);
            } finally {
                found.addAll(CleanThread.leftovers());
            }
        }
    }

    @Entity(name = "Item")
    @FilterDef(name = "atLeast", parameters = @ParamDef(name = "least", type = Integer.class))
    @org.hibernate.annotations.Filter(name = "atLeast", condition = "quantity >= :least")
    static class Item {
        @Id
        String id = "";

        int quantity;

        @Version
        @Nullable
        Integer version;

        @ElementCollection
        Set<String> tags = new HashSet<>();

        @ElementCollection
        List<Fee> fees = new ArrayList<>();

        @OneToMany(mappedBy = "item", cascade = CascadeType.ALL, orphanRemoval = true)
        List<Part> parts = new ArrayList<>();

        transient Runnable afterInsert = () -> {};

        @PostPersist
        void inserted() {
            afterInsert.run();
        }

        static Item of(String id, int quantity) {
            Item item = new Item();
            item.id = id;
            item.quantity = quantity;
            return item;
        }

        Part addPart() {
            Part part = new Part();
            part.item = this;
            parts.add(part);
            return part;
        }
    }

    @Embeddable
    static class Fee {
        int amount;
    }

    /** Logs the outcome for the item "watched". */
    @Component
    static class PostCommitLog implements PostCommitInsertEventListener {

        private final Shop shop;

        PostCommitLog(Shop shop, EntityManagerFactory factory) {
            this.shop = shop;
            factory.unwrap(SessionFactoryImplementor.class)
                    .getEventEngine()
                    .getListenerRegistry()
                    .getEventListenerGroup(EventType.POST_COMMIT_INSERT)
                    .appendListener(this);
        }

        @Override
        public boolean requiresPostCommitHandling(EntityPersister persister) {
            return true;
        }

        @Override
        public void onPostInsert(PostInsertEvent event) {
            log(event, "inserted");
        }

        @Override
        public void onPostInsertCommitFailed(PostInsertEvent event) {
            log(event, "not inserted");
        }

        private void log(PostInsertEvent event, String outcome) {
            if ("watched".equals(event.getId())) {
                shop.log().add(outcome);
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableResilientMethods
    static class FrameworkRetries {}

    @Entity(name = "Part")
    static class Part {
        @Id
        @GeneratedValue(strategy = GenerationType.IDENTITY)
        @Nullable
        Long id;

        int weight;

        @ManyToOne
        @Nullable
        Item item;
    }

    @Entity(name = "Ticket")
    static class Ticket {
        @Id
        @GeneratedValue(strategy = GenerationType.TABLE, generator = "tickets")
        @TableGenerator(name = "tickets", table = "ticket_ids", allocationSize = 1)
        @Nullable
        Long id;
    }

    @Branch
    interface Parts extends JpaRepository<Part, Long> {}

    interface Items extends JpaRepository<Item, String> {

        List<Item> findByQuantityGreaterThan(int quantity);

        @Lock(LockModeType.PESSIMISTIC_WRITE)
        Item findLockedById(String id);

        @Modifying
        @Transactional
        @Query("update Item set quantity = quantity + 1")
        int incrementAll();

        @Query("select i from Item i left join fetch i.tags left join fetch i.parts where i.id = ?1")
        Item findComplete(String id);

        Stream<Item> streamAllBy();
    }
}
