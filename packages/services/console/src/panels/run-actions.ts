import type { Inspector } from "@coterie/cluster";
import { errorText } from "@coterie/node-kit";
import type { ConsoleCluster } from "../console-cluster.ts";
import { counted } from "../format.ts";
import type { Action } from "../panel.ts";
import { type Address, addressAt, inspectorOf, nameText } from "./inspection.ts";

type Order = Omit<Parameters<Inspector["act"]>[0], keyof Address | "id">;

export const runActions = {
  retry: "Retry",
  retryFrom: "Retry from this step",
  upgrade: "Retry with the newest version",
  resume: "Resume",
  cancel: "Cancel run",
  end: "End without cleanup",
  send: "Send an event",
  sendAwaited: "Send the event",
} as const;

/** The second id of an action has a step's number and name, an event or a version. No id of a run begins like this. */
export const partId = (name: string | number): string => `:${name}`;
const partOf = (ids: readonly string[]): string => ids[1]?.slice(1) ?? "";

const concurrency = 8;
const noWorker = "No worker is running, so this takes effect when one starts.";

export interface Tally {
  done: number;
  /** The runs whose status did not allow the action. */
  skipped: number;
  failed: number;
  firstError?: string;
  hasWorker: boolean;
}

export const emptyTally = (): Tally => ({ done: 0, skipped: 0, failed: 0, hasWorker: true });

/** The errors of a retry are written for programs. */
const adviceFor = (error: unknown): string =>
  errorText(error).replace(
    / (Pass the first step to repeat|To do that, pass|To retry this child anyway, pass) .*/s,
    " Open the run, open the first step that should run again, and choose “Retry from this step”.",
  );

/** One run that refuses does not keep the others from the action. */
export async function actOnAll(
  cluster: ConsoleCluster,
  runs: readonly (Address & { readonly startedAt?: number | undefined })[],
  order: Order,
  signal: AbortSignal,
  tally: Tally = emptyTally(),
): Promise<Tally> {
  const [inspector, { clock, random }] = [inspectorOf(cluster), cluster.host];
  for (let at = 0; at < runs.length; at += concurrency) {
    signal.throwIfAborted();
    const acts = runs.slice(at, at + concurrency).map(async ({ prefix, type, name, startedAt }) => {
      try {
        const id = `console ${clock.wall()} ${random.uint32()}`;
        const whole = { ...order, prefix, type, name, startedAt, id };
        const { isDone, hasWorker } = await inspector.act(whole, { signal });
        tally[isDone ? "done" : "skipped"]++;
        tally.hasWorker &&= hasWorker || order.action === "end";
      } catch (error) {
        tally.failed++;
        tally.firstError ??= adviceFor(error);
      }
    });
    await Promise.all(acts);
  }
  return tally;
}

/** Says what has happened, and throws that if anything has failed or nothing was done. */
export function tallyText(tally: Tally, verb: string, refusal: string): string {
  const { done, skipped, failed, firstError, hasWorker } = tally;
  if (done + skipped === 0 && failed === 1) throw new Error(firstError);
  if (done + failed === 0) throw new Error(`Nothing was changed. ${refusal}`);
  const text = [
    `${counted(done, "run was", "runs were")} ${verb}.`,
    done > 0 && !hasWorker && noWorker,
    skipped > 0 && `${counted(skipped, "run was", "runs were")} left alone. ${refusal}`,
    failed > 0 && `The action has failed for ${counted(failed, "run")}: ${firstError}`,
  ]
    .filter(Boolean)
    .join(" ");
  if (failed > 0) throw new Error(text);
  return text;
}

export const retryRefusal = "Only a failed or blocked run can be retried.";

export function runNameOf(id: string): string {
  const address = addressAt(id);
  return address ? `${address.type} ${nameText(address)}` : id.replace(/^:/, "");
}

export function actionsOfRuns(cluster: ConsoleCluster): Action[] {
  /** `orderOf` gets the second id, and the text that the user has entered. */
  const acting =
    (verb: string, refusal: string, orderOf: (part: string, value: string) => Order): Action["run"] =>
    async (ids, signal, { revisions, value }) => {
      const runs = ids.flatMap((id) => {
        const address = addressAt(id);
        return address ? { ...address, startedAt: revisions.get(id) } : [];
      });
      const tally = await actOnAll(cluster, runs, orderOf(partOf(ids), value), signal);
      return tallyText(tally, verb, refusal);
    };
  const hasEnded = "A run that has ended takes no events.";
  const event = (text: string, json: string): Order => ({
    action: "send",
    text,
    json: json.trim() || undefined,
  });
  return [
    { label: runActions.retry, run: acting("retried", retryRefusal, () => ({ action: "retry" })) },
    {
      label: runActions.retryFrom,
      on: "problem",
      asksFirst: true,
      explanation: "This step and all later steps run again, also those that have completed.",
      run: acting("retried", retryRefusal, (part) => ({ action: "retry", step: Number.parseInt(part, 10) })),
    },
    {
      label: runActions.upgrade,
      on: "problem",
      asksFirst: true,
      explanation: "The run continues with this version of the workflow's function, and keeps it.",
      run: acting("retried", retryRefusal, (part) => ({ action: "retry", version: Number(part) })),
    },
    {
      label: runActions.resume,
      on: "row",
      run: acting("resumed", "Only a parked run can be resumed.", () => ({ action: "resume" })),
    },
    {
      label: runActions.cancel,
      asksFirst: true,
      explanation:
        "The running steps are aborted, and the workflow may undo its work. This cannot be undone.",
      run: acting("cancelled", "A run can be cancelled only once, before its end.", () => ({
        action: "cancel",
        text: "The run was cancelled in the console.",
      })),
    },
    {
      label: runActions.end,
      on: "problem",
      asksFirst: true,
      explanation: "The run ends at once as cancelled, and does not undo its work. This cannot be undone.",
      run: acting("ended", "The run has already ended.", () => ({
        action: "end",
        text: "The run was ended in the console.",
      })),
    },
    {
      label: runActions.send,
      on: "problem",
      field: {
        label: "The event's name in the first line, and below it a value as JSON, if any",
        type: "lines",
      },
      run: acting("sent the event", hasEnded, (_, value) => {
        const [name = "", ...rest] = value.trim().split("\n");
        return event(name.trim(), rest.join("\n"));
      }),
    },
    {
      label: runActions.sendAwaited,
      on: "problem",
      field: { label: "The event's value as JSON, or nothing", type: "lines" },
      run: acting("sent the event", hasEnded, event),
    },
  ];
}
