import type { Membership } from "@coterie/gossip";
import { errorText, type Host, type NodeId, StoppedError, sleepUntil } from "@coterie/host";
import { discardGroups } from "@coterie/log-engine";
import type { RaftGroups } from "@coterie/raft";
import { isDamage, JournalCorruptError } from "@coterie/storage";
import type { Rpc } from "@coterie/transport";
import { confirmLeader } from "./calls.ts";
import { recordGroup } from "./groups.ts";
import { collectReports } from "./leaders.ts";
import type { Origin } from "./origin.ts";

const journalFolder = "raft-groups/journal";
const documentsFolder = "crdt-sync";
const askEveryMs = 250;
const answerMs = 2_000;
/** How long a node that may be the only one looks for others before it gives up. */
const searchMs = 5_000;
const warnAfterMs = 10_000;
const warnEveryMs = 60_000;

export interface DamagedLogsParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly rpc: Rpc;
  readonly origin: Origin;
  readonly warn: (text: string) => void;
}

/**
 * Replaces logs and snapshots that are found damaged when they are opened. The node has then forgotten votes and entries, so it
 * returns like a node with an empty disk. It deletes nothing until the other nodes have proven that they are a majority without
 * it, because their leaders then have every acknowledged write.
 */
export class DamagedLogs implements Disposable {
  readonly #parts: DamagedLogsParts;
  readonly #closed: AbortController = new AbortController();
  /** What was discarded and has not been fetched yet, for the message about the repair. */
  readonly #discarded: Set<string> = new Set();

  constructor(parts: DamagedLogsParts) {
    this.#parts = parts;
  }

  /** Opens the journal of all groups with `open`. Throws the error of `open` if no other node exists, and the signal's reason. */
  async openAll<Groups extends AsyncDisposable>(
    open: () => Promise<Groups>,
    signal: AbortSignal,
  ): Promise<Groups> {
    const { host, origin } = this.#parts;
    if (!origin.isDiscarding)
      try {
        // The first start creates the journal before it decides.
        if (origin.isDecided && (await host.disk.list(journalFolder)).length === 0)
          throw new JournalCorruptError(journalFolder, 0, "the folder is missing or empty");
        return await open();
      } catch (error) {
        if (!isDamage(error) || !origin.isDecided) throw error;
        await this.#awaitGoodCopy(error as Error, undefined, origin.firstVoters.length === 1, signal);
        await origin.update({ firstVoters: [], earlierServices: undefined, isDiscarding: true });
      }
    await discardGroups(host.disk, { name: "raft" });
    const groups = await open();
    await origin.update({ isDiscarding: undefined }).catch(async (error: unknown) => {
      await groups[Symbol.asyncDispose]();
      throw error;
    });
    this.#discarded.add("all groups");
    return groups;
  }

  /**
   * Call this before the documents are opened. Their server repairs its files, but takes a missing folder for a new one. Throws
   * `JournalCorruptError` if the folder has vanished and this node is the only one among `members`.
   */
  async checkDocuments(members: readonly NodeId[]): Promise<void> {
    const { host, origin } = this.#parts;
    if (origin.hasDocuments && !(await host.disk.list("")).includes(documentsFolder)) {
      if (members.every((id) => id === host.id)) {
        const advice = "Restore a backup. To go on without the documents, create that folder";
        throw new JournalCorruptError(documentsFolder, 0, `the folder is missing. ${advice}`);
      }
      host.health?.damaged(
        `Node ${host.id} has lost its folder ${documentsFolder}, and fetches the documents again.`,
      );
      this.#discarded.add("the documents");
    }
    await host.disk.createFolder(documentsFolder);
    if (!origin.hasDocuments) await origin.update({ hasDocuments: true });
  }

  /**
   * Discards a group that did not open because of `error`. The caller then opens it again, without first voters. Throws `error`
   * if it is not about damage or if no other node exists, and the signal's reason. `members` is undefined if they are not known.
   */
  async discard(
    raft: RaftGroups,
    group: string,
    error: unknown,
    members: readonly NodeId[] | undefined,
    signal?: AbortSignal,
  ): Promise<void> {
    const { host, origin } = this.#parts;
    if (!isDamage(error) || members?.every((id) => id === host.id)) throw error;
    await this.#awaitGoodCopy(error as Error, group, !members && origin.firstVoters.length === 1, signal);
    await (group === recordGroup ? origin.update({ firstVoters: [] }) : origin.renounce(group));
    await raft.destroy(group);
    this.#discarded.add(`the group ${group}`);
  }

  /** Whether the node is still getting discarded data back. */
  get isRepairing(): boolean {
    return this.#discarded.size > 0;
  }

  /** Called when the node has caught up with all groups, and its votes count. */
  repaired(): void {
    const { host } = this.#parts;
    const what = [...this.#discarded].join(" and ");
    this.#discarded.clear();
    host.health?.repaired(`Node ${host.id} has fetched a good copy of ${what} from the other nodes.`);
  }

  async #awaitGoodCopy(
    damage: Error,
    group: string | undefined,
    mayBeAlone: boolean,
    given: AbortSignal | undefined,
  ): Promise<void> {
    const { host, membership, warn } = this.#parts;
    const { id, clock, health } = host;
    const signal = AbortSignal.any([host.failed, this.#closed.signal, ...(given ? [given] : [])]);
    const found = `Node ${id} has found damaged data in its folder: ${errorText(damage).replace(/\.?$/, ".")}`;
    const text = `${found} It looks for a good copy on the other nodes.`;
    const endProblem = health ? health.impair(text, { isDamage: true }) : void warn(text);
    const began = clock.now();
    try {
      for (let warnAt = began + warnAfterMs; !(await this.#othersHaveMajority(group, signal)); ) {
        if (mayBeAlone && membership.members().length < 2 && clock.now() >= began + searchMs) {
          damage.message += ` (Node ${id} has found no other node with a good copy, and has changed nothing. Start the other nodes, or restore a backup into an empty folder.)`;
          throw damage;
        }
        if (clock.now() >= warnAt) {
          warn(
            `${found} It keeps the files and waits, because the other nodes are not a majority without it. Start them. If most voters are damaged or lost, call recoverCluster on a healthy node, or restore a backup.`,
          );
          warnAt = clock.now() + warnEveryMs;
        }
        await sleepUntil(clock, clock.now() + askEveryMs, signal);
      }
    } finally {
      endProblem?.();
    }
  }

  /** Whether the group, or else every group, has a leader that a majority of other nodes confirms. */
  async #othersHaveMajority(group: string | undefined, signal: AbortSignal): Promise<boolean> {
    const { host, membership, rpc } = this.#parts;
    const wait = { signal, timeoutMs: answerMs };
    const others = membership.alive().flatMap(({ id }) => (id === host.id ? [] : [id]));
    const reports = [...(await collectReports(rpc, others, wait))];
    const reported = reports.flatMap(([, { groups }]) => Object.keys(groups));
    const confirmations = [...new Set(group === undefined ? [recordGroup, ...reported] : [group])].map(
      (name) => {
        const leaders = reports.filter(([, { groups }]) => groups[name]?.role === "leader");
        return Promise.any(leaders.map(([id]) => rpc.call(id, confirmLeader, [name], wait)));
      },
    );
    const outcomes = await Promise.allSettled(confirmations);
    signal.throwIfAborted();
    return outcomes.every(({ status }) => status === "fulfilled");
  }

  /** Ends all waits for a good copy. */
  [Symbol.dispose](): void {
    this.#closed.abort(new StoppedError("The cluster node was closed."));
  }
}
