// Idle groups go through crashes, deployments and outages. Log time must count the time with a leader, and no other.

import { seededRandom } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import { depth } from "@coterie/test-support";
import test from "ava";
import { leaderInvariants } from "../../src/invariants.ts";
import { clockRateMax, clockRateMin } from "../../src/log-time.ts";
import { smallJournal } from "./small-journal.ts";

const clock = stateMachine({ initial: {}, apply: (_state, _command, { time }) => time });
/** A new leader does not know of the last heartbeats of the one before. */
const lostPerLeaderMs = 400;
const outageMs = 8_000;

/** A group, and for how long it has had a leader that can commit, and a leader at all. */
class IdleGroup {
  workingMs = 0;
  ledMs = 0;
  broken;
  /** The nodes whose links are cut, or that are being closed. */
  away = new Set();
  #seen = { at: 0, works: false, isLed: false };

  constructor(seed, nodes, open) {
    const invariants = leaderInvariants();
    this.random = seededRandom(seed);
    this.world = new World({
      seed,
      nodes,
      start: (host, voters) => open(host, { voters, stateMachine: clock }),
      ...(seed % 2 === 0 && { hints: {} }),
      observe: (member, id) => {
        for (const { check } of invariants) this.broken ??= check(member, id, undefined, this.world.now);
        this.roles.set(id, member.inspect());
        this.measure();
      },
    });
    this.roles = new Map();
    for (const id of this.world.ids) this.world.drift(id, this.random.between(-1, 1) * 50_000);
  }

  get leaders() {
    return this.world.ids.filter((id) => this.world.node(id) && this.roles.get(id)?.role === "leader");
  }

  measure() {
    const { world, leaders } = this;
    const { at, works, isLed } = this.#seen;
    if (works) this.workingMs += world.now - at;
    if (isLed) this.ledMs += world.now - at;
    const active = world.ids.filter((id) => world.node(id) && !world.isPaused(id) && !this.away.has(id));
    const isFollowed = (leader) =>
      active.filter((id) => this.roles.get(id)?.leader === leader).length > world.ids.length / 2;
    const hasWorking = leaders.some((id) => active.includes(id) && isFollowed(id));
    this.#seen = { at: world.now, works: hasWorking, isLed: leaders.length > 0 };
  }

  /** Runs until all members follow one leader and have heard its heartbeats. */
  async settle() {
    const { world } = this;
    const isSettled = () =>
      this.leaders.length === 1 &&
      world.ids.every((id) => world.node(id)?.inspect().leader === this.leaders[0]);
    if (!(await world.until(isSettled, 30_000))) throw new Error("The group has no leader.");
    await world.runFor(500);
    return this.leaders[0];
  }

  /** Writes an entry, and returns its log time with the measurements. */
  async read() {
    let measured = {};
    const time = await this.world.call(await this.settle(), (member) => {
      this.measure();
      measured = { workingMs: this.workingMs, ledMs: this.ledMs, term: member.status().term };
      return member.propose("read");
    });
    return { time, ...measured };
  }

  async close(id) {
    this.away.add(id);
    await this.world.call(id, (member) => member.close());
    this.world.crash(id);
    this.away.delete(id);
  }

  async restart(ids, how, downMs) {
    for (const id of ids) await (how === "close" ? this.close(id) : this.world.crash(id, how));
    this.measure();
    await this.world.runFor(downMs);
    for (const id of ids) this.world.start(id);
  }

  async during(begin) {
    const end = begin();
    this.measure();
    await this.world.runFor(outageMs);
    end();
    this.measure();
  }

  pause(id) {
    this.world.pause(id);
    return () => this.world.resume(id);
  }

  cut(ids) {
    const heal = this.world.partition(ids, this.others(...ids));
    for (const id of ids) this.away.add(id);
    return () => {
      heal();
      this.away.clear();
    };
  }

  others(...ids) {
    return this.world.ids.filter((id) => !ids.includes(id));
  }
}

async function roll(group, leader, how) {
  for (const id of [...group.others(leader), leader]) {
    await group.restart([id], how, 300);
    await group.settle();
  }
}

const closeAll = (group) => group.restart(group.world.ids, "close", outageMs);

/** What may happen to a group of several members. */
const events = {
  "the leader loses power": (group, leader) => group.restart([leader], "power", outageMs),
  "the leader is killed, and is back at once": (group, leader) => group.restart([leader], "process", 100),
  "the leader is closed": (group, leader) => group.restart([leader], "close", 1_000),
  "the leader hands over": (group, leader) => group.world.call(leader, (one) => one.transferLeadership()),
  "the members are closed in turn": (group, leader) => roll(group, leader, "close"),
  "the members are killed in turn": (group, leader) => roll(group, leader, "process"),
  "all members are closed": closeAll,
  "all followers crash": (group, leader) => group.restart(group.others(leader), "power", outageMs),
  "the leader is frozen": (group, leader) => group.during(() => group.pause(leader)),
  "the leader is cut off": (group, leader) => group.during(() => group.cut([leader])),
  "the leader crashes while the followers are frozen": async (group, leader) => {
    const ends = group.others(leader).map((id) => group.pause(id));
    // Their sockets hold heartbeats that they read only later.
    await group.world.runFor(200);
    await group.restart([leader], "power", outageMs);
    for (const end of ends) end();
  },
  "the leader crashes just as a follower is back": async (group, leader) => {
    await group.restart([group.others(leader)[0]], "power", outageMs);
    await group.restart([leader], "power", outageMs);
  },
};

/** Lets the events happen between idle periods, without a write, and checks both bounds. */
async function check(t, group, names) {
  const first = await group.read();
  for (const name of names) {
    await group.world.runFor(group.random.between(5_000, 9_000));
    await events[name](group, await group.settle());
    await group.settle();
  }
  const last = await group.read();
  const [countedMs, workingMs, ledMs] = ["time", "workingMs", "ledMs"].map((key) => last[key] - first[key]);
  const lostMsMax = lostPerLeaderMs * (names.length + group.world.ids.length);
  const story = `${names.join("; ")}: ${countedMs} ms were counted, of ${workingMs} to ${ledMs}`;
  t.true(countedMs >= workingMs * clockRateMin - lostMsMax, story);
  t.true(countedMs <= ledMs * clockRateMax + 1, story);
  t.deepEqual([group.broken, group.world.failures], [undefined, []], story);
}

/** The tests of log time, which every protocol must pass. */
export function testLogTime(name, create, createGroups) {
  const kinds = {
    "a group with heartbeats": (host, options) => create(host, { group: "g", ...options, ...smallJournal }),
    "a quiet group": async (host, options) => (await createGroups(host, smallJournal)).open("g", options),
  };
  const names = Object.keys(events);
  for (const [kind, open] of Object.entries(kinds)) {
    test(`${name}: in ${kind}, log time counts idle periods through a rolling restart`, (t) =>
      check(t, new IdleGroup(1, 3, open), ["the members are killed in turn"]));

    test(`${name}: in ${kind}, a sole member keeps its log time when it is closed`, (t) =>
      check(t, new IdleGroup(1, 1, open), ["all members are closed", "all members are closed"]));

    test(`${name}: in ${kind}, log time counts the time with a leader, and no other [slow]`, async (t) => {
      for (const [index, event] of names.entries()) await check(t, new IdleGroup(index, 3, open), [event]);
      for (let seed = 100; seed < 100 + depth(10); seed++) {
        const group = new IdleGroup(seed, seed % 3 === 0 ? 5 : 3, open);
        const drawn = Array.from({ length: 3 }, () => names[group.random.between(0, names.length - 1)]);
        await check(t, group, drawn);
      }
    });
  }
}
