import type { Host, NodeId } from "@coterie/host";
import type { Membership } from "../src/index.ts";

const beatEveryMs = 2_000;

/** An application on a membership: regularly sends its epoch, and records the events that it receives. */
export class Member {
  readonly membership: Membership;
  readonly #host: Host;
  /** The latest epoch received from each node. */
  readonly #epochs = new Map<NodeId, number>();
  readonly #told = new Set<string>();
  #count = 0;
  /** The first event that was delivered twice. */
  repeated: string | undefined;

  /** Whether its host may reuse an epoch. */
  readonly forgets: boolean;

  constructor(host: Host, membership: Membership, forgets: boolean) {
    this.#host = host;
    this.forgets = forgets;
    this.membership = membership;
    membership.on("event", ({ from, payload }) => this.#hear(from, new TextDecoder().decode(payload)));
    membership.answer("who", () => new TextEncoder().encode(host.id));
    this.#beat();
  }

  get id(): NodeId {
    return this.#host.id;
  }

  #beat(): void {
    if (this.#host.failed.aborted) return;
    this.tell();
    const { clock } = this.#host;
    clock.wake(clock.now() + beatEveryMs, () => this.#beat());
  }

  #hear(from: NodeId, said: string): void {
    const event = `${from}/${said}`;
    if (this.#told.has(event)) this.repeated ??= event;
    this.#told.add(event);
    this.#epochs.set(from, Math.max(this.#epochs.get(from) ?? 0, Number(said.split("/")[0])));
  }

  tell(): void {
    this.membership.broadcast("beat", new TextEncoder().encode(`${this.#host.epoch}/${this.#count++}`));
  }

  /** Queries all members and checks that most answer, each once. Gossip that is rarely sent does not reach all. */
  async ask(): Promise<void> {
    const answered = new Set<NodeId>();
    const answersMax = this.membership.alive().length;
    for await (const { from, payload } of this.membership.query("who", undefined, { answersMax })) {
      if (answered.has(from) || new TextDecoder().decode(payload) !== from)
        this.repeated ??= `an answer of ${from}`;
      answered.add(from);
    }
    if (answered.size * 2 < answersMax) throw new Error(`${answered.size} of ${answersMax} answered`);
  }

  /** Whether an event of the other node's present epoch was received. */
  hasHeard(other: Member): boolean {
    return this.#epochs.get(other.id) === other.#host.epoch;
  }
}

/** A host whose disk is lost before every third start, so its epoch starts again. */
export const forgetful = (host: Host): Host => changed(host, { epoch: 1 + (host.epoch % 3) });

/** A host with other parts. */
export function changed(host: Host, parts: Partial<Host>): Host {
  return {
    id: host.id,
    epoch: host.epoch,
    clock: host.clock,
    random: host.random,
    transport: host.transport,
    disk: host.disk,
    failed: host.failed,
    fail: (error) => host.fail(error),
    reach: (point) => host.reach(point),
    warn: (text, fields) => host.warn(text, fields),
    metrics: () => host.metrics(),
    measure: () => () => {},
    measured: () => [],
    [Symbol.asyncDispose]: () => host[Symbol.asyncDispose](),
    ...parts,
  };
}
