import { deepStrictEqual, ok } from "node:assert/strict";
import { isSameFlow } from "../../src/core/flows/shapes.ts";
import { limits } from "../../src/core/limits.ts";

const { POSITIVE_INFINITY: never } = Number;

const compare = (a, b) => (a < b ? -1 : a > b ? 1 : 0);

const sizeOf = (outcomes) =>
  outcomes.reduce((sum, { result, reason }) => sum + 50 + result.length + reason.length, 0);

/** Whether words separated by dots match a pattern: `*` is one word, `#` any number. */
function matches([first, ...rest], words) {
  if (first === undefined) return words.length === 0;
  if (first === "#")
    return matches(rest, words) || (words.length > 0 && matches([first, ...rest], words.slice(1)));
  return words.length > 0 && (first === "*" || first === words[0]) && matches(rest, words.slice(1));
}

export const situations = [
  ...["queue", "group", "queues", "sessions", "consumers", "origins"].map((what) => `full: ${what}`),
  ...["session", "in-use", "no-queue", "elsewhere"],
  "a lease ends in this millisecond",
  "a timer ends in this millisecond",
  "more timers end than one command handles",
  "a command arrives while a timer ends",
  "a held message is overdue",
  "a message expires",
  "a process is lost with one message",
  "a process is lost with several messages",
  "a restarted process ends its earlier session",
  "a suspect is delivered",
  "a session must finish its messages before it tries a suspect",
  "a queue has several judges",
  "a lost message is not a suspect yet",
  "a message becomes a suspect at its second loss",
  "the back-off doubles",
  "the back-off reaches its limit",
  "a dead letter creates its queue",
  "a message dies without a queue for dead letters",
  "a message waits for its key",
  "the rate holds back a message",
  "the concurrency holds back a message",
  "an old message overtakes a higher priority",
  "an id is remembered after its message has left",
  "an id is known only because its message is still there",
  "an id is forgotten",
  "too many ids",
  "a flow is repeated",
  "a parent is delivered",
  "a child fails",
  "the outcomes are too large",
  "an acknowledgement is late",
  "forwarded messages arrive twice",
  "forwarded messages fit only in part",
  ...["put", "put-flows", "receive"].flatMap((type) =>
    ["queue", "group"].map((what) => `${type}: the ${what} is full before a smaller message`),
  ),
  "publish: only some of the queues have room",
  "a page is full before a smaller message",
  "a step ends in the middle of a queue",
  "two leases have the same deadline",
  "two timers have the same deadline",
  "a queue with messages is opened with other settings",
  "the consumers of a queue have different prefetches",
  "an id is repeated with another key or priority",
  "messages with the same key have different priorities",
  "a message goes in a circle",
  "a message is published to two queues",
  "a second page of messages",
  "a page is full of bytes",
  "a second page of queues",
  "downtime is skipped",
  "a delay was brought forward by too much",
  "a delay changes to shifted time",
  "remembered ids fill the group",
];

/**
 * What users are promised of queues, in maps and lists. It does not predict which consumer gets which message, but checks each delivery,
 * and that no message waits although a consumer could have it.
 */
export class QueuesModel {
  time = 0;
  lastId = 0;
  queues = new Map();
  sessions = new Map();
  messages = new Map();
  /** Up to which number messages of other clusters were received. */
  received = new Map();
  /** Consumers and deliveries are numbered together. */
  turn = 0;
  /** Children that have ended during the current command, each with its parent and its outcome. */
  ended = [];

  /** Deliveries that were lost with their session. */
  lost = 0;
  isUpgraded = false;
  hasManyJudges = false;
  quota = undefined;
  offsetMs = 0;
  /** The wall-clock time minus the log time at the latest skip. */
  wallLead = 0;

  constructor(run) {
    this.run = run;
    this.reach = run.reach;
  }

  /** Applies a command after the state machine has, and compares them. */
  follow(machine, command, result, { at: { time, index }, emitted }) {
    Object.assign(this, { time, index, wall: command.at ?? 0, events: { overdue: [], died: [] } });
    const [reported, overdue, died] = ["delivered", "overdue", "died"].map((kind) =>
      emitted.flatMap((event) => event[kind] ?? []),
    );
    const deliveries = machine.state.delivered.map(({ id, session, consumer, attempt }) => ({
      id,
      session,
      consumer,
      attempt,
    }));
    // A suspect may be delivered to a session that ends later in the same command. No node is told of such a delivery.
    this.deliverUpTo = (id) => {
      const early = deliveries.splice(0, deliveries.findLastIndex(({ session }) => session === id) + 1);
      for (const delivery of early) this.deliver(delivery, machine);
    };
    this.isUpgraded ||= command.version >= 3;
    deepStrictEqual(machine.versionOf(command), command.version ?? 0, "the version of the command");
    // Only in these commands do all deliveries come after all other changes.
    this.isCalm =
      ["consume", "put", "pause", "tick", "renew"].includes(command.type) && this.nextDue() > time;
    for (const session of [...this.sessions.values()]) {
      this.reach("a lease ends in this millisecond", session.expiresAt === time);
      if (session.expiresAt > time) continue;
      this.reach(
        "two leases have the same deadline",
        [...this.sessions.values()].some(
          (other) => other !== session && other.expiresAt === session.expiresAt,
        ),
      );
      this.closeSession(session, true);
    }
    this.reach("a command arrives while a timer ends", command.type !== "tick" && this.nextDue() <= time);
    this.endTimers();
    const expected = this[command.type](command, machine, result);
    this.tellParents();
    this.expireLate(machine);
    this.tellParents();
    for (const delivery of deliveries) this.deliver(delivery, machine);
    deepStrictEqual(reported, deliveries, "the deliveries that nodes are told of");
    if (expected.isNew) {
      delete expected.isNew;
      const { session, consumer, mayWait } = command;
      const own = deliveries.filter((one) => one.session === session && one.consumer === consumer);
      expected.values = own.map(({ id }) => id);
      if (!mayWait) this.sessions.get(session).consumers.delete(consumer);
    }
    deepStrictEqual(result, expected, "the result");
    deepStrictEqual({ overdue, died }, this.events, "the events");
    if (result.refused) this.reach(result.what ? `full: ${result.what}` : result.refused);
    this.compareSessions(machine, deliveries);
    this.compare(machine, command);
  }

  nextDue() {
    const leases = [...this.sessions.values()].map(({ expiresAt }) => expiresAt);
    return Math.min(...leases, ...[...this.messages.values()].map((message) => this.dueAt(message)));
  }

  /** The fields of a message that is due after this delay. */
  after(delayMs) {
    const isDelayed = delayMs > 0;
    return {
      availableAt: isDelayed ? this.time + delayMs : 0,
      dueWall: isDelayed && this.wall > 0 ? this.wall + delayMs : 0,
      /** When the group looks at the delay again; undefined if skipped downtime does not affect the delay. */
      looksAt: isDelayed && this.hasManyJudges ? this.time + delayMs : undefined,
    };
  }

  /** Skipped downtime brings a delay forward, but not to before its wall-clock time. */
  endOf({ availableAt, looksAt = availableAt, dueWall }) {
    return dueWall === 0 ? availableAt : Math.min(availableAt, Math.max(looksAt, dueWall - this.wallLead));
  }

  /** The model does not predict how much is skipped, but checks that it is enough for every delay. */
  "skip-downtime"({ lostMs, at }, machine) {
    const ms = machine.state.timers.shift.offsetMs - this.offsetMs;
    ok(ms >= 0 && ms <= lostMs, "more than the downtime was skipped");
    this.offsetMs += ms;
    this.reach("downtime is skipped", ms > 0);
    if (ms > 0) this.wallLead = at - this.time;
    for (const message of this.messages.values()) {
      if (message.holder || !this.isDelayed(message) || message.looksAt === undefined) continue;
      message.looksAt -= ms;
      const isInTime = message.dueWall === 0 || message.looksAt - this.time <= message.dueWall - at;
      ok(ms === lostMs || isInTime, `message ${message.id} is still late`);
    }
    return { values: [] };
  }

  limit({ bytesMax }) {
    this.quota = bytesMax;
    return { values: [] };
  }

  get idBytes() {
    const all = [...this.queues.values()].flatMap(({ ids, generation }) =>
      [...ids].filter(([, one]) => one.generation >= generation.number - 1),
    );
    return this.quota === undefined ? 0 : all.reduce((sum, [id]) => sum + id.length + 64, 0);
  }

  // Ids of puts

  /** The number of the message that was put with this id. */
  numberOf(queue, id) {
    if (id === undefined) return undefined;
    const { ids, generation } = this.queues.get(queue);
    const present = this.in(queue).find(({ putId }) => putId === id);
    const remembered = ids.get(id)?.generation >= generation.number - 1 ? ids.get(id).number : undefined;
    this.reach("an id is known only because its message is still there", !!present && !remembered);
    this.reach(
      "an id is remembered after its message has left",
      !!remembered && !this.messages.has(remembered),
    );
    if (ids.has(id) && !present && !remembered) {
      this.reach("an id is forgotten");
      const { putAt } = ids.get(id);
      const { rememberMs } = this.queues.get(queue).settings;
      ok(this.time - putAt >= rememberMs || generation.crowdedAt >= putAt, `${id} was forgotten too early`);
    }
    return present?.id ?? remembered;
  }

  /** A queue keeps two generations of ids. */
  ageIds(queue, isPut) {
    const { ids, generation, settings } = this.queues.get(queue);
    const size = [...ids.values()].filter((one) => one.generation === generation.number).length;
    const ageMs = this.time - generation.since;
    const isCrowded = isPut && size >= limits.idsMax / 2;
    this.reach("too many ids", isCrowded);
    if (isCrowded) generation.crowdedAt = this.time;
    const isOutdated = size > 0 && ageMs >= 2 * settings.rememberMs;
    if (!isOutdated && !isCrowded && !(isPut && ageMs >= settings.rememberMs)) return;
    generation.number += isOutdated ? 2 : 1;
    generation.since = this.time;
  }

  "forget-ids"() {
    for (const queue of this.queues.keys()) this.ageIds(queue, false);
    return { values: [] };
  }

  // Messages

  in(queue) {
    return [...this.messages.values()].filter((message) => message.queue === queue);
  }

  bytes(queue) {
    return this.in(queue).reduce(
      (sum, { body, outcomes }) => sum + body.length + limits.messageBytes + sizeOf(outcomes),
      0,
    );
  }

  isOutgoing(queue) {
    return this.queues.get(queue).settings.forwards !== undefined;
  }

  /** Of the messages with the same key, one after another has its turn. */
  isBehind({ id, queue, key, isAside }) {
    return !isAside && key !== "" && !this.isOutgoing(queue) && this.queues.get(queue).turns.get(key) !== id;
  }

  isDelayed({ queue, availableAt }) {
    return availableAt > 0 && !this.isOutgoing(queue);
  }

  isReady(message) {
    return !message.holder && message.left === 0 && !this.isBehind(message) && !this.isDelayed(message);
  }

  /** Changes what a message waits for. */
  change(message, changes) {
    Object.assign(message, changes);
    if (message.isAside) this.place(message);
  }

  /** A message enters a queue, or its place among the messages of its key may have changed. */
  place(message) {
    const { ageingMs = never } = this.queues.get(message.queue).settings;
    if (this.isOutgoing(message.queue)) {
      this.end(message, false, "", "moved to another cluster");
      Object.assign(message, { isAside: false, left: 0, outcomes: [], putId: "" });
    } else message.hops = 0;
    message.isAside &&= message.availableAt > 0 || message.left > 0;
    message.agesFrom = ageingMs < never ? Math.max(this.time, message.availableAt) : 0;
    this.nextTurn(message.queue, message.key);
  }

  end(message, isDone, result, reason, error) {
    const outcome = { id: message.id, isDone, result, reason, ...(error && { error }) };
    if (message.parent) this.ended.push([message.parent, outcome]);
    message.parent = 0;
  }

  tellParents() {
    for (const [id, ended] of Map.groupBy(this.ended.splice(0), ([parent]) => parent)) {
      const parent = this.messages.get(id);
      if (parent === undefined) continue;
      // A parent that has left for another cluster has lost its children.
      if (parent.left === 0) continue;
      const outcomes = [...parent.outcomes];
      for (const [, outcome] of ended) {
        const isTooLarge = sizeOf([...outcomes, outcome]) > limits.outcomesBytesMax && sizeOf([outcome]) > 50;
        const reason = "the outcomes of the children are too large";
        outcomes.push(isTooLarge ? { ...outcome, result: "", reason } : outcome);
        this.reach("the outcomes are too large", isTooLarge);
        this.reach("a child fails", !outcome.isDone);
      }
      this.change(parent, { left: parent.left - ended.length, outcomes });
    }
  }

  /** When the limits of a queue allow the next delivery. */
  opensAt(name) {
    const { settings, deliveredAt } = this.queues.get(name);
    const { concurrencyMax = never, rateMax = never, rateWindowMs } = settings;
    if (this.in(name).filter(({ holder }) => holder).length >= concurrencyMax) return never;
    return deliveredAt.length < rateMax ? 0 : deliveredAt.at(-rateMax) + rateWindowMs;
  }

  /** The ready message that is delivered next. */
  next(queue) {
    const { ageingMs = never, ageingSince = 0 } = this.queues.get(queue).settings;
    const ready = this.waiting(queue).filter((one) => this.isReady(one) && !one.isSuspect);
    if (ageingMs === never) return ready[0];
    const aged = ({ priority, agesFrom }) => priority * ageingMs + this.time - (agesFrom || ageingSince);
    return ready.sort((a, b) => aged(b) - aged(a))[0];
  }

  /** To be called after messages have left a queue or entered it. */
  nextTurn(queue, key) {
    const { turns } = this.queues.get(queue);
    const current = this.messages.get(turns.get(key));
    if (key === "" || (current?.queue === queue && !current.isAside)) return;
    const ids = this.in(queue)
      .filter((message) => message.key === key && !message.isAside)
      .map(({ id }) => id);
    if (ids.length === 0) turns.delete(key);
    else turns.set(key, Math.min(...ids));
  }

  remove(message, reason = "deleted") {
    this.end(message, false, "", reason);
    this.messages.delete(message.id);
    this.nextTurn(message.queue, message.key);
  }

  add(queue, { body, priority = 0, key = "", delayMs = 0, ttlMs, id, subject = "" }, more = {}) {
    const { ids, generation, totals, settings } = this.queues.get(queue);
    const known = this.numberOf(queue, id);
    if (known !== undefined) return known;
    const number = ++this.lastId;
    if (id !== undefined) {
      this.ageIds(queue, true);
      ids.set(id, { number, generation: generation.number, putAt: this.time, flow: more.flow });
    }
    totals.put++;
    const message = {
      id: number,
      queue,
      body,
      priority,
      key,
      subject,
      expiresAt: this.time + (ttlMs ?? settings.ttlMs),
      ...this.after(delayMs),
      attempt: 0,
      failures: 0,
      isSuspect: false,
      holder: undefined,
      death: null,
      hops: 0,
      putAt: this.wall,
      putId: "",
      reason: "",
      error: "",
      lost: 0,
      isAside: false,
      parent: 0,
      left: 0,
      outcomes: [],
      ...more,
    };
    this.messages.set(number, message);
    this.place(message);
    return number;
  }

  /** Messages for other clusters leave in the order of their numbers: one that comes from another queue gets a new number. */
  moveTo(message, queue, death) {
    const from = message.queue;
    const wasOutgoing = this.isOutgoing(from);
    if (this.isOutgoing(queue)) {
      this.end(message, false, "", "moved to another cluster");
      this.messages.delete(message.id);
      message.id = ++this.lastId;
      this.messages.set(message.id, message);
    }
    const { availableAt } = message;
    Object.assign(message, {
      queue,
      death,
      failures: 0,
      isSuspect: false,
      wasLost: false,
      holder: undefined,
      expiresAt: never,
      reason: "",
      error: "",
      lost: 0,
      putId: "",
      dueWall: 0,
      looksAt: undefined,
    });
    message.availableAt = wasOutgoing ? availableAt : 0;
    this.nextTurn(from, message.key);
    this.place(message);
  }

  die(message, reason, error = "") {
    const { totals, settings } = this.queues.get(message.queue);
    const { deadLetters } = settings;
    totals.died++;
    this.end(message, false, "", reason.slice(0, limits.reasonLengthMax), error);
    this.events.died.push({ id: message.id, reason: reason.slice(0, limits.reasonLengthMax) });
    this.reach("a message dies without a queue for dead letters", deadLetters === null);
    this.reach("a dead letter creates its queue", deadLetters !== null && !this.queues.has(deadLetters));
    if (deadLetters === null) return this.remove(message);
    // Dead letters are kept until a consumer has processed them.
    const kept = { attemptsMax: never, ttlMs: never, holdMsMax: never, deadLetters: null };
    const {
      concurrencyMax: _a,
      rateMax: _b,
      rateWindowMs: _c,
      ageingMs: _d,
      ageingSince: _e,
      ...inherited
    } = settings;
    if (!this.queues.has(deadLetters))
      this.openQueue(deadLetters, { ...inherited, ...kept, forwards: undefined, subjects: [] });
    const death = { queue: message.queue, reason: reason.slice(0, limits.reasonLengthMax) };
    this.moveTo(message, deadLetters, { ...death, attempts: message.attempt });
    message.error = error;
  }

  fail(message, reason, retryAfterMs, error = "") {
    const { totals, settings } = this.queues.get(message.queue);
    totals.refused++;
    message.failures++;
    const delayMs =
      retryAfterMs ?? Math.min(settings.backoffMs * 2 ** (message.failures - 1), settings.backoffMsMax);
    if (message.failures >= settings.attemptsMax || delayMs === never)
      return this.die(message, reason, error);
    if (message.failures > 1 && typeof retryAfterMs !== "number")
      this.reach(delayMs < settings.backoffMsMax ? "the back-off doubles" : "the back-off reaches its limit");
    Object.assign(message, { holder: undefined, isSuspect: false, error, ...this.after(delayMs) });
    message.wasLost = false;
    message.reason = reason.slice(0, limits.reasonLengthMax);
  }

  /** When a message changes by itself. It does not expire while a consumer holds it. */
  dueAt(message) {
    if (message.holder) return message.holder.until;
    return Math.min(
      this.isDelayed(message) ? (message.looksAt ?? message.availableAt) : never,
      message.expiresAt,
    );
  }

  endTimers() {
    for (let i = 0; i < limits.stepMax; i++) {
      const [first] = [...this.messages.values()]
        .filter((message) => this.dueAt(message) <= this.time)
        .sort((a, b) => this.dueAt(a) - this.dueAt(b) || a.id - b.id);
      if (first === undefined) return;
      this.reach(
        "two timers have the same deadline",
        [...this.messages.values()].some(
          (other) => other !== first && this.dueAt(other) === this.dueAt(first),
        ),
      );
      this.reach("a timer ends in this millisecond", this.dueAt(first) === this.time);
      if (first.holder) {
        this.reach("a held message is overdue");
        this.events.overdue.push({ id: first.id, attempt: first.attempt });
        this.letGo(first);
        this.fail(first, "held for too long");
      } else if (first.expiresAt <= this.time) this.expire(first);
      else if (this.endOf(first) > this.time) {
        this.reach("a delay was brought forward by too much");
        first.availableAt = this.endOf(first);
        first.looksAt = first.availableAt;
      } else this.change(first, this.after(0));
    }
    this.reach("more timers end than one command handles", this.nextDue() <= this.time);
  }

  /** An expired message may be left for the next command, but is not delivered. */
  expireLate(machine) {
    for (const message of [...this.messages.values()])
      if (
        !message.holder &&
        message.expiresAt <= this.time &&
        machine.query({ type: "find", id: message.id }) === null
      )
        this.expire(message);
  }

  expire(message) {
    this.queues.get(message.queue).totals.expired++;
    this.reach("a message expires");
    this.remove(message, "expired");
  }

  // Deliveries

  heldBy(session) {
    return [...this.messages.values()]
      .filter(({ holder }) => holder?.session === session)
      .sort((a, b) => a.holder.turn - b.holder.turn);
  }

  /** The consumer has room for another message. */
  letGo({ holder }) {
    const consumer = this.sessions.get(holder.session).consumers.get(holder.consumer);
    if (consumer) consumer.holds--;
  }

  /** Consumers that can get a message, the one that has waited longest first. */
  takers(queue) {
    return [...this.sessions.values()]
      .flatMap(({ consumers }) => [...consumers.values()])
      .filter((one) => one.queue === queue && one.holds < one.prefetch)
      .sort((a, b) => a.turn - b.turn);
  }

  deliver({ id, session, consumer: number, attempt }, machine) {
    const message = this.messages.get(id);
    ok(message && this.isReady(message), `${id} was delivered, but does not wait`);
    const { queue, isSuspect } = message;
    ok(message.expiresAt > this.time, `${id} was delivered although it has expired`);
    this.reach("a suspect is delivered", isSuspect);
    this.reach("a parent is delivered", message.outcomes.length > 0);
    if (isSuspect && this.isCalm)
      deepStrictEqual(id, this.waiting(queue)[0].id, "another suspect comes first");
    ok(!this.queues.get(queue).isPaused, `${id} was delivered although its queue is paused`);
    ok(this.opensAt(queue) <= this.time, `${id} was delivered beyond the limits of its queue`);
    const consumer = this.takers(queue).find((one) => one.session === session && one.number === number);
    ok(consumer, `${id} was delivered to a consumer that did not want it`);
    const held = this.heldBy(session);
    ok(!held.some((one) => one.isSuspect), `${session} tries a suspect, and got another message`);
    if (isSuspect)
      deepStrictEqual(held, [], "a suspect was delivered to a session that holds other messages");
    else {
      deepStrictEqual(id, this.next(queue).id, "another message comes first");
      this.reach(
        "an old message overtakes a higher priority",
        message.priority < this.waiting(queue).find((one) => !one.isSuspect).priority,
      );
      const [next] = this.takers(queue).filter((one) => !this.isReserved(one.session, machine));
      ok(
        !next || next.turn >= consumer.turn,
        `${id} was delivered to a consumer although another has waited longer`,
      );
    }
    const { holdMsMax, rateMax = never } = this.queues.get(queue).settings;
    if (rateMax < never) this.queues.get(queue).deliveredAt.push(this.time);
    const turn = ++this.turn;
    deepStrictEqual(attempt, ++message.attempt, "the attempt");
    message.availableAt = 0;
    message.holder = { session, consumer: number, turn, until: this.time + holdMsMax };
    consumer.turn = turn;
    consumer.holds++;
    if (--consumer.wants === 0) this.sessions.get(session).consumers.delete(number);
  }

  /** Whether the session gets nothing else, as it tries suspects, or is about to. */
  isReserved(session, machine) {
    return machine.state.sessions.get(session).judges !== null;
  }

  /** Messages that no consumer holds, in the order of delivery: those that wait for a time or for others come last. */
  waiting(queue) {
    const place = (message) => {
      if (message.left > 0) return 4;
      if (this.isBehind(message)) return 3;
      if (this.isDelayed(message)) return 2;
      return message.isSuspect ? 0 : 1;
    };
    const order = (a, b) =>
      place(a) - place(b) ||
      (this.isOutgoing(queue) ? 0 : place(a) === 3 ? compare(a.key, b.key) : b.priority - a.priority) ||
      a.id - b.id;
    return this.in(queue)
      .filter(({ holder }) => !holder)
      .sort(order);
  }

  // Commands

  openQueue(name, settings) {
    const totals = { put: 0, acknowledged: 0, refused: 0, expired: 0, died: 0 };
    this.queues.set(name, {
      settings,
      totals,
      ids: new Map(),
      generation: { number: 0, since: 0, crowdedAt: -1 },
      turns: new Map(),
      deliveredAt: [],
      isPaused: false,
    });
  }

  consumersOf(queue) {
    return [...this.sessions.values()].flatMap(({ consumers }) =>
      [...consumers.values()].filter((one) => one.queue === queue),
    );
  }

  isUsed(queue) {
    return this.in(queue).length > 0 || this.consumersOf(queue).length > 0;
  }

  "open-queue"({ queue: name, settings, defaults }) {
    const queue = this.queues.get(name);
    if (queue === undefined) {
      if (this.queues.size >= limits.queuesMax)
        return { refused: "full", what: "queues", limit: limits.queuesMax };
      this.openQueue(name, { ...defaults, ...settings });
      return { values: [] };
    }
    // Messages that were put before are to be consumed here.
    const isNewlyOutgoing = queue.settings.forwards === undefined && defaults.forwards !== undefined;
    if (isNewlyOutgoing && this.isUsed(name)) return { refused: "in-use" };
    if (settings.ageingMs < never && !(queue.settings.ageingMs < never))
      queue.settings = { ...queue.settings, ageingSince: this.time };
    const differs = Object.entries(settings).some(
      ([key, value]) => key !== "subjects" && value !== queue.settings[key],
    );
    this.reach("a queue with messages is opened with other settings", differs && this.in(name).length > 0);
    queue.settings = { ...queue.settings, ...settings };
    if (isNewlyOutgoing) queue.settings.forwards = defaults.forwards;
    return { values: [] };
  }

  "remove-queue"({ queue }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    if (this.isUsed(queue)) return { refused: "in-use" };
    this.queues.delete(queue);
    return { values: [] };
  }

  /** Checks that there is room for copies of the messages in all queues. */
  fullness(queues, messages) {
    let sum = [...this.queues.keys()].reduce((bytes, queue) => bytes + this.bytes(queue), 0);
    let isAnyNew = false;
    let { idBytes } = this;
    for (const queue of queues) {
      const { settings } = this.queues.get(queue);
      const added = messages.filter((put) => (put.queue ?? queue) === queue && !this.numberOf(queue, put.id));
      const bytes = added.reduce((all, { body }) => all + body.length + limits.messageBytes, 0);
      if (bytes > 0 && this.bytes(queue) + bytes > settings.bytesMax)
        return { refused: "full", what: "queue", limit: settings.bytesMax, queue };
      sum += bytes;
      isAnyNew ||= bytes > 0;
      for (const { id } of added) if (id !== undefined && this.quota !== undefined) idBytes += id.length + 64;
    }
    const limit = this.quota ?? limits.bytesMax;
    if (!isAnyNew || sum + idBytes <= limit) return undefined;
    this.reach("remembered ids fill the group", sum <= limit);
    return { refused: "full", what: "group", limit };
  }

  /** Like `fullness`, and notes a batch in which a message does not fit, although the last one does. */
  batchFullness(type, queues, messages) {
    const refusals = messages.map((put) => this.fullness(queues, [put]));
    const refusal = refusals.find(Boolean);
    if (refusal)
      this.reach(`${type}: the ${refusal.what} is full before a smaller message`, !refusals.at(-1));
    return this.fullness(queues, messages);
  }

  /** Only commands of version 3 tie the id to the message, and set messages aside. */
  addPut(queue, put, version) {
    const { id, key = "", priority = 0 } = put;
    const others = this.in(queue).filter((one) => one.key !== key || one.priority !== priority);
    this.reach(
      "an id is repeated with another key or priority",
      others.some(({ putId }) => putId === id),
    );
    this.reach(
      "messages with the same key have different priorities",
      key !== "" && others.some((one) => one.key === key),
    );
    return this.add(queue, put, version === 3 ? { putId: put.id ?? "", isAside: put.isAside === true } : {});
  }

  put({ queue, messages, version }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    return (
      this.batchFullness("put", [queue], messages) ?? {
        values: messages.map((put) => this.addPut(queue, put, version)),
      }
    );
  }

  "put-flows"({ flows }) {
    for (const flow of flows)
      for (const { queue } of flow) {
        if (!this.queues.has(queue)) return { refused: "no-queue", queue };
        if (flow.length > 1 && this.isOutgoing(queue)) return { refused: "elsewhere", queue };
      }
    const known = ([{ queue, id }]) => this.numberOf(queue, id);
    const queues = new Set(flows.flat().map(({ queue }) => queue));
    const add = (flow) => {
      const first = known(flow);
      this.reach("a flow is repeated", first !== undefined && flow.length > 1);
      if (first !== undefined) return flow.map((_, i) => first + i);
      const root = this.lastId + 1;
      return flow.map((put, i) => {
        const left = flow.filter(({ parent }) => parent === i).length;
        const parent = put.parent === undefined ? 0 : root + put.parent;
        return this.add(put.queue, put, {
          putId: put.id ?? "",
          flow,
          left,
          parent,
          isAside: left > 0 || put.isAside === true,
        });
      });
    };
    return (
      this.batchFullness("put-flows", queues, flows.filter((flow) => !known(flow)).flat()) ?? {
        values: flows.flatMap(add),
      }
    );
  }

  "set-aside"({ queue, id, delayMs }) {
    const result = this.reschedule({ queue, ids: [id], delayMs });
    if (delayMs > 0 && result.values?.length > 0) this.change(this.messages.get(id), { isAside: true });
    return result;
  }

  "shorten-delays"({ delays }) {
    for (const [id, availableAt, leftMs, dueWall = 0] of delays) {
      const message = this.messages.get(id);
      if (
        message === undefined ||
        message.holder ||
        !this.isDelayed(message) ||
        message.availableAt !== availableAt
      )
        continue;
      const end = leftMs > 0 ? Math.min(availableAt, this.time + leftMs) : 0;
      this.reach("a delay changes to shifted time", this.hasManyJudges && message.looksAt === undefined);
      this.change(message, { availableAt: end, ...(this.hasManyJudges && { looksAt: end, dueWall }) });
    }
    return { values: [] };
  }

  upgrade({ version }) {
    this.hasManyJudges ||= version === 5;
    return { values: [] };
  }

  publish({ message, version }) {
    const words = message.subject.split(".");
    const queues = [...this.queues.keys()]
      .filter((name) =>
        this.queues.get(name).settings.subjects?.some((one) => matches(one.split("."), words)),
      )
      .sort();
    this.reach("a message is published to two queues", queues.length > 1);
    const fits = queues.map((queue) => !this.fullness([queue], [message]));
    this.reach("publish: only some of the queues have room", fits.includes(true) && fits.includes(false));
    return (
      this.fullness(queues, [message]) ?? {
        values: queues.map((queue) => this.addPut(queue, message, version)),
      }
    );
  }

  purge({ queue }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    const messages = this.waiting(queue).slice(0, limits.stepMax);
    this.reach("a step ends in the middle of a queue", messages.length < this.waiting(queue).length);
    for (const message of messages) this.remove(message);
    return { values: [messages.length] };
  }

  move({ queue, to }) {
    for (const name of [queue, to]) if (!this.queues.has(name)) return { refused: "no-queue", queue: name };
    const messages = queue === to ? [] : this.waiting(queue).slice(0, limits.stepMax);
    for (const message of messages) this.moveTo(message, to, null);
    return { values: [messages.length] };
  }

  open({ client, epoch, leaseMs, supports }) {
    for (const session of [...this.sessions.values()])
      if (session.client === client && session.epoch < epoch) {
        this.reach("a restarted process ends its earlier session");
        this.closeSession(session, true);
      }
    if (this.sessions.size >= limits.sessionsMax)
      return { refused: "full", what: "sessions", limit: limits.sessionsMax };
    const id = this.index;
    const expiresAt = this.time + leaseMs + 1;
    this.sessions.set(id, {
      id,
      client,
      epoch,
      leaseMs,
      expiresAt,
      supports,
      judges: null,
      consumers: new Map(),
    });
    return { values: [id] };
  }

  /** If a process was lost with a single message, this counts as a failure of the message. Otherwise any may be the cause. */
  closeSession(session, isLost) {
    this.deliverUpTo(session.id);
    const held = this.heldBy(session.id);
    this.sessions.delete(session.id);
    for (const message of held) {
      Object.assign(message, { holder: undefined, availableAt: 0 });
      if (!isLost) continue;
      const suspects = this.in(message.queue).filter((one) => one.isSuspect && this.isReady(one));
      const areMany = held.length > limits.suspectsMax || suspects.length >= limits.suspectsMax;
      const mayBeSpared = this.hasManyJudges && areMany && held.length > 1;
      message.isSuspect = !mayBeSpared || message.wasLost === true;
      message.wasLost ||= !message.isSuspect;
      this.reach("a lost message is not a suspect yet", !message.isSuspect);
      this.reach("a message becomes a suspect at its second loss", mayBeSpared && message.isSuspect);
      this.lost++;
      this.reach(`a process is lost with ${held.length === 1 ? "one message" : "several messages"}`);
      if (held.length === 1) {
        Object.assign(message, { reason: "whoever had it was lost", error: "" });
        message.failures++;
        message.lost++;
      }
      if (message.failures >= this.queues.get(message.queue).settings.attemptsMax)
        this.die(message, "whoever had it was lost");
    }
    // The search for the next suspect drops expired suspects, before the timers of this command end.
    if (this.queues.get(session.judges)?.isPaused !== false) return;
    for (const message of this.waiting(session.judges)) {
      if (!message.isSuspect || !this.isReady(message) || message.expiresAt > this.time) return;
      this.expire(message);
    }
  }

  renew({ session: id, supports }, machine, { values }) {
    const session = this.sessions.get(id);
    if (session === undefined) return { refused: "session" };
    session.expiresAt = this.time + session.leaseMs + 1;
    session.supports = supports ?? session.supports;
    const [turn] = values;
    ok(turn >= this.turn && turn <= machine.state.turn, "the number of the latest delivery");
    return { values };
  }

  close({ session: id }) {
    const session = this.sessions.get(id);
    if (session === undefined) return { refused: "session" };
    this.closeSession(session, false);
    return { values: [] };
  }

  consume({ session: id, consumer: number, queue, prefetch, wants }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    const session = this.sessions.get(id);
    if (session === undefined) return { refused: "session" };
    if (this.isOutgoing(queue)) return { refused: "elsewhere", queue };
    if (session.consumers.has(number)) return { values: [] };
    this.reach(
      "the consumers of a queue have different prefetches",
      this.consumersOf(queue).some((other) => other.prefetch !== prefetch),
    );
    if (session.consumers.size >= limits.consumersMax)
      return { refused: "full", what: "consumers", limit: limits.consumersMax };
    const turn = ++this.turn;
    session.consumers.set(number, { session: id, number, queue, prefetch, wants, holds: 0, turn });
    return { isNew: true };
  }

  cancel({ session: id, consumer }) {
    const session = this.sessions.get(id);
    if (session === undefined) return { refused: "session" };
    session.consumers.delete(consumer);
    return { values: [] };
  }

  settle({ session, endings, tellsLate }) {
    if (!this.sessions.has(session)) return { refused: "session" };
    const late = [];
    for (const [i, { id, attempt, how, retryAfterMs, reason, error, result = [] }] of endings.entries()) {
      const message = this.messages.get(id);
      if (message?.holder?.session !== session || message.attempt !== attempt) {
        if (tellsLate && message && how === "acknowledged") late.push(i);
        continue;
      }
      this.letGo(message);
      if (how === "refused") this.fail(message, reason ?? "refused", retryAfterMs, error);
      else if (how === "released") Object.assign(message, { holder: undefined, availableAt: 0 });
      else {
        this.queues.get(message.queue).totals.acknowledged++;
        this.end(message, true, String.fromCharCode(...result), reason ?? "");
        this.remove(message);
      }
    }
    this.reach("an acknowledgement is late", late.length > 0);
    return { values: late };
  }

  receive({ queue, defaults, origin, messages }) {
    const { originsMax, hopsMax } = limits;
    if (!this.received.has(origin) && this.received.size >= originsMax)
      return { refused: "full", what: "origins", limit: originsMax };
    if (!this.queues.has(queue)) {
      const opened = this["open-queue"]({ queue, settings: {}, defaults });
      if (opened.refused) return opened;
    }
    let upTo = this.received.get(origin) ?? 0;
    for (const [i, { number, put, hops, death = null }] of messages.entries()) {
      this.reach("forwarded messages arrive twice", number <= upTo);
      if (number <= upTo) continue;
      if (this.fullness([queue], [put])) {
        this.batchFullness(
          "receive",
          [queue],
          messages.slice(i).map((later) => later.put),
        );
        this.reach("forwarded messages fit only in part", upTo > (this.received.get(origin) ?? 0));
        break;
      }
      const more = this.isOutgoing(queue) ? { hops: hops + 1, death } : { death };
      const message = this.messages.get(this.add(queue, put, more));
      this.reach("a message goes in a circle", message.hops >= hopsMax);
      if (message.hops >= hopsMax)
        this.die(message, `${message.hops} clusters have passed it on: their ways go in a circle`);
      upTo = number;
    }
    this.received.set(origin, upTo);
    return { values: [upTo] };
  }

  forwarded({ queue, upTo }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    const done = this.waiting(queue)
      .slice(0, limits.stepMax)
      .filter(({ id }) => id <= upTo);
    for (const message of done) this.remove(message);
    this.queues.get(queue).totals.acknowledged += done.length;
    return { values: [done.length] };
  }

  pause({ queue, isPaused }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    if (isPaused && this.isOutgoing(queue)) return { refused: "elsewhere", queue };
    this.queues.get(queue).isPaused = isPaused;
    return { values: [] };
  }

  /** Changes the messages with these ids that wait in the queue, the oldest first. */
  each(queue, ids, change) {
    const values = this.waiting(queue)
      .map(({ id }) => id)
      .filter((id) => ids.includes(id))
      .sort((a, b) => a - b);
    for (const id of values) change(this.messages.get(id));
    return { values };
  }

  "delete-messages"({ queue, ids }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    return this.each(queue, ids, (message) => this.remove(message));
  }

  "move-messages"({ queue, ids, to }) {
    for (const name of [queue, to]) if (!this.queues.has(name)) return { refused: "no-queue", queue: name };
    return this.each(queue, queue === to ? [] : ids, (message) => this.moveTo(message, to, null));
  }

  reschedule({ queue, ids, delayMs }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    if (this.isOutgoing(queue)) return { refused: "elsewhere", queue };
    return this.each(queue, ids, (message) => this.change(message, this.after(delayMs)));
  }

  tick() {
    return { values: [] };
  }

  // Comparison

  /** Reads a queue's messages with a drawn filter, page by page. */
  compareLists(machine, queue) {
    const { pick, between, isLikely } = this.run;
    const wanted = isLikely(0.3)
      ? undefined
      : ["held", "ready", "delayed", "blocked"].filter(() => isLikely(0.7));
    const [key, limit] = [pick([undefined, undefined, undefined, "k", ""]), between(1, 4)];
    const all = this.in(queue).sort((a, b) => a.id - b.id);
    const held = all.filter(({ holder }) => holder).sort((a, b) => b.priority - a.priority);
    const inOrder = wanted
      ? [...held, ...this.waiting(queue)].filter((one) => wanted.includes(this.stateOf(one)))
      : all;
    const left = inOrder.filter((one) => key === undefined || one.key === key);
    let after = null;
    do {
      const expected = [];
      const bytes = () => expected.reduce((sum, { body }) => sum + body.length, 0);
      while (left.length > 0 && expected.length < limit && bytes() < limits.pageBytes)
        expected.push(left.shift());
      const query = { type: "list-messages", queue, wanted, key, after: after ?? undefined, limit };
      const { messages, next } = machine.query(query);
      deepStrictEqual(
        [messages.map(({ message }) => message.id), next !== undefined],
        [expected.map(({ id }) => id), left.length > 0],
        `a page of ${queue}`,
      );
      this.reach("a second page of messages", after !== null);
      this.reach("a page is full of bytes", left.length > 0 && expected.length < limit);
      this.reach(
        "a page is full before a smaller message",
        expected.length < limit && left[0]?.body.length < expected.at(-1)?.body.length,
      );
      after = next;
    } while (after);
    deepStrictEqual(machine.state.queues.get(queue).numbers.size, all.length, `the index of ${queue}`);
    const keyed = [...machine.state.messages.values()].filter(
      (one) => one.queue === queue && (one.onward ?? one).key !== "",
    );
    deepStrictEqual(machine.state.queues.get(queue).keyed.size, keyed.length, `the keys of ${queue}`);
  }

  stateOf(message) {
    if (message.holder) return "held";
    if (message.left > 0 || this.isBehind(message)) return "blocked";
    return this.isDelayed(message) ? "delayed" : "ready";
  }

  compareMessage(machine, own) {
    const { id, queue, attempt, death, holder, failures, putAt, reason, error, lost, outcomes } = own;
    deepStrictEqual(
      machine.query({ type: "find", id }),
      { queue, isHeld: !!holder, attempt, death },
      `message ${id}`,
    );
    const { message, heldBy } = machine.query({ type: "inspect", id });
    const { priority, key, availableAt, hops } = own;
    const expected = {
      ...{ failures, putAt, reason, error, lost },
      expiresAt: own.expiresAt < never ? own.expiresAt : 0,
      onward: this.isOutgoing(queue) ? { priority, key, availableAt, hops } : null,
      ...(this.isDelayed(own) && {
        availableAt: own.holder ? availableAt : this.endOf(own),
        dueWall: own.dueWall,
      }),
    };
    deepStrictEqual(
      [
        Object.fromEntries(Object.keys(expected).map((name) => [name, message[name]])),
        heldBy,
        message.children?.outcomes ?? [],
      ],
      [expected, this.sessions.get(holder?.session)?.client, outcomes],
      `message ${id}`,
    );
    this.reach("a message waits for its key", this.isBehind(own));
  }

  /** A caller that repeats a flow learns whether the remembered id belongs to a flow with the same shape. */
  compareFlow(machine, queue) {
    const [id, { number, flow } = {}] = this.run.pick([...this.queues.get(queue).ids]) ?? [];
    if (!flow || this.numberOf(queue, id) !== number) return;
    ok(isSameFlow(machine.state, flow, number), `the flow ${id} is not recognized`);
    ok(
      !isSameFlow(machine.state, [...flow, { queue, parent: 0 }], number),
      `a longer flow is taken for ${id}`,
    );
  }

  /** Since version 5, a session whose renewal is overdue gets no suspect. */
  mayJudge(id) {
    const { expiresAt, leaseMs } = this.sessions.get(id);
    return !this.hasManyJudges || expiresAt - this.time >= leaseMs / 2;
  }

  isIdle(id) {
    return this.heldBy(id).length === 0 && this.mayJudge(id);
  }

  /** Whether the queue has as many judges as it may have and can use, and no idle session could replace a busy judge. */
  hasItsJudges(name, suspects, takers) {
    if (!this.hasManyJudges) return [...this.sessions.values()].some(({ judges }) => judges === name);
    const sessions = [...new Set(this.consumersOf(name).map(({ session }) => this.sessions.get(session)))];
    const own = sessions.filter(({ judges }) => judges === name);
    const busy = own.filter(({ id }) => !this.heldBy(id)[0].isSuspect);
    this.reach("a queue has several judges", own.length > 1);
    if (!takers.some(({ session }) => this.mayJudge(session))) return true;
    if (busy.length > 0 && takers.some(({ session }) => this.isIdle(session))) return false;
    const isHalf = sessions.filter(({ judges }) => judges !== null).length >= sessions.length / 2;
    return own.length > 0 && (isHalf || busy.length >= suspects);
  }

  /** The model does not predict which session tries suspects, but checks that the session has a reason to. */
  compareSessions(machine, deliveries) {
    deepStrictEqual(new Set(machine.state.sessions.keys()), new Set(this.sessions.keys()), "the sessions");
    for (const [id, session] of this.sessions) {
      const { judges, supports, expiresAt } = machine.state.sessions.get(id);
      deepStrictEqual([supports, expiresAt], [session.supports, session.expiresAt], `session ${id}`);
      const held = this.heldBy(id);
      ok(judges === null || held.length > 0, `${id} gets no messages, although it holds none`);
      const isReserved = judges !== null && session.judges === null && !held[0].isSuspect;
      this.reach("a session must finish its messages before it tries a suspect", isReserved);
      if (this.isCalm && isReserved) {
        ok(
          this.in(judges).some(({ isSuspect }) => isSuspect),
          `${id} waits for a suspect that does not exist`,
        );
        const idle = this.takers(judges).filter((one) => this.isIdle(one.session));
        if (deliveries.length === 0) deepStrictEqual(idle, [], "an idle session could try the suspect");
      }
      session.judges = judges;
    }
  }

  compareQueues(machine, descriptions) {
    const { pick, between } = this.run;
    const [after, search, limit] = [pick(["", "", "dead", "g"]), pick(["", "", "r", "a"]), between(1, 3)];
    const all = descriptions
      .filter(({ name }) => name > after && name.includes(search))
      .sort((a, b) => compare(a.name, b.name));
    const expected = {
      queues: all.slice(0, limit),
      next: all.length > limit ? all[limit - 1].name : undefined,
    };
    deepStrictEqual(
      machine.query({ type: "list-queues", after, search, limit }),
      expected,
      "the list of queues",
    );
    this.reach("a second page of queues", after !== "" && expected.next !== undefined);
  }

  compare(machine, command) {
    const names = [...this.queues.keys()];
    deepStrictEqual([...machine.query({ type: "queues" })].sort(), names.sort(), "the queues");
    deepStrictEqual(
      [...machine.state.outgoing].map(({ name }) => name).sort(),
      names.filter((name) => this.isOutgoing(name)),
      "the queues of other clusters",
    );
    const descriptions = [];
    const wakes = [this.nextDue(), machine.state.nextExpiry];
    for (const [name, { totals, settings, isPaused }] of this.queues) {
      const left = this.waiting(name);
      const ready = left.filter((message) => this.isReady(message));
      const counts = {
        ready: ready.length,
        waiting: left.length - ready.length,
        held: this.in(name).length - left.length,
        consumers: this.consumersOf(name).length,
        bytes: this.bytes(name),
        ...totals,
      };
      deepStrictEqual(
        machine.query({ type: "queue", queue: name }),
        { counts, settings },
        `the queue ${name}`,
      );
      const delayed = left.filter((one) => this.stateOf(one) === "delayed").length;
      const oldestPutAt = this.in(name).sort((a, b) => a.id - b.id)[0]?.putAt ?? 0;
      descriptions.push({ name, settings, counts: { ...counts, delayed, isPaused }, oldestPutAt });
      const limit = this.run.pick([1, 3, 1_000]);
      const peeked = left.map(({ id, body, priority, key, subject, attempt, death }) => {
        const own = this.isOutgoing(name) ? { priority: 0, key: "" } : { priority, key };
        return { id, body, ...own, subject, attempt, death };
      });
      deepStrictEqual(
        machine.query({ type: "peek", queue: name, limit }),
        peeked.slice(0, limit),
        `what waits in ${name}`,
      );
      const takers = this.takers(name).filter(({ session }) => !this.isReserved(session, machine));
      if (name === command.queue || name === command.to) {
        deepStrictEqual(machine.query({ type: "describe", queue: name }), descriptions.at(-1), name);
        this.compareLists(machine, name);
        this.compareFlow(machine, name);
      }
      if (takers.length === 0 || this.queues.get(name).isPaused) continue;
      const isTried = this.hasItsJudges(name, ready.filter(({ isSuspect }) => isSuspect).length, takers);
      if (this.opensAt(name) > this.time) {
        if (ready.length === 0) continue;
        this.reach(`the ${this.opensAt(name) < never ? "rate" : "concurrency"} holds back a message`);
        if (ready.some(({ isSuspect }) => !isSuspect) || !isTried) wakes.push(this.opensAt(name));
        continue;
      }
      // Since version 5, a command deletes only a limited number of expired messages.
      if (this.hasManyJudges && this.next(name)?.expiresAt <= this.time) continue;
      ok(!ready.some(({ isSuspect }) => !isSuspect), `a consumer waits, and so does a message in ${name}`);
      ok(isTried || ready.length === 0, `too few sessions try the suspects in ${name}`);
    }
    this.compareQueues(machine, descriptions);
    for (const type of ["queue", "peek", "describe", "list-messages", "find", "inspect"])
      deepStrictEqual(machine.query({ type, queue: "missing", id: this.lastId + 1, limit: 1 }), null, type);
    for (const message of this.messages.values()) this.compareMessage(machine, message);
    const { nextDue, nextExpiry, lost, isUpgraded } = machine.state;
    ok(
      nextExpiry > this.time &&
        nextExpiry <= Math.min(...[...this.sessions.values()].map((one) => one.expiresAt)),
    );
    deepStrictEqual(nextDue, Math.min(...wakes), "when the group wakes up");
    deepStrictEqual([lost, isUpgraded], [this.lost, this.isUpgraded], "the lost deliveries, and the version");
    const bytes = names.reduce((sum, name) => sum + this.bytes(name), 0);
    deepStrictEqual(machine.state.usedBytes, bytes + this.idBytes, "the used bytes");
    const sizes = [this.lastId, this.turn, bytes, this.messages.size, this.sessions.size];
    deepStrictEqual(machine.digest(), sizes.join(), "the digest");
  }
}
