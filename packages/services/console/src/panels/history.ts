import { type ActionLog, type Decision, historyTitle } from "../actions/action-log.ts";
import type { Panel, Row } from "../panel.ts";

const tones = { running: "warn", done: undefined, failed: "bad" } as const;

/** What users did in this process, and what the cluster decided, the latest first. */
export function historyPanel(log: ActionLog, decisions: () => readonly Decision[]): Panel {
  return {
    title: historyTitle,
    columns: ["when", "who", "what", "result"],
    search: "Name or action",
    async rows({ search, after, limit }) {
      const actions = log.all().map(([id, { at, user, action, subject, state, result }]) => {
        const what = subject === "" ? action : `${action}: ${subject}`;
        return { id, at, what, who: user || "a user", result: { text: result, tone: tones[state] } };
      });
      const decided = decisions().map(({ at, leader, text, isProblem }) => {
        const result = {
          text: isProblem ? "Not done." : "Done.",
          tone: tones[isProblem ? "failed" : "done"],
        };
        return { id: `${at} ${text}`, at, what: text, who: `the cluster (${leader})`, result };
      });
      const all = [...actions, ...decided]
        .filter(({ what, who }) => `${what} ${who}`.toLowerCase().includes(search.toLowerCase()))
        .reverse()
        .sort((a, b) => b.at - a.at);
      const from = Math.max(0, Number(after) || 0);
      const rows = all.slice(from, from + limit).map(({ id, at, what, who, result }): Row => {
        return { id, cells: [{ at }, who, what, result] };
      });
      return {
        rows,
        next: from + limit < all.length ? String(from + limit) : undefined,
        summary: "Actions are listed by the process that served them, since its start.",
        empty: "Nothing was done yet.",
      };
    },
  };
}
