import { connectGroup, type ServedGroup, serveGroup } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { AllowUndefined } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import type { ConsensusGroupsHandle, ConsensusOptions } from "@coterie/replication/internal";
import type { Release, Settings } from "@coterie/simulation";
import type { Operated } from "../operations/site.ts";
import type { BankMember, Command, Deposited, Machine, Query, View } from "./bank.ts";
import type { Program } from "./changes.ts";

/** The functions under test. */
export type Deployed = Pick<Operated, "name" | "create" | "createGroups">;

type Options = AllowUndefined<ConsensusOptions<Command, unknown, Query, View>>;
/** The protocols take any state machine, although `Operated` names that of its own suites. */
type Create = (host: Host, options: Options) => Promise<BankMember>;
type Opening = Pick<Options, "group" | "voters"> & { readonly stateMachine: Machine };
type Service = ServedGroup<Command, unknown, Query, View, Deposited>;

/** What callers use of a group. Only a service takes keys and has a feed. */
export interface Calls extends Partial<Pick<Service, "changes">> {
  propose(command: Command, wait: Wait & { readonly key?: string }): Promise<unknown>;
  read(query: Query, wait: Wait): Promise<View>;
}

export interface NodeParts {
  readonly deployed: Deployed;
  readonly program: Program;
  readonly settings: Settings;
  readonly release: Release;
  readonly acceptReplay: string | undefined;
  readonly onStopped: (group: string, error: Error) => void;
  readonly onDiverged: (group: string, members: readonly NodeId[]) => void;
}

/** Few heartbeats keep idle times cheap, and small segments let a short life trim its journal. */
const hostOptions = { heartbeatIntervalMs: 250, commandBytesMax: 2_048, journalSegmentBytes: 16_384 };

/** One process of the program. The setting `shape` decides whether its groups are plain, services, or share a journal. */
export class BankNode {
  readonly calls: Map<string, Calls> = new Map();
  readonly members: Map<string, BankMember> = new Map();
  readonly #services = new Map<string, Service>();
  readonly #host: Host;
  readonly #parts: NodeParts;
  #groups: Promise<ConsensusGroupsHandle> | undefined;

  constructor(host: Host, parts: NodeParts) {
    this.#host = host;
    this.#parts = parts;
  }

  /** Makes this node a client of a service. */
  connect(group: string, members: readonly NodeId[]): void {
    this.calls.set(group, connectGroup(this.#host, { group, members, stateMachine: this.#machine() }));
  }

  /** Passes a failure to `onStopped`. */
  async open(group: string, founders: readonly NodeId[]): Promise<void> {
    const { settings, onStopped } = this.#parts;
    const options = {
      group,
      voters: founders.includes(this.#host.id) ? founders : [],
      stateMachine: this.#machine(),
    };
    try {
      if (settings.shape === "service") await this.#serve(options);
      else this.calls.set(group, this.#callsOf(await this.#openMember(options)));
    } catch (error) {
      onStopped(group, error as Error);
    }
  }

  async close(group: string): Promise<void> {
    const open = this.#services.get(group) ?? this.members.get(group);
    for (const map of [this.calls, this.members, this.#services]) map.delete(group);
    await open?.close();
  }

  async destroy(group: string): Promise<void> {
    await ((await this.#groups)?.destroy(group) ?? this.members.get(group)?.destroy());
    await this.close(group);
  }

  async shutDown(): Promise<void> {
    await (await this.#groups)?.close();
    await Promise.all([...this.members.keys()].map((group) => this.close(group)));
  }

  #machine(): Machine {
    return this.#parts.program.machine(this.#parts.release, this.#host);
  }

  get #hasNewOptions(): boolean {
    return this.#parts.release === 2 && this.#parts.settings.changesOptions === true;
  }

  async #serve(options: Opening): Promise<void> {
    const service = await serveGroup<Command, unknown, Query, View, Deposited>(this.#host, {
      ...options,
      ...(this.#hasNewOptions && { keyTimeoutMs: 600_000, keysMax: 10_000, eventsMax: 5_000 }),
      log: (_, served) => this.#openMember(served as never) as never,
    });
    this.#services.set(options.group, service);
    this.calls.set(options.group, service);
  }

  async #openMember({ group, ...given }: Opening): Promise<BankMember> {
    const { deployed, program, settings, release, acceptReplay, onStopped, onDiverged } = this.#parts;
    const options = {
      ...given,
      snapshotEntries: this.#hasNewOptions ? 60 : Number(settings.snapshotEntries),
      trailingEntries: Number(settings.trailingEntries),
      sessions: program.sessions?.(release),
      ...(acceptReplay !== undefined && { acceptReplay }),
    };
    if (settings.shape === "groups")
      this.#groups ??= deployed.createGroups(this.#host, { ...hostOptions, journalBytesMax: 30_000 });
    const member = await ((await this.#groups)?.open(group, options) ??
      (deployed.create as unknown as Create)(this.#host, { ...hostOptions, ...options, group }));
    member.on("failed", ({ error }) => onStopped(group, error));
    member.on("diverged", ({ members }) => onDiverged(group, members));
    // Without this listener, the member would print the error.
    member.on("lost-disk", () => {});
    this.members.set(group, member);
    return member;
  }

  #callsOf(member: BankMember): Calls {
    if (!this.#parts.program.sessions) return member;
    // A session is dropped when a call fails, because the limits may have ended it.
    const idle: Awaited<ReturnType<BankMember["openSession"]>>[] = [];
    return {
      read: (query, wait) => member.read(query, wait),
      async propose(command, wait) {
        const session = idle.pop() ?? (await member.openSession(wait));
        const result = await session.propose(command, wait);
        idle.push(session);
        return result;
      },
    };
  }
}
