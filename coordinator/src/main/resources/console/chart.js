/** A time series chart, drawn with uPlot, and its legend. */

import { h, patch } from "./dom.js";
import { formatTime } from "./time.js";

/** Imported dynamically, so that the rest of the console works even if the library fails to load. */
const library = import("./uplot/uPlot.esm.js").then(
  module => module.default,
  error => console.error(error),
);

const DARK_MODE = matchMedia("(prefers-color-scheme: dark)");
const AXIS_FONT = "11px system-ui, sans-serif";
const DASH = [4, 2];

/**
 * Renders a chart.
 *
 * @param model.title the accessible name
 * @param model.height the height in pixels
 * @param model.times the end of each interval in epoch milliseconds
 * @param model.shaded whether each interval is shaded
 * @param model.formatValue formats a value for the axis and the legend
 * @param model.series the lines, each with a label, values (null for a gap), the CSS variable of its color, and the
 *     optional flags fill and dash
 */
export function renderChart(model) {
  return Object.assign(h("time-chart", { role: "group", "aria-label": model.title }), { model });
}

class TimeChart extends HTMLElement {
  #plot = null;
  #container = h("div", { class: "plot", "aria-hidden": "true" });
  #legend = h("ul", { class: "inline legend" });
  #resizeObserver = new ResizeObserver(() => this.#plot?.setSize(this.#getSize()));
  #redraw = () => this.#plot?.redraw();

  async connectedCallback() {
    this.#container.style.height = `${this.model.height}px`;
    this.replaceChildren(this.#container, this.#legend);
    this.#renderLegend();
    const uPlot = await library;
    if (!uPlot) {
      this.#container.textContent = "The chart library could not be loaded.";
    } else if (this.isConnected && this.#plot === null) {
      this.#plot = new uPlot(this.#buildOptions(uPlot), this.#getData(), this.#container);
      this.#resizeObserver.observe(this);
      DARK_MODE.addEventListener("change", this.#redraw);
    }
  }

  disconnectedCallback() {
    DARK_MODE.removeEventListener("change", this.#redraw);
    this.#resizeObserver.disconnect();
    this.#plot?.destroy();
    this.#plot = null;
  }

  /** Called by patch() with the element that a refresh has rendered for this chart. */
  updateFrom({ model }) {
    this.model = model;
    this.#plot?.setData(this.#getData());
    this.#renderLegend();
  }

  #getSize() {
    return { width: this.clientWidth, height: this.model.height };
  }

  #getData() {
    return [this.model.times, ...this.model.series.map(({ values }) => values)];
  }

  #getColor(variable) {
    return getComputedStyle(this).getPropertyValue(variable);
  }

  #buildOptions(uPlot) {
    const axis = {
      font: AXIS_FONT,
      stroke: () => this.#getColor("--muted"),
      grid: { stroke: () => this.#getColor("--grid"), width: 1 },
      ticks: { show: false },
    };
    return {
      ...this.#getSize(),
      ms: 1,
      padding: [8, 16, 0, 0],
      tzDate: millis => uPlot.tzDate(new Date(millis), "Etc/UTC"),
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
      scales: { y: { range: (plot, min, max) => [0, max > 0 ? max * 1.1 : 1] } },
      axes: [
        {
          ...axis,
          size: 22,
          incrs: [60_000, 120_000, 300_000, 600_000],
          values: (plot, ticks) => ticks.map(millis => new Date(millis).toISOString().slice(11, 16)),
        },
        { ...axis, size: 54, values: (plot, ticks) => ticks.map(this.model.formatValue) },
      ],
      series: [{}, ...this.model.series.map(series => this.#buildSeries(series))],
      hooks: { drawClear: [plot => this.#shadeIntervals(plot)], setCursor: [() => this.#renderLegend()] },
    };
  }

  #buildSeries({ color, fill, dash }) {
    const stroke = () => this.#getColor(color);
    return {
      stroke,
      width: 1.5,
      dash: dash ? DASH.map(length => length * devicePixelRatio) : [],
      fill: fill ? () => `${stroke()}22` : null,
      points: { show: false, size: 4, fill: stroke, filter: findIsolatedPoints },
    };
  }

  #shadeIntervals(plot) {
    const { times, shaded } = this.model;
    const toX = index => Math.round(plot.valToPos(times[index], "x", true));
    plot.ctx.save();
    plot.ctx.fillStyle = this.#getColor("--warn-background");
    for (let index = 1; index < times.length; index++) {
      if (shaded[index]) {
        plot.ctx.fillRect(toX(index - 1), plot.bbox.top, toX(index) - toX(index - 1), plot.bbox.height);
      }
    }
    plot.ctx.restore();
  }

  /** Shows the values under the pointer, or else the most recent ones. This is also the text form of the chart. */
  #renderLegend() {
    const { times, series, formatValue } = this.model;
    const index = this.#plot?.cursor.idx ?? series[0].values.findLastIndex(value => value !== null);
    if (index < 0) {
      patch(this.#legend, [h("li", { class: "secondary" }, "No data in this period.")]);
      return;
    }
    patch(this.#legend, [
      series.map(({ label, color, dash, values }) =>
        h(
          "li",
          {},
          h("span", { class: dash ? "key dashed" : "key", style: { color: `var(${color})` } }),
          `${label} `,
          h("strong", {}, values[index] === null ? "–" : formatValue(values[index])),
        ),
      ),
      h("li", { class: "secondary" }, formatTime(times[index])),
    ]);
  }
}

/** Returns the indexes of values between two gaps, which a line cannot show. */
function findIsolatedPoints(plot, seriesIndex) {
  const values = plot.data[seriesIndex];
  const isGap = index => (values[index] ?? null) === null;
  return [...values.keys()].filter(index => !isGap(index) && isGap(index - 1) && isGap(index + 1));
}

customElements.define("time-chart", TimeChart);
