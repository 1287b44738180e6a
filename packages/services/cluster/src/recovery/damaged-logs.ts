import type { Membership } from "@coterie/gossip";
import { discardGroups } from "@coterie/log-engine";
import { type Host, StoppedError } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import type { RaftGroups } from "@coterie/raft";
import { awaitGoodCopy } from "@coterie/service-kit/internal/node";
import { isDamage, JournalCorruptError } from "@coterie/storage";
import { noteLeftShard } from "@coterie/store/internal/face";
import type { Origin } from "../node/founding/origin.ts";
import { recordGroup } from "../peers/groups.ts";

const journalFolder = "raft-groups/journal";
const documentsFolder = "crdt-sync";

export interface DamagedLogsParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly rpc: Rpc;
  readonly origin: Origin;
  readonly warn: (text: string) => void;
}

/**
 * Replaces logs and snapshots that are found damaged when they are opened, once the other nodes have a good copy. The node then
 * returns like a node with an empty disk.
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
    { signal, isShard = false }: { readonly signal?: AbortSignal; readonly isShard?: boolean } = {},
  ): Promise<void> {
    const { host, origin } = this.#parts;
    if (!isDamage(error) || members?.every((id) => id === host.id)) throw error;
    await this.#awaitGoodCopy(error as Error, group, !members && origin.firstVoters.length === 1, signal);
    if (isShard) await noteLeftShard(host, group);
    else await (group === recordGroup ? origin.update({ firstVoters: [] }) : origin.renounce(group));
    await raft.destroy(group, { rejoins: true });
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

  /** `group` is undefined if all groups are damaged. */
  #awaitGoodCopy(
    damage: Error,
    group: string | undefined,
    mayBeAlone: boolean,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { host, membership } = this.#parts;
    return awaitGoodCopy(damage, {
      ...this.#parts,
      group: group ?? recordGroup,
      needsAll: group === undefined,
      others: () => membership.alive().flatMap(({ id }) => (id === host.id ? [] : [id])),
      isAlone: () => mayBeAlone && membership.members().length < 2,
      recovery: "run the command recover (of coterie-server or coterie)",
      signal: AbortSignal.any([host.failed, this.#closed.signal, ...(signal ? [signal] : [])]),
    });
  }

  /** Ends all waits for a good copy. */
  [Symbol.dispose](): void {
    this.#closed.abort(new StoppedError("The cluster node was closed."));
  }
}
