import { Cores } from "./driven-cores.ts";

/** Cores that run on their own in virtual time. Members can stop, lose their disks, and return from a backup. */
export class RunningCores extends Cores {
  /** Stopped members neither act nor receive messages. */
  down = new Set();
  /** Every message that was sent. */
  sent = [];
  /** Changes a message on its way; undefined loses it. */
  filter = (envelope) => envelope;
  #disks;

  constructor(ids, options, Core) {
    const disks = {};
    super(
      (given, random, recovered, now) => {
        const { number = 0, configuration = recovered.configuration, ...disk } = disks[given.id] ?? {};
        return new Core(
          { ...given, ...disk },
          random.fork(`disk ${number}`),
          { ...recovered, configuration },
          now,
        );
      },
      ids,
      options,
    );
    this.#disks = disks;
  }

  run(ms) {
    for (const end = this.now + ms; this.now < end;) {
      this.now += 50;
      for (const [id, { core }] of this.members) {
        if (this.down.has(id)) continue;
        if (core.deadline <= this.now) core.advance(this.now);
        this.drain(id);
      }
      for (let next = this.network.shift(); next; next = this.network.shift()) {
        this.sent.push(next);
        const envelope = this.down.has(next.from) || this.down.has(next.to) ? undefined : this.filter(next);
        if (envelope) this.receive(envelope);
      }
    }
    return this;
  }

  /** Lets the members found their group, and makes `id` the leader. */
  start(id = "a") {
    this.run(50).get(id).core.campaign(this.now);
    return this.run(200);
  }

  put(id, ...texts) {
    for (const text of texts) this.propose(id, text);
    return this.run(200);
  }

  backup(id) {
    return [...this.get(id).journal];
  }

  restore(id, backup, isAdopted = false) {
    const member = this.get(id);
    member.journal.splice(0, Number.POSITIVE_INFINITY, ...backup);
    this.#disks[id] = { ...this.#disks[id], restoredAt: member.epoch + 1, isAdopted };
    this.restart(id);
  }

  restartWith(id, options) {
    this.#disks[id] = { ...this.#disks[id], ...options };
    this.restart(id);
  }

  adopt(...ids) {
    for (const id of ids) this.restore(id, this.backup(id), true);
    return this;
  }

  /** A disk snapshot takes the count of starts back, and the node does not notice. The new process has its own randomness. */
  rollBackStarts(id, count) {
    this.#disks[id] = { number: (this.#disks[id]?.number ?? 0) + 1 };
    this.get(id).epoch -= count;
    this.restart(id);
  }

  /** `options` are for the cores on this disk. */
  replaceDisk(id, options = {}) {
    this.#disks[id] = { number: (this.#disks[id]?.number ?? 0) + 1, ...options };
    this.join(id);
  }

  effects(id, type) {
    return this.get(id).own.filter((effect) => effect.type === type);
  }

  notices(id) {
    return this.effects(id, "notice").map(({ what }) => what);
  }

  count(kind) {
    return this.sent.filter(({ message }) => message.body.$case === kind).length;
  }
}

export const voters = (...ids) => ids.map((id) => ({ id, address: "" }));
