// A client's commands and reads, through gateways that apply one log at different times.
import { sleep } from "@coterie/host";
import { OutcomeUnknownError } from "@coterie/log-engine";
import test from "ava";
import { Sessions } from "../../../../../foundation/state-machine/src/sessions/sessions.ts";
import { decode, encode } from "../../../src/client-protocol/frames.ts";
import { Access, logMethods, whole } from "../../../src/client-protocol/gateway/index.ts";
import { RemoteLog } from "../../../src/client-protocol/index.ts";
import { gatewaysOf } from "../support/gateways.ts";

/** Two gateways of a log whose state is the list of its commands. A barrier takes 50 ms. */
function served() {
  const log = { applied: [], index: 0, sessions: new Sessions(), beforeOpen: () => {}, afterApply: () => {} };
  const members = [{ index: 0 }, { index: 0 }];
  const world = gatewaysOf(
    (gateway, i) => {
      const member = members[i];
      const catchUp = () => {
        member.index = log.index;
      };
      const next = () => {
        member.index = ++log.index;
        return { index: log.index, time: 0 };
      };
      const calls = {
        status: () => ({ group: "test", appliedIndex: member.index, leader: "g0" }),
        barrier: () => sleep(world.clock, 50).then(catchUp),
        read: async () => member.index,
        async openSession() {
          log.beforeOpen();
          const at = next();
          log.sessions.open(at.index, at);
          return { id: log.index };
        },
        async propose(command, { once }) {
          const apply = () => encode(log.applied.push(command));
          const at = next();
          const result = once
            ? log.sessions.once(once.session, once.sequence, once.answered, at, apply)
            : apply();
          log.afterApply();
          return decode(result);
        },
      };
      return logMethods(gateway, calls, { command: (sent) => whole("command", sent), query: () => null });
    },
    { count: 2 },
  );
  const client = (options) => {
    const one = world.client(options);
    one.log = new RemoteLog(one.link, { service: "test", timeoutMs: 10_000 });
    return one;
  };
  return { ...world, log, members, client };
}

test("a command that is sent again is applied once, and gets its first result", async (t) => {
  const { client, until, log, clock } = served();
  const one = client();
  await until(one.log.propose(0));
  one.wire.loses = "answers";
  const results = Promise.all([1, 2, 3].map((command) => one.log.propose(command)));
  await clock.pass(10);
  t.deepEqual(log.applied, [0, 1, 2, 3]);
  t.deepEqual(await until(results), [2, 3, 4]);
  t.deepEqual([log.applied, one.link.node], [[0, 1, 2, 3], "g1"]);
});

test("commands keep their order while the session opens, and while a gateway catches up", async (t) => {
  const { client, until, log, members, clock } = served();
  const one = client();
  await until(one.log.propose(0));
  one.wire.cut();
  const first = one.log.propose(1);
  await clock.pass(20);
  t.deepEqual([one.link.node, log.applied], ["g1", [0]]);
  members[1].index = log.index;
  await until(Promise.all([first, one.log.propose(2)]));
  t.deepEqual(log.applied, [0, 1, 2]);

  for (let depth = 0; depth < 12; depth++) {
    const { link, log: remote } = client();
    const call = link.call.bind(link);
    let second = null;
    link.call = (method, ...rest) => {
      const answer = call(method, ...rest);
      let later = answer;
      for (let i = 0; i < depth; i++) later = later.then();
      if (method === "test.session") second = later.then(() => remote.propose(11));
      return answer;
    };
    await until(remote.propose(10).then(() => second));
    t.deepEqual(log.applied.slice(-2), [10, 11], `after ${depth} promises`);
  }
});

test("after a session has failed to open, the next command opens one", async (t) => {
  const { client, until, failure, log } = served();
  const one = client();
  log.beforeOpen = () => {
    throw new Error("No room.");
  };
  t.regex((await failure(one.log.propose(1))).message, /No room/);
  log.beforeOpen = () => {};
  await until(one.log.propose(2));
  t.deepEqual(log.applied, [2]);
});

test("a stale read on another gateway does not go back in time", async (t) => {
  const { client, until, log } = served();
  const one = client();
  await until(one.log.propose(1));
  one.wire.cut();
  t.is(await until(one.log.read(null, { consistency: "stale" })), log.index);
  t.is(one.link.node, "g1");
});

test("a client cannot use the session of another client", async (t) => {
  const { client, until, failure, log } = served();
  const random = { uint32: () => 0, float: () => 0 };
  const owner = client({ random });
  const { id, signatures } = await until(owner.log.call("session", null));
  const proposal = { command: encode(7), seen: 0, once: { session: id, sequence: 1, answered: 0 } };
  // The second one has drawn the same name as the owner, but has another token.
  const twin = client({ access: new Access("other", "all"), random });
  for (const other of [client(), twin])
    for (const known of [undefined, signatures]) {
      const refusal = await failure(other.log.call("propose", { ...proposal, signatures: known }));
      t.is(refusal.name, "SessionExpiredError");
    }
  t.deepEqual(log.applied, []);
  owner.wire.cut();
  t.is(await until(owner.log.call("propose", { ...proposal, signatures })), 1);
});

test("after the end of its session, a command is repeated only if it cannot have taken effect", async (t) => {
  const { client, until, failure, log } = served();
  const endSessions = () => (log.sessions = new Sessions());
  const one = client();
  await until(one.log.propose(1));
  endSessions();
  t.is(await until(one.log.propose(2)), 2);

  const unknown = { name: "OutcomeUnknownError", mayCommit: true };
  log.afterApply = endSessions;
  one.wire.loses = "answers";
  t.like(await failure(one.log.propose(3)), unknown);
  log.afterApply = () => {
    endSessions();
    log.afterApply = () => {};
    throw new OutcomeUnknownError();
  };
  t.like(await failure(one.log.propose(4)), unknown);
  t.deepEqual(log.applied, [1, 2, 3, 4]);
});

test("an invalid command is refused, and does not hold back later ones", async (t) => {
  const { client, until, failure, log } = served();
  const one = client();
  t.like(await failure(one.log.propose("seven")), { name: "OptionError", mayCommit: false });
  for (const command of [undefined, "text", { length: 2 ** 40 }, Uint8Array.of(0x10, 9)])
    t.regex((await failure(one.log.call("propose", { command, seen: 0 }))).message, /command is malformed/);
  await until(Promise.all(Array.from({ length: 1_500 }, (_, i) => one.log.propose(i))));
  t.is(log.applied.length, 1_500);
});
