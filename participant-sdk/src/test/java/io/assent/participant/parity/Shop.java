package io.assent.participant.parity;

import io.assent.participant.Branch;
import io.assent.participant.BranchOutside;
import io.assent.participant.parity.ShopApplication.Item;
import jakarta.persistence.EntityManager;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

/** The service layer that the scenarios call. Each scenario starts with the item "a", whose quantity is 10. */
class Shop {

    /** An application event. */
    record Happened(String what) {}

    private final ApplicationContext beans;
    private final List<String> log = new CopyOnWriteArrayList<>();

    Shop(ApplicationContext beans) {
        this.beans = beans;
    }

    public <T> T bean(Class<T> type) {
        return beans.getBean(type);
    }

    public JdbcTemplate jdbc() {
        return bean(JdbcTemplate.class);
    }

    public ShopApplication.Items items() {
        return bean(ShopApplication.Items.class);
    }

    public EntityManager entities() {
        return bean(EntityManager.class);
    }

    /** Returns what callbacks and listeners have recorded. */
    public List<String> log() {
        return log;
    }

    public Item itemA() {
        return items().findById("a").orElseThrow();
    }

    public int quantity() {
        return jdbc().queryForObject("SELECT quantity FROM item WHERE id = 'a'", Integer.class);
    }

    @Transactional
    public int insert(String id) {
        return jdbc().update("INSERT INTO item (id, quantity, version) VALUES (?, 1, 0)", id);
    }

    @Transactional
    public int add(int amount) {
        return jdbc().update("UPDATE item SET quantity = quantity + ? WHERE id = 'a'", amount);
    }

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public int audit(String id) {
        return insert(id);
    }

    public Object publish(String what) {
        beans.publishEvent(new Happened(what));
        return what;
    }

    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    public void beforeCommit(Happened event) {
        switch (event.what()) {
            case "write before commit" -> bean(Shop.class).insert("before");
            case "fail before commit" -> throw new IllegalStateException("vetoed");
            default -> {}
        }
    }

    @TransactionalEventListener
    public void afterCommit(Happened event) {
        if (event.what().equals("audit")) {
            bean(Shop.class).audit("committed");
        }
        log.add("committed " + event.what());
    }

    @TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
    public void afterRollback(Happened event) {
        if (event.what().equals("audit")) {
            bean(Shop.class).audit("rolled-back");
        }
        log.add("rolled back " + event.what());
    }

    @Transactional
    public Object required(Callable<?> work) throws Exception {
        return work.call();
    }

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public Object requiresNew(Callable<?> work) throws Exception {
        return work.call();
    }

    @Transactional(propagation = Propagation.SUPPORTS)
    public Object supports(Callable<?> work) throws Exception {
        return work.call();
    }

    @Transactional(propagation = Propagation.MANDATORY)
    public Object mandatory(Callable<?> work) throws Exception {
        return work.call();
    }

    @Transactional(propagation = Propagation.NOT_SUPPORTED)
    public Object notSupported(Callable<?> work) throws Exception {
        return work.call();
    }

    @Transactional(propagation = Propagation.NEVER)
    public Object never(Callable<?> work) throws Exception {
        return work.call();
    }

    @Transactional(readOnly = true)
    public Object readOnly(Callable<?> work) throws Exception {
        return work.call();
    }

    @Transactional(isolation = Isolation.SERIALIZABLE)
    public Object serializable(Callable<?> work) throws Exception {
        return work.call();
    }

    @Branch(outside = BranchOutside.LOCAL)
    public Object branchOrLocal(Callable<?> work) throws Exception {
        return work.call();
    }

    @jakarta.transaction.Transactional
    public Object jakarta(Callable<?> work) throws Exception {
        return work.call();
    }
}
