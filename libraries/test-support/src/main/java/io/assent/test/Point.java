package io.assent.test;

/**
 * A point in a transaction or saga at which a test can inject a failure or a delay. Later versions may add constants.
 *
 * @see AssentTestKit#failOnce
 * @see AssentTestKit#delayOnce
 */
public enum Point {

    /** Before a participant opens its branch. A failure rejects the call, and the application's method does not run. */
    BEFORE_WORK,

    /** Before a participant prepares its branch. A failure is a NO vote, so the transaction aborts. */
    BEFORE_PREPARE,

    /** Before a participant commits its prepared branch. After a failure, the commit is retried. */
    BEFORE_COMMIT,

    /** Before an action handler's {@code reserve}. A failure is thrown to the caller, and the action is cancelled. */
    BEFORE_RESERVE,

    /** After an action handler's {@code reserve}. A failure loses the result, and the action is cancelled. */
    AFTER_RESERVE,

    /** Before an action handler's {@code confirm}. After a failure, the call is retried. */
    BEFORE_CONFIRM,

    /** After an action handler's {@code confirm}. After a failure, the handler is called a second time. */
    AFTER_CONFIRM,

    /** Before an action handler's {@code cancel}. After a failure, the call is retried. */
    BEFORE_CANCEL,

    /** After an action handler's {@code cancel}. After a failure, the handler is called a second time. */
    AFTER_CANCEL,

    /** Before a saga step. A failure is thrown to the caller, and the step has no effect. */
    BEFORE_STEP,

    /** After a saga step has committed. A failure is thrown to the caller, as if the response were lost. */
    AFTER_STEP,

    /** Before the compensation of a saga step. After a failure, the coordinator retries. */
    BEFORE_COMPENSATE,

    /** After the compensation of a saga step has committed. After a failure, the coordinator repeats its callback. */
    AFTER_COMPENSATE
}
