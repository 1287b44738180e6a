import { createReadStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { CheckerOptionError, HistoryError, ModelError } from "../errors.ts";
import { readHistory } from "../history/json-lines.ts";
import type { Judged } from "../history/judged.ts";
import type { History, ProcessId } from "../history/operation.ts";
import { checkLinearizable } from "../linearizability/check.ts";
import type { Model } from "../linearizability/model.ts";
import { counter } from "../models/counter.ts";
import { kv } from "../models/kv.ts";
import { lock } from "../models/lock.ts";
import { queue } from "../models/queue.ts";
import { register } from "../models/register.ts";
import { set } from "../models/set.ts";
import { drawLinearizability } from "../picture/linearizability.ts";
import { checkTransactions, type TransactionStep } from "../transactions/check.ts";

const USAGE = `coterie-check FILE [--model MODEL] [--html OUT.html] [--steps N]

Checks a recorded history in JSON lines. Use - to read standard input.

  --model   register, kv (default), set, counter, queue, lock: check linearizability
            list-append, transactions (on registers): determine the isolation level
  --html    write a picture of the violation to this file
  --steps   maximum number of search steps before the result is "unknown"

Exit status: 0 no violation, 1 violation, 2 undecided, 3 invalid input, or nothing to check.
`;

type AnyModel = Model<unknown, unknown, unknown>;
const models = { register, kv, set, counter, queue, lock } as unknown as Readonly<Record<string, AnyModel>>;
const transactionModels: Readonly<Record<string, "list-append" | "register">> = {
  "list-append": "list-append",
  transactions: "register",
};

interface Console {
  out(text: string): void;
  error(text: string): void;
}

const standard: Console = {
  out: (text) => process.stdout.write(text),
  error: (text) => process.stderr.write(text),
};

/** Runs the command `coterie-check`, and resolves with its exit status. */
export async function main(args: readonly string[], io: Console = standard): Promise<number> {
  try {
    return await run(args, io);
  } catch (error) {
    if (!isExpected(error)) throw error;
    io.error(`coterie-check: ${error.message}\n`);
    return 3;
  }
}

async function run(args: readonly string[], io: Console): Promise<number> {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      model: { type: "string", default: "kv" },
      html: { type: "string" },
      steps: { type: "string" },
      help: { type: "boolean", short: "h" },
    },
  });
  const [file, ...more] = positionals;
  if (values.help || file === undefined || more.length > 0) {
    (values.help ? io.out : io.error)(USAGE);
    return values.help ? 0 : 3;
  }
  const steps = values.steps === undefined ? undefined : positive("--steps", values.steps);
  const history = await readFrom(file);
  const transactions = Object.hasOwn(transactionModels, values.model)
    ? transactionModels[values.model]
    : undefined;
  if (values.html === "-") throw new CheckerOptionError("--html needs the name of a file, not -");
  if (transactions && values.html === undefined) return judgeTransactions(history, transactions, steps, io);
  if (transactions) throw new CheckerOptionError("--html only works with linearizability models");
  const model = Object.hasOwn(models, values.model) ? models[values.model] : undefined;
  if (!model) throw new CheckerOptionError(`unknown model ${values.model}: see --help`);
  return await judgeLinearizability(history, model, steps, values.html, io);
}

async function judgeLinearizability(
  history: History,
  model: AnyModel,
  steps: number | undefined,
  html: string | undefined,
  io: Console,
): Promise<number> {
  const report = checkLinearizable(history, model, { budget: { steps } });
  const { verdict, parts, violation } = report;
  if (verdict !== "illegal" && reportNothingJudged(report.judged, io)) return 3;
  io.out(`${verdict} (${history.length} operations, ${parts.length} parts, ${report.steps} steps)\n`);
  if (verdict !== "illegal") printJudged(history, report.judged, io);
  if (violation?.blocked !== undefined) {
    const operation = history[violation.blocked]!;
    const { process, completedAt } = operation;
    const place = `operation ${violation.blocked} of process ${process}, completed at ${completedAt}`;
    io.out(`no valid order includes ${place}: ${JSON.stringify(operation)}\n`);
  }
  if (html !== undefined) {
    await writeFile(html, drawLinearizability(history, model, report), { mode: 0o600 });
    io.out(`picture written to ${html}\n`);
  }
  return { linearizable: report.judged.gaps ? 2 : 0, illegal: 1, unknown: 2 }[verdict];
}

function judgeTransactions(
  history: History,
  model: "list-append" | "register",
  steps: number | undefined,
  io: Console,
): number {
  const transactions = history as History<readonly TransactionStep[], readonly TransactionStep[]>;
  const report = checkTransactions(transactions, { model, steps });
  if (report.anomalies.length === 0 && reportNothingJudged(report.judged, io)) return 3;
  for (const { story } of report.anomalies) io.out(`${story}\n`);
  const { strongest, size } = report;
  io.out(`${strongest} (${size.transactions} transactions, ${size.precedences} precedences)\n`);
  if (report.anomalies.length > 0) return 1;
  printJudged(history, report.judged, io);
  return report.judged.gaps ? 2 : 0;
}

/** Prints an error and returns true if the history had no output that could have been wrong. */
function reportNothingJudged({ answers, story }: Judged, io: Console): boolean {
  if (answers === 0) io.error(`coterie-check: ${story}\n`);
  return answers === 0;
}

/** Prints how many operations were checked, and which were not. */
function printJudged(history: History, { kinds, story }: Judged, io: Console): void {
  io.out(`${story}\n`);
  for (const [kind, { asked, answered }] of kinds)
    if (answered === 0) io.out(`NOT CHECKED: none of ${asked} ${kind} operations completed\n`);
  const unanswered = unansweredProcesses(history);
  if (unanswered.length > 0) io.out(`no completed operations: process ${unanswered.join(", ")}\n`);
  const open = history.filter(
    ({ outcome, completedAt }) => outcome === "unknown" && completedAt === undefined,
  );
  if (open.length > 0) io.out(`not completed: ${open.length} operations (was the recording interrupted?)\n`);
}

/** Processes with several calls and no result. After a single call without a result, many clients continue under a new id. */
function unansweredProcesses(history: History): readonly ProcessId[] {
  const calls = Map.groupBy(history, ({ process }) => process);
  return [...calls]
    .filter(([, own]) => own.length > 1 && own.every(({ outcome }) => outcome === "unknown"))
    .map(([process]) => process);
}

async function readFrom(file: string): Promise<History> {
  return await readHistory(file === "-" ? process.stdin : createReadStream(file));
}

function positive(option: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1)
    throw new CheckerOptionError(`${option} must be a positive integer, not ${text}`);
  return value;
}

/** Whether an error is caused by the input, an option or a file. */
function isExpected(error: unknown): error is Error {
  if (error instanceof HistoryError || error instanceof ModelError || error instanceof CheckerOptionError)
    return true;
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  return code.startsWith("ERR_PARSE_ARGS") || /^E[A-Z]+$/.test(code);
}
