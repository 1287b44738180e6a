import { costOfCall, SendWindow } from "@coterie/log-engine/internal";
import { type Host, nextOpening, type Opening, type Random, StoppedError, sleep } from "@coterie/node-kit";
import { Batcher, takeFitting } from "@coterie/service-kit/internal";
import { type Entry, type Operation, operationBytes, rulesEntry } from "../../core/entries.ts";
import type { BrokerMachine } from "../../core/machine.ts";
import { rulesFloor } from "../../core/rules.ts";
import type { BrokerLog } from "../../options.ts";

/** The largest number of entries in flight. While it is reached, new operations wait and then share the next entry. */
export const entriesMax = 2;

/** Limits of one entry. Operations that were added in the same call may exceed them. */
const entrySize = { count: 4_096, bytes: 1_048_576 };
/** Clients must pause while more than a window of operations waits, within these limits. */
const waitingBytes = { min: 262_144, max: 33_554_432 };
const retryMs = 50;
/** How often an entry is proposed while it waits for another node to confirm a downtime. */
const secondClockMs = 250;

/** Incarnation numbers start at the host's epoch times this number. So they grow with each restart of the host. */
const incarnationsMax = 2 ** 20;

/** Operations that were added in the same call. */
interface Group {
  readonly operations: readonly Operation[];
  readonly count: number;
  readonly bytes: number;
}

/**
 * Proposes the operations of this node's clients to the log, in order. An entry with an unknown outcome is proposed again until
 * this node has applied it. The entry's number prevents it from being applied twice.
 */
export class Proposer {
  readonly #host: Host;
  readonly #opening: Opening;
  readonly #random: Random;
  readonly #log: BrokerLog;
  readonly #machine: BrokerMachine;
  readonly #drained: () => void;
  /** Keeps entries short in time, because the lease and the acknowledgements wait behind them. */
  readonly #window: SendWindow = new SendWindow();
  readonly #batcher: Batcher<Group> = new Batcher({
    send: (groups, earlier) => this.#propose(groups, earlier),
    take: (waiting) => {
      const cost = this.#window.size / entriesMax;
      const count = Math.min(entrySize.count, cost / costOfCall(0));
      return takeFitting(waiting, { count, bytes: Math.min(entrySize.bytes, cost) });
    },
    batchesMax: entriesMax,
  });
  /** The number of this incarnation. */
  incarnation: number;
  #number = 0;
  /** Bytes of operations that are not proposed yet. */
  bytes = 0;
  /** Aborted when an incarnation ends, because the incarnation's entries are then obsolete. */
  #ending: AbortController = new AbortController();

  /** `drained` is called each time an entry has been applied. */
  constructor(host: Host, log: BrokerLog, machine: BrokerMachine, drained: () => void) {
    this.#host = host;
    this.#log = log;
    this.#machine = machine;
    this.#drained = drained;
    this.#opening = nextOpening(host, "broker");
    this.#random = host.random.fork("incarnations");
    this.incarnation = Math.max(host.epoch * incarnationsMax + this.#gap(), this.#opening.last + 1);
  }

  /** The epoch begins again with an empty folder. A random gap avoids the numbers that were used with the earlier folder. */
  #gap(): number {
    return this.#random.between(1, incarnationsMax / 2);
  }

  /** The number of this node's latest incarnation in the applied state. */
  get #appliedIncarnation(): number {
    return this.#machine.state.nodes.get(this.#host.id)?.life ?? 0;
  }

  /** Whether the state has a higher number from an earlier folder of this node, and so ignores this incarnation's entries. */
  get isSuperseded(): boolean {
    return this.#appliedIncarnation > this.incarnation;
  }

  /** Whether clients send faster than the log accepts entries. */
  get isBusy(): boolean {
    return this.bytes > Math.min(waitingBytes.max, Math.max(waitingBytes.min, this.#window.size));
  }

  /** Adds operations, which all go into the same entry. */
  add(operations: readonly Operation[]): void {
    let bytes = 0;
    for (const operation of operations) bytes += operationBytes(operation);
    this.bytes += bytes;
    this.#batcher.add({ operations, count: operations.length, bytes });
  }

  /** Proposes an entry even without operations, to renew the node's lease and to advance log time. */
  keepAlive(): void {
    if (this.#batcher.size === 0) this.add([]);
  }

  /** Resolves once all operations added so far are applied. */
  settled(): Promise<void> {
    return this.#batcher.sent();
  }

  /** Starts a new incarnation, because the other nodes may have declared this node lost. Drops pending operations. */
  startIncarnation(): void {
    this.#ending.abort();
    this.#ending = new AbortController();
    this.incarnation = this.isSuperseded ? this.#appliedIncarnation + this.#gap() : this.incarnation + 1;
    this.#number = 0;
    this.#batcher.clear();
    this.bytes = 0;
    this.keepAlive();
  }

  /** If an entry is applied before its predecessor, it has no effect. It is then proposed again after the predecessor. */
  async #propose(groups: readonly Group[], earlier: Promise<void> | undefined): Promise<void> {
    const { id: node, clock } = this.#host;
    const { signal } = this.#ending;
    for (const { bytes } of groups) this.bytes -= bytes;
    const entry: Entry = {
      node,
      life: this.incarnation,
      number: ++this.#number,
      wall: clock.wall(),
      operations: groups.flatMap(({ operations }) => operations),
    };
    const cost = groups.reduce((sum, { count, bytes }) => sum + bytes + count * costOfCall(0), costOfCall(0));
    const flight = this.#window.send(cost, clock.now());
    // Checks whether the entry was applied, because a very slow log may apply it after the call has timed out.
    while (!signal.aborted && !this.#machine.hasApplied(entry))
      try {
        // Even an empty entry needs these rules: by older ones, it would delete the transient queues of the node's last process.
        if (this.#machine.state.rules < rulesFloor)
          await this.#log.propose(rulesEntry(rulesFloor), { signal });
        // After a long wait for a leader, the time of the first attempt would let expired messages be delivered.
        await this.#log.propose({ ...entry, wall: clock.wall() }, { signal });
        if (this.#machine.hasApplied(entry)) break;
        await (this.#machine.state.downtime.isUnconfirmed(node) ? sleep(clock, secondClockMs) : earlier);
      } catch (error) {
        if (error instanceof StoppedError) return;
        if (!signal.aborted) await sleep(clock, retryMs);
      }
    if (signal.aborted) this.#window.drop(flight);
    else this.#window.complete(flight, clock.now());
    this.#drained();
  }

  close(): void {
    this.#opening.end(this.incarnation);
    this.#batcher.close();
    this.#ending.abort();
  }
}
