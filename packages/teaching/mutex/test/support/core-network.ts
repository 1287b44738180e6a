import { seededRandom } from "@coterie/host";
import { TimedCores } from "@coterie/test-support/timed-cores";
import { Peers } from "../../src/core/peers.ts";

/** Participants without hosts. They exchange messages in virtual time, and crash when a test says so. */
export class CoreNetwork extends TimedCores {
  /** Far from 0, so that a time that a core forgets to set is plainly wrong. */
  now = 2 ** 32;
  /** Nodes that have the lock. */
  inside = new Set();
  /** All nodes that got the lock, in order. */
  entries = [];
  expelled = [];
  sent = 0;
  loss = 0;
  duplicate = 0;
  delayMsMax = 5;
  /** Receivers and senders that are disconnected. */
  cut = new Set();
  #disks = new Map();
  #create;
  #random;

  /** `create` returns the core of a node: `(id, process, stored) => core`. */
  constructor(ids, create, seed = 1) {
    super();
    this.ids = ids;
    this.#create = create;
    this.#random = seededRandom(seed);
    for (const id of ids) this.start(id);
  }

  start(id) {
    const process = this.#random.between(1, 2 ** 30);
    const options = { id, nodes: this.ids, process, resendIntervalMs: 100, settings: 1 };
    this.cores.set(id, new Peers(options, this.#create(id, process, this.#disks.get(id))));
  }

  /** Messages that the node has sent still arrive. Writes in progress are lost. */
  crash(id) {
    this.cores.delete(id);
    this.inside.delete(id);
  }

  isUp = (id) => this.cores.has(id);

  enter(id) {
    this.cores.get(id).enter(this.now);
    this.drain(id);
  }

  leave(id) {
    this.inside.delete(id);
    this.cores.get(id).leave(this.now);
    this.drain(id);
  }

  drain(id) {
    const core = this.cores.get(id);
    for (let effects = core.drain(); effects.length > 0; effects = core.drain())
      this.#carryOut(id, core, effects);
  }

  #carryOut(id, core, effects) {
    for (const effect of effects)
      if (effect.type === "send") this.#send(id, effect);
      else if (effect.type === "persist")
        this.later(this.#random.float(), () => {
          if (this.cores.get(id) !== core) return;
          this.#disks.set(id, effect.records.at(-1));
          this.#carryOut(id, core, effect.whenDurable);
          this.drain(id);
        });
      else if (effect.type === "stored") core.stored(effect.generation, this.now);
      else if (effect.type === "expelled") {
        this.inside.delete(id);
        this.expelled.push(id);
        this.onExpelled?.(id);
      } else {
        if (effect.type !== "entered") throw new Error(`${id} has an unknown effect: ${effect.type}`);
        this.inside.add(id);
        this.entries.push(id);
        this.onEntered?.(id);
      }
  }

  #send(from, { to, message }) {
    this.sent++;
    const copies =
      (this.#random.float() < this.loss ? 0 : 1) + (this.#random.float() < this.duplicate ? 1 : 0);
    for (let i = 0; i < copies; i++)
      this.later(this.#random.float() * this.delayMsMax, () => {
        if (this.cut.has(from) || this.cut.has(to) || !this.isUp(to)) return;
        this.cores.get(to).receive(from, message, this.now);
        this.drain(to);
      });
  }
}
