// Turns the first starts of real nodes into the steps of founding.pml. It watches their calls and their stored decisions.
import type { Host, NodeId } from "@coterie/host";
import type { Step } from "@coterie/test-support/spin";
import type { Charter, Introduction } from "../src/core/founding.ts";
import { introduce } from "../src/node/founding/first-start.ts";
import { Origin } from "../src/node/founding/origin.ts";

/** The kinds of steps, in the order of founding.pml. */
export const kinds: readonly string[] = [
  "choose",
  "state",
  "ask",
  "answer",
  "found",
  "adopt",
  "join",
  "store",
  "copy",
  "restart",
  "wipe",
];

export const ids: readonly NodeId[] = ["a", "b", "c"];

/** The parts of a call's message that the recorder reads. */
interface Envelope {
  readonly id: number;
  readonly body?: { readonly codec?: unknown; readonly message?: object };
}

/** The process of a node, or its last one. */
interface Life {
  readonly origin: Origin;
  isStored: boolean;
  /** Whether an answer in the current round had a charter. */
  hasSeenCharter: boolean;
}

export class Recorder implements Disposable {
  /** An answer is undefined until it has reached its caller. */
  readonly #steps: (Step | undefined)[] = [];
  readonly #answers = new Map<number, readonly [from: NodeId, to: NodeId]>();
  readonly #hosts = new WeakSet<Host>();
  readonly #lives = new Map<NodeId, Life>();
  readonly #disks = new Map<NodeId, string[]>(ids.map((id) => [id, []]));
  readonly #open = Origin.open;
  readonly #decode = introduce.response.decode;

  /** Until it is disposed of, the recorder sees every `Origin` and every introduction. It leaves those of other hosts alone. */
  constructor() {
    Origin.open = async (host) => {
      const origin = await this.#open(host);
      if (this.#hosts.has(host)) this.#begin(host.id, origin);
      return origin;
    };
    introduce.response.decode = (bytes) => {
      const answer: Introduction & { readonly place?: number } = this.#decode(bytes);
      if (answer.place !== undefined) this.#arrived(answer.place, answer);
      return answer;
    };
  }

  [Symbol.dispose](): void {
    Origin.open = this.#open;
    introduce.response.decode = this.#decode;
  }

  get steps(): Step[] {
    return this.#steps.filter((step) => step !== undefined);
  }

  /** Grows with each step, and with each answer that is sent. */
  get progress(): number {
    return this.#steps.length;
  }

  add(...step: Step): void {
    this.#noteStored();
    this.#steps.push(step);
  }

  /** Call this before the node starts. `event` returns the number of the current event: a round's calls begin in one event. */
  watch(host: Host, event: () => number): void {
    this.#hosts.add(host);
    const open = host.transport.open.bind(host.transport);
    const calls = new Set<number>();
    let round: number | undefined;
    const note = (to: NodeId, envelope: Envelope): Envelope => {
      const { id, body } = envelope;
      if (body?.codec === introduce.response) {
        this.#noteStored();
        const place = this.#steps.push(undefined) - 1;
        this.#answers.set(place, [host.id, to]);
        return { ...envelope, body: { ...body, message: { ...body.message, place } } };
      }
      if (body?.codec !== introduce.request || calls.has(id)) return envelope;
      calls.add(id);
      if (round !== event()) this.add("ask", ids.indexOf(host.id));
      round = event();
      this.#lives.get(host.id)!.hasSeenCharter = false;
      return envelope;
    };
    host.transport.open = (name, ...rest) => {
      const channel = open(name, ...rest);
      const send = channel.send.bind(channel);
      if (name === "cluster/calls")
        channel.send = (to, message, ...more) =>
          send(to, note(to, message as Envelope) as typeof message, ...more);
      return channel;
    };
  }

  #begin(id: NodeId, origin: Origin): void {
    const n = ids.indexOf(id);
    const disks = this.#disks.get(id)!;
    const isNew = !disks.includes(origin.disk);
    this.#noteStored();
    // The last process may have stopped after its write was durable.
    if (!isNew && origin.isDecided && !this.#lives.get(id)!.isStored) this.add("store", n);
    if (isNew) disks.push(origin.disk);
    const life: Life = { origin, isStored: origin.isDecided, hasSeenCharter: false };
    this.#lives.set(id, life);
    this.add(isNew ? "wipe" : "restart", n);
    this.#recordState(id, origin);
    const decide = origin.decide.bind(origin);
    origin.decide = (charter) => {
      if (charter === undefined) this.add("join", n);
      else this.add(life.hasSeenCharter ? "adopt" : "found", n);
      return decide(charter);
    };
  }

  #arrived(place: number, { charter }: Introduction): void {
    const [from, to] = this.#answers.get(place)!;
    this.#steps[place] = ["answer", ids.indexOf(from), ids.indexOf(to)];
    if (charter) this.#lives.get(to)!.hasSeenCharter = true;
  }

  #noteStored(): void {
    for (const [id, life] of this.#lives) {
      if (life.isStored || !life.origin.isDecided) continue;
      life.isStored = true;
      this.#steps.push(["store", ids.indexOf(id)]);
      this.#recordState(id, life.origin);
    }
  }

  #recordState(id: NodeId, { disk, isDecided, charter = {} }: Origin): void {
    this.#steps.push([
      "state",
      ids.indexOf(id),
      this.#disk(id, disk),
      Number(isDecided),
      this.#list(charter),
    ]);
  }

  #list(charter: Charter): number {
    return Object.entries(charter).reduce(
      (list, [id, disk]) => list + (this.#disk(id, disk) << (5 * ids.indexOf(id))),
      0,
    );
  }

  #disk(id: NodeId, disk: string): number {
    return this.#disks.get(id)!.indexOf(disk) + 1;
  }
}
