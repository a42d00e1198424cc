/** Draws the events of a transaction on a time axis, with one lane for the coordinator and one per participant. */

import { h } from "./dom.js";
import { describeEvent, IDLE_MILLIS } from "./events.js";
import { formatPreciseDuration, now } from "./time.js";

/**
 * The phase that each event type starts in its lane, as a label and a CSS class; null ends the current phase. Other
 * types leave the phase unchanged.
 */
const PHASES = {
  BEGUN: ["Active", "working"],
  COMMIT_ASKED: ["Deciding", "preparing"],
  DECIDED: ["Committing", "committing"],
  ABORTED: ["Aborting", "aborting"],
  ENLISTED: ["Working", "working"],
  PREPARE_SENT: ["Preparing", "preparing"],
  VOTED: ["Prepared", "prepared"],
  PRE_COMMITTED: ["Pre-committed", "committing"],
  ACKNOWLEDGED: null,
  HEURISTIC: null,
  RESOLVED: null,
};

/** The phase in which a commit pause holds a commit request. Only the event of such a request has a detail. */
const HELD = ["Held by a commit pause", "working"];

/** The share of the axis that a shortened gap occupies, relative to all the time outside such gaps. */
const GAP_SHARE = 0.3;

/** Screen readers skip the diagram, because the event list that follows it has the same content. */
export function renderLanes(apiEvents, inProgress) {
  const events = apiEvents.map(event => ({ ...event, at: Date.parse(event.at) }));
  const times = events.map(({ at }) => at);
  const start = Math.min(...times);
  const end = Math.max(...times, inProgress ? now() : start);
  const scale = buildScale([...times, end]);
  const lanes = [...groupByLane(events)].map(([branch, laneEvents]) => ({
    branch,
    laneEvents,
    phases: findPhases(laneEvents, end),
  }));
  return h(
    "div",
    { class: "lanes", "aria-hidden": "true" },
    lanes.map(({ branch, laneEvents, phases }) =>
      renderRow(branch === null ? h("strong", {}, "Coordinator") : branch, "lane", [
        scale.idleGaps.map(gap => h("div", { class: "gap", style: scale.place(gap) })),
        phases.map(phase => renderPhase(phase, scale)),
        laneEvents.map(event => renderMarker(event, start, scale)),
      ]),
    ),
    renderRow(null, "axis", [
      h("span", {}, "0 ms"),
      h("span", {}, formatPreciseDuration(end - start), inProgress && " so far"),
    ]),
    renderRow(null, "axis", renderLegend(lanes, scale.idleGaps)),
  );
}

/** Names the colours in use, because a short bar has no room for its label. */
function renderLegend(lanes, idleGaps) {
  const phases = new Set(lanes.flatMap(lane => lane.phases).map(({ phase }) => phase));
  const labelsByClass = new Map();
  for (const [label, className] of [...Object.values(PHASES), HELD].filter(phase => phases.has(phase))) {
    labelsByClass.set(className, [...(labelsByClass.get(className) ?? []), label]);
  }
  const renderItem = (className, text) => h("li", {}, h("span", { class: `swatch ${className}` }), text);
  return h(
    "ul",
    { class: "inline legend" },
    [...labelsByClass].map(([className, labels]) => renderItem(className, labels.join(" / "))),
    idleGaps.length > 0 && renderItem("gap", `No events, not to scale: ${idleGaps.map(formatLength).join(", ")}`),
  );
}

/** Returns the events by branch. The coordinator's events come first, under the key null. */
function groupByLane(events) {
  const lanes = new Map([[null, []]]);
  for (const event of events) {
    // The branch of an ABORTED event is the cause of the abort. The decision is the coordinator's.
    const branch = event.type === "ABORTED" ? null : (event.branch ?? null);
    lanes.set(branch, [...(lanes.get(branch) ?? []), event]);
  }
  return lanes;
}

function phaseAfter(type, detail) {
  // A branch that votes NO or READ_ONLY takes no further part.
  if (type === "VOTED" && detail !== "YES") {
    return null;
  }
  return type === "COMMIT_ASKED" && detail ? HELD : PHASES[type];
}

function findPhases(events, timelineEnd) {
  const transitions = events.filter(({ type }) => type in PHASES);
  return transitions
    .map(({ type, detail, at }, index) => ({
      phase: phaseAfter(type, detail),
      start: at,
      end: transitions[index + 1]?.at ?? timelineEnd,
    }))
    .filter(({ phase, start, end }) => phase !== null && end > start);
}

/**
 * Maps times to positions on the axis. The scale is linear, except that long gaps are shortened so that a commit of
 * a few milliseconds remains visible next to a wait of several minutes.
 */
function buildScale(unsortedTimes) {
  const times = [...new Set(unsortedTimes)].sort((a, b) => a - b);
  const gaps = times.slice(1).map((end, index) => ({ start: times[index], end, length: end - times[index] }));
  const busyMillis = gaps.filter(({ length }) => length < IDLE_MILLIS).reduce((sum, { length }) => sum + length, 0);
  const gapWidth = Math.max(1, busyMillis * GAP_SHARE);
  const idleGaps = gaps.filter(({ length }) => length >= IDLE_MILLIS && length > gapWidth);
  const offsets = new Map([[times[0], 0]]);
  for (const gap of gaps) {
    offsets.set(gap.end, offsets.get(gap.start) + (idleGaps.includes(gap) ? gapWidth : gap.length));
  }
  const toPercent = time => (100 * offsets.get(time)) / (offsets.get(times.at(-1)) || 1);
  const place = ({ start, end }) => ({ left: `${toPercent(start)}%`, width: `${toPercent(end) - toPercent(start)}%` });
  return { idleGaps, toPercent, place };
}

function formatLength({ start, end }) {
  return formatPreciseDuration(end - start);
}

function renderRow(name, className, content) {
  return h("div", { class: className }, h("div", { class: "name" }, name), h("div", { class: "track" }, content));
}

function renderPhase(span, scale) {
  const [label, className] = span.phase;
  const text = `${label} ${formatLength(span)}`;
  return h("div", { class: `phase ${className}`, title: text, style: scale.place(span) }, h("span", {}, text));
}

function renderMarker(event, start, scale) {
  const { label, tone } = describeEvent(event);
  const title = `+${formatPreciseDuration(event.at - start)}: ${label} ${event.detail ?? ""}`.trim();
  return h("div", { class: `marker ${tone}`, title, style: { left: `${scale.toPercent(event.at)}%` } });
}
