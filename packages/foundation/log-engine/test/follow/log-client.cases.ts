// A client without a copy of the state, and the members that serve it.
import test from "ava";
import { followLog, LogClient, openFollowed, presumeVersion } from "../../src/index.ts";
import { Hosts, openMember, Text } from "../support/hand-group.ts";

const [bytesOf, textOf] = [(text) => Buffer.from(text), (bytes) => Buffer.from(bytes).toString()];
const within = { timeoutMs: 2_000 };

/** Members `a` and `b`, and the host of a client that begins with `a`. */
async function scene(options = {}) {
  const hosts = new Hosts();
  const members = {};
  for (const id of "ab") {
    const handlerOf = (log) => ({
      order: async (command, from, wait) => bytesOf(await log.propose(from + textOf(command), wait)),
      async ask(query) {
        if (textOf(query) === "wait") await hosts.clock.sleep(100);
        return bytesOf(`${id}: ${await log.read(null, { consistency: "stale" })}`);
      },
    });
    const all = { group: "g", voters: ["a", "b"], stateMachine: new Text(), ...options };
    members[id] = await openFollowed(hosts.host(id), openMember, all, handlerOf);
  }
  const host = hosts.host("c");
  host.random.float = () => 0;
  await hosts.clock.pass(60);
  return { hosts, members, host };
}

test("a client never gets an older answer than before, even from a member that is behind", async (t) => {
  for (const learnsBy of ["order", "listen"]) {
    const { hosts, members, host } = await scene();
    using client = new LogClient(host, "g", ["a", "b"]);
    const heard = [];
    const pause = members.b.log.pause();
    void client.listen(
      () => bytesOf("wait"),
      (answer) => heard.push(textOf(answer)),
    );
    if (learnsBy === "order") t.is(textOf(await hosts.result(client.order(bytesOf("x"), within))), "cx");
    else await hosts.result(members.a.log.propose("cx")).then(() => hosts.clock.pass(110));
    t.deepEqual([client.seen, heard.length > 0], [1, learnsBy === "listen"]);
    hosts.cut.add("a");
    heard.length = 0;
    await hosts.clock.pass(1_000);
    const asked = client.ask(bytesOf("now"), within);
    await hosts.clock.pass(200);
    hosts.cut.clear();
    pause[Symbol.dispose]();
    t.is(textOf(await hosts.result(asked)), "b: cx");
    await hosts.clock.pass(200);
    t.deepEqual([[...new Set(heard)], client.moves, client.leader], [["b: cx"], 1, "a"]);
  }
});

test("a command that arrives twice takes effect once, and a closed client or member leaves no channel", async (t) => {
  const { hosts, members, host } = await scene();
  const client = new LogClient(host, "g", ["a"]);
  const follower = followLog(hosts.host("f"), { group: "g", members: ["a"], stateMachine: new Text() });
  const listening = client.listen(
    () => bytesOf("wait"),
    () => {},
  );
  await hosts.result(client.order(bytesOf("x"), within));
  await hosts.result(follower.propose("y"));
  for (const { from, to, name, message } of hosts.sent.splice(0))
    if (to === "a" && name === "follow:g") hosts.channels.get("a follow:g").receiver(from, message);
  t.is(await hosts.result(follower.propose("z")), "cxyz");
  client[Symbol.dispose]();
  await follower[Symbol.asyncDispose]();
  await hosts.result(listening);
  await t.throwsAsync(client.ask(bytesOf("now"), within), { name: "StoppedError" });
  for (const { followers, log } of Object.values(members)) {
    followers[Symbol.dispose]();
    await log.close();
  }
  t.deepEqual([...hosts.channels.keys()], []);
});

test("a node that is no member may use the client handler, but gets no state and cannot propose directly", async (t) => {
  const accepted = new Set("abf");
  const { hosts, host } = await scene({ isMember: (id) => accepted.has(id) });
  using client = new LogClient(host, "g", ["a"]);
  t.is(textOf(await hosts.result(client.order(bytesOf("x"), within))), "cx");
  const follow = (id) => followLog(hosts.host(id), { group: "g", members: ["a"], stateMachine: new Text() });
  const [former, stranger] = [follow("f"), follow("s")];
  await hosts.result(former.read(null));
  accepted.delete("f");
  for (const call of [() => stranger.read(null, { consistency: "stale" }), () => stranger.propose("y")])
    t.like((await hosts.outcome(call())).error, { name: "MemberRefusedError", reason: "LOG_OUTSIDER" });
  await hosts.clock.pass(300);
  t.is(textOf(await hosts.result(client.order(bytesOf("z"), within))), "cxcz");
  await hosts.clock.pass(300);
  t.deepEqual(
    [await former.read(null, { consistency: "stale" }), stranger.metrics().restored_total],
    ["cx", 0],
  );
});

test("a follower with an older state machine holds back newer commands", async (t) => {
  const { hosts, members } = await scene();
  const stateMachine = Object.assign(new Text(), { version: 0 });
  const follower = followLog(hosts.host("f"), { group: "g", members: ["b"], stateMachine });
  await hosts.result(follower.propose("x"));
  const { error } = await hosts.outcome(members.a.log.propose("X", { timeoutMs: 200 }));
  t.like(error, { name: "MembersBehindError", members: ["b"] });
});

test("a member refuses a follower's command of a version that it does not know", async (t) => {
  const { hosts } = await scene();
  const stateMachine = Object.assign(new Text(), { version: 2, versionOf: (text) => (text === "!" ? 2 : 1) });
  const follower = followLog(hosts.host("f"), { group: "g", members: ["b"], stateMachine });
  const { error } = await hosts.outcome(follower.propose("!"));
  t.like(error, { name: "MembersBehindError", members: ["b"], mayCommit: false });
  t.is(await hosts.result(follower.propose("X")), "X");
});

test("a floor reaches the wrapper for followers: its commands wait for no member, and keep their order", async (t) => {
  const [hosts, stateMachine] = [new Hosts(), new Text()];
  presumeVersion(stateMachine, 1);
  const options = { group: "g", voters: ["a", "b", "c"], stateMachine };
  const { log } = await openFollowed(hosts.host("a"), openMember, options);
  await openMember(hosts.host("b"), { ...options, stateMachine: new Text() });
  t.deepEqual(await hosts.result(Promise.all([log.propose("X"), log.propose("y")])), ["X", "Xy"]);
});
