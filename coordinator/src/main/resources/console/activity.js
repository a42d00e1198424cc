/** The activity section of the overview: throughput, abort reasons and commit latency. */

import { describeAbortCause } from "./abort-cause.js";
import { renderChart } from "./chart.js";
import { formatCount, renderMissingData } from "./components.js";
import { h } from "./dom.js";
import { formatPreciseDuration, formatTime } from "./time.js";

const MAX_ABORT_CAUSES = 5;
const MIN_CHART_SECONDS = 120;

/** The fields of an interval that hold the latencies of phases, with their titles. */
const PHASES = {
  voting: "Collecting votes",
  decision: "Persisting the decision",
  acknowledgement: "Awaiting acknowledgements",
};

/** @param activity the response of GET /v1/activity, or { failure } */
export function renderActivity(activity) {
  return h(
    "section",
    { class: "activity", "data-key": "activity", "aria-labelledby": "activity-title" },
    h("h2", { id: "activity-title" }, "Last 15 minutes"),
    activity.failure
      ? renderMissingData(activity)
      : [renderCoverage, renderThroughput, renderAbortCauses, renderLatency].map(render => render(trim(activity))),
  );
}

/** Drops the leading intervals without data, so that the charts of a newly started cluster use the full width. */
function trim(activity) {
  const { intervals, intervalSeconds } = activity;
  const firstWithData = intervals.findIndex(({ nodes }) => nodes > 0);
  const latestStart = intervals.length - MIN_CHART_SECONDS / intervalSeconds;
  return { ...activity, intervals: intervals.slice(Math.max(0, Math.min(firstWithData, latestStart))) };
}

/** Explains which data is missing: that of unreachable nodes, or that from before a node's last start. */
function renderCoverage({ intervals, nodes, missing }) {
  if (missing.length > 0) {
    const names = missing.map(({ node }) => node).join(", ");
    return h("p", { class: "notice warn" }, `Partial data: the charts omit the transactions led by ${names}.`);
  }
  const last = intervals.findLast(interval => isPartial(interval, nodes));
  return h(
    "p",
    { class: "secondary" },
    last && `Shaded periods, up to ${formatTime(Date.parse(last.at))}, lack data from at least one coordinator.`,
  );
}

function isPartial(interval, clusterSize) {
  return interval.nodes > 0 && interval.nodes < clusterSize;
}

/** Returns the parts of a chart model that all charts share. */
function buildTimeAxis({ intervals, nodes }) {
  return {
    times: intervals.map(({ at }) => Date.parse(at)),
    shaded: intervals.map(interval => isPartial(interval, nodes)),
  };
}

function renderThroughput(activity) {
  const { intervals, intervalSeconds } = activity;
  const toRates = field => intervals.map(interval => (interval.nodes > 0 ? interval[field] / intervalSeconds : null));
  const sum = field => intervals.reduce((total, interval) => total + interval[field], 0);
  const totals = `${formatCount(sum("committed"), "commit")}, ${formatCount(sum("aborted"), "abort")}`;
  return h(
    "section",
    { class: "card throughput", "data-key": "throughput" },
    h("div", { class: "heading" }, h("h3", {}, "Transactions per second"), h("p", { class: "secondary" }, totals)),
    renderChart({
      ...buildTimeAxis(activity),
      title: "Transactions per second",
      height: 190,
      formatValue: rate => rate.toLocaleString("en", { maximumFractionDigits: 2 }),
      series: [
        { label: "Commits", color: "--series-commit", fill: true, values: toRates("committed") },
        { label: "Aborts", color: "--series-abort", dash: true, values: toRates("aborted") },
      ],
    }),
  );
}

function renderAbortCauses({ abortReasons, abortCauses, intervals, nodes }) {
  const sum = counts => counts.reduce((total, { count }) => total + count, 0);
  const top = abortCauses.slice(0, MAX_ABORT_CAUSES);
  const others = sum(abortReasons) - sum(top);
  const uncounted = sum(abortReasons) - sum(abortCauses);
  const isComplete = !intervals.some(interval => isPartial(interval, nodes));
  const renderList = causes =>
    h(
      "ol",
      {},
      causes.map(cause => renderCause(cause, top[0].count)),
    );
  return h(
    "section",
    { class: "card abort-reasons", "data-key": "abort-reasons" },
    h("h3", {}, h("a", { href: "#/transactions?state=ABORTED" }, "Top abort reasons")),
    top.length > 0 && renderList(top),
    top.length + others === 0 &&
      h("p", { class: "secondary" }, isComplete ? "No transactions aborted." : "The available data has no aborts."),
    others > 0 &&
      h(
        "details",
        { "data-key": "other causes" },
        h("summary", {}, `Other causes: ${formatCount(others, "abort")}`),
        renderList(abortCauses.slice(MAX_ABORT_CAUSES)),
        uncounted > 0 && h("p", { class: "secondary" }, `Not counted by cause: ${formatCount(uncounted, "abort")}.`),
      ),
  );
}

function renderCause({ cause, count }, largest) {
  return h(
    "li",
    { "data-key": cause },
    h(
      "div",
      { class: "heading" },
      h("a", { href: `#/transactions?${new URLSearchParams({ cause })}` }, h("code", {}, cause)),
      h("strong", {}, count.toLocaleString("en")),
    ),
    h("div", { class: "bar", style: { width: `${(100 * count) / largest}%` } }),
    h("div", { class: "secondary" }, describeAbortCause(cause)),
  );
}

function renderLatency(activity) {
  return h(
    "section",
    { class: "card", "data-key": "latency" },
    h("h3", {}, "Commit latency"),
    renderLatencyChart(activity, "commit", "Commit latency"),
    h(
      "div",
      { class: "tiles" },
      Object.entries(PHASES).map(([phase, title]) =>
        h("div", { "data-key": phase }, h("h4", {}, title), renderLatencyChart(activity, phase, title)),
      ),
    ),
  );
}

function renderLatencyChart(activity, latency, title) {
  const toValues = field => activity.intervals.map(interval => interval[latency]?.[field] ?? null);
  return renderChart({
    ...buildTimeAxis(activity),
    title,
    height: 140,
    formatValue: formatPreciseDuration,
    series: [
      { label: "Median", color: "--series-median", fill: true, values: toValues("medianMillis") },
      { label: "p99", color: "--series-p99", dash: true, values: toValues("p99Millis") },
    ],
  });
}
