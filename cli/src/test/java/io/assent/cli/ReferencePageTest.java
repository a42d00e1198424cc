package io.assent.cli;

import static io.assent.protocol.GeneratedPage.blocks;
import static io.assent.protocol.GeneratedPage.code;
import static io.assent.protocol.GeneratedPage.table;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.cli.options.GlobalOptions;
import io.assent.cli.output.ExitCode;
import io.assent.protocol.FullTierPart;
import io.assent.protocol.GeneratedPage;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.support.ReflectionSupport;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Tests that the tool's reference page lists the commands of picocli's model, and writes the page with all options and
 * exit codes for the site. {@code -Dassent.docs=write} regenerates the stored list.
 */
@Tag(FullTierPart.PAGES)
class ReferencePageTest {

    @Test
    void pageListsEveryCommand() throws IOException {
        CommandSpec root = model();
        Stream<List<String>> exitCodes = Stream.of(ExitCode.values()).map(exit -> {
            String number = Integer.toString(exit.code());
            return List.of(
                    number,
                    code(exit.name()),
                    root.usageMessage().exitCodeList().get(number));
        });

        GeneratedPage.verifyParts(
                "cli.md",
                Map.of(
                        "options", "`assent --help` lists them.",
                        "commands", blocks(children(root).map(ReferencePageTest::outline)),
                        "exit-codes", "`assent --help` lists the exit codes."));
        GeneratedPage.writePartsForSite(
                "cli.md",
                Map.of(
                        "options", argumentTable(root),
                        "commands", subcommands(root, "###"),
                        "exit-codes", table(exitCodes, "Code", "Name", "Meaning")));
    }

    @Test
    void helpOfACommandIncludesTheNotesThatThePageShows() {
        CommandSpec status = model().subcommands().get("status").getCommandSpec();

        assertThat(Run.at("unused", "status", "--help").expect(ExitCode.OK).out())
                .containsIgnoringWhitespaces(
                        String.join("", status.usageMessage().footer()));
    }

    private static CommandSpec model() {
        PrintWriter discarded = new PrintWriter(Writer.nullWriter());
        try (GlobalOptions options = new GlobalOptions(discarded, discarded)) {
            CommandLine commandLine = (CommandLine) ReflectionSupport.invokeMethod(
                    ReflectionSupport.findMethod(Assent.class, "commandLine").orElseThrow(),
                    ReflectionSupport.newInstance(Assent.class, options));
            return commandLine.getCommandSpec();
        }
    }

    private static Stream<CommandSpec> children(CommandSpec parent) {
        return parent.subcommands().values().stream()
                .distinct() // A command is also listed under its aliases.
                .map(CommandLine::getCommandSpec);
    }

    private static String outline(CommandSpec command) {
        String names = children(command).map(child -> code(child.name())).collect(Collectors.joining(", "));
        return "### " + command.qualifiedName() + "\n\n"
                + String.join(" ", command.usageMessage().description())
                + (names.isEmpty() ? "" : " Subcommands: " + names + ".");
    }

    private static String subcommands(CommandSpec parent, String heading) {
        return blocks(children(parent).map(command -> section(command, heading)));
    }

    private static String section(CommandSpec command, String heading) {
        return blocks(Stream.of(
                heading + " " + command.qualifiedName(),
                String.join(" ", command.usageMessage().description()),
                blocks(Stream.of(command.aliases()).map(alias -> code(alias) + " is an alias of this command.")),
                command.subcommands().isEmpty() ? synopsis(command) : "",
                argumentTable(command),
                String.join("\n", command.usageMessage().footer()),
                subcommands(command, heading + "#")));
    }

    private static String synopsis(CommandSpec command) {
        if (command.usageMessage().showEndOfOptionsDelimiterInUsageHelp()) {
            return "```text\n" + command.qualifiedName() + " [OPTIONS] -- COMMAND...\n```";
        }
        String arguments = arguments(command)
                .filter(argument -> argument.isPositional() || argument.required())
                .map(argument -> argument.required() ? " " + usage(argument) : " [" + usage(argument) + "]...")
                .collect(Collectors.joining());
        return "```text\n" + command.qualifiedName() + arguments + " [OPTIONS]\n```";
    }

    private static String argumentTable(CommandSpec command) {
        return table(
                arguments(command)
                        .map(argument -> List.of(code(usage(argument)), String.join(" ", argument.description()))),
                "Argument",
                "Description");
    }

    private static Stream<ArgSpec> arguments(CommandSpec command) {
        return Stream.<ArgSpec>concat(command.positionalParameters().stream(), command.options().stream())
                .filter(argument -> !argument.hidden() && !argument.inherited());
    }

    private static String usage(ArgSpec argument) {
        String value = argument.paramLabel().replaceAll("[<>]", "").toUpperCase(Locale.ROOT);
        if (!(argument instanceof OptionSpec option)) {
            return value;
        }
        String names = String.join(", ", option.names());
        if (option.arity().max() == 0) {
            return names;
        }
        return names + " " + (option.arity().min() == 0 ? "[" + value + "]" : value);
    }
}
