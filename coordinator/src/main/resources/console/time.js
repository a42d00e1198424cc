/** Formats instants and durations. Uses the coordinator's clock, because the browser's clock may be wrong. */

import { h } from "./dom.js";

const UNITS = [
  ["d", 86_400],
  ["h", 3_600],
  ["min", 60],
];

let clockOffsetMillis = 0;

/** Adjusts the clock to a response's Date header, which has a resolution of one second. */
export function syncClock(date) {
  const offset = Date.parse(date) - Date.now();
  clockOffsetMillis = Math.abs(offset) > 2_000 ? offset : 0;
}

export function now() {
  return Date.now() + clockOffsetMillis;
}

/** Formats a rounded duration, such as "40 s", "5 min" or "2 h 5 min". */
export function formatDuration(millis) {
  let remainder = Math.max(0, Math.round(millis / 1000));
  const first = UNITS.findIndex(([, seconds]) => remainder >= seconds);
  if (first < 0) {
    return `${remainder} s`;
  }
  const parts = [];
  for (const [unit, seconds] of UNITS.slice(first, first + 2)) {
    const count = Math.floor(remainder / seconds);
    remainder -= count * seconds;
    if (count > 0) {
      parts.push(`${count} ${unit}`);
    }
  }
  return parts.join(" ");
}

/** Formats a duration with more precision below one minute, such as "0.4 ms", "17 ms" or "2.5 s". */
export function formatPreciseDuration(millis) {
  if (millis < 1_000) {
    return `${millis < 10 ? Number(millis.toPrecision(2)) : Math.round(millis)} ms`;
  }
  return millis < 60_000 ? `${Math.round(millis / 100) / 10} s` : formatDuration(millis);
}

/**
 * Formats a time of day in UTC, preceded by the date unless it is today.
 *
 * @param length the length of the time: 8 characters for seconds, 12 for milliseconds
 */
export function formatTime(millis, length = 8) {
  const [day, time] = new Date(millis).toISOString().split("T");
  const isToday = new Date(now()).toISOString().startsWith(day);
  return `${isToday ? "" : `${day} `}${time.slice(0, length)} UTC`;
}

/**
 * Renders an ISO-8601 instant as a relative time, followed by the exact time.
 *
 * @param prefix a word such as "for" to put before the duration, instead of "ago" after it
 */
export function renderInstant(instant, prefix) {
  if (!instant) {
    return h("span", {}, "time unknown");
  }
  const millis = Date.parse(instant);
  const age = now() - millis;
  const duration = formatDuration(Math.abs(age));
  return h(
    "time",
    { datetime: instant, title: new Date(millis).toString() },
    age < 0 ? `in ${duration}` : prefix ? `${prefix} ${duration}` : `${duration} ago`,
    " ",
    h("span", { class: "exact" }, `(${formatTime(millis)})`),
  );
}
