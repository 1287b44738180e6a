import { seededRandom } from "@coterie/host";

/** Participants without hosts. They exchange messages in virtual time, and crash when a test says so. */
export class CoreNetwork {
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
  cores = new Map();
  #mail = [];
  #create;
  #random;

  constructor(ids, create, seed = 1) {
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

  /** Runs until the condition is true or the time is over. Returns whether the condition is true. */
  run(ms, isDone = () => false) {
    const end = this.now + ms;
    for (let steps = 0; !isDone(); steps++) {
      if (steps > 50_000) throw new Error("the nodes do not stop working");
      let next = this.#mail[0]?.at ?? Number.POSITIVE_INFINITY;
      for (const { deadline } of this.cores.values()) next = Math.min(next, deadline);
      if (next > end) {
        this.now = end;
        return isDone();
      }
      this.now = Math.max(this.now, next);
      if (this.#mail[0]?.at <= this.now) this.#deliver(this.#mail.shift());
      else this.#wake();
    }
    return true;
  }

  #wake() {
    for (const [id, core] of this.cores) {
      if (core.deadline > this.now) continue;
      core.advance(this.now);
      this.#drain(id);
      if (core.deadline <= this.now) throw new Error(`${id} wants to be woken again at once`);
    }
  }

  #deliver({ from, to, message }) {
    if (this.sides.get(from) !== this.sides.get(to) || !this.cores.has(to)) return;
    this.cores.get(to).receive(from, message, this.now);
    this.#drain(to);
  }

  #drain(id) {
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
    const at = this.now + this.#random.float() * this.delayMsMax;
    const place = this.#mail.findIndex((mail) => mail.at > at);
    this.#mail.splice(place < 0 ? this.#mail.length : place, 0, { at, from, to, message });
  }
}
