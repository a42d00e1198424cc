package io.assent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.output.ExitCode;
import io.assent.cli.output.Json;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The result of running the tool in this JVM. */
record Run(int code, String out, String err) {

    /** Runs the words of a command, followed by arguments that may contain spaces. */
    static Run at(String endpoints, String command, Object... more) {
        List<String> arguments = new ArrayList<>(List.of("--endpoints", endpoints, "--request-timeout=60s"));
        arguments.addAll(List.of(command.split(" ", -1)));
        Stream.of(more).map(String::valueOf).forEach(arguments::add);
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = Assent.run(new PrintWriter(out), new PrintWriter(err), arguments.toArray(String[]::new));
        return new Run(code, out.toString(), err.toString());
    }

    Run expect(ExitCode expected) {
        assertThat(code).as("%s", this).isEqualTo(expected.code());
        return this;
    }

    String json(String pointer) {
        return Json.MAPPER.readTree(out).requiredAt(pointer).asString();
    }
}
