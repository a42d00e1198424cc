package io.assent.participant.parity;

/** A deliberate difference from {@code @Transactional}. The manual lists each one under this text. */
enum Difference {
    WRITE_OUTSIDE_TRANSACTION("A statement changes data outside a local transaction"),
    UNSAVED_ENTITY("An entity is modified and never saved"),
    OUTDATED_ENTITY("An entity is saved after another local transaction has changed its row"),
    NO_PERSISTENCE_CONTEXT("An entity is used after its local transaction has ended"),
    NO_LOCAL_TRANSACTION("Code requires an active local transaction"),
    OWN_CONNECTION("Code takes its own connection from the `DataSource`"),
    CONNECTION_COMMIT("Code changes data and calls `commit()` on a connection"),
    CONNECTION_ROLLBACK("Code calls `rollback()` on the connection"),
    COMMIT_STATEMENT("A statement would commit"),
    SWALLOWED_ERROR("PostgreSQL reports an error, and the application catches it"),
    LATE_CONSTRAINT("A deferred constraint fails"),
    FAILURE_ABORTS("A transactional method fails, and its caller continues"),
    STRICTER_ISOLATION("A later call needs a stricter isolation level"),
    JOINED_ATTRIBUTES("A method that is called directly declares an isolation level or a timeout"),
    INNER_ISOLATION("An inner transaction declares an isolation level"),
    TEMPLATE_INSIDE_SUPPORTS("A `TransactionTemplate` with `NOT_SUPPORTED` runs inside a `SUPPORTS` method"),
    NESTED_OR_NEVER("A method has propagation `NESTED` or `NEVER`"),
    CAUGHT_SUPPORTS("A `SUPPORTS` or read-only method fails, and its caller continues"),
    TEMPORARY_TABLE("The transaction uses a temporary table"),
    LATE_RESULT("The method returns a future"),
    READ_ONLY_WRITE("A read-only method changes data"),
    FIRST_INSERT("Transactions run concurrently above READ COMMITTED"),
    LATE_SERIALIZATION_FAILURE("PostgreSQL finds a serialization failure at the commit");

    final String text;

    Difference(String text) {
        this.text = text;
    }
}
