import { StoppedError, seededRandom, TimeoutError } from "@coterie/host";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { ManualClock } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { SessionKeeper } from "../../../src/blocks/index.ts";

const leaseMs = 900;

/** A group with leases, whose commands and results take time or are lost. */
class Group {
  clock = new ManualClock();
  random;
  /** The sessions that the group knows, with the time at which each lease ends. */
  sessions = new Map();
  isFaulty = true;
  #last = 0;
  #renewals = 0;

  constructor(seed) {
    this.random = seededRandom(seed);
  }

  sleep(ms) {
    return new Promise((resolve) => this.clock.wake(this.clock.now() + ms, resolve));
  }

  /** Commands and results may be lost, and may overtake each other. */
  async propose(command, { timeoutMs }) {
    const { random } = this;
    const isLost = () => this.isFaulty && random.float() < 0.4;
    const delay = () => (random.float() < 0.2 && this.isFaulty ? random.between(0, leaseMs) : 1);
    const deadline = this.clock.now() + timeoutMs;
    const unknown = async () => {
      await this.sleep(Math.max(0, deadline - this.clock.now()));
      throw new TimeoutError("lost", { mayCommit: true });
    };
    if (isLost()) return unknown();
    await this.sleep(delay());
    const result = this.apply(command);
    if (isLost()) return unknown();
    await this.sleep(delay());
    return this.clock.now() > deadline ? unknown() : result;
  }

  apply([type, session]) {
    const now = this.clock.now();
    for (const [id, endsAt] of this.sessions) if (endsAt <= now) this.sessions.delete(id);
    if (type === "open") {
      this.sessions.set(++this.#last, now + leaseMs + 1);
      return this.#last;
    }
    if (!this.sessions.has(session)) return undefined;
    if (type === "renew") this.sessions.set(session, now + leaseMs + 1);
    else this.sessions.delete(session);
    return ++this.#renewals;
  }
}

test("whatever is lost or late, a holder never relies on a lease that has ended, and recovers", async (t) => {
  const situations = new Situations(
    "a lease lapses",
    "a lapsed lease is extended",
    "a session ends",
    "a second session",
  );
  await forEachSeed(40, async ({ seed, pick }) => {
    const group = new Group(seed);
    const { clock, random, sessions } = group;
    await clock.pass(pick([0, 1e6, 5e9]));
    let lapsed = 0;
    /** The session in which this node holds locks. */
    let held: number | undefined;
    const keeper = new SessionKeeper({
      log: group,
      clock,
      leaseMs,
      repeatsLostRenewals: seed % 2 === 0,
      commands: {
        open: () => ["open"],
        opened: (result) => result,
        renew: (session) => (random.float() < 0.1 && group.isFaulty ? undefined : ["renew", session]),
        renewed: (result) => result,
        close: (session) => ["close", session],
      },
      events: {
        extended() {
          held = keeper.session;
          situations.reach("a lapsed lease is extended", held === lapsed);
          situations.reach("a second session", held > 1);
        },
        lapsed() {
          [lapsed, held] = [held, undefined];
          situations.reach("a lease lapses");
        },
        ended(session) {
          t.not(held, session, "`lapsed` comes first");
          situations.reach("a session ends");
        },
        failed: (error) => t.fail(String(error)),
      },
      isFinal: (error) => error instanceof StoppedError,
    });
    const check = () => {
      const endsAt = sessions.get(keeper.session) ?? 0;
      if (keeper.isAlive) t.true(clock.now() < endsAt, `seed ${seed}: the lease is over`);
      if (held !== undefined)
        t.true(clock.now() < (sessions.get(held) ?? 0), `seed ${seed}: its locks are gone`);
    };
    keeper.start();
    for (let step = 0; step < 150; step++) {
      await clock.pass(random.between(1, 60));
      check();
      if (random.float() < 0.05) keeper.renewNow();
      // The group may end a session early, for instance when the node's data was restored.
      if (random.float() < 0.01 && keeper.session !== undefined) {
        sessions.clear();
        keeper.end(keeper.session);
      }
    }
    group.isFaulty = false;
    await clock.pass(3 * leaseMs);
    t.true(keeper.isAlive, `seed ${seed}: it has not recovered`);
    t.is(held, keeper.session);
    check();
    await clock.pass(10 * leaseMs);
    t.is(sessions.size >= 1 && sessions.has(keeper.session), true);
    t.true(clock.alarms.size <= 5, `${clock.alarms.size} timers`);
    const closed = keeper.close();
    await clock.pass(leaseMs);
    await closed;
    t.false(sessions.has(held));
    t.is(clock.alarms.size, 0, `seed ${seed}: a timer is left`);
  });
  t.deepEqual(situations.missed, []);
});

test("a session that is opened while the keeper closes is closed too", async (t) => {
  const group = new Group(1);
  group.isFaulty = false;
  const events = [];
  const note = (name) => () => events.push(name);
  const keeper = new SessionKeeper({
    log: group,
    clock: group.clock,
    leaseMs,
    commands: {
      open: () => ["open"],
      opened: (result) => result,
      renew: (session) => ["renew", session],
      renewed: (result) => result,
      close: (session) => ["close", session],
    },
    events: {
      extended: note("extended"),
      lapsed: note("lapsed"),
      ended: note("ended"),
      failed: note("failed"),
    },
    isFinal: () => false,
  });
  keeper.start();
  await keeper.close();
  await group.clock.pass(leaseMs / 3);
  t.is(group.sessions.size, 0);
  t.is(group.clock.alarms.size, 0);
  t.deepEqual(events, []);
});

test("keepers that have started at different times renew at the same instants", async (t) => {
  const clock = new ManualClock();
  const renewals = [];
  const commands = { open() {}, opened: () => 1, renew: () => "renew", renewed: () => true };
  const propose = async (command) => command && renewals.push(clock.now());
  for (const _ of [1, 2]) {
    await clock.pass(70);
    new SessionKeeper({ log: { propose }, clock, leaseMs, commands, events: { extended() {} } }).start();
  }
  await clock.pass(500);
  t.deepEqual(renewals, [300, 300, 600, 600]);
});
