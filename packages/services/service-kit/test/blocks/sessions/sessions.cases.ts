import { StoppedError, TimeoutError } from "@coterie/host";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { SessionKeeper, type SessionKeeperOptions, SessionRequests } from "../../../src/blocks/index.ts";

type Command = readonly ["open" | "renew" | "close", number?];

/** A group that knows one session, and does not answer while it is down. */
class Group {
  readonly clock: ManualClock = new ManualClock();
  readonly events: string[] = [];
  readonly commands: string[] = [];
  current = 0;
  isDown = false;
  isFull = false;
  readonly keeper: SessionKeeper<Command, number | undefined, number>;

  constructor(options: Partial<SessionKeeperOptions<Command, number | undefined, number>> = {}) {
    this.keeper = new SessionKeeper({
      log: this,
      clock: this.clock,
      leaseMs: 900,
      commands: {
        open: () => ["open"],
        opened: (result) => result ?? new Error("full"),
        renew: (session) => ["renew", session],
        renewed: (result) => result,
        close: (session) => ["close", session],
      },
      events: {
        extended: (renewal) => this.events.push(`extended ${renewal ?? ""}`.trim()),
        lapsed: () => this.events.push("lapsed"),
        ended: (session) => this.events.push(`ended ${session}`),
        refused: (error) => this.events.push(`refused: ${error.message}`),
        failed: () => this.events.push("failed"),
      },
      isFinal: (error) => error instanceof StoppedError,
      ...options,
    });
  }

  async propose([type, session]: Command): Promise<number | undefined> {
    this.commands.push(type);
    if (this.isDown) throw new TimeoutError("down", { mayCommit: true });
    if (type === "open") return this.isFull ? undefined : ++this.current;
    return session === this.current ? session : undefined;
  }
}

test("a session is renewed three times per lease", async (t) => {
  const { keeper, clock, commands } = new Group();
  keeper.start();
  t.is(await keeper.whenOpen({ timeoutMs: 100 }), 1);
  await clock.pass(901);
  t.deepEqual(commands, ["open", "renew", "renew", "renew"]);
  t.true(keeper.isAlive);
});

test("a holder stops a tenth of the lease before the group could give its locks to others", async (t) => {
  const group = new Group();
  group.keeper.start();
  await group.clock.pass(0);
  group.isDown = true;
  await group.clock.pass(809);
  t.true(group.keeper.isAlive);
  await group.clock.pass(1);
  t.false(group.keeper.isAlive);
  t.is(group.events.at(-1), "lapsed");
  t.is(group.keeper.session, 1, "the session may still exist");
  group.isDown = false;
  await group.clock.pass(300);
  t.true(group.keeper.isAlive);
});

test("when the group has ended a session, the next one is opened at once", async (t) => {
  const group = new Group();
  group.keeper.start();
  await group.clock.pass(0);
  group.current = 7;
  await group.clock.pass(300);
  t.deepEqual(group.events, ["extended", "lapsed", "ended 1", "extended"]);
  t.is(group.keeper.session, 8);
});

test("a refused session fails waiting callers, and is tried again", async (t) => {
  const group = new Group();
  group.isFull = true;
  const opened = group.keeper.whenOpen({ timeoutMs: 1_000 });
  group.keeper.start();
  await t.throwsAsync(opened, { message: "full" });
  group.isFull = false;
  await group.clock.pass(300);
  t.deepEqual(group.events, ["refused: full", "extended"]);
});

test("a lost renewal can be repeated at once, and an urgent one follows the one under way", async (t) => {
  const group = new Group({ repeatsLostRenewals: true });
  group.keeper.start();
  await group.clock.pass(0);
  const { propose } = group;
  let lost = 1;
  group.propose = async (command) => {
    if (command[0] === "renew" && lost-- > 0) {
      group.commands.push("lost");
      throw new TimeoutError("lost", { mayCommit: true });
    }
    return propose.call(group, command);
  };
  group.keeper.renewNow();
  group.keeper.renewNow();
  await group.clock.pass(0);
  t.deepEqual(group.commands, ["open", "lost", "renew"]);
  await group.keeper.close();
  t.is(group.commands.at(-1), "close");
  t.is(group.clock.alarms.size, 0);
});

test("calling start again changes nothing, and a closed keeper opens no session", async (t) => {
  const { keeper, clock, commands } = new Group();
  t.is(keeper.endsWithinMs, 1_200);
  for (let i = 0; i < 3; i++) keeper.start();
  await clock.pass(301);
  keeper.start();
  await clock.pass(300);
  t.deepEqual(commands, ["open", "renew", "renew"]);
  keeper.pause();
  await clock.pass(1_000);
  t.is(commands.length, 3);
  keeper.start();
  t.is(commands.length, 4);
  await keeper.close();
  keeper.start();
  await clock.pass(1_000);
  t.is(commands.length, 5);
  t.is(clock.alarms.size, 0);
});

test("each urgent renewal is sent, and only an unknown outcome is repeated", async (t) => {
  const group = new Group({ repeatsLostRenewals: true });
  group.keeper.start();
  await group.clock.pass(0);
  const { propose } = group;
  for (const error of [undefined, new TimeoutError("not sent"), new Error("busy")]) {
    group.propose = async (command) => {
      const done = await propose.call(group, command);
      if (error) throw error;
      return done;
    };
    group.keeper.renewNow();
    await group.clock.pass(0);
  }
  t.deepEqual(group.commands, ["open", "renew", "renew", "renew"]);
});

test("a closing keeper does not wait long for a group that is down", async (t) => {
  const timeouts: unknown[] = [];
  const group = new Group();
  group.keeper.start();
  await group.clock.pass(0);
  group.propose = async (...given: unknown[]) => {
    timeouts.push(given[1]);
    throw new TimeoutError("down");
  };
  await group.keeper.close(200);
  t.deepEqual(timeouts, [{ timeoutMs: 200 }]);
});

test("a final error of the log stops the keeper once", async (t) => {
  const group = new Group();
  const waiting = t.throwsAsync(group.keeper.whenOpen({ timeoutMs: 1_000 }), { message: "closed" });
  group.propose = async () => {
    throw new StoppedError("closed");
  };
  group.keeper.start();
  await waiting;
  group.keeper.stop(new Error("again"));
  t.deepEqual(group.events, ["failed"]);
  await t.throwsAsync(group.keeper.whenOpen({ timeoutMs: 1_000 }), { message: "closed" });
});

test("a stopped keeper renews no more, and tells its callers why", async (t) => {
  const { keeper, clock, commands, events } = new Group();
  keeper.start();
  await clock.pass(0);
  keeper.stop(new StoppedError("closed"));
  await clock.pass(1_000);
  t.deepEqual(commands, ["open"]);
  t.deepEqual(events, ["extended", "failed", "lapsed"]);
  await t.throwsAsync(keeper.whenOpen({ timeoutMs: 1 }), { message: "closed" });
});

test("a request is sent once in each session, and again if it has failed", async (t) => {
  let session: number | undefined;
  let fails = true;
  const sent: string[] = [];
  const requests = new SessionRequests<string>(
    () => session,
    async (session, number, request) => {
      sent.push(`${request} ${number} in ${session}`);
      if (fails) throw new Error("lost");
    },
  );
  requests.add(1, "lock");
  t.deepEqual(sent, []);
  session = 5;
  for (const isLost of [true, false, false]) {
    fails = isLost;
    requests.repeat();
    await new Promise(setImmediate);
  }
  t.deepEqual(sent, ["lock 1 in 5", "lock 1 in 5"]);
  session = 6;
  requests.repeat();
  t.is(sent.at(-1), "lock 1 in 6");
  t.true(requests.delete(1));
  session = 7;
  requests.repeat();
  t.is(sent.length, 3);
});

test("slow renewals are sent more often, so the lease survives those that take 70 % of it", async (t) => {
  let delayMs = 0;
  const propose = () => new Promise((resolve) => clock.wake(clock.now() + delayMs, () => resolve(1)));
  const { keeper, clock, events } = new Group({ log: { propose } });
  keeper.start();
  for (delayMs of [400, 630]) await clock.pass(3_000);
  t.deepEqual([keeper.isAlive, events.includes("lapsed")], [true, false]);
});

test("a lease on a long link survives a burst that suddenly triples the time of its renewals", async (t) => {
  let delayMs = 0;
  const propose = () => new Promise((resolve) => clock.wake(clock.now() + delayMs, () => resolve(1)));
  const { keeper, clock, events } = new Group({ log: { propose } });
  keeper.start();
  for (delayMs of [210, 630]) await clock.pass(3_000);
  t.deepEqual([keeper.isAlive, events.includes("lapsed")], [true, false]);
});
