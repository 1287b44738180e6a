import type { Clock } from "@coterie/ports";
import { type Call, type Caller, fieldsByType } from "@coterie/service-kit/internal/gateway";
import type { Command, CommandOf, Put } from "../../core/commands.ts";
import type { Report } from "../../core/history/recorder.ts";
import type { Addition, Operation } from "../../core/operations.ts";
import type { BatchedPut, PutBatch } from "../../core/puts/put-batch.ts";
import type { Session } from "../../core/session.ts";
import type { Declare } from "../../core/sessions/declarations.ts";
import type { State } from "../../core/state.ts";
import { GroupLimitError, isDenial, QueueFullError } from "../../errors.ts";
import { checkChunks } from "../../node/history/reports.ts";
import type { DatedPut, PutCommand } from "../../node/puts/put-commands.ts";
import type { QueuesNode } from "../../node/queues.ts";
import { chooseQueueOptions, type DeclaredOptions, type QueueOptions } from "../../options.ts";
import { ClientQuotas } from "./client-quotas.ts";
import type { Permissions } from "./permissions.ts";
import { commandFields, gatewayFields } from "./request-fields.ts";

type AnyCommand = Command | Operation | Addition;
type Cancellation = Extract<Addition, { readonly type: "cancel-message" | "cancel-id" }>;
type SetAside = Extract<Addition, { readonly type: "set-aside" }>;

/** A client's sessions have this epoch, which no node has. So no client can pass for a node. */
const clientEpoch = 0;
/** No session has this number. */
const noSession = 0;
/** A group has room for few sessions, so opening one counts as this many calls. */
const sessionCost = 500;
/** This many messages in a command cost as much as a call. */
const messagesPerCall = 4;
const chunksPerCall = 100;

/** The session, if it exists and belongs to this client. */
export function sessionOf(state: State, id: number, caller: Caller): Session | undefined {
  const session = state.sessions.get(id);
  return session?.client === caller.id && session.epoch === clientEpoch ? session : undefined;
}

/** Turns what clients send into the commands that this node would propose for its own callers. */
export class ClientCommands {
  readonly #node: QueuesNode;
  readonly #permissions: Permissions;
  readonly #clock: Clock;
  readonly #quotas: ClientQuotas;

  constructor(node: QueuesNode, permissions: Permissions, clock: Clock) {
    this.#node = node;
    this.#permissions = permissions;
    this.#clock = clock;
    this.#quotas = new ClientQuotas(node.machine, clock);
  }

  /** Throws `OptionError`, `AccessDeniedError`, and the errors that a node finds before it proposes. */
  commandOf(sent: unknown, call: Call): Command | Promise<Command> {
    const command = fieldsByType<AnyCommand>("command", sent, commandFields, gatewayFields);
    for (const field of ["queue", "to"]) this.#rename(command, field);
    return this.#complete(command, call) as Command | Promise<Command>;
  }

  #rename(request: object, field: string): void {
    const names = request as Record<string, string>;
    if (field in names) names[field] = this.#node.catalog.nameHere(names[field]!);
  }

  get #wall(): number {
    return Math.round(this.#clock.wall());
  }

  #complete(command: AnyCommand, call: Call): AnyCommand | Promise<AnyCommand> {
    const { caller } = call;
    if (command.type === "report") return this.#report(command, caller);
    if (command.type === "declare") return this.#declare(command, caller);
    if ("session" in command) return this.#inSession(command, caller);
    switch (command.type) {
      case "put":
      case "publish":
      case "put-flows":
        return this.#put(command, caller);
      case "put-batch":
        return this.#putBatch(command, caller);
      case "acknowledge-late":
        this.#permissions.demandAny(caller, "write");
        caller.charge(command.endings.length / messagesPerCall);
        for (const { queue } of command.endings) this.#permissions.demand(caller, queue, "consume");
        return { ...command, version: 11 };
      case "open-queue":
        return this.#openQueue(command, call);
      case "open":
        caller.charge(sessionCost);
        this.#permissions.demandAny(caller, "write");
        return {
          ...command,
          client: caller.id,
          epoch: clientEpoch,
          supports: this.#node.view.supports,
          at: this.#wall,
        };
      default:
        return this.#change(
          command as Operation | SetAside | Cancellation | CommandOf<"purge" | "move" | "remove-queue">,
          caller,
        );
    }
  }

  /** The session of another client counts as one that has ended. After a restore, its number may have been this client's. */
  #inSession(sent: Extract<Command, { readonly session: number }>, caller: Caller): Command {
    this.#permissions.demandAny(caller, "write");
    const isOwn = sessionOf(this.#node.machine.state, sent.session, caller) !== undefined;
    const command = isOwn ? sent : { ...sent, session: noSession };
    if (command.type === "consume") this.#permissions.demand(caller, command.queue, "consume");
    if (command.type === "consume" && command.pool) return { ...command, version: 10 };
    if (command.type === "renew") return { ...command, supports: this.#node.view.supports };
    if (command.type !== "settle") return command;
    caller.charge(command.endings.length / messagesPerCall);
    return { ...command, tellsLate: true, at: this.#wall };
  }

  /** A report that cannot take effect becomes a command that does nothing. */
  #report(report: Report, caller: Caller): AnyCommand {
    const { machine } = this.#node;
    this.#permissions.demandAny(caller, "write");
    checkChunks(report.chunks);
    caller.charge(report.chunks.length / chunksPerCall);
    if (sessionOf(machine.state, report.session, caller) === undefined) return { type: "tick" };
    return { ...report, version: 7 };
  }

  #put(sent: PutCommand, caller: Caller): PutCommand {
    const at = this.#wall;
    const command: PutCommand =
      sent.type === "put-flows" ? { ...sent, at, version: 3 } : { ...sent, at, version: 10 };
    const messages = messagesOf(command);
    this.#completePuts(messages, at, caller);
    // A token that may only add gets a new message instead of the earlier one.
    for (const [root, child] of command.type === "put-flows" ? command.flows : [])
      if (root!.owns && child && !this.#permissions.allows(caller, child.queue, "change"))
        Object.assign(root!, { owns: {} });
    this.#demand(command, messages, caller);
    return command;
  }

  /** Leaves out the puts that would fail alone. The client repeats those alone, and so gets their errors. */
  #putBatch({ type, puts }: PutBatch, caller: Caller): PutBatch {
    const at = this.#wall;
    const messages = puts as readonly BatchedPut[];
    this.#permissions.demandAny(caller, "add");
    this.#completePuts(messages, at, caller);
    const ifAllowed = (put: BatchedPut): BatchedPut | null => {
      const single = {
        type: "put",
        queue: put.queue,
        messages: [put],
        usesReserve: put.usesReserve,
      } as const;
      try {
        this.#demand(single, single.messages, caller);
        return put;
      } catch (error) {
        if (isDenial(error) || error instanceof QueueFullError || error instanceof GroupLimitError)
          return null;
        throw error;
      }
    };
    return { type, version: 10, puts: messages.map(ifAllowed), at };
  }

  #completePuts(messages: readonly Put[], at: number, caller: Caller): void {
    caller.charge(messages.length / messagesPerCall);
    for (const put of messages) {
      this.#rename(put, "queue");
      setDelay(put, at);
      if (put.awaitedBy !== undefined) Object.assign(put, { awaitedBy: caller.id });
      if (put.tags) Object.assign(put, { tags: put.tags.length > 0 ? [...new Set(put.tags)] : undefined });
    }
  }

  /** Checks the client's rights, and the limits that the state machine does not check. */
  #demand(command: PutCommand, messages: readonly Put[], caller: Caller): void {
    const { view } = this.#node;
    const queues = [...view.queuesOf(command)];
    if (command.type === "publish") this.#permissions.demandPublish(caller, command.message.subject, queues);
    else for (const queue of queues) this.#permissions.demand(caller, queue, "put");
    if (messages.some(({ replace }) => replace))
      for (const queue of queues) this.#permissions.demand(caller, queue, "change");
    if (command.type === "put-flows") view.checkBeforePut(command.flows);
    const lack = view.lackFor(command);
    if (lack) throw Object.assign(new QueueFullError(lack.queue, lack.lacks, lack.limit), lack);
    this.#quotas.demandIds(command);
  }

  async #openQueue(
    { queue, settings: given }: CommandOf<"open-queue">,
    { caller, timeoutMs }: Call,
  ): Promise<Command> {
    const { catalog } = this.#node;
    this.#permissions.demandOpen(caller, queue, given);
    const { settings, defaults } = chooseQueueOptions(queue, given as never);
    const isNew = this.#node.view.settingsOf(queue) === undefined;
    const deadLetters = isNew ? defaults.deadLetters : settings.deadLetters;
    this.#demandTargets(caller, { ...settings, deadLetters: deadLetters ?? null });
    const { declared } = settings as DeclaredOptions;
    if (declared) this.#demandTargets(caller, declared);
    const command = catalog.commandOf(queue, settings);
    const subjects = settings.subjects ?? declared?.subjects;
    if (subjects) this.#quotas.reserveSubjects(queue, subjects);
    if (settings.deadLetters && catalog.isElsewhere(settings.deadLetters))
      await this.#node.open(settings.deadLetters, { timeoutMs });
    return command;
  }

  #demandTargets(caller: Caller, { deadLetters, failureQueue, subjects = [] }: QueueOptions): void {
    if (deadLetters) this.#permissions.demand(caller, deadLetters, "put");
    if (failureQueue) this.#permissions.demand(caller, failureQueue, "put");
    for (const pattern of subjects) this.#permissions.demandSubject(caller, pattern);
  }

  #declare(sent: Declare, caller: Caller): AnyCommand {
    const { state } = this.#node.machine;
    this.#permissions.demand(caller, sent.queue, "open");
    const definitions = sent.definitions.map((one) => ({ ...chooseQueueOptions(sent.queue, one).settings }));
    for (const one of definitions) this.#demandTargets(caller, one);
    // The group refuses this command, so the client tries again.
    if (!sessionOf(state, sent.session, caller)) return { type: "renew", session: noSession };
    for (const { subjects } of definitions) if (subjects) this.#quotas.reserveSubjects(sent.queue, subjects);
    return { ...sent, version: 11, definitions };
  }

  #change(
    command: Operation | SetAside | Cancellation | CommandOf<"purge" | "move" | "remove-queue">,
    caller: Caller,
  ): AnyCommand {
    this.#permissions.demand(caller, command.queue, "change");
    if ("to" in command) this.#permissions.demand(caller, command.to, "put");
    if ("ids" in command) caller.charge(command.ids.length / messagesPerCall);
    switch (command.type) {
      case "remove-queue":
        return command;
      case "purge":
      case "move":
        return { ...command, version: 1 };
      case "cancel-message":
        return { ...command, version: 7 };
      case "cancel-id":
        return { ...command, version: 10 };
      case "set-aside":
        return { ...command, version: 3, at: this.#wall };
      case "reschedule":
        return { ...command, version: 2, at: this.#wall };
      default:
        return { ...command, version: 2 };
    }
  }
}

function messagesOf(command: PutCommand): readonly Put[] {
  if (command.type === "put") return command.messages;
  return command.type === "publish" ? [command.message] : command.flows.flat();
}

/** Turns a date into a delay. Only a message with a key can be set aside. */
function setDelay(put: { -readonly [Field in keyof DatedPut]?: DatedPut[Field] }, wall: number): void {
  if (put.dueAt !== undefined) put.delayMs = Math.max(0, put.dueAt - wall);
  if ("dueAt" in put) delete put.dueAt;
  if ("isAside" in put && put.key === undefined) delete put.isAside;
}
