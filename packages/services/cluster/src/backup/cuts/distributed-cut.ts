import type { Membership } from "@coterie/gossip";
import type { CommittedLog, StateCopy } from "@coterie/log-engine";
import { allowingForLinks, type Deadline, errorText, type Host } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import type { Cancel, NodeId } from "@coterie/ports";
import { ClusterBackupError } from "../../errors.ts";
import type { Copies } from "./consistent-cut.ts";
import {
  type CopyHead,
  entries,
  type HoldRequest,
  hold,
  holdMs,
  keep,
  keepMs,
  type LogMark,
  piece,
  release,
  renewals,
} from "./cut-server.ts";

const answerMs = 3_000;
const pieceMs = 30_000;

/** The log of a group on its leader, as of a cut. `term` knows only the cut's index and the index that was known before. */
export interface RemoteLog extends Pick<CommittedLog, "baseIndex" | "term" | "read"> {
  readonly index: number;
  readonly version: number;
}

type Marks = ReadonlyMap<string, LogMark & { readonly leader: NodeId }>;

export interface DistributedCutParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly rpc: Rpc;
}

/**
 * Finds a moment of groups that have different leaders. Each leader holds back new writes and reports its last entry. Once all have
 * answered, they continue. So all logs had these ends at the same instant, and they contain every write that had ended by then.
 * Writes wait for about one round trip.
 */
export class DistributedCut {
  readonly #parts: DistributedCutParts;
  readonly #prefix: string;
  #count = 0;

  constructor(parts: DistributedCutParts) {
    const { id, clock } = parts.host;
    this.#parts = parts;
    this.#prefix = `${id} ${clock.wall()}`;
  }

  /** Asks all nodes, and resolves as soon as a leader of each group has answered. */
  #ask(request: HoldRequest, deadline: Deadline): Promise<Marks> {
    const { membership, rpc } = this.#parts;
    const marks = new Map<string, LogMark & { readonly leader: NodeId }>();
    const wait = { ...deadline.rest(request.forMs), silenceMs: answerMs };
    return new Promise((resolve, reject) => {
      const calls = membership.alive().map(async ({ id: leader }) => {
        for (const [name, mark] of Object.entries(await rpc.call(leader, hold, request, wait)))
          if (mark.term > (marks.get(name)?.term ?? -1)) marks.set(name, { ...mark, leader });
        if (marks.size === request.names.length) resolve(new Map(marks));
      });
      void Promise.allSettled(calls).then(() => {
        reject(
          new Error(`No leader of ${request.names.filter((name) => !marks.has(name)).join(", ")} answers.`),
        );
      });
    });
  }

  /** Makes one try. */
  async #cut(
    request: HoldRequest,
    deadline: Deadline,
  ): Promise<{ id: string; marks: Marks; heads: Record<string, CopyHead> }> {
    const { host, membership, rpc } = this.#parts;
    const nodes = membership.alive().map((member) => member.id);
    const forMs = allowingForLinks(host.transport, nodes, holdMs, 2);
    const id = `${this.#prefix} ${++this.#count}`;
    try {
      const marks = await this.#ask({ ...request, id, forMs }, deadline);
      const answers = leadersIn(marks).map((leader) =>
        rpc.call(leader, release, id, { ...deadline.rest(), silenceMs: answerMs }),
      );
      return { id, marks, heads: Object.assign({}, ...(await Promise.all(answers))) };
    } catch (error) {
      this.#keep(id, false, nodes);
      throw error;
    }
  }

  #keep(id: string, isNeeded: boolean, nodes: readonly NodeId[]): void {
    // A leader that misses these calls releases its copies by itself, and the next request for a piece then fails.
    for (const node of nodes)
      this.#parts.rpc.call(node, keep, { id, isNeeded }, { timeoutMs: answerMs }).catch(() => {});
  }

  /** The leader and the last entry of each group. They need not be of one moment, and no write waits. */
  marks(names: readonly string[], deadline: Deadline): Promise<Marks> {
    return this.#ask({ names }, deadline);
  }

  /** Calls `endOfRenewals` on a leader. Also null if the leader does not answer, or if its release lacks this call. */
  endOfRenewals(
    leader: NodeId,
    request: { readonly name: string; readonly after: number },
    deadline: Deadline,
  ): Promise<number | null> {
    return this.#parts.rpc
      .call(leader, renewals, request, { ...deadline.rest(), silenceMs: answerMs })
      .catch(() => null);
  }

  /** The logs of one moment. Makes one try. */
  async logs(
    names: readonly string[],
    known: Readonly<Record<string, number>>,
    deadline: Deadline,
  ): Promise<Map<string, RemoteLog>> {
    const { marks } = await this.#cut({ names, known }, deadline);
    const logs = new Map<string, RemoteLog>();
    for (const [name, { leader, index, term, baseIndex, knownTerm, version }] of marks)
      logs.set(name, {
        ...{ index, baseIndex, version },
        term: (at) => (at === index ? term : at === known[name] ? knownTerm : undefined),
        read: (from, to) =>
          this.#parts.rpc.call(leader, entries, { name, from, to }, { silenceMs: answerMs }),
      });
    return logs;
  }

  /** The states of one moment, which are read from the leaders. Makes one try. */
  async copies(names: readonly string[], deadline: Deadline): Promise<Copies> {
    const { clock } = this.#parts.host;
    const { id, marks, heads } = await this.#cut({ names, copies: true }, deadline);
    let cancel: Cancel = () => {};
    const remind = (): void => {
      this.#keep(id, true, leadersIn(marks));
      cancel = clock.wake(clock.now() + keepMs / 6, remind);
    };
    remind();
    const copyOf = (name: string): StateCopy => ({
      ...heads[name]!,
      chunks: this.#pieces(marks.get(name)!.leader, id, name),
    });
    return {
      byGroup: new Map(names.map((name) => [name, copyOf(name)])),
      release: async () => {
        cancel();
        this.#keep(id, false, leadersIn(marks));
      },
    };
  }

  async *#pieces(leader: NodeId, id: string, name: string): AsyncIterable<Uint8Array> {
    for (let number = 0; ; number++) {
      const bytes = await this.#parts.rpc
        .call(leader, piece, { id, name, number }, { silenceMs: pieceMs, retryMs: answerMs })
        .catch((cause: unknown) => {
          throw new ClusterBackupError(
            `${leader} has not sent its copy of ${name}. Take the backup again. ${errorText(cause)}`,
            { cause },
          );
        });
      if (bytes.length === 0) return;
      yield bytes;
    }
  }
}

const leadersIn = (marks: Marks): NodeId[] => [...new Set([...marks.values()].map(({ leader }) => leader))];
