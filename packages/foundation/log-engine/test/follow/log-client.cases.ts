// A client without a copy of the state, and the members that serve it.
import test from "ava";
import { DivergedError } from "../../src/errors.ts";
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
      async order(command, from, wait) {
        const result = await log.propose(from + textOf(command), wait);
        if (textOf(command) === "!") throw new Error("afterwards");
        return bytesOf(result);
      },
      async ask(query) {
        if (textOf(query) === "wait") await hosts.clock.sleep(100);
        return bytesOf(`${id}: ${await log.read(null, { consistency: "stale" })}`);
      },
    });
    const all = { group: "g", voters: ["a", "b"], stateMachine: new Text(), ...options };
    const own = hosts.host(id);
    const open = () => openFollowed(own, openMember, { ...all, stateMachine: new Text() }, handlerOf);
    members[id] = { ...(await openFollowed(own, openMember, all, handlerOf)), host: own, open };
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

/** A follower and a client that begin with `b`, each with a function that sends a command. */
function senders(hosts, host) {
  const client = new LogClient(host, "g", ["b", "a"]);
  const other = hosts.host("f");
  other.random.float = () => 0;
  const follower = followLog(other, { group: "g", members: ["b", "a"], stateMachine: new Text() });
  return { c: (text) => client.order(bytesOf(text), within), f: (text) => follower.propose(`f${text}`) };
}

async function close(hosts, { followers, log }) {
  followers[Symbol.dispose]();
  await hosts.result(log.close());
}

test("a command whose answer is lost is applied once, although it arrives again after its member's restart", async (t) => {
  for (const id of "cf")
    for (const staysMember of [true, false]) {
      const { hosts, members, host } = await scene();
      const send = senders(hosts, host)[id];
      await hosts.result(send("x"));
      hosts.sent.length = 0;
      const call = hosts.outcome.bind(
        hosts,
        send("y").catch((error) => error.mayCommit),
      );
      await hosts.clock.pass(0);
      hosts.cut.add(id);
      const copies = hosts.sent.filter(({ from, to }) => from === id && to === "b");
      await hosts.clock.pass(30);
      await close(hosts, members.b);
      if (staysMember) await hosts.result(members.b.open());
      else new LogClient(members.b.host, "g", ["a"]);
      hosts.cut.clear();
      for (const { name, message } of copies) hosts.channels.get(`b ${name}`).receiver(id, message);
      t.is((await call()).value, true);
      await hosts.clock.pass(100);
      t.is(await hosts.result(members.a.log.read(null)), `${id}x${id}y`);
    }
});

test("commands that leave after their member's restart succeed in their order", async (t) => {
  const { hosts, members, host } = await scene();
  const send = senders(hosts, host).c;
  await hosts.result(send("x"));
  await close(hosts, members.b);
  await hosts.result(members.b.open());
  await hosts.clock.pass(100);
  const calls = [];
  for (const letter of "abdefgh") {
    calls.push(send(letter), send("-"));
    await hosts.clock.pass(1);
  }
  const text = textOf((await hosts.result(Promise.all(calls))).at(-1));
  t.is(text.replaceAll("c", ""), "xa-b-d-e-f-g-h-");
});

test("a call leaves a member whose state is in doubt, and names the cause if all members refuse", async (t) => {
  for (const id of "cf") {
    const { hosts, members, host } = await scene();
    const send = senders(hosts, host)[id];
    const refuse = () => Promise.reject(new DivergedError("g", 1, [], "The states differ."));
    members.b.log.propose = refuse;
    await hosts.result(send("x"));
    members.a.log.propose = refuse;
    const { error } = await hosts.outcome(send("y"));
    t.like(error, { name: "MemberRefusedError", reason: "LOG_DIVERGED", mayCommit: false });
    t.regex(error.message, /The states differ/);
  }
});

test("a follower neither copies nor reads a state that is in doubt", async (t) => {
  const { hosts, members } = await scene();
  const { log } = members.a;
  const status = log.status.bind(log);
  log.status = () => ({ ...status(), isDiverged: true });
  const follower = followLog(hosts.host("f"), { group: "g", members: ["a"], stateMachine: new Text() });
  t.like((await hosts.outcome(follower.read(null))).error, { reason: "LOG_DIVERGED" });
  await hosts.clock.pass(200);
  t.is(follower.metrics().restored_total, 0);
  log.status = status;
  t.is(await hosts.result(follower.read(null)), "");
});

test("a handler's error denies an effect only if it says so", async (t) => {
  const { hosts, host } = await scene();
  const { error } = await hosts.outcome(senders(hosts, host).c("!"));
  t.like(error, { name: "MemberRefusedError", mayCommit: true });
});
