import { randomUUID } from "node:crypto";
import { printable } from "@coterie/options/internal";
import { askGateway, type GatewayOptions } from "../../client/gateway.ts";
import { RequestRefusedError, SettingsError } from "../../errors.ts";
import { note, say, sayResult } from "../../terminal.ts";

interface Run {
  readonly id: string;
  readonly status: string;
  readonly error?: string;
}

interface RunOptions extends GatewayOptions {
  readonly status?: string;
  readonly limit?: number;
  readonly from?: string;
  readonly fromNumber?: number;
  readonly toVersion?: number;
}

interface Outcome {
  readonly isDone?: boolean;
  readonly isRetried?: boolean;
  readonly hasWorker?: boolean;
}

const actions = {
  retry: ["retried", "Only a failed or blocked run can be retried."],
  resume: ["resumed", "Only a parked run can be resumed."],
  cancel: [
    "cancelled",
    "A run can be cancelled only once, before its end. If it is still open, pass --force.",
  ],
  end: ["ended", "The run has already ended."],
} as const;

async function* runsOf(type: string, options: RunOptions): AsyncGenerator<Run> {
  let after: string | undefined;
  do {
    const page: { runs: Run[]; next?: string } = await askGateway(options, {
      method: "GET",
      path: ["workflows", type],
      query: { status: options.status, after },
    });
    yield* page.runs;
    after = page.next;
  } while (after !== undefined);
}

export async function listRuns(type: string, options: RunOptions): Promise<void> {
  let count = 0;
  for await (const run of runsOf(type, options)) {
    if (++count > (options.limit ?? 100))
      return note("there are older runs: raise --limit, or pass --status");
    sayResult(options.json, run, printable(`${run.id} ${run.status}${run.error ? `: ${run.error}` : ""}`));
  }
  if (count === 0) note(`no run of ${type} matches`);
}

export async function getRun(type: string, id: string, options: GatewayOptions): Promise<void> {
  const run = await askGateway(options, { method: "GET", path: ["workflows", type, id] });
  say(JSON.stringify(run, undefined, options.json ? 0 : 2));
}

/** A worker words its advice for programs. */
function withFlags(message: string): string {
  const quoted = (step: string): string =>
    /^[\w.:/-]+$/.test(step) ? step : `'${step.replaceAll("'", "'\\''")}'`;
  return message
    .replace("to repeat as from,", "to repeat as --from,")
    .replace(/\{ from: (\d+) \}/, "--from-number $1")
    .replace(/\{ from: "(.*)" \}/, (_, step: string) => `--from ${quoted(step)}`);
}

/** A cancelled run needs its code to undo its work. */
async function noteIfStuck(
  type: string,
  id: string,
  { hasWorker }: Outcome,
  options: GatewayOptions,
): Promise<void> {
  const advice = "To end it without undoing anything, pass --force.";
  if (hasWorker === false)
    return note(`${id}: The run cannot end until a process defines ${type}. ${advice}`);
  // The cancellation has succeeded, even if the run cannot be read.
  const run = await askGateway<Run>(options, { method: "GET", path: ["workflows", type, id] }).catch(
    () => undefined,
  );
  if (run?.status === "blocked") note(`${id}: The run cannot end while it is blocked. ${advice}`);
}

/** Acts on one run, or on all runs with a status. One run that refuses does not keep the others from the action. */
export async function changeRuns(
  action: keyof typeof actions,
  type: string,
  id: string | undefined,
  options: RunOptions,
): Promise<void> {
  if ((id === undefined) === (options.status === undefined))
    throw new SettingsError("Give either the id of a run or --status.");
  const [result, refusal] = actions[action];
  const body =
    action === "retry"
      ? JSON.stringify({ from: options.fromNumber ?? options.from, version: options.toVersion })
      : undefined;
  let count = 0;
  for await (const run of id === undefined ? runsOf(type, options) : [{ id }]) {
    count++;
    const request = {
      method: "POST",
      path: ["workflows", type, run.id, action],
      query: { id: randomUUID() },
      body,
    };
    const outcome = await askGateway<Outcome>(options, request).then(
      (answer) => (answer.isDone || answer.isRetried ? answer : refusal),
      (error: unknown) => {
        if (error instanceof RequestRefusedError && [400, 404, 409].includes(error.status))
          return withFlags(error.message);
        throw error;
      },
    );
    if (typeof outcome !== "string") {
      sayResult(options.json, { id: run.id, [result]: true }, `${printable(run.id)} ${result}`);
      if (action === "cancel") await noteIfStuck(type, run.id, outcome, options);
    } else {
      note(`${run.id}: ${outcome}`);
      process.exitCode = 1;
    }
  }
  if (count === 0) note(`no run of ${type} matches`);
}
