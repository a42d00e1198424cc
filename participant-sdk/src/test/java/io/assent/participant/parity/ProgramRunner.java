package io.assent.participant.parity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchException;

import io.assent.participant.CleanThread;
import io.assent.participant.TransactionContext;
import io.assent.participant.parity.Program.Call;
import io.assent.participant.parity.Program.Declaration;
import io.assent.participant.parity.Program.Insert;
import io.assent.participant.parity.Program.Library;
import io.assent.participant.parity.Program.Read;
import io.assent.participant.parity.Program.Step;
import io.assent.participant.parity.Program.Throw;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.annotation.Propagation;

/** Runs a {@link Program} in a distributed transaction, and compares it with a run under {@code @Transactional}. */
final class ProgramRunner {

    /** The annotations of the program's outermost method. */
    enum Form {
        TRANSACTIONAL,
        BRANCH,
        TRANSACTIONAL_INITIATOR,
        BARE_INITIATOR
    }

    /**
     * What the application and its user can observe.
     *
     * @param trace the results of reads and the caught exceptions, in order
     * @param failure the exception of the outermost method, or null
     * @param rows the committed rows
     */
    private record Result(List<Object> trace, @Nullable Exception failure, List<?> rows) {}

    /** Ends a bare initiator whose branch has rolled back. Under {@code @Transactional}, that happens at the end. */
    private static final class AlreadyRolledBack extends RuntimeException {}

    /** Parts of the documented rejections of an initiator without {@code @Transactional}. No other form has any. */
    private static final Pattern REJECTION = Pattern.compile("annotate the method with @Transactional"
            + "|transaction manager is not a bean|NOT_SUPPORTED cannot suspend|TransactionRequiredException"
            + "|SUPPORTS opened its connection before");

    private static final int LATER_ROW = -1;

    private final JdbcService service;
    private final Declarations declarations;
    private final DataAccess data;
    private final ReceivedRequests requests;
    private int rejections;

    ProgramRunner(JdbcService service, Declarations declarations, DataAccess data, ApplicationContext application) {
        this.service = service;
        this.declarations = declarations;
        this.data = data;
        this.requests = new ReceivedRequests(application);
    }

    /** Returns the number of programs that have ended with a documented rejection. */
    int rejections() {
        return rejections;
    }

    /** Describes how the program's result is wrong, if it is. A damaged thread must not affect the next program. */
    Optional<String> findFault(Program program, Form form) {
        return CompletableFuture.supplyAsync(() -> compare(program, form), Thread.ofPlatform()::start)
                .exceptionally(failure -> Optional.of(failure.getMessage()))
                .join();
    }

    private Optional<String> compare(Program program, Form form) {
        Result expected = run(program, Form.TRANSACTIONAL);
        Result actual = run(program, form);
        if (actual.trace().equals(expected.trace())
                && actual.rows().equals(expected.rows())
                && (actual.failure() == null) == (expected.failure() == null)) {
            return Optional.empty();
        }
        if (form == Form.BARE_INITIATOR && isHarmlessRejection(program, expected, actual)) {
            rejections++;
            return Optional.empty();
        }
        return Optional.of("expected " + expected + " but was " + actual);
    }

    /** A rejected program has read the right values up to that point, and has kept only independent rows. */
    private boolean isHarmlessRejection(Program program, Result expected, Result actual) {
        List<?> independent = independentRows(program);
        boolean bothRollBack = actual.failure() instanceof AlreadyRolledBack
                && expected.failure() != null
                && expected.rows().equals(independent);
        return actual.failure() != null
                && (bothRollBack || isRejection(actual.failure()))
                && Collections.indexOfSubList(expected.trace(), actual.trace()) == 0
                && independent.containsAll(actual.rows());
    }

    private static boolean isRejection(Exception failure) {
        return REJECTION
                .matcher(NestedExceptionUtils.getMostSpecificCause(failure).toString())
                .find();
    }

    private List<?> independentRows(Program program) {
        Call caught = new Call(Declaration.ANNOTATION, Propagation.REQUIRED, false, true, program.steps());
        return run(new Program(List.of(caught), true), Form.TRANSACTIONAL).rows();
    }

    private Result run(Program program, Form form) {
        data.deleteAll();
        List<Object> trace = new ArrayList<>();
        Exception failure = catchException(() -> run(program, form, trace));
        assertThat(CleanThread.leftovers()).as("state left on the thread").isEmpty();
        assertThatNoException()
                .isThrownBy(() -> service.local(() -> execute(List.of(new Insert(Library.JDBC, LATER_ROW)), trace)));
        return new Result(trace, failure, data.read(Library.JDBC));
    }

    private void run(Program program, Form form, List<Object> trace) throws Exception {
        Callable<?> steps = () -> execute(program.steps(), trace);
        Callable<?> end = () -> execute(program.aborts() ? List.of(new Throw(false)) : List.of(), trace);
        Callable<?> whole = () -> Scenario.steps(steps, end);
        switch (form) {
            case TRANSACTIONAL -> service.local(whole);
            case BRANCH -> requests.serve(() -> Scenario.steps(() -> inBranchAndReadAfterwards(steps), end));
            case TRANSACTIONAL_INITIATOR -> service.distributedAndLocal(whole);
            case BARE_INITIATOR -> service.distributed(whole);
        }
    }

    /** The rest of the request must see the rows of the branch, even in a read-only transaction. */
    private Object inBranchAndReadAfterwards(Callable<?> steps) throws Exception {
        Callable<?> read = () -> data.read(Library.JDBC);
        Object inside = service.branch(() -> Scenario.steps(steps, read));
        Object afterwards = declarations.run(Declaration.ANNOTATION, Propagation.REQUIRED, true, read);
        assertThat(afterwards).as("the rows after the @Branch method").isEqualTo(inside);
        return afterwards;
    }

    private Object execute(List<Step> steps, List<Object> trace) throws Exception {
        for (Step step : steps) {
            switch (step) {
                case Insert insert -> data.insert(insert.library(), insert.id());
                case Read read -> trace.add(data.read(read.library()));
                case Throw thrown -> throw thrown.checked() ? new IOException() : new IllegalArgumentException();
                case Call call -> call(call, trace);
            }
        }
        return "";
    }

    private void call(Call call, List<Object> trace) throws Exception {
        try {
            declarations.run(
                    call.declaration(), call.propagation(), call.readOnly(), () -> execute(call.body(), trace));
        } catch (Exception e) {
            TransactionContext context = TransactionContext.current();
            if (context != null && context.isRollbackOnly() && !isRejection(e)) {
                throw new AlreadyRolledBack();
            }
            if (!call.catches() || isRejection(e)) {
                throw e;
            }
            trace.add("caught");
        }
    }
}
