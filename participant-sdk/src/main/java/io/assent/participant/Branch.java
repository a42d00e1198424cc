package io.assent.participant;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.core.annotation.AliasFor;
import org.springframework.transaction.annotation.Isolation;

/**
 * Runs the annotated method, or every public method of the annotated class, in this participant's branch of the
 * caller's distributed transaction.
 *
 * <pre>
 * &#64;Branch
 * &#64;Transactional
 * public void take(String name) {
 *     jdbc.update("update item set quantity = quantity - 1 where name = ?", name);
 * }
 * </pre>
 *
 * <p>A branch is this service's part of the transaction. All work done through the participant's {@code DataSource}
 * commits or rolls back only with that transaction. JPA, {@code JdbcTemplate} and {@code @Transactional} methods called
 * from the method join the branch. After-commit callbacks run on another thread, once the outcome of the distributed
 * transaction is known.
 *
 * <p>Put the annotation where {@code @Transactional} is, which is usually a method of a service. {@code @Branch} is
 * itself a transaction boundary, so on a controller it would keep the service's entities managed until the controller
 * returns. With Open Session in View, the branch shares the request's {@code EntityManager}.
 *
 * <p>If the method throws an exception that matches Spring's rollback rules, the whole branch is rolled back and the
 * transaction aborts, even if the caller catches the error. In an
 * {@linkplain io.assent.participant.initiator.OptionalCall optional call}, only the work of that call is undone, and
 * the transaction can still commit.
 *
 * <p>The effect of {@code @Transactional} depends on its place:
 *
 * <ul>
 *   <li>On this method or its class, it supplies the isolation level, the timeout and the rollback rules.
 *   <li>On this method, it also supplies {@code readOnly}, which overrides that of a {@code @Branch} on the class.
 *   <li>On a method that this one calls directly, its timeout applies. So does its isolation level, if the branch has
 *       run no statement yet.
 *   <li>On a method that calls this one in a distributed transaction, it must be combined with {@code @Branch}. The
 *       calling method would otherwise commit independently, so the SDK rejects the call with an
 *       {@code IllegalTransactionStateException}.
 * </ul>
 */
@Target({ElementType.METHOD, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@Documented
public @interface Branch {

    /** Alias for {@link #transactionManager}. */
    @AliasFor("transactionManager")
    String value() default "";

    /** The bean name of the transaction manager to use. Defaults to the primary transaction manager. */
    @AliasFor("value")
    String transactionManager() default "";

    /** The behavior when the caller sent no transaction. By default, the call is rejected. */
    BranchOutside outside() default BranchOutside.REFUSE;

    /**
     * Whether the method only reads.
     *
     * <p>A branch in which all methods are read-only votes READ_ONLY, which requires no write and releases its locks
     * before the outcome is known. If such a branch has modified data, it votes NO.
     */
    boolean readOnly() default false;

    /**
     * The isolation level of the branch. It cannot change once the branch has run a statement.
     *
     * <p>A Java lock around the method is released before the branch commits, so the lock's next holder could overwrite
     * the change. In a called service, the SDK therefore watches a method whose first call is made under such a lock.
     * Once that method has read a value and then overwritten it, its later branches get a higher default level:
     *
     * <ul>
     *   <li>MariaDB and MySQL use {@code SERIALIZABLE}, so the next holder waits.
     *   <li>PostgreSQL and H2 use {@code REPEATABLE_READ}, so the next holder's update fails.
     * </ul>
     *
     * <p>The SDK does not protect an update with several conditions, a check before an insert, or a branch that another
     * method has opened.
     */
    Isolation isolation() default Isolation.DEFAULT;

    /** Exception types that cause a rollback, in addition to unchecked exceptions and errors. */
    Class<? extends Throwable>[] rollbackFor() default {};

    /** Exception types that do not cause a rollback. */
    Class<? extends Throwable>[] noRollbackFor() default {};
}
