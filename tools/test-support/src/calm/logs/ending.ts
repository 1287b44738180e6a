// Judges a log's calm world by the manual's guarantees, and by what it has spent.
import { growthOf } from "../costs.ts";
import { changesNear, type Ending, type Operation } from "../program.ts";
import type { Call, Calls } from "./calls.ts";
import { follower, groupsOf, type Node, restoreFailure } from "./node.ts";

type Ended = Ending<Node, Call>;
type Made = Operation<Call>;

/** A follower leaves a silent member within this time. */
const switchMs = 1_000;

const describe = ({ process, input, invokedAt }: Made): string =>
  `the call ${process} ${JSON.stringify(input)} at ${Math.round(invokedAt)} ms`;

export function judge(ending: Ended, calls: Calls): string | undefined {
  for (const history of Map.groupBy(ending.history, ({ input }) => input.group).values()) {
    const list = (history.findLast(({ input }) => input.op === "list")!.output ?? []) as number[];
    const applied = list.map((id) => ending.history[id]!);
    const wrong =
      judgeEffects(history, applied) ?? judgeTimes(history, applied) ?? judgeOrder(applied, ending, calls);
    if (wrong) return wrong;
  }
  const denied = ending.history.find(({ input }) => calls.proposals.get(input)?.wasDenied);
  if (denied) return `A retry's timeout has denied that an earlier attempt may commit: ${describe(denied)}.`;
  return judgeFollower(ending) ?? judgeCosts(ending, calls);
}

/** Each command takes effect at most once, as its caller was told, and all nodes apply the same commands. */
function judgeEffects(history: readonly Made[], applied: readonly Made[]): string | undefined {
  const places = new Map(applied.map((call, i) => [call, i + 1]));
  const repeated = applied.find((call, i) => places.get(call) !== i + 1);
  if (repeated)
    return `A command was applied twice: ${describe(repeated)}. There are ${applied.length - places.size} repeats.`;
  for (const call of history) {
    const { input, outcome, output } = call;
    if (outcome === "failed" && places.has(call))
      return `A command was applied, but its error denies that: ${describe(call)}.`;
    if (outcome !== "ok") continue;
    if (input.op === "add" && output !== places.get(call))
      return `A command has the place ${places.get(call)}, but its result is ${output}: ${describe(call)}.`;
    if (input.op === "list" && (output as number[]).some((id, i) => id !== applied[i]?.input.id))
      return `Two nodes have applied different commands: ${describe(call)}.`;
  }
  return undefined;
}

/** The calls are linearizable: each sees all that had ended before it began, and nothing that began after its end. */
function judgeTimes(history: readonly Made[], applied: readonly Made[]): string | undefined {
  const seenBy = ({ input, output }: Made): number =>
    input.op === "list" ? (output as number[]).length : (output as number);
  const answered = history.filter(({ outcome }) => outcome === "ok");
  const ended = answered.toSorted((a, b) => a.completedAt! - b.completedAt!);
  let [next, known] = [0, 0];
  for (const call of answered) {
    for (; ended[next]!.completedAt! < call.invokedAt; next++) known = Math.max(known, seenBy(ended[next]!));
    const seen = seenBy(call);
    if (seen - (call.input.op === "add" ? 1 : 0) < known)
      return `A call has missed some of ${known} acknowledged commands: ${describe(call)}.`;
    if (seen > applied.length || (seen > 0 && applied[seen - 1]!.invokedAt > call.completedAt!))
      return `A call has seen a command that nobody had proposed: ${describe(call)}.`;
  }
  return undefined;
}

/** The commands of one process keep their order, and so do those of one session. */
function judgeOrder(applied: readonly Made[], { changes }: Ended, calls: Calls): string | undefined {
  const closings = changes.filter(({ kind }) => kind === "restart" || kind === "shrink");
  const ordered = applied.filter((call) => {
    const { node, attempts } = calls.proposals.get(call.input)!;
    if (call.input.isUrgent || attempts > 1) return false;
    return node.host.id !== follower || changesNear(closings, call, switchMs).length === 0;
  });
  const proposalOf = ({ input }: Made) => calls.proposals.get(input)!;
  for (const ofNode of Map.groupBy(ordered, (call) => proposalOf(call).node).values())
    for (const line of Map.groupBy(ofNode, (call) => proposalOf(call).inSession).values()) {
      const at = line.findIndex((call, i) => i > 0 && proposalOf(call).turn < proposalOf(line[i - 1]!).turn);
      if (at > 0)
        return `A command has overtaken an earlier one: ${describe(line[at - 1]!)} came before ${describe(line[at]!)}, whose outcome is "${line[at]!.outcome}".`;
    }
  return undefined;
}

function judgeFollower({ history, use, warnings }: Ended): string | undefined {
  const once = history.find(({ input, outcome }) => input.isOnce && outcome !== "failed");
  if (once) return `A follower has accepted an option that it cannot honor: ${describe(once)}.`;
  const hasFailed = use.traits?.follower && use.traits.machine === "failing class";
  if (hasFailed && !warnings.some(({ text }) => text.includes(restoreFailure)))
    return "A follower has not warned of an error of restore.";
  return undefined;
}

function judgeCosts({ use, changes, processes, running, idle }: Ended, calls: Calls): string | undefined {
  const groups = groupsOf(use);
  const attempts = [...calls.proposals.values()].reduce((sum, one) => sum + one.attempts, 0);
  // Each start and each stop may cost a few elections, changes of members and sessions.
  const entriesMax = attempts + 10 * groups * (processes.length + changes.length);
  for (const { id, samples } of running) {
    const { pending, entries } = samples.at(-1)!.values;
    if (pending! > 0) return `${id} is idle, but holds ${pending} calls.`;
    if (entries! > entriesMax) return `${id} has ${entries} entries for ${attempts} attempts.`;
  }
  // A follower needs a copy at its start, and may need one after each of its two bursts and at the change.
  const copies = growthOf(
    processes.filter(({ id }) => id === follower),
    "copies",
  );
  if (copies > 4 * groups) return `The follower has fetched ${copies} copies of ${groups} groups.`;
  // Each pair of hosts exchanges heartbeats every 100 ms, however many groups they have.
  const sent = growthOf(running, "sent", idle);
  const idleMs = idle.untilMs - idle.fromMs;
  // A host cannot know that a stopped peer will stay away. Its register asks each, with pauses that double up to a minute.
  const stopped = new Set(processes.map(({ id }) => id)).size - running.length;
  const questions = running.length * stopped * (2 + idleMs / 60_000);
  const sentMax = 2 * running.length * (running.length - 1) * (idleMs / 100) + questions;
  return sent > sentMax ? `Idle hosts have sent ${sent} messages, and ${sentMax} would do.` : undefined;
}
