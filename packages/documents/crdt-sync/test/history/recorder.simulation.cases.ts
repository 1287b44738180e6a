// Who is credited with which operation, and when versions and claims are written.
import { deepEqual, ok } from "node:assert/strict";
import { inflateRawSync } from "node:zlib";
import { createDocument, createText, decodeText } from "@coterie/crdt";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Archive, archiveSchema } from "../../src/history/archive.ts";
import { usersFrom } from "../../src/history/claims.ts";
import { Recorder } from "../../src/history/recorder.ts";
import { Witness } from "../../src/history/witness.ts";
import { append, inWorld, upTo } from "../support/servers.ts";

test("recorder: the best claim on each operation decides its user", (t) =>
  inWorld("claims", ({ below, pick }) => {
    let credited = 0;
    for (const _ of upTo(300)) {
      const claims = upTo(below(7)).map((i) => {
        const [from, timeMs] = [below(10), (i * 5) % 7];
        const [replica, user] = [pick("r", "r", "s"), pick("ann", "bob", "eve", "")];
        return { replica, from, to: from + 1 + below(5), user, isOwn: below(3) === 0, timeMs };
      });
      const userOf = usersFrom(claims);
      for (const at of upTo(15)) {
        const all = claims.filter(({ replica }) => replica === "r");
        const owners = all.filter(({ isOwn }) => isOwn).map(({ user }) => user);
        const [best] = all
          .filter(
            ({ from, to, user }) => from <= at && at < to && (owners.length === 0 || owners.includes(user)),
          )
          .sort((a, b) => b.isOwn - a.isOwn || a.timeMs - b.timeMs);
        deepEqual(userOf("r", at), best?.user || undefined);
        if (best?.user) credited++;
      }
    }
    t.true(credited > 300);
  }));

test("recorder: an operation is credited to the user who sent it first, or to no user if that is in doubt", async (t) => {
  const situations = new Situations("released by its user", "released by another", "grown during a write");
  await inWorld("witness", ({ below, pick }) => {
    for (const round of upTo(40)) {
      const server = createText({ replica: "server" });
      let now = 0;
      const witness = new Witness(
        () => server,
        () => now++,
      );
      const pages = ["a", "b"].map((replica) => ({ text: createText({ replica }), unsent: [], senders: [] }));
      const stored = new Map();
      let [writing, isInDoubt] = [new Map(), false];
      const waiting = new Set();
      const send = ({ text, unsent, senders }, index) => {
        const [{ at, update }] = unsent.splice(index, 1);
        const user = round % 4 === 1 ? "ann" : pick("ann", "ann", "bob", "", undefined);
        const sender = user === undefined ? user : { replica: pick(text.replica, "tab"), user };
        senders[at] = user;
        const applied = witness.observe(sender, () => server.apply(update).applied);
        if (applied === 0) waiting.add(user);
        const isOwnRelease = waiting.size === 1 && waiting.has(user);
        situations.reach(isOwnRelease ? "released by its user" : "released by another", applied > 1);
        isInDoubt ||= applied > 1 && !isOwnRelease;
        if (server.pendingBytes === 0) waiting.clear();
      };
      for (const _ of upTo(20)) {
        const page = pick(...pages);
        while (page.unsent.length < 2) {
          append(page.text, "x");
          page.unsent.push({ at: page.text.length - 1, update: page.text.takeUpdate() });
        }
        send(page, round % 2 === 1 && below(4) === 0 ? 1 : 0);
        if (below(6) === 0) append(server, "own") ?? witness.ownChange();
        if (below(3) > 0) continue;
        for (const [key, claim] of writing) stored.set(key, claim);
        witness.markStored(writing);
        situations.reach(
          "grown during a write",
          [...writing.keys()].some((key) => witness.unstored.has(key)),
        );
        ok([...writing].every(([key, claim]) => witness.unstored.get(key) !== claim));
        writing = new Map(witness.unstored);
      }
      const claims = [...new Map([...stored, ...witness.unstored]).values()];
      ok(claims.every(({ replica }) => replica !== "server"));
      for (const {
        text: { replica },
        senders,
      } of pages)
        for (const at of upTo(server.version().get(replica) ?? 0)) {
          const found = claims.filter((one) => one.replica === replica && one.from <= at && at < one.to);
          if (found.length > 0 || !isInDoubt)
            deepEqual(
              found.map(({ user }) => user),
              senders[at] ? [senders[at]] : [],
            );
        }
    }
  });
  t.deepEqual(situations.missed, []);
});

/** A recorder of a text that was opened with these words. */
function recording({ host, pause }, opened) {
  const text = createText({ replica: "server" });
  if (opened) append(text, opened);
  const [versions, writes] = [[], []];
  const startMs = host.clock.wall();
  const recorder = new Recorder(() => text, opened && text.encode(), {
    ...{ clock: host.clock, everyMs: 5_000, removedBytesMax: 1e6 },
    saveVersion({ state, users, timeMs }) {
      versions.push([
        String(decodeText(inflateRawSync(state), { replica: "r" })),
        users,
        Math.round(timeMs - startMs),
      ]);
    },
    async storeClaims() {
      const claims = new Map(recorder.witness.unstored);
      writes.push([...claims.values()].map(({ user, from, to }) => `${user} ${from}-${to}`).join());
      await pause(300);
      recorder.witness.markStored(claims);
    },
    closed: () => writes.push("closed"),
  });
  const send = (user, words) => {
    const page = createText({ unsafeReplicaId: user ?? "peer" });
    page.apply(text.updateSince(new Map()));
    append(page, words);
    const update = page.takeUpdate();
    const apply = () => recorder.observe(user && { replica: user, user }, () => text.apply(update).applied);
    return apply() && apply;
  };
  return { text, recorder, versions, writes, send };
}

test("recorder: a version is due a fixed time after the first change, and has the time of the last", (t) =>
  inWorld("versions", async (node) => {
    const { text, recorder, versions, send } = recording(node, "old");
    const repeat = send("ann", " a");
    t.deepEqual(versions.splice(0), [["old", [], 0]]);
    await node.pause(4_000);
    send("bob", " b");
    await node.pause(999);
    t.deepEqual(versions, []);
    await node.pause(2);
    t.deepEqual(versions.splice(0), [["old a b", ["ann", "bob"], 4_000]]);
    repeat();
    send(undefined, " peer");
    await node.pause(14_999);
    t.deepEqual([versions, node.timers.size], [[], 0]);
    append(text, " own");
    recorder.ownChange();
    await node.pause(5_001);
    t.deepEqual(versions, [["old a b peer own", [], 20_000]]);
  }));

test("recorder: a named version replaces the automatic one only if it has all changes", (t) =>
  inWorld("named", async (node) => {
    const { recorder, versions, send } = recording(node, "old");
    send(undefined, " peer");
    send("ann", " a");
    recorder.markSaved(recorder.snapshot());
    await node.pause(10_000);
    t.deepEqual(versions, [], "the other server saves the state before its change");
    send("bob", " b");
    const snapshot = recorder.snapshot();
    send("eve", " e");
    recorder.markSaved(snapshot);
    await node.pause(10_000);
    t.deepEqual(versions.splice(0), [["old peer a b e", ["bob", "eve"], 10_000]]);
    for (const number of upTo(101)) recorder.observe({ replica: "r", user: `${number}` }, () => 1);
    t.is(recorder.snapshot().users.length, 100);
  }));

test("recorder: claims are written at once, then a second after each write, and when the document closes", (t) =>
  inWorld("writes", async (node) => {
    for (const savesVersion of [true, false]) {
      const { recorder, versions, writes, send } = recording(node);
      send("ann", "a");
      await node.pause(100);
      send("ann", "a");
      await node.pause(1_190);
      send("bob", "b");
      t.deepEqual(writes.splice(0), ["ann 0-1"]);
      await node.pause(3_000);
      t.deepEqual(writes.splice(0), ["ann 0-2,bob 0-1"]);
      send("bob", "b");
      await node.pause(savesVersion ? 100 : 400);
      send("eve", "e");
      for (const _ of upTo(2)) recorder.close(savesVersion);
      recorder.ownChange();
      t.deepEqual(writes.splice(0), ["bob 0-2", savesVersion ? "bob 0-2,eve 0-1" : "eve 0-1", "closed"]);
      await node.pause(400);
      t.deepEqual([versions.map(([words]) => words), node.timers.size], [savesVersion ? ["aabbe"] : [], 0]);
    }
  }));

test("recorder: an archive removes the version that leaves the smallest gap for its age, and never the new one", (t) => {
  const document = createDocument(archiveSchema, { replica: "server" });
  const archive = new Archive(document);
  const add = (timeMs, versionsMax, users = []) => {
    archive.add(
      { id: `${timeMs}`, timeMs, users, digest: "", state: Uint8Array.of(1) },
      { versionsMax, bytesMax: 1e6 },
    );
    return archive.entries().map(({ id }) => Number(id));
  };
  for (const timeMs of [0, 100, 200, 980, 990])
    add(
      timeMs,
      9,
      upTo(60).map((i) => `${timeMs} ${i}`),
    );
  t.deepEqual(add(1_000, 5), [0, 200, 980, 990, 1_000]);
  t.is(archive.entries()[1].users.length, 100);
  t.deepEqual(add(1, 5), [0, 1, 980, 990, 1_000], "a server's clock may be behind");
  t.deepEqual(add(2_000, 2), [0, 2_000]);
  // Another server has removed a version while this one changed its users.
  document.root.at("half").description.set({ timeMs: 5, number: 1, users: [], digest: "" });
  t.deepEqual([add(3_000, 1), document.root.keys()], [[3_000], ["3000"]]);
});
