/** Labels for the events of a timeline. */

/** The shortest time between two events that a timeline marks as an idle gap. */
export const IDLE_MILLIS = 1_000;

const EVENT_TYPES = {
  BEGUN: ["Started", "neutral"],
  ENLISTED: ["Enlisted", "neutral"],
  COMMIT_ASKED: ["Commit requested", "neutral"],
  PREPARE_SENT: ["Prepare sent", "neutral"],
  VOTED: ["Voted", "good"],
  DECIDED: ["Decided", "good"],
  PRE_COMMITTED: ["Pre-committed", "good"],
  ACKNOWLEDGED: ["Acknowledged", "good"],
  ABORTED: ["Aborted", "bad"],
  ADOPTED: ["Adopted by a new leader", "warn"],
  RETRIED: ["Delivery failed", "warn"],
  HEURISTIC: ["Heuristic outcome", "bad"],
  RESOLVED: ["Resolved by an operator", "good"],
};

/** Returns the label and the tone of an event. A type from a later version is its own label. */
export function describeEvent({ type, detail }) {
  const [label, tone] = EVENT_TYPES[type] ?? [type, "neutral"];
  return { label, tone: type === "VOTED" && detail === "NO" ? "bad" : tone };
}
