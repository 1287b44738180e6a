import { OptionError } from "@coterie/options";
import { ownerOption } from "@coterie/service-kit/internal";
import { encodePooled } from "@coterie/state-machine";
import type { CommandOf, Put } from "../../core/commands.ts";
import type { FlowPut } from "../../core/flows/flows.ts";
import { limits } from "../../core/limits.ts";
import type { Addition } from "../../core/operations.ts";
import type { PutBatch } from "../../core/puts/put-batch.ts";
import { checkName, checkPut, type Flow, type PutOptions } from "../../options.ts";

/** The commands that add messages. */
export type PutCommand = CommandOf<"put" | "publish"> | Extract<Addition, { readonly type: "put-flows" }>;

/** The option of a put whose caller waits for the outcome. */
export const awaited: unique symbol = Symbol("awaited");

/** The option that limits `keyOrder: "due"` to the put's own delay, so that a postponed message keeps its turn. */
export const keepsTurn: unique symbol = Symbol.for("coterie.queue.keepsTurn");

/** The option of `reschedule` with the date from which its delay was calculated. */
export const dueDate: unique symbol = Symbol.for("coterie.queue.dueDate");

/** The wall clock of a caller. Only a node's is trusted to turn a date into a delay. */
export interface CallTime {
  readonly wall: number;
  readonly isTrusted: boolean;
}

/** See `Put.dueOrder`. Undefined if the message has neither a date nor a delay. */
export function dueOrderOf(wall: number, at: Date | undefined, delayMs = 0): number | undefined {
  if (at !== undefined) return Math.max(0, at.getTime());
  return delayMs > 0 ? Math.max(0, Math.floor(wall + delayMs) - 0.5) : undefined;
}

/** A client leaves it to its gateway to turn a date into a delay. */
export type DatedPut = Put & { readonly dueAt?: number };

/** Throws `OptionError`, and an error if a body cannot be encoded. */
export function putsOf(all: readonly unknown[], options: PutOptions, time: CallTime): DatedPut[] {
  checkPut(options);
  const { key, priority, at, ttlMs, id, keyOrder, attemptsMax } = options;
  const { wall, isTrusted } = time;
  const dueAt = isTrusted ? undefined : at?.getTime();
  const dueInMs = at === undefined || !isTrusted ? options.delayMs : at.getTime() - wall;
  const delayMs = dueInMs && Math.max(0, dueInMs);
  const mayYield = (keyOrder ?? "put") !== "put" && key !== undefined;
  const isAside = mayYield && (delayMs || at || !(keepsTurn in options)) ? true : undefined;
  const delayMsMax = Number.isFinite(options.delayMsMax) ? options.delayMsMax : undefined;
  const about = {
    key,
    priority,
    delayMs,
    dueAt,
    // With `delayMsMax`, only the group knows when the message is due.
    dueOrder: isAside && delayMsMax === undefined ? dueOrderOf(wall, at, delayMs) : undefined,
    ttlMs,
    id,
    isAside,
    keepsTurn: keepsTurn in options ? isAside : undefined,
    attemptsMax,
    replace: options.replace || undefined,
    delayMsMax,
    keyPriority: (keyOrder === "priority" && key !== undefined && priority) || undefined,
    tags: options.tags?.length ? [...new Set(options.tags)] : undefined,
    keep: options.keep || undefined,
    keepMs: options.keepMs,
    // A gateway fills in the id of its client.
    awaitedBy: awaited in options ? "" : undefined,
    rememberMs: options.rememberMs,
  };
  const given: Record<string, unknown> = {};
  for (const name in about) {
    const value = about[name as keyof typeof about];
    if (value !== undefined) given[name] = value;
  }
  return all.map((body) => ({ body: encodePooled(body), ...given }));
}

/** Lists the messages of each flow, each parent before its children. Throws like `putsOf`. */
export function flowPutsOf(flows: readonly Flow[], time: CallTime): FlowPut[][] {
  let count = 0;
  return flows.map((root) => {
    const puts: FlowPut[] = [];
    const todo: [Flow, number | undefined][] = [[root, undefined]];
    for (let next = todo.pop(); next !== undefined; next = todo.pop()) {
      const [flow, parent] = next;
      if (typeof flow !== "object" || flow === null)
        throw new OptionError(`A flow must be an object with a queue and a body, not ${String(flow)}.`);
      const { queue, body, children = [], ...options } = flow;
      checkName(queue);
      if (!Array.isArray(children))
        throw new OptionError(`children must be a list, not ${String(children)}.`);
      if (++count + todo.length + children.length > limits.putMax)
        throw new OptionError(`putFlow takes at most ${limits.putMax} messages.`);
      if (parent !== undefined && options.id !== undefined)
        throw new OptionError("Only the root of a flow can have an id, which covers its children.");
      if (options.replace && children.length > 0)
        throw new OptionError(
          "A message with children cannot replace another. Cancel the earlier flow instead.",
        );
      for (const child of children.toReversed()) todo.push([child, puts.length]);
      puts.push({ ...putsOf([body], options, time)[0]!, queue, ...(parent !== undefined && { parent }) });
    }
    const owner = ownerOption(root);
    if (owner)
      puts[0] = { ...puts[0]!, owns: owner.continues === undefined ? {} : { continues: owner.continues } };
    return puts;
  });
}

/** Delays count from the call, so the time for which the call has waited is subtracted. */
export function afterWait<Sent extends PutCommand | PutBatch>(command: Sent, ms: number): Sent {
  if (ms < 1) return command;
  const waitedMs = Math.floor(ms);
  const shortened = <One extends Put>(put: One): One =>
    put.delayMs ? { ...put, delayMs: Math.max(0, put.delayMs - waitedMs) } : put;
  const at = command.at! + waitedMs;
  return { ...mapPuts(command, shortened), at };
}

function mapPuts<Sent extends PutCommand | PutBatch>(
  command: Sent,
  change: <One extends Put>(put: One) => One,
): Sent {
  if (command.type === "put") return { ...command, messages: command.messages.map(change) };
  if (command.type === "put-batch")
    return { ...command, puts: command.puts.map((put) => put && change(put)) };
  if (command.type === "publish") return { ...command, message: change(command.message) };
  return { ...command, flows: command.flows.map((flow) => flow.map(change)) };
}
