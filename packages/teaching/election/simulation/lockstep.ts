import type { NodeId } from "@coterie/host";
import type { ElectionCore, ElectionCoreOptions } from "../src/core/election-core.ts";
import type { Message } from "../src/gen/election.ts";

export type Algorithm = new (options: ElectionCoreOptions) => ElectionCore;

export interface Sent {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

/** Cores whose messages all take one step and are only lost if the receiver has failed. */
export class Lockstep {
  readonly #cores: Map<NodeId, ElectionCore> = new Map();
  #now = 0;
  #onTheirWay: Sent[] = [];
  /** Called with every message sent and delivered. */
  onSent: (sent: Sent) => void = () => {};
  onArrived: (sent: Sent) => void = () => {};

  /** Nodes `a`, `b`, ... whose leader, the highest of them, has just failed. Only the one at `noticedBy` notices soon. */
  static orphaned(Core: Algorithm, count: number, noticedBy: number): Lockstep {
    const net = new Lockstep();
    const ids = Array.from({ length: count }, (_, i): NodeId => String.fromCharCode(97 + i));
    for (const [i, id] of ids.entries()) {
      const silenceMs = i === noticedBy ? 500 : 100_000;
      const times = { answerTimeoutMs: 40, heartbeatIntervalMs: 50_000, silenceMs };
      net.#cores.set(id, new Core({ ...times, id, nodes: () => ids }));
    }
    const greatest = ids.at(-1)!;
    net.runUntilAllFollow(greatest);
    net.#cores.delete(greatest);
    return net;
  }

  /** Runs until all follow the same leader and its last messages have arrived. */
  runUntilAllFollow(leader: NodeId): void {
    while (this.#leaders.some((id) => id !== leader)) {
      if (this.#now > 10_000) throw new Error(`they follow ${this.#leaders}`);
      this.#step();
    }
    for (let i = 0; i < 2 * this.#cores.size; i++) this.#step();
  }

  get #leaders(): readonly (NodeId | null)[] {
    return [...this.#cores.values()].map((core) => core.state.leader);
  }

  #step(): void {
    const arriving = this.#onTheirWay;
    this.#onTheirWay = [];
    for (const sent of arriving) {
      const core = this.#cores.get(sent.to);
      if (core) this.onArrived(sent);
      core?.receive(sent.from, sent.message, this.#now);
      this.#drain(sent.to);
    }
    for (const [id, core] of this.#cores) {
      if (core.deadline <= this.#now) core.advance(this.#now);
      this.#drain(id);
    }
    this.#now++;
  }

  #drain(from: NodeId): void {
    for (const effect of this.#cores.get(from)?.drain() ?? []) {
      if (effect.type !== "send") continue;
      const sent = { from, to: effect.to, message: effect.message };
      this.onSent(sent);
      this.#onTheirWay.push(sent);
    }
  }
}
