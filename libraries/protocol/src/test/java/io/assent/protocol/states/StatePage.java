package io.assent.protocol.states;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Renders a role's state diagram and transition tables as Markdown. */
final class StatePage {

    private final Role role;
    private final SortedSet<Transition> transitions;
    private final SortedSet<Transition> onlyByTests;

    /**
     * Creates a page.
     *
     * @param transitions the transitions that the exploration found
     * @param onlyByTests the state changes that only unit tests reach
     */
    StatePage(Role role, SortedSet<Transition> transitions, SortedSet<Transition> onlyByTests) {
        this.role = role;
        this.transitions = transitions;
        this.onlyByTests = onlyByTests;
    }

    String text() {
        List<String> lines = new ArrayList<>();
        lines.add("# States of " + role.title());
        lines.add("");
        lines.add(role.about());
        lines.add("");
        lines.add("`StateDiagramTest` generates this page. The [overview](README.md) explains the notation.");
        lines.add("");
        diagram(lines);
        lines.add("");
        lines.add("## Transitions");
        lines.add("");
        changes(lines, transitions);
        if (!onlyByTests.isEmpty()) {
            lines.add("");
            lines.add("## Transitions that only unit tests reach");
            lines.add("");
            lines.add("The exploration does not produce these events in these states, but the code handles them.");
            lines.add("");
            changes(lines, onlyByTests);
        }
        lines.add("");
        lines.add("## Events that do not change the state");
        lines.add("");
        lines.add("These events may still send a message, return a response or update other data.");
        lines.add("");
        loops(lines);
        return String.join("\n", lines) + "\n";
    }

    // The diagram, which omits some state suffixes

    private void diagram(List<String> lines) {
        lines.add("```mermaid");
        lines.add("stateDiagram-v2");
        Map<String, Map<String, Set<String>>> edges = new TreeMap<>();
        Set<String> states = new TreeSet<>();
        for (Transition transition : transitions.stream().filter(role::draws).toList()) {
            String from = role.drawn(transition.from());
            String to = role.drawn(transition.to());
            states.add(from);
            states.add(to);
            if (!from.equals(to)) {
                edges.computeIfAbsent(from, any -> new TreeMap<>())
                        .computeIfAbsent(to, any -> new LinkedHashSet<>())
                        .add(transition.event());
            }
        }
        states.stream()
                .filter(state -> !id(state).equals(state))
                .forEach(state -> lines.add("    state \"" + state + "\" as " + id(state)));
        role.first().ifPresent(state -> lines.add("    [*] --> " + id(state)));
        edges.forEach((from, targets) -> targets.forEach((to, events) ->
                lines.add("    " + id(from) + " --> " + id(to) + " : " + String.join("<br/>", grouped(events)))));
        states.stream()
                .filter(state -> !edges.containsKey(state))
                .forEach(state -> lines.add("    " + id(state) + " --> [*]"));
        lines.add("```");
    }

    private static String id(String state) {
        return state.equals(Transition.START) ? state : state.replaceAll("[^A-Za-z_]+", "_");
    }

    /** Merges events that differ only in their last word into one line. */
    private static List<String> grouped(Set<String> events) {
        Map<String, List<String>> byBeginning = events.stream()
                .collect(groupingBy(
                        event -> event.substring(0, Math.max(0, event.lastIndexOf(' '))),
                        LinkedHashMap::new,
                        toList()));
        return byBeginning.entrySet().stream()
                .flatMap(entry -> entry.getKey().isEmpty()
                        ? entry.getValue().stream()
                        : Stream.of(entry.getKey()
                                + entry.getValue().stream()
                                        .map(event ->
                                                event.substring(entry.getKey().length()))
                                        .collect(joining(","))))
                .toList();
    }

    // The tables.

    private void changes(List<String> lines, SortedSet<Transition> some) {
        lines.add("| From | Events | To | Rules |");
        lines.add("| --- | --- | --- | --- |");
        rows(some, true)
                .forEach((ends, all) -> lines.add("| " + ends.get(0) + " | " + eventList(all) + " | " + ends.get(1)
                        + " | " + String.join(", ", RuleReferences.of(role, all)) + " |"));
    }

    private void loops(List<String> lines) {
        lines.add("| State | Events |");
        lines.add("| --- | --- |");
        rows(transitions, false).forEach((ends, all) -> lines.add("| " + ends.get(0) + " | " + eventList(all) + " |"));
    }

    /** Groups either the state changes or the self-transitions by their source and target. */
    private static Map<List<String>, List<Transition>> rows(SortedSet<Transition> some, boolean changing) {
        return some.stream()
                .filter(transition -> transition.changes() == changing)
                .collect(groupingBy(
                        transition -> List.of(transition.from(), transition.to()), LinkedHashMap::new, toList()));
    }

    /** Lists each event once, with its details in parentheses. */
    private static String eventList(List<Transition> all) {
        Map<String, Set<String>> details = new LinkedHashMap<>();
        all.forEach(transition -> details.computeIfAbsent(transition.event(), any -> new LinkedHashSet<>())
                .add(transition.detail()));
        return details.entrySet().stream()
                .map(entry -> entry.getKey() + inBrackets(entry.getValue()))
                .collect(joining("; "));
    }

    private static String inBrackets(Set<String> details) {
        Set<String> named = new LinkedHashSet<>(details);
        boolean plain = named.remove("");
        if (named.isEmpty()) {
            return "";
        }
        return (plain ? ", also " : " ") + "(" + String.join(", ", named) + ")";
    }
}
