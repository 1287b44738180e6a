// A leader's part in the backup of a cluster in which no node holds all groups. See distributed-cut.ts for the other part.

import type { Entry, Pause, StateCopy } from "@coterie/log-engine";
import { bytesCodec, Deadline, type Host } from "@coterie/node-kit";
import type { Method, Rpc } from "@coterie/node-kit/rpc";
import type { Cancel, Codec } from "@coterie/ports";
import type { RaftGroupsHandle } from "@coterie/raft";
import { committedLogOf, holdProposals } from "@coterie/replication/internal";
import { type Group, nodeCall, type OpenGroups } from "@coterie/service-kit/internal/node";
import { values } from "@coterie/state-machine";
import { discard } from "./consistent-cut.ts";
import { endOfRenewals } from "./renewals.ts";

/** Writes wait at most this long, and two round trips, if the other leaders, or the node that has asked, do not answer. */
export const holdMs = 250;
/** Copies are released once their reader has been silent for this long. */
export const keepMs = 60_000;
export const pieceBytes: number = 2 ** 20;

/** A leader's log at the moment of a cut. */
export interface LogMark {
  /** The last entry. */
  readonly index: number;
  readonly term: number;
  readonly baseIndex: number;
  /** The term at the index in the request's `known`, if the log still reaches there. */
  readonly knownTerm: number | undefined;
  readonly version: number;
}

export interface HoldRequest {
  readonly names: readonly string[];
  /** Without an id, the leader only reports its logs. */
  readonly id?: string;
  /** How long the leader waits for the release. Only with an id. */
  readonly forMs?: number;
  readonly copies?: boolean;
  readonly known?: Readonly<Record<string, number>>;
}

export type CopyHead = Omit<StateCopy, "chunks">;

const entryLists = values<readonly Entry[]>();
const entriesCodec: Codec<readonly Entry[]> = {
  encode: (list, writer) => bytesCodec.encode(entryLists.encode(list), writer),
  decode: (input, length) => entryLists.decode(bytesCodec.decode(input, length)),
};

/** Stops new writes in those of the groups that the node leads, and reports their logs. */
export const hold: Method<HoldRequest, Record<string, LogMark>> = nodeCall("hold");
/** Lets the writes continue. Fails unless the logs had not changed, and their last entries are now committed. */
export const release: Method<string, Record<string, CopyHead>> = nodeCall("release");
/** Keeps the copies of a cut for longer, or releases them. */
export const keep: Method<{ readonly id: string; readonly isNeeded: boolean }, null> =
  nodeCall("keep-copies");
/** The piece of a copy with this number. Empty after the last piece. The call may be repeated until the next piece is requested. */
export const piece: Method<
  { readonly id: string; readonly name: string; readonly number: number },
  Uint8Array
> = { ...nodeCall("copy-piece"), response: bytesCodec };
export const entries: Method<
  { readonly name: string; readonly from: number; readonly to: number },
  readonly Entry[]
> = { ...nodeCall("entries"), response: entriesCodec };
export const renewals: Method<{ readonly name: string; readonly after: number }, number | null> =
  nodeCall("renewals");

/** One group of a cut. */
class HeldGroup {
  readonly mark: LogMark;
  readonly #group: Group;
  readonly #resume: Cancel;
  readonly #pause: Pause | undefined;
  readonly #copy: Promise<StateCopy | null> | undefined;
  #isUnchanged: boolean | undefined;
  #pieces: AsyncGenerator<Uint8Array> | undefined;
  #last: { readonly number: number; readonly bytes: Promise<Uint8Array> } | undefined;

  constructor(group: Group, mark: LogMark, pause: Pause | undefined) {
    this.mark = mark;
    this.#group = group;
    this.#resume = holdProposals(group);
    this.#pause = pause;
    this.#copy = pause?.copyAt(mark.index).catch(() => null);
  }

  resume(): void {
    if (this.#isUnchanged !== undefined) return;
    this.#isUnchanged = this.#group.status().lastIndex === this.mark.index;
    this.#resume();
  }

  /** Call this after `resume`. */
  async confirm(deadline: Deadline): Promise<CopyHead | undefined> {
    const [group, { index, term }] = [this.#group, this.mark];
    if (!this.#isUnchanged) throw new Error("The members have changed.");
    await group.verifyLeader(deadline.rest());
    while (group.status().commitIndex < index) await deadline.pause("The last entries are not committed.");
    if (group.status().term !== term) throw new Error("The leader has changed.");
    const copy = await (this.#copy && deadline.race(this.#copy, "The last entries are not applied."));
    if (copy === null) throw new Error("The members have changed, or another backup has begun.");
    return copy && { index, term, time: copy.time, version: copy.version };
  }

  piece(number: number): Promise<Uint8Array> {
    if (number === (this.#last?.number ?? -1) + 1) {
      this.#pieces ??= piecesOf(this.#copy!);
      this.#last = { number, bytes: this.#pieces.next().then(({ value }) => value ?? new Uint8Array()) };
    }
    if (this.#last?.number !== number) throw new Error("The request is out of date.");
    return this.#last.bytes;
  }

  async close(): Promise<void> {
    this.resume();
    this.#pause?.[Symbol.dispose]();
    const copy = await this.#copy;
    await (this.#pieces ? this.#pieces.return(undefined) : discard(copy ? [copy] : []));
  }
}

/** Joins small chunks and divides large ones, so that each call carries about the same number of bytes. */
async function* piecesOf(copy: Promise<StateCopy | null>): AsyncGenerator<Uint8Array> {
  let [chunks, bytes]: [Uint8Array[], number] = [[], 0];
  for await (const chunk of (await copy)!.chunks)
    for (let at = 0; at < chunk.length; at += pieceBytes) {
      chunks.push(new Uint8Array(chunk.subarray(at, at + pieceBytes)));
      bytes += chunks.at(-1)!.length;
      if (bytes < pieceBytes / 4) continue;
      yield Buffer.concat(chunks);
      [chunks, bytes] = [[], 0];
    }
  if (bytes > 0) yield Buffer.concat(chunks);
}

interface Cut {
  readonly groups: ReadonlyMap<string, HeldGroup>;
  cancel: Cancel;
}

/** Answers the calls above. */
export class CutServer implements Disposable {
  readonly #host: Host;
  readonly #raft: RaftGroupsHandle;
  readonly #groups: OpenGroups;
  readonly #cuts: Map<string, Cut> = new Map();

  constructor(host: Host, rpc: Rpc, raft: RaftGroupsHandle, groups: OpenGroups) {
    this.#host = host;
    this.#raft = raft;
    this.#groups = groups;
    // A duplicate of either request would replace or end the cut.
    rpc.serve(hold, (request) => this.#hold(request), { once: true });
    rpc.serve(release, (id, { signal }) => this.#release(id, signal), { once: true });
    rpc.serve(keep, ({ id, isNeeded }) => {
      if (this.#cuts.has(id)) this.#endIn(id, isNeeded ? keepMs : 0);
      return null;
    });
    rpc.serve(piece, ({ id, name, number }) => this.#cut(id).groups.get(name)!.piece(number));
    rpc.serve(renewals, ({ name, after }) => {
      const group = groups.get(name);
      if (group === undefined) return null;
      const { commitIndex, term } = group.status();
      // A new leader's commit index is only complete once it has committed an entry of its own term.
      return committedLogOf(group).term(commitIndex) === term ? endOfRenewals(group, after) : null;
    });
    rpc.serve(entries, async ({ name, from, to }) => {
      const group = groups.get(name);
      if (group === undefined) throw new Error(`${host.id} no longer holds ${name}.`);
      const log = committedLogOf(group);
      const found = await log.read(from, to, pieceBytes);
      // After an empty answer, the caller would wait for these entries.
      if (found.length === 0 && from <= log.baseIndex) throw new Error(`The log of ${name} has moved on.`);
      return found;
    });
  }

  #cut(id: string): Cut {
    const cut = this.#cuts.get(id);
    if (cut === undefined)
      throw new Error(`${this.#host.id} has restarted, or has waited too long for the next call.`);
    return cut;
  }

  #hold({ names, id, copies, known = {}, forMs = holdMs }: HoldRequest): Record<string, LogMark> {
    const marks: Record<string, LogMark> = {};
    const held = new Map<string, HeldGroup>();
    if (id !== undefined) this.#end(id);
    for (const name of names) {
      const group = this.#groups.get(name);
      if (group?.status().role !== "leader") continue;
      const [{ lastIndex: index, term, requiredVersion: version = 0 }, log] = [
        group.status(),
        committedLogOf(group),
      ];
      // A new leader first appends an entry of its own term.
      if (log.term(index) !== term) continue;
      marks[name] = { index, term, baseIndex: log.baseIndex, knownTerm: log.term(known[name] ?? 0), version };
      if (id !== undefined)
        held.set(name, new HeldGroup(group, marks[name], copies ? this.#raft.pause(name) : undefined));
    }
    if (held.size > 0) {
      this.#cuts.set(id!, { groups: held, cancel: () => {} });
      this.#endIn(id!, forMs);
    }
    return marks;
  }

  async #release(id: string, signal: AbortSignal): Promise<Record<string, CopyHead>> {
    const { groups } = this.#cut(id);
    for (const group of groups.values()) group.resume();
    this.#endIn(id, keepMs);
    const deadline = new Deadline(this.#host.clock, { signal, timeoutMs: keepMs });
    const heads: Record<string, CopyHead> = {};
    try {
      for (const [name, head] of await Promise.all(
        [...groups].map(async ([name, group]) => [name, await group.confirm(deadline)] as const),
      ))
        if (head) heads[name] = head;
      return heads;
    } finally {
      if (Object.keys(heads).length === 0) this.#end(id);
    }
  }

  #endIn(id: string, ms: number): void {
    const [cut, { clock }] = [this.#cut(id), this.#host];
    cut.cancel();
    cut.cancel = clock.wake(clock.now() + ms, () => this.#end(id));
  }

  #end(id: string): void {
    const cut = this.#cuts.get(id);
    this.#cuts.delete(id);
    cut?.cancel();
    // The copy of a group that has stopped needs no release.
    for (const group of cut?.groups.values() ?? []) group.close().catch(() => {});
  }

  [Symbol.dispose](): void {
    for (const id of this.#cuts.keys()) this.#end(id);
  }
}
