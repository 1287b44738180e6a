// Real members with the smallest core, on a clock that the test advances and a network that the test cuts.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { Events, jsonCodec, seededRandom } from "@coterie/host";
import { NodeHealth } from "@coterie/node-kit";
import { json } from "@coterie/state-machine";
import { memoryDisk } from "@coterie/storage";
import { ManualClock, outcomeOf } from "@coterie/test-support";
import * as errors from "../../src/errors.ts";
import { bootstrap, EntryKind, LogNode, openLog } from "../../src/index.ts";
import { FixedLeaderCore } from "../../src/testing/fixed-leader.ts";

export const damage = () => Object.assign(new Error("The file is damaged."), { code: "TEST_CORRUPT" });

/** A state machine whose state is the text of all commands. Capital letters need version 1. */
export class Text {
  commands = json();
  results = json();
  version = 1;
  text = "";
  /** What the next call of each method throws. */
  faults = {};

  enter(method) {
    const error = this.faults[method];
    delete this.faults[method];
    if (error) throw error;
  }
  versionOf = (command) => (/[A-Z]/.test(command) ? 1 : 0);
  digest = () => this.text;
  apply(command) {
    this.enter("apply");
    this.text += command;
    return this.text;
  }
  query() {
    this.enter("query");
    return this.text;
  }
  snapshot() {
    const [self, { text }] = [this, this];
    return (function* () {
      self.enter("snapshot");
      yield Buffer.from(text);
    })();
  }
  async restore(chunks) {
    this.text = "(half)";
    this.enter("restore");
    this.text = Buffer.concat(await Array.fromAsync(chunks)).toString();
  }
}

/** The same on disk. Storing, syncing and restoring take time. `misuses` lists the calls that its contract forbids. */
export class StoredText extends Text {
  isOnDisk = true;
  stored = { text: "", records: new Map() };
  state = "closed";
  misuses = [];
  busy = 0;

  constructor(clock) {
    super();
    this.clock = clock;
  }
  enter(method) {
    const isAllowed =
      this.state === "open" || (this.state === "suspended" && /restore|snapshot/.test(method));
    if (!isAllowed) this.misuses.push(`${method} while ${this.state}`);
    super.enter(method);
  }
  async work(ms) {
    this.busy++;
    await this.clock.sleep(ms);
    this.busy--;
  }
  async open(damaged) {
    Object.assign(this, { damaged, state: "open", text: this.stored.text });
    this.enter("open");
    return new Map(this.stored.records);
  }
  suspend() {
    this.state = "suspended";
  }
  async store(changes) {
    this.enter("store");
    const records = [...new Map([...this.stored.records, ...changes])].filter(([, value]) => value);
    this.stored = { text: this.text, records: new Map(records) };
    await this.work(2);
  }
  async sync() {
    this.enter("sync");
    await this.work(5);
  }
  *verify() {
    for (let step = 0; step < 3; step++) {
      this.enter("verify");
      yield 1;
    }
  }
  async restore(chunks, records) {
    await this.work(5);
    await super.restore(chunks);
    Object.assign(this, { state: "open", stored: { text: this.text, records: new Map(records) } });
  }
  async clear() {
    Object.assign(this, { state: "open", text: "", stored: { text: "", records: new Map() } });
  }
  async close() {
    if (this.busy > 0) this.misuses.push("close while busy");
    this.state = "closed";
  }
}

class Core extends FixedLeaderCore {
  /** Effects that the test adds. */
  extra = [];
  compactFully(index) {
    super.compact(index);
  }
  drain() {
    return [...super.drain(), ...this.extra.splice(0)];
  }
}

export const protocol = { name: "raft", errors, trustsMembers: true };
export const limits = { commandBytesMax: 30_000, journalSegmentBytes: 1, trailingEntries: 0 };

/** Opens a member. `seen` collects what the protocol is told. */
export function openMember(host, { protocol: changes, ...options }, openJournal = undefined) {
  const parts = {
    protocol: { ...protocol, ...changes },
    options: { ...limits, ...options },
    messages: jsonCodec(),
    bootstrap: bootstrap(host.id, options),
    openJournal,
  };
  return openLog(host, parts, (opened) => {
    const core = new Core(host.id, opened.epoch, opened.durable.recovered, host.clock.now());
    const events = new Events();
    const seen = { own: [], applied: [], stopped: [], handOvers: 0, restored: [], diverged: [], failed: [] };
    for (const name of ["restored", "diverged"]) events.on(name, (event) => seen[name].push(event));
    const stopListening = events.on("failed", ({ error }) => seen.failed.push(error));
    const node = new LogNode(opened, {
      core,
      events,
      perform: (effect) => seen.own.push(effect),
      applied: ({ index }) => seen.applied.push(index),
      handOver: () => seen.handOvers++,
      stopped: (error) => seen.stopped.push(error(true)),
    });
    return Object.assign(node, { core, seen, stopListening });
  });
}

/** Hosts with one clock. A message takes a millisecond. */
export class Hosts {
  clock = new ManualClock(1_000_000);
  /** Hosts that neither send nor receive. */
  cut = new Set();
  /** The open channels, by host and name. */
  channels = new Map();
  sent = [];

  host(id, disk = memoryDisk(), epoch = 1) {
    const { clock } = this;
    const [failure, said] = [new AbortController(), []];
    const warn = (text) => said.push(text);
    return {
      ...{
        id,
        epoch,
        clock,
        disk,
        said,
        warn,
        reach() {},
        measure: () => () => {},
        random: seededRandom(id),
      },
      health: new NodeHealth({ clock, warn, bytesPerSecond: 0 }),
      transport: { id, open: (name, codec) => this.#open(id, name, codec) },
      failed: failure.signal,
      fail: (error) => failure.abort(error),
    };
  }

  #open(id, name, codec) {
    const [key, end] = [`${id} ${name}`, {}];
    assert.ok(!this.channels.has(key), `${key} is open already`);
    this.channels.set(key, end);
    return {
      name,
      drained: async () => {},
      receive: (receiver) => Object.assign(end, { receiver }),
      send: (to, message) => {
        const copy = codec.decode(codec.encode(message).finish().slice());
        this.sent.push({ from: id, to, name, message: copy });
        if (!this.cut.has(id) && !this.cut.has(to))
          this.clock.wake(this.clock.now() + 1, () =>
            this.channels.get(`${to} ${name}`)?.receiver?.(id, copy),
          );
        return true;
      },
      [Symbol.dispose]: () => this.channels.get(key) === end && this.channels.delete(key),
    };
  }

  /** Advances the clock until the promise has settled, and returns its outcome. */
  async outcome(promise) {
    const outcome = outcomeOf(promise);
    await this.clock.pass(0);
    for (let ms = 0; outcome.is === "pending" && ms < 20_000; ms += 10) await this.clock.pass(10);
    return outcome;
  }

  async result(promise) {
    assert.notEqual((await this.outcome(promise)).is, "pending");
    return promise;
  }
}

/** A group of which `a` is the leader. Each of `a`, `b` and `c` has `host`, `machine` and `node`. */
export class Group extends Hosts {
  static async of(ids, { isOnDisk = false, prepare = () => {}, ...options } = {}) {
    const group = new Group();
    group.options = { group: "g", voters: [...ids], ...options };
    group.members = [...ids].map((id) => {
      group[id] = { host: group.host(id), machine: isOnDisk ? new StoredText(group.clock) : new Text() };
      return group[id];
    });
    prepare(group);
    for (const member of group.members) await group.open(member);
    await group.clock.pass(60);
    return group;
  }

  async open(member, options = {}) {
    const all = { ...this.options, stateMachine: member.machine, ...options };
    member.node = await this.result(openMember(member.host, all));
  }

  /** Closes a member, and opens it in a new process. */
  async restart(member, options = {}) {
    await this.result(member.node.close());
    const { id, disk, epoch } = member.host;
    member.host = this.host(id, disk, epoch + 1);
    member.machine.text = "";
    await this.open(member, options);
  }

  /** Proposes each letter on the leader, and waits until the connected members have applied it. */
  async write(letters) {
    for (const letter of letters) await this.result(this.a.node.propose(letter));
    await this.clock.pass(60);
  }

  /** Appends an entry that is no command. */
  mark() {
    const { log } = this.a.node.core.inspection;
    const index = log.lastIndex + 1;
    log.append({
      ...log.last,
      index,
      term: 1,
      kind: EntryKind.NOOP,
      origin: "",
      id: 0,
      data: new Uint8Array(),
    });
    this.a.node.touch();
    return index;
  }

  /** Checks that all members are healthy and have this text, also after a restart, and that they close completely. */
  async agree(text) {
    for (const member of this.members) {
      assert.equal(await this.result(member.node.read(null)), text);
      assert.deepEqual([member.host.failed.reason, member.host.health.problems], [undefined, []]);
      await this.restart(member);
      assert.equal(await this.result(member.node.read(null)), text);
      assert.deepEqual(member.host.said, []);
    }
    await this.close();
  }

  async close() {
    await this.result(Promise.all(this.members.map(({ node }) => node.close())));
    await this.clock.pass(2);
    assert.deepEqual([[...this.channels.keys()], this.clock.alarms.size], [[], 0]);
    for (const { host, machine } of this.members) {
      assert.deepEqual([machine.misuses ?? [], machine.state ?? "closed"], [[], "closed"]);
      assert.equal(getEventListeners(host.failed, "abort").length, 0);
      const { scrubbedBytes } = host.health.metrics();
      await this.result(host.health.verify());
      assert.equal(host.health.metrics().scrubbedBytes, scrubbedBytes, "a closed member is still verified");
    }
  }
}

/** Changes a bit of the first occurrence of `text` in each file of a folder. Returns the number of changed files. */
export async function spoil(disk, folder, text) {
  let count = 0;
  for (const name of await disk.list(folder)) {
    await using file = await disk.open(`${folder}/${name}`);
    const at = Buffer.from(await file.read(0, await file.size())).indexOf(text);
    if (at < 0) continue;
    await file.write(at, [Uint8Array.of(text.charCodeAt(0) ^ 1)]);
    count++;
  }
  return count;
}
