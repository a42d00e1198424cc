/** The timeline of a transaction: a lane diagram, followed by the same events as a list. */

import { renderBadge, renderMissingData } from "./components.js";
import { h } from "./dom.js";
import { describeEvent, IDLE_MILLIS } from "./events.js";
import { renderLanes } from "./lanes.js";
import { formatPreciseDuration, formatTime } from "./time.js";

/**
 * @param history the response of GET /v1/transactions/{id}/events, or { failure }
 * @param inProgress whether the transaction is unfinished, so that the diagram extends to the present
 */
export function renderTimeline({ events, complete, failure }, inProgress) {
  return h(
    "section",
    { class: "card", "data-key": "timeline", "aria-labelledby": "timeline-title" },
    h("h2", { id: "timeline-title" }, "Timeline"),
    renderMissingData({ failure }),
    events?.length === 0 && h("p", {}, "The events of this transaction are no longer available."),
    events?.length > 0 && [
      !complete && h("p", { class: "notice warn" }, "Some events may be missing."),
      renderLanes(events, inProgress),
      h("ol", { class: "timeline", "aria-label": "Events" }, mergeIntoSteps(events).map(renderStep)),
    ],
  );
}

/** Merges consecutive events that differ only in their branch. */
function mergeIntoSteps(events) {
  const steps = [];
  for (const event of events) {
    const at = Date.parse(event.at);
    const last = steps.at(-1);
    const isSimilar = last && ["type", "detail", "node"].every(field => last[field] === event[field]);
    if (isSimilar && event.branch && at - last.end < IDLE_MILLIS) {
      last.branches.push(event.branch);
      last.end = at;
    } else {
      steps.push({ ...event, branches: event.branch ? [event.branch] : [], start: at, end: at });
    }
  }
  return steps;
}

function renderStep(step, index, steps) {
  const { at, type, node, detail, branches, start, end } = step;
  const { label, tone } = describeEvent(step);
  const previous = steps[index - 1];
  const delay = previous ? start - previous.end : 0;
  return h(
    "li",
    { "data-key": `${type} ${at} ${branches[0] ?? ""}`, class: delay >= IDLE_MILLIS && "after-gap" },
    h(
      "p",
      {},
      renderBadge(label, tone),
      branches.length > 0 && ` ${branches.join(", ")}`,
      detail && h("span", { class: "secondary" }, ` ${detail}`),
    ),
    h(
      "p",
      { class: "secondary" },
      h("time", { datetime: at }, formatTime(start, 12)),
      delay > 0 && `, ${formatPreciseDuration(delay)} later`,
      end > start && `, within ${formatPreciseDuration(end - start)}`,
      node !== previous?.node && `, on ${node}`,
    ),
  );
}
