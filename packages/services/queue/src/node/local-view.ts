import type { Clock, Wait } from "@coterie/ports";
import { rethrowAfter } from "@coterie/service-kit/internal";
import { ifAvailable, isUnavailable } from "@coterie/service-kit/internal/disk";
import { usesReserve } from "../core/capacity/reserve.ts";
import type { QueuesMachine } from "../core/machine.ts";
import type { PutBatch } from "../core/puts/put-batch.ts";
import type { QueueSettings } from "../core/settings/settings.ts";
import type { QueuesLog } from "../options.ts";
import { wasCancelled } from "./puts/cancelled-ids.ts";
import type { PutCommand } from "./puts/put-commands.ts";
import { checkAfterPut, checkBeforePut, type Flows } from "./puts/repeated-flows.ts";
import { type Lack, Room } from "./puts/wait-for-room.ts";
import type { InboxView, ProducerView } from "./views.ts";

/** The group as this node's copy of the state shows it. */
export class LocalView implements ProducerView, InboxView {
  readonly hasWallClock = true;
  readonly supports: number;
  readonly room: Room;
  readonly #log: QueuesLog;
  readonly #machine: QueuesMachine;

  constructor(log: QueuesLog, machine: QueuesMachine, clock: Clock) {
    this.supports = machine.version;
    this.room = new Room(machine, clock);
    this.#log = log;
    this.#machine = machine;
  }

  /** The queues that get messages. */
  queuesOf(command: PutCommand): Iterable<string> {
    if (command.type === "put") return [command.queue];
    if (command.type === "put-flows") return new Set(command.flows.flat().map(({ queue }) => queue));
    return this.#machine.state.queuesFor(command.message.subject).map(({ name }) => name);
  }

  lackFor(command: PutCommand): Lack | undefined {
    return this.room.lackForDeadLetters(this.queuesOf(command), usesReserve(command));
  }

  spareBytesFor(command: PutCommand | PutBatch): number {
    const queues =
      command.type === "put-batch"
        ? new Set(command.puts.flatMap((put) => put?.queue ?? []))
        : this.queuesOf(command);
    return this.room.spareBytes(queues);
  }

  /** A later batch would miss the log's write of this turn. */
  afterCollecting(flush: () => void): void {
    void Promise.resolve().then(flush);
  }

  withoutLacking(batch: PutBatch): PutBatch {
    const puts = batch.puts.map((put) =>
      put && this.room.lackForDeadLetters([put.queue], put.usesReserve) ? null : put,
    );
    return { ...batch, puts };
  }

  checkBeforePut(flows: Flows): void {
    // The check after the put finds the same conflicts.
    ifAvailable(() => checkBeforePut(this.#machine.state, flows));
  }

  async checkAfterPut(flows: Flows, numbers: readonly number[], wait: Wait): Promise<void> {
    // A node without a vote may get the result before it has applied the command.
    const hasIds = flows.some(([root]) => root!.id !== undefined);
    for (let isBehind = hasIds && numbers.some((number) => number > this.#machine.state.lastId); ;) {
      if (isBehind) await this.#log.barrier(wait).catch((error) => rethrowAfter(numbers.length, error));
      try {
        return checkAfterPut(this.#machine.state, flows, numbers);
      } catch (error) {
        // The barrier also waits for a repair.
        if (!isUnavailable(error)) throw error;
        isBehind = true;
      }
    }
  }

  wasCancelled(number: number): boolean {
    return wasCancelled(this.#machine.state, number);
  }

  settingsOf(queue: string): QueueSettings | undefined {
    return this.#machine.state.queues.get(queue)?.settings;
  }

  hasSession(session: number): boolean {
    return this.#machine.state.sessions.has(session);
  }

  hasSeen(turn: number): boolean {
    return this.#machine.state.turn >= turn;
  }

  holderOf(id: number, attempt: number): number {
    // A held message is always in memory.
    const message = ifAvailable(() => this.#machine.state.messages.get(id));
    return message?.attempt === attempt ? message.session : 0;
  }
}
