import { html, type TemplateResult } from "lit-html";
import type { View } from "../../view/view.ts";
import { act, ask, changed } from "../actions.ts";
import { startLoad } from "../load/load.ts";
import { count, leaderOf, verdictWords } from "../words.ts";
import { isStill, playMs, replay } from "./replay.ts";
import { lastWonAt } from "./scenes.ts";

const steps = ["load", "failure", "election", "recovery", "verdict"] as const;
type Step = (typeof steps)[number];

/** The time limit of each step. */
const stepMs = 60_000;
/** How long a sentence stays before the next step begins. */
const readMs = 3_000;
/** How long the result stays at the top of the window. */
const resultMs = 20_000;
const lookMs = 100;

let view: View;
let step: Step | undefined;
let words: TemplateResult | string =
  "Starts a load, kills the leader, replays the election, and checks all calls.";
let running: AbortController | undefined;
let pinnedUntil = 0;
/** The node that the story has killed, until the story starts it again. */
let killed: string | undefined;

addEventListener("pagehide", () => {
  if (killed) void fetch(`lab/restart/${killed}`, { method: "POST", keepalive: true }).catch(() => {});
  killed = undefined;
  running?.abort();
});

/** Shows a step, and scrolls to the section in which it happens. */
function tell(next: Step, sentence: typeof words, section: string): void {
  [step, words] = [next, sentence];
  changed();
  document
    .getElementById(section)
    ?.scrollIntoView({ behavior: isStill() ? "instant" : "smooth", block: "nearest" });
}

async function pause(ms: number, signal: AbortSignal): Promise<void> {
  for (const end = performance.now() + ms; performance.now() < end; signal.throwIfAborted())
    await new Promise((resolve) => setTimeout(resolve, lookMs));
}

/** Waits until `find` returns something. `missing` says what is wrong if that takes too long. */
async function until<Found>(
  find: () => Found | undefined | false,
  missing: string,
  signal: AbortSignal,
): Promise<Found> {
  for (const end = performance.now() + stepMs; performance.now() < end; await pause(lookMs, signal)) {
    const found = find();
    if (found) return found;
  }
  throw new Error(`${missing} within ${stepMs / 1_000} s.`);
}

/** Throws if the cluster could not elect another leader. */
function checkHealthy({ nodes, lab }: View): void {
  if (nodes.length < 3) throw new Error("Another leader needs at least three nodes: add nodes first.");
  if (Object.values(lab!.processes).some((state) => state !== "running") || lab!.cuts.length > 0)
    throw new Error("Start or resume all nodes, and heal all links first.");
}

/** Kills the leader, replays the election, and starts the node again. Resolves with a sentence about the new leader. */
async function replaceLeader(signal: AbortSignal): Promise<string> {
  const old = await until(() => leaderOf(view), "No leader was elected", signal);
  tell("failure", `The leader ${old.id} is killed. The other nodes miss its heartbeats.`, "members");
  let result: string;
  try {
    killed = old.id;
    await ask(`lab/kill/${old.id}`, { method: "POST" });
    const isNew = (): boolean => (leaderOf(view)?.term ?? 0) > old.term;
    const { id } = await until(() => isNew() && leaderOf(view), "No other leader was elected", signal);
    const killedAt = view.lab!.faults.findLast(({ what }) => what === `kill ${old.id}`)?.at ?? 0;
    result = `${id} became the leader ${((lastWonAt(view) - killedAt) / 1_000).toFixed(1)} s after ${old.id} was killed.`;
    tell("election", result, "members");
    await pause(readMs, signal);
    await replay.playElection();
    tell("election", `These messages have elected ${id}.`, "messages");
    await pause(isStill() ? readMs : playMs + 1_000, signal);
    tell("recovery", `${old.id} starts again, and receives the writes that it has missed.`, "members");
  } finally {
    if (killed) void act(`restart/${killed}`);
    killed = undefined;
  }
  const wanted = leaderOf(view)?.commitIndex ?? 0;
  const applied = (): number => view.nodes.find(({ id }) => id === old.id)?.report?.appliedIndex ?? -1;
  await until(() => applied() >= wanted, `${old.id} has not caught up`, signal);
  return result;
}

async function play(signal: AbortSignal): Promise<void> {
  checkHealthy(view);
  tell("load", "Clients write and read through all nodes. Every call is recorded.", "load");
  let election: string;
  try {
    await startLoad();
    await until(() => view.lab!.load.isOn && view.lab!.load.calls > 0, "No call has completed", signal);
    await pause(readMs, signal);
    election = await replaceLeader(signal);
    tell("verdict", "The load stops, and its last calls are checked.", "load");
  } finally {
    await act("load/off");
  }
  await until(() => !view.lab!.load.isOn, "The load has not stopped", signal);
  const { calls, verdict = "unknown" } = view.lab!.load;
  const meaning = verdict === "linearizable" ? "Every read returned the latest write." : "";
  const result = html`<strong class=${verdict}>${count(calls, "call")}, ${verdictWords[verdict]}.</strong>`;
  tell("verdict", html`${result} ${meaning} ${election}`, "load");
}

async function toggle({ detail: clicks }: MouseEvent): Promise<void> {
  // The second click of a double click must not stop the story.
  if (clicks > 1) return;
  if (running) return running.abort();
  const stop = new AbortController();
  running = stop;
  try {
    await play(stop.signal);
  } catch (error) {
    step = undefined;
    words = stop.signal.aborted ? "Stopped." : html`<span class="trouble">${(error as Error).message}</span>`;
  }
  running = undefined;
  pinnedUntil = performance.now() + resultMs;
  changed();
}

/** One button that shows how the cluster survives the loss of its leader. */
export function story(seen: View): TemplateResult {
  view = seen;
  const isPinned = running !== undefined || performance.now() < pinnedUntil;
  return html`<section class="story ${isPinned ? "pinned" : ""}" aria-label="The loss of a leader, step by step">
    <button type="button" @click=${toggle}>${running ? "Stop" : "Show me"}</button>
    <p role="status">${words}</p>
    <ol>
      ${steps.map((one) => html`<li aria-current=${one === step ? "step" : "false"}>${one}</li>`)}
    </ol>
  </section>`;
}
