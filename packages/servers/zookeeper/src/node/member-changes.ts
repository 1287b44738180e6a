import { type FollowedLog, MembersChangeError, NotLeaderError } from "@coterie/log-engine";
import { type Host, StoppedError, TimeoutError } from "@coterie/node-kit";
import type { Chosen } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { type ChangeableGroup, ChangeWaiter, changeMembers, LeaderDuty } from "@coterie/service-kit/internal";
import { code } from "../core/codes.ts";
import type { ClientWrite, Command, Reply, Result } from "../core/commands.ts";
import { addressesOf, configurationPath, readEnsemble, type Servers, votersOf } from "../core/ensemble.ts";
import type { ZooKeeperMachine } from "../core/machine.ts";
import { ensembleOf, pendingEnsemble } from "../core/reconfiguration.ts";
import { writeStat } from "../core/znode.ts";
import { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import type { ZooKeeperOptions } from "../options.ts";

export type Log = FollowedLog<Command, Result, null, null>;

/** How long a reconfiguration may take. New servers get half of this time to respond. */
const changeMs = 20_000;
/** How often a server checks whether it has become the leader, and how long a leader waits before it tries again. */
const retryMs = 500;

type Settings = Pick<Chosen<ZooKeeperOptions>, "configuration" | "reconfig">;

/** Handles reconfigurations. Any server can store a client's request in the tree, and the leader carries it out. */
export class MemberChanges {
  readonly #host: Host;
  readonly #log: Log;
  readonly #machine: ZooKeeperMachine;
  readonly #settings: Settings;
  readonly #changes: ChangeWaiter;
  readonly #duty: LeaderDuty;

  constructor(host: Host, log: Log, machine: ZooKeeperMachine, settings: Settings) {
    this.#host = host;
    this.#log = log;
    this.#machine = machine;
    this.#settings = settings;
    this.#changes = new ChangeWaiter(host.clock);
    this.#duty = new LeaderDuty(host, log, {
      task: () => {
        const wanted = pendingEnsemble(machine.state.tree);
        return wanted && { id: wanted.version, inMs: 0 };
      },
      perform: () => this.#reconcile(),
      patienceMs: retryMs,
      retryMs,
    });
  }

  /** Call this after each entry. */
  onChange(): void {
    this.#changes.onChange();
    this.#duty.onChange();
  }

  /** Requests a reconfiguration, and waits for its result. Resolves with undefined if the client must reconnect. */
  async request(asked: ClientWrite): Promise<Reply | undefined> {
    const { clock } = this.#host;
    const { configuration, reconfig } = this.#settings;
    const command = { type: "write", ...asked, ...(reconfig ? { ensemble: configuration } : {}) } as const;
    const { replies, refused } = await this.#log.propose(command, { timeoutMs: changeMs });
    const [reply] = replies;
    if (refused || reply === undefined) return undefined;
    if (reply[0] !== code.ok) return reply;
    const deadline = clock.now() + changeMs;
    while (pendingEnsemble(this.#machine.state.tree) !== undefined) {
      if (clock.now() >= deadline) return undefined;
      await this.#changes.next([], deadline);
    }
    const { tree, zxid } = this.#machine.state;
    const node = tree.get(configurationPath);
    const wanted = new JuteReader(reply[2]).buffer()!;
    if (Buffer.compare(wanted, node.data ?? new Uint8Array(0)) !== 0)
      return [code.newConfigNoQuorum, zxid, reply[2]];
    return [code.ok, zxid, writeStat(new JuteWriter().buffer(node.data), node).finish()];
  }

  /** If this server is the leader, carries out a pending reconfiguration. Otherwise, checks again later. */
  async #reconcile(): Promise<number | undefined> {
    const { tree } = this.#machine.state;
    const wanted = pendingEnsemble(tree);
    if (wanted === undefined || !("changeMembers" in this.#log)) return undefined;
    if (this.#log.status().leader !== this.#host.id) return retryMs;
    const { servers } = readEnsemble(ensembleOf(tree, this.#settings.configuration));
    const isDone = await changeVoters(
      this.#log as unknown as ChangeableGroup,
      wanted.servers,
      votersOf(servers),
    );
    const now = this.#host.clock.wall();
    await this.#log.propose({ type: "reconfigured", isDone, now }, { timeoutMs: changeMs });
    return undefined;
  }

  close(): void {
    this.#duty.close();
  }
}

/** Whether another attempt at the change may succeed, at this leader or at the next one. */
function isTemporary(error: unknown): boolean {
  if (error instanceof MembersChangeError)
    return ["in-progress", "changed", "leadership-lost"].includes(error.reason);
  return [NotLeaderError, TimeoutError, StoppedError].some((type) => error instanceof type);
}

/**
 * Makes the listed servers the log's voters. Removed voters continue as followers until they are stopped. Returns whether the
 * change has succeeded. Throws errors that may be temporary.
 */
async function changeVoters(
  members: ChangeableGroup,
  servers: Servers,
  listed: readonly NodeId[],
): Promise<boolean> {
  const voters = votersOf(servers);
  const { voters: before } = members.status();
  const areVoters = (ids: readonly NodeId[]): boolean =>
    ids.length === before.length && ids.every((id) => before.includes(id));
  if (areVoters(voters)) return true;
  // If the current configuration does not match the voters, the change would remove servers that no client asked to remove.
  if (!areVoters(listed)) return false;
  const addresses = addressesOf(servers);
  try {
    const options = { timeoutMs: changeMs / 2, addressOf: (id: NodeId) => addresses[id] };
    await changeMembers(members, { type: "voters", voters }, options);
    return true;
  } catch (error) {
    if (isTemporary(error)) throw error;
    return false;
  }
}
