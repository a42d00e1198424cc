/** The contradictions that coordinators have met. Those of a branch are heuristic outcomes, and are shown as such. */

import { formatCount, renderProperties, renderRecordLink } from "./components.js";
import { h } from "./dom.js";
import { renderInstant } from "./time.js";

/** Returns a headline if there are contradictions, otherwise null. */
export function formatContradictions({ contradictions = [] }) {
  const nodes = [...new Set(contradictions.map(({ node }) => node))].sort();
  return nodes.length === 0
    ? null
    : `${nodes.join(", ")} met ${formatCount(contradictions.length, "contradiction")}, so atomicity may be broken`;
}

export function renderContradictions({ contradictions = [], failure }) {
  if (failure) {
    return h("p", { class: "notice warn", "data-key": "contradictions" }, "Contradictions were not checked. ", failure);
  }
  return (
    contradictions.length > 0 &&
    h(
      "section",
      { class: "card bad", "data-key": "contradictions", "aria-label": "Contradictions" },
      h("h2", {}, "Contradictions"),
      contradictions.map(renderEntry),
      renderProperties([
        [
          "What to do",
          "Keep the data and the logs of these nodes, and follow “A coordinator has met a contradiction” in the" +
            " runbook. Each entry stays for a day.",
        ],
      ]),
    )
  );
}

function renderEntry({ node, at, transaction, message }) {
  return h(
    "p",
    {},
    h("strong", {}, node),
    ", ",
    renderInstant(at),
    ": ",
    message,
    transaction && [" ", renderRecordLink("transactions", transaction, "Transaction")],
  );
}
