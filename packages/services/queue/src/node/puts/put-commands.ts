import { OptionError } from "@coterie/host";
import { ownerOption } from "@coterie/service-blocks/internal";
import { encodePooled } from "@coterie/state-machine";
import type { Command, CommandOf, Put } from "../../core/commands.ts";
import type { FlowPut } from "../../core/flows/flows.ts";
import { limits } from "../../core/limits.ts";
import type { Addition } from "../../core/operations.ts";
import type { PutBatch } from "../../core/puts/put-batch.ts";
import { checkName, checkPut, type Flow, type PutOptions } from "../../options.ts";
import type { Upgrades } from "../upgrade.ts";

/** The commands that add messages. */
export type PutCommand = CommandOf<"put" | "publish"> | Extract<Addition, { readonly type: "put-flows" }>;

/** The option of a put whose caller waits for the outcome. */
export const awaited: unique symbol = Symbol("awaited");

/** The option that limits `keyOrder: "due"` to the put's own delay, so that a postponed message keeps its turn. */
export const keepsTurn: unique symbol = Symbol.for("coterie.queue.keepsTurn");

/** A client leaves it to its gateway to turn a date into a delay. */
export type DatedPut = Put & { readonly dueAt?: number };

/** `wall` is the time of the put; undefined in a client. Throws `OptionError`, and an error if a body cannot be encoded. */
export function putsOf(all: readonly unknown[], options: PutOptions, wall: number | undefined): DatedPut[] {
  checkPut(options);
  const { key, priority, at, ttlMs, id, keyOrder, attemptsMax } = options;
  const dueAt = wall === undefined ? at?.getTime() : undefined;
  const dueInMs = at === undefined || wall === undefined ? options.delayMs : at.getTime() - wall;
  const delayMs = dueInMs && Math.max(0, dueInMs);
  const mayYield = (keyOrder ?? "put") !== "put" && key !== undefined;
  const isAside = mayYield && (delayMs || dueAt || !(keepsTurn in options)) ? true : undefined;
  const about = {
    key,
    priority,
    delayMs,
    dueAt,
    ttlMs,
    id,
    isAside,
    keepsTurn: keepsTurn in options ? isAside : undefined,
    attemptsMax,
    replace: options.replace || undefined,
    delayMsMax: Number.isFinite(options.delayMsMax) ? options.delayMsMax : undefined,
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
export function flowPutsOf(flows: readonly Flow[], wall: number | undefined): FlowPut[][] {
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
      puts.push({ ...putsOf([body], options, wall)[0]!, queue, ...(parent !== undefined && { parent }) });
    }
    const owner = ownerOption(root);
    if (owner)
      puts[0] = { ...puts[0]!, owns: owner.continues === undefined ? {} : { continues: owner.continues } };
    return puts;
  });
}

/** Ids, delays and `keyOrder` work better with version 3. */
function wantsVersion3(messages: readonly Put[]): boolean {
  return messages.some(({ id, delayMs }) => id !== undefined || delayMs);
}

/** Only version 7 keeps a history, and lets a flow continue after a retry. */
function wantsVersion7(messages: readonly Put[]): boolean {
  return messages.some((put) => "parent" in put || put.keep || put.keepMs);
}

/** Tries the upgrades that the messages want. Returns a promise if all puts should wait for that, so that they stay in order. */
export function upgradeFor(
  { upgrade, upgradeTo7, upgradeTo10 }: Upgrades,
  messages: readonly Put[],
): Promise<unknown> | undefined {
  const to3 = !upgrade.isDone && wantsVersion3(messages) ? upgrade.request() : undefined;
  const to7 = wantsVersion7(messages) ? upgradeTo7?.request() : undefined;
  const to10 =
    !upgradeTo10?.isDone && messages.some((put) => "owns" in put) ? upgradeTo10?.request() : undefined;
  return (to3 ?? to7 ?? to10) && Promise.all([to3, to7, to10]);
}

/** Whether the messages have options that do not work without version 7. */
function needsVersion7(messages: readonly Put[]): boolean {
  return messages.some(({ replace, attemptsMax, tags }) => replace || attemptsMax || tags);
}

/** The fields of a put that do not work without version 10. */
const version10Fields: readonly (keyof Put)[] = ["delayMsMax", "keyPriority"];

function needsVersion10(messages: readonly Put[]): boolean {
  return messages.some(
    (put) => put.rememberMs === 0 || version10Fields.some((field) => put[field] !== undefined),
  );
}

/** Uses version 3 only if the messages need it, and all members support it. */
export function versioned(command: PutCommand, messages: readonly Put[], isUpgraded: boolean): Command {
  if (needsVersion10(messages)) return { ...command, version: 10 } as unknown as Command;
  if (needsVersion7(messages)) return { ...command, version: 7 } as unknown as Command;
  const isNew = isUpgraded && messages.some(({ id, isAside }) => id !== undefined || isAside);
  return (isNew ? { ...command, version: 3 } : command) as Command;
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

/** For a group without version 11. There, only a message without a delay can keep its turn. */
export function beforeVersion11(command: Command): Command {
  return mapPuts(command, <One extends DatedPut>(put: One): One => {
    if (!put.keepsTurn) return put;
    const { keepsTurn: _, isAside, ...older } = put;
    return (put.delayMs || put.dueAt ? { ...older, isAside } : older) as One;
  });
}

function mapPuts<Sent extends Command | Addition>(
  command: Sent,
  change: <One extends Put>(put: One) => One,
): Sent {
  if (command.type === "put") return { ...command, messages: command.messages.map(change) };
  if (command.type === "put-batch")
    return { ...command, puts: command.puts.map((put) => put && change(put)) };
  if (command.type === "publish") return { ...command, message: change(command.message) };
  if (command.type === "put-flows")
    return { ...command, flows: command.flows.map((flow) => flow.map(change)) };
  return command;
}
