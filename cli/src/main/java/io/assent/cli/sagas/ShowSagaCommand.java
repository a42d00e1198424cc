package io.assent.cli.sagas;

import io.assent.cli.client.Request;
import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.api.SagaView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code assent sagas show}. */
@Command(name = "show", description = "Show a saga, and each step with its attempts, last error and next retry.")
public final class ShowSagaCommand implements Callable<Integer> {

    @Parameters(paramLabel = "ID", converter = SagaIdConverter.class, description = SagaIdConverter.DESCRIPTION)
    String id = "";

    private final GlobalOptions options;

    public ShowSagaCommand(GlobalOptions options) {
        this.options = options;
    }

    @Override
    public Integer call() {
        SagaView saga = fetch();
        List<String> lines = new ArrayList<>(new SagaReport(saga).lines());
        lines.addAll(resumption());
        options.printer().result(saga, lines);
        return ExitCode.OK.code();
    }

    private SagaView fetch() {
        try {
            return options.client()
                    .send(Request.get(Urls.expand(ApiPaths.SAGA, id)))
                    .as(SagaView.class);
        } catch (CommandException e) {
            if (e.exitCode() == ExitCode.REJECTED) {
                // A service can report a saga that the coordinators have forgotten.
                resumption().forEach(options.printer()::progress);
            }
            throw e;
        }
    }

    private List<String> resumption() {
        return Resumptions.fetchOrWarn(options.client(), options.printer()::progress)
                .linesOf(id);
    }
}
