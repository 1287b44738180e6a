import type { Membership } from "@coterie/gossip";
import { allowingForLinks, type Host, sleep } from "@coterie/node-kit";
import type { Method, Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import { nodeCall } from "@coterie/service-kit/internal/node";
import { isUp, processOf } from "../../peers/metadata.ts";

/** Tells a process that its removal is committed. Returns whether its work still runs. */
const finishWork: Method<number, boolean> = nodeCall("finish-work");

const askEveryMs = 200;
/** Gossip may not have noticed yet that a node is dead. A node that has answered once gets more time. */
const answerMs = { first: 750, later: 3_000 };

export interface LeavingWorkParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly rpc: Rpc;
  /** Lets this node's work end, within a time limit. Does not throw. */
  readonly finish: () => Promise<void>;
}

/** Keeps a leaving node in its groups until its work has ended, because only a member can store the outcomes. */
export class LeavingWork implements Disposable {
  readonly #parts: LeavingWorkParts;
  readonly #others: Map<NodeId, { readonly process: number; hasEnded: boolean }> = new Map();
  readonly #stop: AbortController = new AbortController();
  #own: Promise<void> | undefined;
  #hasOwnEnded = false;

  constructor(parts: LeavingWorkParts) {
    const { rpc, host, membership } = parts;
    this.#parts = parts;
    rpc.serve(finishWork, (process) => process === processOf(membership.self) && !this.finish(host.id));
  }

  /** Has a node finish its work. Its removal must be committed. Returns true once there is nothing to wait for. */
  finish(id: NodeId): boolean {
    const { host, membership, finish } = this.#parts;
    if (id === host.id) {
      // A node that closes is already finishing its work, and answers until it has stopped.
      if (!this.#stop.signal.aborted)
        this.#own ??= finish().then(() => {
          this.#hasOwnEnded = true;
        });
      return this.#hasOwnEnded;
    }
    for (const other of this.#others.keys()) if (!isUp(membership.member(other))) this.#others.delete(other);
    if (!isUp(membership.member(id))) return true;
    const process = processOf(membership.member(id));
    if (this.#others.get(id)?.process !== process) {
      const asked = { process, hasEnded: false };
      const end = (): void => {
        asked.hasEnded = true;
      };
      this.#others.set(id, asked);
      this.#ask(id, process).then(end, end);
    }
    return this.#others.get(id)!.hasEnded;
  }

  /** Throws if the node cannot be reached. */
  async #ask(id: NodeId, process: number): Promise<void> {
    const { host, rpc } = this.#parts;
    const { signal } = this.#stop;
    for (let ms = answerMs.first; ; ms = answerMs.later) {
      const timeoutMs = allowingForLinks(host.transport, [id], ms, 2);
      if (!(await rpc.call(id, finishWork, process, { signal, timeoutMs, retryMs: askEveryMs }))) return;
      await sleep(host.clock, askEveryMs, signal);
    }
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
  }
}
