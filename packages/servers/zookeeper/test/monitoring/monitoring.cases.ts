// The four-letter words, the admin commands and the readiness probe.
import { once } from "node:events";
import test from "ava";
import { op } from "../../src/core/codes.ts";
import { runCommand } from "../../src/node/monitoring/admin-commands.ts";
import { answerWord } from "../../src/node/monitoring/four-letter-words.ts";
import { adminListener } from "../../src/node/monitoring/http.ts";
import { creating, reading } from "../support/client.ts";
import { HeldServer } from "../support/held-server.ts";

test("each word describes the sessions, their watches and their nodes", async (t) => {
  const held = await HeldServer.start({ words: ["*"] });
  const clients = [await held.connect(), await held.connect()];
  const [one, two] = clients.map(({ welcome }) => `0x${welcome.session.toString(16)}`);
  for (const path of ["/a", "/b"]) await clients[0].call(op.create, creating(path, "", 1));
  for (const client of clients) await client.call(op.getData, reading("/a", true));
  await clients[0].call(op.getChildren, reading("/a", true));
  for (const [word, pattern] of [
    ["ruok", "^imok$"],
    ["isro", "^rw$"],
    [
      "srvr",
      "^Zookeeper version: \\d.*Sent: 7\nConnections: 2\nOutstanding: 0\nZxid: 0x4\nMode: standalone\nNode count: 7\n$",
    ],
    ["stat", "Clients:\n.*recved=5,sent=5.*recved=2,sent=2"],
    ["mntr", "watch_count\t3\nzk_ephemerals_count\t2\n.*global_sessions\t2\n"],
    ["cons", `sid=${one},lop=getChildren,.*to=4000.*sid=${two},lop=getData`],
    ["conf", "secureClientPort=-1\ntickTime=200\n.*minSessionTimeout=400\nmaxSessionTimeout=4000"],
    ["wchs", "^2 connections watching 1 paths\nTotal watches:3$"],
    ["wchp", `^/a\n\t${one}\n\t${two}\n`],
    ["wchc", `^${one}\n\t/a\n${two}\n\t/a\n$`],
    ["dump", `Sets \\(2\\).*Ephemerals \\(1\\):\n${one}:\n\t/a\n\t/b\n$`],
    ["crst", "reset"],
    ["stat", "recved=0,sent=0.*Sent: 7"],
    ["srst", "reset"],
    ["srvr", "Received: 0\nSent: 0"],
    ["none", "^$"],
  ])
    t.regex(answerWord(held.server, word), new RegExp(pattern, "s"));
});

test("a server reports its role, and without a leader answers only some of the enabled words", async (t) => {
  const configuration = "server.1=a:1:2\nserver.2=[::2]:1:2\nversion=0";
  const held = await HeldServer.start({ words: ["srvr", "ruok"], readOnly: true, configuration });
  const { server, status } = held;
  const mode = () => /Mode: (.*)|not currently serving/.exec(answerWord(server, "srvr"))[1];
  for (const [voters, leader, expected] of [
    ["12", "1", "leader"],
    ["2", "2", "observer"],
    ["12", "2", "follower"],
    ["12", null, undefined],
  ]) {
    Object.assign(status, { voters: [...voters], leader });
    t.is(mode(), expected);
    if (leader === "2")
      t.like(runCommand(server, "leader"), { is_leader: false, leader_id: 2, leader_ip: "[::2]" });
  }
  t.deepEqual([answerWord(server, "ruok"), answerWord(server, "isro")], ["imok", "null"]);
  t.regex(answerWord(server, "dump"), /not in the whitelist/);
  t.like(runCommand(server, "zabstate"), { voting: true, zabstate: "election", error: null });
  await held.pass(201);
  t.deepEqual([mode(), answerWord(server, "isro")], ["read-only", "ro"]);
});

test("a word may arrive in pieces, and is not one within a session", async (t) => {
  const held = await HeldServer.start();
  const [asking, client] = [held.client(null), await held.connect()];
  const answers = [];
  for (const { socket } of [asking, client]) {
    socket.end = (text) => answers.push(text);
    for (const piece of ["ru", "ok"]) {
      socket.push(piece);
      await held.settle();
    }
  }
  t.deepEqual(
    [answers, client.socket.destroyed],
    [["ruok is not executed because it is not in the whitelist.\n"], true],
  );
});

test("a follower counts as synced only if it votes and is at most 1,000 entries behind", async (t) => {
  const voters = ["1", "2", "3", "4"];
  const inspect = () => ({
    id: "1",
    role: "leader",
    commitIndex: 2_000,
    members: { voters, all: [...voters, "5"] },
    matchIndex: (id) => ({ 2: 1_000, 3: 999 })[id] ?? 2_000,
    isUncounted: (id) => id === "4",
  });
  const { server } = await HeldServer.start({ voters }, { inspect });
  t.deepEqual(server.followers(), { learners: 4, synced_followers: 1, pending_syncs: 2, quorum_size: 4 });
});

test("a server is ready only if it has no problem and a read through the log succeeds", async (t) => {
  let isCutOff = false;
  const held = await HeldServer.start(
    {},
    { barrier: () => (isCutOff ? Promise.reject(new Error()) : undefined) },
  );
  const listener = adminListener(held.server);
  const ask = async (url, method = "GET") => {
    const writeHead = (status) => ({ end: () => listener.emit("answer", status) });
    const answered = once(listener, "answer");
    listener.emit("request", { method, url, headers: {}, socket: {} }, { writeHead });
    return (await answered)[0];
  };
  t.deepEqual([await ask("/readyz"), await ask("/readyz", "PUT"), await ask("/commandsx")], [200, 405, 404]);
  held.host.health = { problems: ["the disk hangs"] };
  t.deepEqual([await ask("/readyz"), await ask("/livez")], [503, 200]);
  [held.host.health, isCutOff] = [undefined, true];
  t.is(await ask("/readyz"), 503);
});
