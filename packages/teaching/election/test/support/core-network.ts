import { seededRandom } from "@coterie/host";
import { TimedCores } from "@coterie/test-support/timed-cores";

/** Participants without hosts. They exchange messages in virtual time, and crash when a test says so. */
export class CoreNetwork extends TimedCores {
  /** Far from 0, so that a time that a core forgets to set is plainly wrong. */
  now = 2 ** 32;
  sent = 0;
  loss = 0;
  delayMsMax = 10;
  /** The nodes that messages were sent to since this was last cleared. */
  receivers = new Set();
  /** Only nodes with the same side hear each other. */
  sides = new Map();
  /** What each running node has reported since its start. */
  events = new Map();
  #create;
  #random;

  constructor(ids, create, seed = 1) {
    super();
    this.ids = ids;
    this.#create = create;
    this.#random = seededRandom(seed);
    for (const id of ids) this.start(id);
  }

  start(id) {
    this.cores.set(id, this.#create(id));
    this.events.set(id, []);
  }

  crash(id) {
    this.cores.delete(id);
  }

  /** The leader that each running node follows. */
  get leaders() {
    return Object.fromEntries([...this.cores].map(([id, { state }]) => [id, state.leader]));
  }

  #deliver({ from, to, message }) {
    if (this.sides.get(from) !== this.sides.get(to) || !this.cores.has(to)) return;
    this.cores.get(to).receive(from, message, this.now);
    this.drain(to);
  }

  drain(id) {
    const { state } = this.cores.get(id);
    for (const effect of this.cores.get(id).drain())
      if (effect.type === "send") this.#send(id, effect);
      else {
        const { leader, term } = effect;
        if (leader !== state.leader || term !== state.term)
          throw new Error(
            `${id} reports ${leader} in term ${term}, and follows ${state.leader} in ${state.term}`,
          );
        this.events.get(id).push({ leader, term });
      }
  }

  #send(from, { to, message }) {
    this.sent++;
    this.receivers.add(to);
    if (this.#random.float() < this.loss) return;
    this.later(this.#random.float() * this.delayMsMax, () => this.#deliver({ from, to, message }));
  }
}
