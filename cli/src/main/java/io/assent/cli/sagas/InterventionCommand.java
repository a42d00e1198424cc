package io.assent.cli.sagas;

import io.assent.cli.client.Response;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.options.OperatorOptions;
import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Printer;
import io.assent.protocol.api.ConfirmationView;
import io.assent.protocol.api.SagaActionRequest;
import io.assent.protocol.api.SagaView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * A command that changes a saga and prints the result. An accepted request does not imply that the callbacks have
 * succeeded, so the exit code follows from the saga's phase.
 */
public abstract class InterventionCommand implements Callable<Integer> {

    private static final int AWAITS_CONFIRMATION = 202;
    private static final String REASON = "An explanation for the audit log, of at most 200 characters.";

    @Parameters(paramLabel = "ID", converter = SagaIdConverter.class, description = SagaIdConverter.DESCRIPTION)
    String id = "";

    @Mixin
    private final OperatorOptions operator = new OperatorOptions();

    private final GlobalOptions options;

    private InterventionCommand(GlobalOptions options) {
        this.options = options;
    }

    final int send(String route, @Nullable Integer step, @Nullable String reason) {
        return send(route, by -> new SagaActionRequest(step, null, by, reason));
    }

    final int send(String route, Function<@Nullable String, Object> body) {
        Printer printer = options.printer();
        Response response = operator.post(options.client(), Urls.expand(route, id), body);
        if (response.status() == AWAITS_CONFIRMATION) {
            ConfirmationView pending = response.as(ConfirmationView.class);
            printer.result(
                    pending,
                    List.of("A second operator must settle the same step before " + pending.confirmBefore() + "."));
            return ExitCode.PENDING.code();
        }
        SagaView view = response.as(SagaView.class);
        printer.result(view, new SagaReport(view).lines());
        List<String> warnings = warningsAbout(view, options);
        if (!warnings.isEmpty()) {
            return printer.warn(warnings);
        }
        return switch (view.saga().phase()) {
            case "FAILED" -> printer.warn(List.of("The request was accepted, but the saga has a failed step."));
            case "ENDING" -> {
                printer.progress("The request was accepted. Some callbacks have not succeeded yet, and are retried.");
                yield ExitCode.PENDING.code();
            }
            default -> ExitCode.OK.code();
        };
    }

    /** Returns why an accepted request has not had the effect that the operator expects. */
    List<String> warningsAbout(SagaView view, GlobalOptions global) {
        return List.of();
    }

    /** Implements {@code assent sagas cancel}. */
    @Command(name = "cancel", description = "Cancel an active saga, which compensates its steps.")
    public static final class Cancel extends InterventionCommand {

        @Option(names = "--reason", required = true, description = REASON)
        String reason = "";

        public Cancel(GlobalOptions options) {
            super(options);
        }

        @Override
        public Integer call() {
            return send(ApiPaths.SAGA_CANCEL, null, reason);
        }

        /** Each attempt of a waiting call can have another saga, and only the cancellation of the latest stops it. */
        @Override
        List<String> warningsAbout(SagaView view, GlobalOptions global) {
            boolean mayBeReplaced = !"OPERATOR".equals(view.saga().cancelCause())
                    && Resumptions.fetchOrWarn(global.client(), global.printer()::progress)
                            .hasOnlyOthersNamed(view.saga().name(), view.saga().id());
            return mayBeReplaced
                    ? List.of("The saga had already been cancelled, and its call may now wait under another ID. Check"
                            + " \"assent sagas waiting\", and cancel that saga too.")
                    : List.of();
        }
    }

    /** Implements {@code assent sagas retry}. */
    @Command(name = "retry", description = "Repeat the callbacks that have failed or are due, without delay.")
    public static final class Retry extends InterventionCommand {

        @Option(names = "--step", paramLabel = "N", description = "The number of one step. Default: all steps.")
        @Nullable
        Integer step;

        @Option(names = "--reason", description = REASON)
        @Nullable
        String reason;

        public Retry(GlobalOptions options) {
            super(options);
        }

        @Override
        public Integer call() {
            return send(ApiPaths.SAGA_RETRY, step, reason);
        }
    }

    /** Implements {@code assent sagas settle}. */
    @Command(
            name = "settle",
            description = "Record that you have compensated or completed a step yourself. Changes no data.")
    public static final class Settle extends InterventionCommand {

        @Option(names = "--step", paramLabel = "N", required = true, description = "The number of the step.")
        int step;

        @Option(
                names = "--result",
                paramLabel = "RESULT",
                description = "What you have done: compensated or completed. Required for a step of a nested saga.")
        @Nullable
        String result;

        @Option(names = "--reason", required = true, description = REASON)
        String reason = "";

        public Settle(GlobalOptions options) {
            super(options);
        }

        @Override
        public Integer call() {
            return send(ApiPaths.SAGA_SETTLE, by -> new SagaActionRequest(step, result, by, reason));
        }
    }

    /** Implements {@code assent sagas close}. */
    @Command(name = "close", description = "Close a saga that is held after a restore, which completes its steps.")
    public static final class Close extends InterventionCommand {

        @Option(names = "--reason", required = true, description = REASON)
        String reason = "";

        public Close(GlobalOptions options) {
            super(options);
        }

        @Override
        public Integer call() {
            return send(ApiPaths.SAGA_CLOSE, null, reason);
        }
    }

    /** Implements {@code assent sagas release}. */
    @Command(name = "release", description = "Let the application continue a saga that is held after a restore.")
    public static final class Release extends InterventionCommand {

        @Option(names = "--reason", required = true, description = REASON)
        String reason = "";

        public Release(GlobalOptions options) {
            super(options);
        }

        @Override
        public Integer call() {
            return send(ApiPaths.SAGA_RELEASE, null, reason);
        }
    }
}
