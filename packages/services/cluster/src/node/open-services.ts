import { PartStack } from "@coterie/host/internal";
import { hastenFirstElection } from "@coterie/log-engine";
import { Deadline, endsWithin, errorText, NewerDataError, withHost } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import type { RaftGroups } from "@coterie/raft";
import { committedLogOf, refuseForwarded } from "@coterie/replication/internal";
import { realStateDisk } from "@coterie/service-kit/internal/disk";
import type { Group } from "@coterie/service-kit/internal/node";
import { addGroup } from "../peers/groups.ts";
import { type JumpParts, NumberJump } from "../recovery/number-jump.ts";
import type { NodeContext, OpeningContext, ServiceDescription } from "../services/description.ts";
import type { ServiceList } from "../services/list.ts";
import { reportDisposal } from "./disposed-replica.ts";
import type { NodeLife } from "./node-life.ts";
import { raiseGroup } from "./versions/raise-group.ts";
import type { VersionKeeper } from "./versions/version-keeper.ts";
import { isTokenWrite, WriteGate } from "./write-gate.ts";

export interface OpenServicesParts extends NodeContext, JumpParts {
  readonly serviceList: ServiceList;
  readonly life: NodeLife;
  readonly raft: RaftGroups;
  readonly versions: VersionKeeper;
  /** The services add their groups here. */
  readonly groups: Map<string, Group>;
  readonly backup?: { readonly backlogBytesMax: number } | undefined;
  /** Discards a group whose files are damaged, so that it can be opened again. Otherwise throws `error`. */
  readonly discard: (group: string, error: unknown) => Promise<void>;
}

/** The options with which this node would begin a service's groups. */
export interface Founding {
  readonly voters: readonly NodeId[];
  readonly needsAllFounders?: false;
}

/** The services that are open on this node. Knows them only by their descriptions. */
export class OpenServices implements AsyncDisposable {
  /** Describes each service without a group that the program has closed. */
  readonly disposals: string[] = [];
  readonly #parts: OpenServicesParts;
  readonly #opening: Map<string, Promise<AsyncDisposable>> = new Map();
  readonly #open: Map<string, AsyncDisposable> = new Map();
  /** Services whose failure to open was reported. */
  readonly #failed: Set<string> = new Set();
  /** Stops hastening the first election and raising the version, for each group. */
  readonly #stops: Map<string, () => void> = new Map();
  readonly #jump: NumberJump;
  readonly #gate: WriteGate = new WriteGate();
  /** The parts that the descriptions have added. */
  readonly #added: PartStack = new PartStack();

  constructor(parts: OpenServicesParts) {
    this.#parts = parts;
    if (parts.backup) this.#gate.guard(parts.record, isTokenWrite);
    this.#jump = new NumberJump(parts);
  }

  get names(): readonly string[] {
    return [...this.#open.keys()];
  }

  /** A service that is open. It may not have caught up yet. */
  get<Service extends AsyncDisposable>(name: string): Service | undefined {
    return this.#open.get(name) as Service | undefined;
  }

  metrics(): Record<string, number> {
    const all = [...this.#open].map(([name, service]) =>
      this.#describe(name).metrics?.(service, this.#parts),
    );
    return Object.assign({}, ...all);
  }

  /** Waits until this node has the current state of an open service. */
  catchUp(name: string, wait: Wait): Promise<unknown> | undefined {
    return this.#describe(name).catchUp?.(this.#parts, wait) ?? this.#parts.groups.get(name)?.barrier(wait);
  }

  /** Opens a service, unless it is open. After an error, the next call tries again. */
  open(name: string, founding: Founding): Promise<AsyncDisposable> {
    let opening = this.#opening.get(name);
    if (opening === undefined) {
      opening = this.#createOrDiscard(name, founding, []);
      this.#opening.set(name, opening);
      opening.then(
        (service) => this.#open.set(name, service),
        (error: unknown) => {
          this.#opening.delete(name);
          if (error instanceof NewerDataError) return this.#parts.host.fail(error);
          if (!this.#failed.has(name))
            this.#parts.host.warn(`The service ${name} did not open: ${errorText(error)}`);
          this.#failed.add(name);
        },
      );
    }
    const usable = opening.then((service) => this.#jump.complete(this.#describe(name)).then(() => service));
    // Not every caller waits for the service.
    usable.catch(() => {});
    return usable;
  }

  /**
   * Waits while the services read their files. A conversion may take longer than the timeout of a call, and would
   * begin again if the program then gave up. Does not wait for the repair of a file. Throws `OptionError` and the signal's reason.
   */
  async whenRead(signal: AbortSignal): Promise<void> {
    const { host } = this.#parts;
    const { id, clock, health } = host;
    const readers = [...this.#parts.serviceList.values()].filter(({ readsFiles }) => readsFiles);
    const opened = Promise.allSettled(readers.map(({ name }) => this.#opening.get(name)));
    for (let seconds = 1; !(await endsWithin(clock, opened, { signal, timeoutMs: 1_000 })); seconds++) {
      signal.throwIfAborted();
      if (health?.problems.length) return;
      if (seconds === 10)
        host.warn(
          `Node ${id} is still reading its data. After an upgrade or a restore, this can take minutes.`,
        );
    }
    for (const result of await opened)
      if (result.status === "rejected" && result.reason instanceof OptionError) throw result.reason;
  }

  #describe(name: string): ServiceDescription {
    const description = this.#parts.serviceList.get(name);
    if (description === undefined) throw new Error(`${name} is unknown here: update this node`);
    return description;
  }

  /** Discards each damaged group of the service once, and then tries again. */
  async #createOrDiscard(
    name: string,
    founding: Founding,
    discarded: readonly string[],
  ): Promise<AsyncDisposable> {
    const failed = new Map<unknown, string>();
    try {
      return await this.#create(name, founding, failed);
    } catch (error) {
      const group = failed.get(error) ?? name;
      if (!this.#describe(name).replication || discarded.includes(group)) throw error;
      await this.#parts.discard(group, error);
      // The store remembers itself which shards it must not begin again.
      const isShard = this.#parts.shards.names.includes(group);
      return this.#createOrDiscard(name, isShard ? founding : { voters: [] }, [...discarded, group]);
    }
  }

  /** `failed` gets the group that each error is about. */
  async #create(name: string, founding: Founding, failed: Map<unknown, string>): Promise<AsyncDisposable> {
    const { host, raft, groups, shards, options, versions, backup, quotas } = this.#parts;
    const description = this.#describe(name);
    const bounds = quotas.disk.logBounds(shards.sharding?.shards ?? options.store?.shards);
    const boundedHost =
      bounds && !host.stateDisk
        ? withHost(host, { stateDisk: { ...realStateDisk, ...bounds.stateFile } })
        : host;
    const log: OpeningContext["log"] = async (_, { group, ...rest }) => {
      const isShard = shards.names.includes(group);
      const replication = description.replication!;
      const table = replication.versions(isShard);
      versions.limit(rest.stateMachine, table);
      // The store opens a shard without voters if this node is not among its first ones, or has left it.
      const needsAllFounders = rest.voters.length === 0 || (founding.needsAllFounders ?? true);
      const member = await raft
        .open(group, { ...bounds?.log, ...rest, ...options.snapshots, needsAllFounders })
        .catch((error: unknown) => {
          failed.set(error, group);
          throw error;
        });
      // The group may take a snapshot before the backup has learned which entries it needs.
      if (backup) committedLogOf(member).keepAfter(0, backup.backlogBytesMax);
      if (backup) this.#gate.guard(member);
      // A node opens shards that it does not hold. The `ShardKeeper` adds the others to `groups`.
      addGroup(isShard ? new Map() : groups, group, member);
      this.#stops.get(group)?.();
      const stopHastening = hastenFirstElection(host, member);
      // Each service raises itself to its floor, which may take several steps.
      const target = (): number => (versions.isAboveFloor ? (table[versions.current] ?? 0) : 0);
      const raiser = raiseGroup(host.clock, member, target, replication.upgrade);
      const stopListening = versions.events.on("risen", raiser.attempt);
      this.#stops.set(group, () => {
        stopHastening();
        stopListening();
        raiser.stop();
      });
      return member;
    };
    try {
      const service = await description.open({
        ...{ ...this.#parts, boundedHost, log, voters: founding.voters },
        jumped: () => this.#jump.complete(description),
        use: (part) => this.#added.use(part),
      });
      // The program gets only a borrowed handle of the store, whose shards close whenever they move.
      if (name !== "store")
        this.#added.defer(
          reportDisposal(this.#parts, name, groups.get(name) ?? service, (text) => this.disposals.push(text)),
        );
      return service;
    } catch (error) {
      this.#stops.get(name)?.();
      groups.delete(name);
      await raft.close(name);
      throw error;
    }
  }

  /** Afterwards, no service acknowledges a write, but the backup can still read them all. */
  async endWrites(timeoutMs: number): Promise<void> {
    const { clock } = this.#parts.host;
    const time = new Deadline(clock, { timeoutMs });
    const ended = [...this.#open].map(([name, service]) => this.#describe(name).beforeLastUpload?.(service));
    await endsWithin(clock, Promise.allSettled(ended), { timeoutMs });
    const groups = [...this.#parts.groups.values()];
    for (const group of groups) refuseForwarded(group);
    await this.#gate.close(clock, time.left);
  }

  /** Lets running handlers end. */
  async drain(wait: Wait): Promise<void> {
    await Promise.all([...this.#open].map(([name, service]) => this.#describe(name).drain?.(service, wait)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#jump[Symbol.dispose]();
    const services = await Promise.allSettled(this.#opening.values());
    await this.#added[Symbol.asyncDispose]();
    for (const stop of this.#stops.values()) stop();
    await Promise.all(
      services.map((service) => service.status === "fulfilled" && service.value[Symbol.asyncDispose]()),
    );
  }
}
