import { MpiCore } from "../../src/core/mpi-core.ts";

/** Cores that exchange frames in virtual time, without hosts. */
export class Processes {
  now = 0;
  /** Frames on their way, in the order of sending. */
  frames = [];
  /** Called with each frame. Returns the delays of its copies in milliseconds: none if it is lost. */
  route = () => [1];
  #order = 0;

  constructor(size, { isReliable = false, ...options } = {}) {
    this.isReliable = isReliable;
    this.nodes = Array.from({ length: size }, (_, rank) => `p${rank}`);
    const defaults = {
      shortBytesMax: 100,
      waitingBytesMax: 2 ** 20,
      deadlockAfterMs: 1_000,
      silenceMs: 5_000,
    };
    this.members = this.nodes.map((_, rank) => ({
      core: new MpiCore({ nodes: this.nodes, rank, isReliable, ...defaults, ...options }),
      payloads: new Map(),
      sent: new Set(),
      received: new Map(),
      arrived: 0,
      stuck: [],
    }));
  }

  /** Sends a text. Returns the number of the operation. */
  send(rank, to, text, about = {}) {
    const payload = new TextEncoder().encode(text);
    const sending = { to, context: "", tag: 0, format: 1, synchronous: false, payload, ...about };
    const number = this.members[rank].core.send(sending, this.now);
    this.members[rank].payloads.set(number, payload);
    this.drain(rank);
    return number;
  }

  receive(rank, about = {}) {
    const wanted = { context: "", source: null, tag: null, bytesMax: Number.POSITIVE_INFINITY, ...about };
    const number = this.members[rank].core.post(wanted, this.now);
    this.drain(rank);
    return number;
  }

  /** Waits for an operation, as a caller does. */
  wait(rank, number, ranks, what = `for ${number}`) {
    this.members[rank].core.waits.begin(number, { ranks, what: () => what }, this.now);
    this.drain(rank);
  }

  /** The text that a receive got; undefined if it is still waiting. */
  textOf(rank, number) {
    const message = this.members[rank].received.get(number);
    return message && new TextDecoder().decode(message.payload);
  }

  drain(rank) {
    const member = this.members[rank];
    for (const effect of member.core.drain())
      if (effect.type === "send") this.#carry(rank, this.nodes.indexOf(effect.to), effect.message);
      else if (effect.type === "sent") {
        member.sent.add(effect.number);
        // The sender may reuse its buffer now.
        member.payloads.get(effect.number)?.fill(0);
        member.payloads.delete(effect.number);
        member.core.waits.end(effect.number);
      } else if (effect.type === "received") {
        member.received.set(effect.number, effect.message);
        member.core.waits.end(effect.number);
      } else if (effect.type === "stuck") {
        member.stuck.push({ ...effect, at: this.now });
        for (const number of effect.operations) member.core.waits.end(number);
      } else member.arrived++;
  }

  #carry(from, to, frame) {
    for (const delayMs of this.route(from, to, frame))
      this.frames.push({
        at: this.now + delayMs,
        order: this.#order++,
        from,
        to,
        frame: structuredClone(frame),
      });
  }

  /** Lets time pass, and carries out everything that is due. */
  run(ms) {
    const end = this.now + ms;
    for (;;) {
      const next = this.frames.toSorted((a, b) => a.at - b.at || a.order - b.order)[0];
      const due = Math.min(next?.at ?? end + 1, ...this.members.map(({ core }) => core.deadline));
      if (due > end) break;
      this.now = Math.max(this.now, due);
      if (next && next.at <= this.now) this.#deliver(next);
      for (const [rank, { core }] of this.members.entries())
        if (core.deadline <= this.now) {
          core.advance(this.now);
          this.drain(rank);
        }
    }
    this.now = end;
  }

  #deliver(next) {
    this.frames.splice(this.frames.indexOf(next), 1);
    this.members[next.to].core.receive(this.nodes[next.from], next.frame, this.now);
    // Without a reliable transport, received payloads are only borrowed.
    if (!this.isReliable) next.frame.kind?.value?.payload?.fill(0);
    this.drain(next.to);
  }
}
