import { deepStrictEqual, ok } from "node:assert/strict";
import { limits } from "../src/core/limits.ts";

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

  /** Applies a command after the state machine has, and compares them. */
  follow(machine, deliveries, command, result) {
    const { time } = machine.state;
    this.time = time;
    for (const session of [...this.sessions.values()])
      if (session.expiresAt <= time) this.closeSession(session, true);
    this.endTimers();
    const expected = this[command.type](command, machine, result);
    this.tellParents();
    this.expireLate(machine);
    this.tellParents();
    for (const delivery of deliveries) this.deliver(delivery, machine);
    if (expected.isNew) {
      delete expected.isNew;
      const { session, consumer, mayWait } = command;
      const own = deliveries.filter((one) => one.session === session && one.consumer === consumer);
      expected.values = own.map(({ id }) => id);
      if (!mayWait) this.sessions.get(session).consumers.delete(consumer);
    }
    deepStrictEqual(result, expected, "the result");
    this.compare(machine, command);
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
      Object.assign(message, { isAside: false, left: 0, outcomes: [] });
    }
    message.isAside &&= message.availableAt > 0 || message.left > 0;
    message.agesFrom = ageingMs < never ? Math.max(this.time, message.availableAt) : 0;
    this.nextTurn(message.queue, message.key);
  }

  end(message, isDone, result, reason) {
    if (message.parent) this.ended.push([message.parent, { id: message.id, isDone, result, reason }]);
    message.parent = 0;
  }

  tellParents() {
    for (const [id, ended] of Map.groupBy(this.ended.splice(0), ([parent]) => parent)) {
      const parent = this.messages.get(id);
      if (parent === undefined) continue;
      const outcomes = [...parent.outcomes, ...ended.map(([, outcome]) => outcome)];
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
    const { ids, totals, settings } = this.queues.get(queue);
    if (id !== undefined && ids.has(id)) return ids.get(id);
    const number = ++this.lastId;
    if (id !== undefined) ids.set(id, number);
    totals.put++;
    const message = {
      id: number,
      queue,
      body,
      priority,
      key,
      subject,
      expiresAt: this.time + (ttlMs ?? settings.ttlMs),
      availableAt: delayMs > 0 ? this.time + delayMs : 0,
      attempt: 0,
      failures: 0,
      isSuspect: false,
      holder: undefined,
      death: null,
      hops: 0,
      putAt: 0,
      reason: "",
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
      holder: undefined,
      expiresAt: never,
      reason: "",
    });
    message.availableAt = wasOutgoing ? availableAt : 0;
    this.nextTurn(from, message.key);
    this.place(message);
  }

  die(message, reason) {
    const { totals, settings } = this.queues.get(message.queue);
    const { deadLetters } = settings;
    totals.died++;
    this.end(message, false, "", reason.slice(0, limits.reasonLengthMax));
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
  }

  fail(message, reason, retryAfterMs) {
    const { totals, settings } = this.queues.get(message.queue);
    totals.refused++;
    message.failures++;
    const delayMs =
      retryAfterMs ?? Math.min(settings.backoffMs * 2 ** (message.failures - 1), settings.backoffMsMax);
    if (message.failures >= settings.attemptsMax || delayMs === never) return this.die(message, reason);
    const availableAt = delayMs > 0 ? this.time + delayMs : 0;
    Object.assign(message, { holder: undefined, isSuspect: false, availableAt });
    message.reason = reason.slice(0, limits.reasonLengthMax);
  }

  /** When a message changes by itself. It does not expire while a consumer holds it. */
  dueAt(message) {
    if (message.holder) return message.holder.until;
    return Math.min(this.isDelayed(message) ? message.availableAt : never, message.expiresAt);
  }

  endTimers() {
    for (let i = 0; i < limits.stepMax; i++) {
      const [first] = [...this.messages.values()]
        .filter((message) => this.dueAt(message) <= this.time)
        .sort((a, b) => this.dueAt(a) - this.dueAt(b) || a.id - b.id);
      if (first === undefined) return;
      if (first.holder) {
        this.letGo(first);
        this.fail(first, "held for too long");
      } else if (first.expiresAt <= this.time) this.expire(first);
      else this.change(first, { availableAt: 0 });
    }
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
    for (const queue of queues) {
      const { ids, settings } = this.queues.get(queue);
      const added = messages.filter((put) => !ids.has(put.id) && (put.queue ?? queue) === queue);
      const bytes = added.reduce((all, { body }) => all + body.length + limits.messageBytes, 0);
      if (bytes > 0 && this.bytes(queue) + bytes > settings.bytesMax)
        return { refused: "full", what: "queue", limit: settings.bytesMax, queue };
      sum += bytes;
      isAnyNew ||= bytes > 0;
    }
    return isAnyNew && sum > limits.bytesMax
      ? { refused: "full", what: "group", limit: limits.bytesMax }
      : undefined;
  }

  put({ queue, messages, at = 0, version }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    return (
      this.fullness([queue], messages) ?? {
        values: messages.map((put) =>
          this.add(queue, put, { putAt: at, isAside: version === 3 && put.isAside === true }),
        ),
      }
    );
  }

  "put-flows"({ flows, at }) {
    for (const flow of flows)
      for (const { queue } of flow) {
        if (!this.queues.has(queue)) return { refused: "no-queue", queue };
        if (flow.length > 1 && this.isOutgoing(queue)) return { refused: "elsewhere", queue };
      }
    const known = ([{ queue, id }]) => this.queues.get(queue).ids.get(id);
    const queues = new Set(flows.flat().map(({ queue }) => queue));
    const add = (flow) => {
      const first = known(flow);
      if (first !== undefined) return flow.map((_, i) => first + i);
      const root = this.lastId + 1;
      return flow.map((put, i) => {
        const left = flow.filter(({ parent }) => parent === i).length;
        const parent = put.parent === undefined ? 0 : root + put.parent;
        return this.add(put.queue, put, {
          putAt: at,
          left,
          parent,
          isAside: left > 0 || put.isAside === true,
        });
      });
    };
    return (
      this.fullness(queues, flows.filter((flow) => !known(flow)).flat()) ?? { values: flows.flatMap(add) }
    );
  }

  "set-aside"({ queue, id, delayMs }) {
    const result = this.reschedule({ queue, ids: [id], delayMs });
    if (delayMs > 0 && result.values?.length > 0) this.change(this.messages.get(id), { isAside: true });
    return result;
  }

  "shorten-delays"({ delays }) {
    for (const [id, availableAt, leftMs] of delays) {
      const message = this.messages.get(id);
      if (
        message === undefined ||
        message.holder ||
        !this.isDelayed(message) ||
        message.availableAt !== availableAt
      )
        continue;
      this.change(message, { availableAt: leftMs > 0 ? Math.min(availableAt, this.time + leftMs) : 0 });
    }
    return { values: [] };
  }

  upgrade() {
    return { values: [] };
  }

  publish({ message }) {
    const words = message.subject.split(".");
    const queues = [...this.queues.keys()]
      .filter((name) =>
        this.queues.get(name).settings.subjects?.some((one) => matches(one.split("."), words)),
      )
      .sort();
    return this.fullness(queues, [message]) ?? { values: queues.map((queue) => this.add(queue, message)) };
  }

  purge({ queue }) {
    if (!this.queues.has(queue)) return { refused: "no-queue", queue };
    const messages = this.waiting(queue).slice(0, limits.stepMax);
    for (const message of messages) this.remove(message);
    return { values: [messages.length] };
  }

  move({ queue, to }) {
    for (const name of [queue, to]) if (!this.queues.has(name)) return { refused: "no-queue", queue: name };
    const messages = queue === to ? [] : this.waiting(queue).slice(0, limits.stepMax);
    for (const message of messages) this.moveTo(message, to, null);
    return { values: [messages.length] };
  }

  open({ client, epoch, leaseMs }, machine) {
    for (const session of [...this.sessions.values()])
      if (session.client === client && session.epoch < epoch) this.closeSession(session, true);
    if (this.sessions.size >= limits.sessionsMax)
      return { refused: "full", what: "sessions", limit: limits.sessionsMax };
    // The log gives each command another index.
    const id = [...machine.state.sessions.keys()].at(-1);
    ok(!this.sessions.has(id), "two sessions have the same number");
    const expiresAt = this.time + leaseMs + 1;
    this.sessions.set(id, { id, client, epoch, leaseMs, expiresAt, consumers: new Map() });
    return { values: [id] };
  }

  /** If a process was lost with a single message, this counts as a failure of the message. Otherwise any may be the cause. */
  closeSession(session, isLost) {
    const held = this.heldBy(session.id);
    this.sessions.delete(session.id);
    for (const message of held) {
      Object.assign(message, { holder: undefined, availableAt: 0 });
      if (!isLost) continue;
      message.isSuspect = true;
      if (held.length === 1) message.reason = "whoever had it was lost";
      if (held.length === 1) message.failures++;
      if (message.failures >= this.queues.get(message.queue).settings.attemptsMax)
        this.die(message, "whoever had it was lost");
    }
  }

  renew({ session: id }, machine, { values }) {
    const session = this.sessions.get(id);
    if (session === undefined) return { refused: "session" };
    session.expiresAt = this.time + session.leaseMs + 1;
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
    for (const [i, { id, attempt, how, retryAfterMs, reason, result = [] }] of endings.entries()) {
      const message = this.messages.get(id);
      if (message?.holder?.session !== session || message.attempt !== attempt) {
        if (tellsLate && message && how === "acknowledged") late.push(i);
        continue;
      }
      this.letGo(message);
      if (how === "refused") this.fail(message, reason ?? "refused", retryAfterMs);
      else if (how === "released") Object.assign(message, { holder: undefined, availableAt: 0 });
      else {
        this.queues.get(message.queue).totals.acknowledged++;
        this.end(message, true, String.fromCharCode(...result), reason ?? "");
        this.remove(message);
      }
    }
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
    for (const { number, put, hops, death = null } of messages) {
      if (number <= upTo) continue;
      if (this.fullness([queue], [put])) break;
      const more = this.isOutgoing(queue) ? { hops: hops + 1, death } : { death };
      const message = this.messages.get(this.add(queue, put, more));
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
    return this.each(queue, ids, (message) =>
      this.change(message, { availableAt: delayMs && this.time + delayMs }),
    );
  }

  tick() {
    return { values: [] };
  }

  // Comparison

  /** Reads a queue's messages in pages of three. */
  compareLists(machine, queue) {
    const list = (wanted, after) => {
      const { messages, next } = machine.query({ type: "list-messages", queue, wanted, after, limit: 3 });
      return [...messages.map(({ message }) => message), ...(next ? list(wanted, next) : [])];
    };
    const about = (all) => all.map(({ id, failures, putAt, reason }) => [id, failures, putAt, reason].join());
    const all = this.in(queue).sort((a, b) => a.id - b.id);
    const left = this.waiting(queue);
    const delayed = left.filter((one) => this.isDelayed(one) && !this.isBehind(one) && one.left === 0);
    deepStrictEqual(about(list()), about(all), `all messages of ${queue}`);
    deepStrictEqual(about(list(["ready", "delayed", "blocked"])), about(left), `waiting in ${queue}`);
    deepStrictEqual(about(list(["delayed"])), about(delayed), `delayed in ${queue}`);
    deepStrictEqual(about(list(["held"])).sort(), about(all.filter(({ holder }) => holder)).sort(), "held");
    const { counts, oldestPutAt } = machine.query({ type: "describe", queue });
    deepStrictEqual(
      [counts.delayed, counts.isPaused, oldestPutAt, machine.state.queues.get(queue).numbers.size],
      [delayed.length, this.queues.get(queue).isPaused, all[0]?.putAt ?? 0, all.length],
      `the description of ${queue}`,
    );
  }

  compare(machine, command) {
    const names = [...this.queues.keys()];
    deepStrictEqual([...machine.query({ type: "queues" })].sort(), names.sort(), "the queues");
    deepStrictEqual(
      [...machine.state.outgoing].map(({ name }) => name).sort(),
      names.filter((name) => this.isOutgoing(name)),
      "the queues of other clusters",
    );
    for (const [name, { totals, settings }] of this.queues) {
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
      const found = machine.query({ type: "queue", queue: name });
      deepStrictEqual(found.counts, counts, `the counts of ${name}`);
      if (name === command.queue) deepStrictEqual(found.settings, settings, `the settings of ${name}`);
      const peeked = left.map(({ id, body, priority, key, subject, attempt, death }) => {
        const own = this.isOutgoing(name) ? { priority: 0, key: "" } : { priority, key };
        return { id, body, ...own, subject, attempt, death };
      });
      deepStrictEqual(
        machine.query({ type: "peek", queue: name, limit: 1_000 }),
        peeked,
        `what waits in ${name}`,
      );
      const takers = this.takers(name).filter(({ session }) => !this.isReserved(session, machine));
      if (name === command.queue || name === command.to) this.compareLists(machine, name);
      if (takers.length === 0 || this.queues.get(name).isPaused) continue;
      if (this.opensAt(name) > this.time) {
        const isWanted = ready.some(({ isSuspect }) => !isSuspect);
        ok(!isWanted || machine.state.nextDue <= this.opensAt(name), `${name} would continue too late`);
        continue;
      }
      ok(!ready.some(({ isSuspect }) => !isSuspect), `a consumer waits, and so does a message in ${name}`);
      const isTried = [...machine.state.sessions.values()].some(({ judges }) => judges === name);
      ok(isTried || ready.length === 0, `no session tries the suspects in ${name}`);
    }
    for (const message of this.messages.values()) {
      const { children } = machine.state.messages.get(message.id);
      deepStrictEqual(children?.outcomes ?? [], message.outcomes, `the outcomes in ${message.id}`);
      if (!message.holder) continue;
      const { queue, attempt, death, id } = message;
      deepStrictEqual(
        machine.query({ type: "find", id }),
        { queue, isHeld: true, attempt, death },
        `message ${id}`,
      );
    }
    deepStrictEqual(new Set(machine.state.sessions.keys()), new Set(this.sessions.keys()), "the sessions");
    const due = [...this.messages.values()].map((message) => this.dueAt(message));
    const leases = [...this.sessions.values()].map(({ expiresAt }) => expiresAt);
    ok(machine.state.nextDue <= Math.min(...due, ...leases), "the group would wake up too late");
  }
}
