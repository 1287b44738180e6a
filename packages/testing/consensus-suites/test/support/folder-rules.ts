// The four rules of folders, on cores without a host.
import { Configuration, EntryKind } from "@coterie/log-engine";
import test from "ava";
import { commands } from "./driven-cores.ts";
import { RunningCores, voters } from "./running-cores.ts";
import { entry } from "./single-messages.ts";

const abc = ["a", "b", "c"];
const logs = (cores) => [...cores.members.values()].map((member) => commands(member).join());
const waiting = (cores) => [...cores.members.keys()].filter((id) => cores.get(id).is.isUnconfirmed);
const kindOf = ({ message }) => message.body.$case;
const founding = (more) => ({
  founding: { name: "g", isListed: true, firstEntry: () => new Uint8Array(64), ...more },
});

export function testFolderRules(name, Core) {
  const coresOf = (ids = abc, options = {}) =>
    new RunningCores(ids, { marksFolder: true, firstMembers: ids.join(", "), ...options }, Core);
  const group = (ids, options) => coresOf(ids, options).start();
  const scene = (title, run) => test(`${name}: ${title}`, run);

  scene("a first start waits for all voters, names the missing one, and lists every mark", (t) => {
    const cores = coresOf();
    cores.down.add("c");
    t.is(cores.run(20_000).leader, undefined);
    t.regex(cores.get("a").is.obstacle, /no answer from c.*needsAllFounders: false/);
    t.deepEqual([cores.notices("a"), cores.get("a").is.lostDiskSeenBy], [["waits"], []]);
    cores.down.clear();
    const { members } = cores.run(4_000).leader.is;
    t.deepEqual(
      abc.map((id) => members.markOf(id)),
      abc.map((id) => cores.get(id).is.folder.mark),
    );
    cores.sent = [];
    cores.restart("b");
    t.deepEqual([cores.run(3_000).count("rollCall"), waiting(cores)], [0, []]);
  });

  scene("a founder asks the peers before it promises, and again before it campaigns", (t) => {
    const cores = coresOf(["a"], founding());
    const { core } = cores.get("a");
    const seen = [];
    for (let round = 0; round < 3; round++) {
      seen.push([core.s.charter?.isOpen, cores.run(3_000).leader?.id]);
      core.peersAgreed(cores.now);
      cores.drain("a");
    }
    t.deepEqual(seen, [
      [undefined, undefined],
      [false, undefined],
      [true, "a"],
    ]);
  });

  scene("two emptied voters begin nothing, also if the third has only promised the charter", (t) => {
    for (const hasEntries of [true, false]) {
      const cores = coresOf();
      cores.filter = (e) => (hasEntries || e.to !== "c" || kindOf(e) === "rollCall" ? e : undefined);
      cores.start().put("a", "1");
      cores.filter = (e) => e;
      cores.down.add("c");
      for (const id of "ab") cores.replaceDisk(id);
      cores.run(10_000).down.clear();
      t.is(cores.run(10_000).leader, undefined);
      t.regex(cores.get("c").is.obstacle, /folder of a, b is new or a copy.*adoptFolder.*recoverQuorum/);
      cores.adopt(...abc).run(5_000);
      t.deepEqual(logs(cores.put("b", "2")), Array(3).fill(hasEntries ? "1,2" : "2"));
    }
  });

  for (const kind of ["emptied", "restored"])
    scene(
      `a voter that is ${kind} counts only once the others have committed its mark, by a joint change`,
      (t) => {
        const cores = group();
        const backup = cores.backup("c");
        cores.down.add("b");
        const late = cores.put("a", "1").sent.findLast(({ from }) => from === "c");
        if (kind === "emptied") cores.replaceDisk("c");
        else cores.restore("c", backup);
        cores.put("a", "2").receive(late);
        t.deepEqual([commands(cores.run(300).get("a")), waiting(cores)], [["1"], ["c"]]);
        t.is(
          cores.get("a").is.members.index,
          0,
          "a change that could not commit would block the former folder",
        );
        cores.down = new Set(["a"]);
        t.not(cores.run(5_000).get("b").is.role, "leader");
        cores.down.clear();
        const changes = cores.run(5_000).effects("a", "configuration");
        t.deepEqual(
          changes.slice(-2).map(({ configuration }) => configuration.outgoing.length),
          [3, 0],
        );
        t.like(cores.get("c").is, { isRestoring: false, lostDiskSeenBy: [], members: { changedAt: 0 } });
        t.deepEqual(cores.notices("c").includes("lost-disk"), kind === "emptied");
        cores.down = new Set(["a"]);
        t.deepEqual(commands(cores.run(5_000).put("b", "3").get("c")), ["1", "2", "3"]);
      },
    );

  scene("a disk that has gone back unnoticed draws a new mark once a heartbeat shows it", (t) => {
    const cores = group();
    const [backup, { mark }] = [cores.backup("c"), cores.get("c").is.folder];
    cores
      .put("a", "1")
      .get("c")
      .journal.splice(0, Number.POSITIVE_INFINITY, ...backup);
    cores.restart("c");
    cores.run(1_000);
    t.not(cores.get("c").is.folder.mark, mark);
    t.deepEqual([cores.notices("c"), waiting(cores), logs(cores)], [["went-back"], [], ["1", "1", "1"]]);
  });

  scene("a vote is for one folder: neither its late answer nor a second request counts for the next", (t) => {
    const cores = coresOf().run(50);
    const held = [];
    cores.filter = (e) => (e.to === "a" && cores.get("a").is.role === "candidate" ? void held.push(e) : e);
    cores.get("a").core.campaign(cores.now);
    const request = cores.run(50).sent.findLast(({ from, to }) => from === "a" && to === "b");
    const grant = held.find(({ from }) => from === "b");
    cores.receive({ ...request, message: { ...request.message, mark: 7 } });
    t.false(cores.network.at(-1).message.body.value.granted);
    cores.receive({ ...grant, message: { ...grant.message, toMark: 7 } });
    t.is(cores.get("a").is.role, "candidate");
    cores.receive(grant);
    t.is(cores.get("a").is.role, "leader");
  });

  scene("a removed voter stays removed when it returns empty", (t) => {
    const cores = group();
    cores.get("a").core.changeMembers({ voters: voters("a", "b"), learners: [] }, cores.now);
    cores.run(200).replaceDisk("c");
    t.deepEqual(
      [cores.run(10_000).get("a").is.members.all, cores.get("c").is.log.lastIndex],
      [["a", "b"], 0],
    );
  });

  scene(
    "a change is refused if its voters could never decide, and others are listed when they answer",
    (t) => {
      const cores = group(["a", "b"]);
      const change = (ids) =>
        cores.get("a").core.changeMembers({ voters: voters(...ids), learners: [] }, cores.now);
      t.is(change("abcd"), "unreachable");
      t.is(change("abc"), 2);
      cores.down.add("c");
      cores.run(500).join("c");
      cores.down.clear();
      t.is(cores.run(1_000).get("a").is.members.markOf("c"), cores.get("c").is.folder.mark);
    },
  );

  scene("copies wait until all are adopted, and then the latest log begins a new history", (t) => {
    for (const order of [abc, ["c", "a", "b"], ["b", "c", "a"]]) {
      const cores = group();
      const backups = order.map((id, i) => cores.put("a", `${i}`).backup(id));
      const before = cores.put("a", "lost").leader.is;
      for (const [i, id] of order.entries()) cores.restore(id, backups[i]);
      t.is(cores.run(5_000).leader, undefined);
      t.regex(cores.get("b").is.obstacle, /folder of a, b, c is new or a copy.*adoptFolder/);
      t.is(cores.adopt(order[0], order[2]).run(5_000).leader, undefined);
      t.regex(cores.get(order[2]).is.obstacle, new RegExp(`${order[1]} is not adopted`));
      for (const id of abc) cores.restart(id);
      const { is } = cores.adopt(order[1]).run(5_000).leader;
      t.deepEqual([waiting(cores), logs(cores)], [[], Array(3).fill("0,1,2")]);
      t.true(is.term > before.term + 10_000 && is.historyId !== before.historyId);
      cores.restore(order[0], backups[0]);
      t.true(cores.run(500).effects(order[0], "disagreement").at(-1).stops, "a copy from the old history");
    }
  });

  scene("a copy of a sole voter adopts itself, unless the group has had other members", (t) => {
    const cores = group(["a"]).put("a", "1");
    for (const text of "23") {
      cores.restore("a", cores.backup("a"));
      cores.run(100).put("a", text);
    }
    t.deepEqual([logs(cores), cores.notices("a")], [["1,2,3"], ["adopted-itself", "adopted-itself"]]);
    cores.down.add("b");
    for (const learners of [voters("b"), []]) {
      cores.get("a").core.changeMembers({ voters: voters("a"), learners }, cores.now);
      cores.run(100);
    }
    cores.restore("a", cores.backup("a"));
    t.is(cores.run(5_000).leader, undefined);
    t.truthy(cores.adopt("a").run(100).leader);
  });

  const recordOf = (...marks) => new Map(abc.map((id, i) => [id, marks[i]]));

  scene("a founders' record lets a majority of its folders begin, and no others", (t) => {
    for (const markOfB of [2, 20]) {
      const cores = coresOf();
      cores.down.add("c");
      cores.replaceDisk("a", founding({ mark: 1, recorded: recordOf(1, 2, 3) }));
      cores.replaceDisk("b", founding({ mark: markOfB }));
      t.is(cores.run(5_000).leader !== undefined, markOfB === 2);
    }
  });

  scene("a first entry under another record gives way to the history that commits", (t) => {
    const cores = coresOf();
    for (const [id, mark, markOfC] of [
      ["a", 1, 3],
      ["b", 2, 30],
      ["c", 30, 30],
    ])
      cores.replaceDisk(id, founding({ mark, recorded: recordOf(1, 2, markOfC) }));
    cores.drop();
    cores.filter = (e) => (cores.get("a").is.role === "leader" ? undefined : e);
    cores.get("a").core.campaign(cores.now);
    cores.drain("a");
    cores.settle((e) => cores.filter(e) !== undefined);
    cores.drop();
    cores.filter = (e) => e;
    t.deepEqual(
      abc.map((id) => cores.get(id).is.log.lastIndex),
      [1, 0, 0],
    );
    cores.down.add("a");
    cores.run(5_000).put("b", "1").restart("a");
    cores.down.clear();
    // The emptied log gets the command in a snapshot.
    const { leader } = cores.run(1_000).get("a").is;
    t.like(cores.effects(leader, "transfer"), [
      { to: "a", includes: cores.get(leader).applied.at(-1).index },
    ]);
    cores.takeSnapshot(leader);
    cores.installSnapshot(leader, "a");
    cores.transferred(leader, "a", true);
    cores.run(1_000).put(leader, "2");
    t.deepEqual([logs(cores.run(1_000)), cores.effects("a", "disagreement")], [["2", "1,2", "1,2"], []]);
    cores.restart("a");
    t.is(cores.get("a").is.members.markOf("c"), 30);
  });

  scene("a node without voters forgets those of a charter whose folders are lost", (t) => {
    const cores = group();
    cores.join("d");
    cores.filter = (e) => (e.to === "d" && kindOf(e) === "appendRequest" ? undefined : e);
    cores.get("a").core.changeMembers({ voters: voters(...abc), learners: voters("d") }, cores.now);
    t.deepEqual(cores.run(500).get("d").is.members.voters, abc);
    for (const id of abc) cores.replaceDisk(id);
    cores.run(5_000);
    const value = { asks: false, standing: 1, lastIndex: 0, lastTerm: 0 };
    for (const from of abc)
      cores.receive({
        from,
        to: "d",
        message: {
          term: 0,
          mark: 1,
          toMark: cores.get("d").is.folder.mark,
          body: { $case: "rollCall", value },
        },
      });
    t.deepEqual(cores.run(50).get("d").is.members.voters, []);
  });

  scene("an emptied voter that was added later is not ready halfway through the log", (t) => {
    const cores = coresOf(abc, { messageBytesMax: 1, inFlightMessagesMax: 1 })
      .start()
      .put("a", "1", "2", "3");
    cores.join("d");
    cores.get("a").core.probe(["d"], cores.now);
    cores
      .run(100)
      .get("a")
      .core.changeMembers({ voters: voters(...abc, "d"), learners: [] }, cores.now);
    cores.run(1_000).replaceDisk("d");
    cores.filter = (e) => (e.to === "d" && cores.get("d").is.commitIndex > 0 ? undefined : e);
    const { is } = cores.run(500).get("d");
    t.deepEqual([is.commitIndex > 0, is.members.isVoter("d"), is.isUnconfirmed], [true, false, true]);
  });

  scene("an emptied voter is not ready after a heartbeat that was meant for its former folder", (t) => {
    const cores = group().put("a", "1");
    cores.replaceDisk("c");
    cores.filter = (e) => (e.from === "c" ? undefined : e);
    t.like(cores.run(300).get("c").is, { leader: "a", lostDiskSeenBy: ["c"] });
  });

  scene("an emptied voter without voters is not ready while the log has no configuration", (t) => {
    const cores = coresOf(abc, { needsAllFounders: false });
    cores.down.add("c");
    cores.filter = (e) => {
      const { value } = e.message.body;
      if (value.entries?.[0]?.index > 1) return undefined;
      if (value.entries) value.entries = value.entries.slice(0, 1);
      return e;
    };
    const configuration = { voters: [], outgoing: [], learners: [] };
    cores.start().replaceDisk("c", { configuration, ...founding({ isListed: false }) });
    cores.down.clear();
    const { is } = cores.run(500).get("c");
    t.deepEqual([is.commitIndex, is.members.voters, is.lostDiskSeenBy], [1, [], ["a"]]);
  });

  scene("a copy from another history stops, also if the leader wants to send it a snapshot", (t) => {
    const cores = group().put("a", "1");
    const backup = cores.backup("c");
    cores
      .adopt(...abc)
      .run(5_000)
      .down.add("c");
    const { id, core } = cores.run(5_000).leader;
    core.compactFully(cores.put(id, "2", "3").leader.is.commitIndex);
    cores.restore("c", backup);
    cores.down.clear();
    t.true(cores.run(1_000).effects("c", "disagreement").at(-1).stops);
  });

  scene("an adoption replaces a log without an id, whose entries may only look the same", (t) => {
    const cores = coresOf(abc, { needsAllFounders: false });
    cores.filter = (e) => (kindOf(e) === "appendResponse" ? undefined : e);
    const backup = cores.start().put("a", "lost").backup("c");
    for (const id of abc) cores.replaceDisk(id);
    cores.start().put("a", "kept").restore("c", backup, true);
    cores.filter = (e) => e;
    const { leader } = cores.adopt("a", "b").run(5_000);
    t.deepEqual(logs(cores), Array(3).fill(commands(leader).join()));
  });

  scene("an adoption does not let a log without an id replace one that has committed", (t) => {
    const cores = coresOf(abc, { needsAllFounders: false });
    cores.filter = (e) => (kindOf(e) === "appendResponse" ? undefined : e);
    const backup = cores.start().put("a", "1", "2", "3").backup("c");
    cores.filter = (e) => e;
    cores.drop();
    for (const id of abc) cores.replaceDisk(id, { needsAllFounders: true });
    cores.put(cores.run(5_000).leader.id, "kept").restore("c", backup, true);
    // Zab appends no command before its first commit, so its copy is not the longer one, and just follows.
    if (cores.adopt("a", "b").run(5_000).leader === undefined) {
      t.regex(cores.get("a").is.obstacle, /c is a copy from another history/);
      cores.replaceDisk("c", { needsAllFounders: true });
    }
    t.deepEqual(logs(cores.run(5_000)), ["kept", "kept", "kept"]);
  });

  scene("an adopted learner that has committed more than the voters stops, and keeps its history", (t) => {
    const cores = group(["a"]);
    cores.join("b");
    cores.get("a").core.changeMembers({ voters: voters("a"), learners: voters("b") }, cores.now);
    const backup = cores.run(500).backup("a");
    cores.put("a", "lost").takeSnapshot("b");
    const { historyId } = cores.get("b").is;
    cores.restore("a", backup, true);
    t.is(cores.adopt("b").run(3_000).get("b").is.historyId, historyId);
    t.true(cores.effects("b", "disagreement").at(-1).stops);
  });

  scene("a folder takes a snapshot only from the history that it has stored", (t) => {
    const cores = group().put("a", "1");
    cores.replaceDisk("c");
    cores.filter = (e) => (e.from === "c" ? undefined : e);
    const { core } = cores.run(300).get("c");
    const { history } = cores.get("a").core;
    const accepts = (groupId) => core.acceptsSnapshot({ ...history, groupId, hasState: true });
    t.deepEqual([accepts(history.groupId), accepts(7)], [true, false]);
    t.false(cores.get("b").core.acceptsSnapshot({ ...history, groupId: undefined, hasState: true }));
  });

  scene("a removed founder that returns empty as a learner reports no lost disk", (t) => {
    const cores = group();
    const change = (learners) =>
      cores.get("a").core.changeMembers({ voters: voters("a", "b"), learners }, cores.now);
    change([]);
    cores.run(500).replaceDisk("c");
    change(voters("c"));
    t.deepEqual([cores.run(2_000).notices("c"), waiting(cores)], [[], []]);
  });

  scene("a copy without an id follows no leader that has not introduced itself", (t) => {
    const cores = coresOf(abc, { needsAllFounders: false });
    cores.filter = (e) => (kindOf(e) === "appendResponse" ? undefined : e);
    const backup = cores.start().put("a", "lost").backup("c");
    cores.filter = (e) => e;
    begunAgain(cores);
    cores.filter = (e) => e;
    const heartbeat = cores.run(500).sent.findLast((e) => e.to === "c" && kindOf(e) === "heartbeat");
    cores.restore("c", backup);
    t.false(cores.get("c").core.acceptsSnapshot({ ...cores.leader.core.history, hasState: true }));
    cores.receive(heartbeat);
    t.deepEqual([cores.get("c").is.historyId, kindOf(cores.network.at(-1))], [undefined, "rollCall"]);
  });

  scene("a non-voter that holds up another charter calls the roll once for many questions", (t) => {
    const cores = group();
    cores.join("d");
    cores.filter = (e) => (e.to === "d" && kindOf(e) === "appendRequest" ? undefined : e);
    cores.get("a").core.changeMembers({ voters: voters(...abc), learners: voters("d") }, cores.now);
    const { charter } = cores.run(500).get("d").core.s.charter;
    cores.restart("d");
    const value = { asks: true, standing: 1, lastIndex: 0, lastTerm: 0, charter: { ...charter, groupId: 7 } };
    for (let round = 0; round < 5; round++)
      cores.receive({
        from: "a",
        to: "d",
        message: { term: 0, mark: 1, body: { $case: "rollCall", value } },
      });
    t.is(cores.network.filter(({ from, to }) => from === "d" && to === "b").length, 1);
  });

  scene("a copy from before its first commit does not pass for a later history without a charter", (t) => {
    const cores = coresOf(abc, { needsAllFounders: false });
    cores.filter = (e) => (kindOf(e) === "appendResponse" ? undefined : e);
    cores.start().put("a", "lost");
    const backup = cores.backup("c");
    for (const id of abc) cores.replaceDisk(id);
    cores.down.add("c");
    cores.start().put("a", "kept");
    cores.filter = (e) => e;
    cores.run(500).restore("c", backup);
    cores.down.clear();
    t.deepEqual(logs(cores.run(3_000)), ["kept", "kept", "kept"]);
  });

  scene("an adoption refuses a copy from before the first commit of an earlier history", (t) => {
    const cores = coresOf();
    cores.filter = (e) => (e.to === "c" && cores.get("c").is.log.lastIndex > 0 ? undefined : e);
    const backup = cores.start().backup("c");
    const { log, commitIndex, charterId: first } = cores.get("c").is;
    t.deepEqual([log.lastIndex, commitIndex], [1, 0]);
    cores.filter = (e) => e;
    cores.drop();
    for (const id of abc) cores.replaceDisk(id);
    const { is } = cores.run(5_000).leader;
    t.deepEqual(logs(cores.put(is.id, "kept")), ["kept", "kept", "kept"]);
    t.not(is.historyId, first);
    cores.restore("c", backup, true);
    t.is(cores.adopt("a", "b").run(5_000).leader, undefined);
    t.regex(cores.get("a").is.obstacle, /c is a copy from another history/);
  });

  /** b has acknowledged the first entry of a second history, but knows of no commit. Returns the first one's messages to b. */
  function begunAgain(cores) {
    const late = cores.put("a", "lost").sent.filter(({ from, to }) => from === "a" && to === "b");
    for (const id of abc) cores.replaceDisk(id, { needsAllFounders: true, ...founding() });
    cores.filter = (e) => (e.to === "b" && cores.get("b").is.log.lastIndex > 0 ? undefined : e);
    for (let round = 0; round < 3; round++) {
      for (const id of abc) cores.get(id).core.peersAgreed(cores.now);
      cores.run(50);
    }
    cores.start();
    return late.map((e) => ({ ...e, message: { ...e.message, toMark: undefined } }));
  }

  scene("a late message of a lost history takes no entries from a folder that keeps its vote", (t) => {
    for (const needsAllFounders of [true, false])
      for (const kind of ["appendRequest", "heartbeat"])
        for (const place of [0, -1])
          for (const later of [0, 5]) {
            const cores = group(abc, { needsAllFounders });
            const late = begunAgain(cores)
              .filter((e) => kindOf(e) === kind)
              .at(place);
            const { is } = cores.get("b");
            const [{ mark }, { term }] = [is.folder, is];
            t.deepEqual([is.log.lastIndex, is.commitIndex], [1, 0]);
            cores.receive({ ...late, from: "c", message: { ...late.message, term: term + later } });
            const { folder, log } = cores.get("b").is;
            t.true(folder.mark !== mark || (log.lastIndex === 1 && log.last.term === term));
          }
  });

  scene(
    "with needsAllFounders: false, a majority begins, and the leader lists each mark that it hears",
    (t) => {
      const cores = coresOf(abc, { needsAllFounders: false });
      const unmarked = () => abc.filter((id) => !cores.get("a").is.members.markOf(id));
      cores.down.add("c");
      t.deepEqual(unmarked(cores.start().put("a", "1")), ["c"]);
      cores.down.clear();
      t.deepEqual([unmarked(cores.run(1_000)), cores.notices("c")], [[], []]);
      cores.down.add("b");
      cores.replaceDisk("c");
      t.deepEqual(
        [commands(cores.put("a", "2").get("a")), cores.get("c").is.folder.isOriginal],
        [["1"], false],
      );
    },
  );

  scene("copies from an earlier history do not stop the only current folder", (t) => {
    const cores = group().put("a", "1");
    const backups = ["a", "b"].map((id) => [id, cores.backup(id)]);
    cores.adopt(...abc).run(5_000);
    for (const [id, backup] of backups) cores.restore(id, backup);
    const told = cores.run(10_000).effects("c", "disagreement");
    t.deepEqual([told.length > 0, told.some(({ stops }) => stops)], [true, false]);
  });

  scene("with needsAllFounders: false, adoption frees copies that have voted but have no entries", (t) => {
    const cores = coresOf(abc, { needsAllFounders: false });
    cores.filter = (e) => (e.to === "a" && cores.get("a").is.role === "candidate" ? undefined : e);
    t.true(cores.start().get("b").is.term > 0);
    cores.filter = (e) => e;
    cores.drop();
    for (const id of abc) cores.restore(id, cores.backup(id));
    t.is(cores.run(5_000).leader, undefined);
    t.truthy(cores.adopt(...abc).run(5_000).leader);
  });

  scene("a new history does not take the id of a lost one, whose heartbeat comes late", (t) => {
    const cores = group().put("a", "1");
    const { historyId } = cores.get("a").is;
    const late = cores.sent.findLast((e) => e.to === "b" && kindOf(e) === "heartbeat");
    for (const id of abc) cores.replaceDisk(id);
    cores.receive(late);
    cores.restart("b");
    t.not(cores.run(1_000).start("b").leader.is.historyId, historyId);
  });

  scene("after a recovery, only the survivor leads until it has listed the other voters' folders", (t) => {
    const cores = group();
    const marks = [cores.get("a").is.folder.mark, -1, -1];
    const named = voters(...abc).map((voter, i) => ({ ...voter, mark: marks[i] }));
    const data = Configuration.encode({ voters: named, outgoing: [], learners: [] }).finish();
    const value = entry(2, 2 ** 20, { kind: EntryKind.CONFIGURATION, data });
    for (const id of "ab") {
      cores.get(id).journal.push({ record: { $case: "entry", value } });
      cores.restart(id);
    }
    cores.replaceDisk("c");
    cores.down = new Set(["a"]);
    t.is(cores.run(5_000).leader, undefined);
    cores.down = new Set(["b"]);
    const { members } = cores.run(5_000).leader.is;
    t.deepEqual([members.markOf("b"), members.markOf("c")], [0, cores.get("c").is.folder.mark]);
  });

  scene("no member is elected during a lease, whatever options the followers have or get", (t) => {
    const short = { electionTimeoutMs: 300 };
    for (const [before, after] of [
      [short],
      [{ leaseReads: false }],
      [{}, short],
      [{}, { leaseReads: false }],
    ]) {
      const cores = group();
      for (const id of "bc") cores.restartWith(id, before);
      cores.run(1_500).put("a", "1");
      const hasLease = () => cores.get("a").core.leaseIndex(cores.now) !== undefined;
      t.is(hasLease(), before.leaseReads !== false);
      cores.filter = (e) => (e.from === "a" || e.to === "a" ? undefined : e);
      for (const id of after ? "bc" : "") cores.restartWith(id, after);
      for (const id of "bc") cores.get(id).core.forgetLeader(cores.now);
      cores.get("b").core.campaign(cores.now);
      while (cores.leader?.id === "a" || cores.leader === undefined) cores.run(50);
      t.false(hasLease());
    }
  });

  scene("a sole voter cannot add a witness", (t) => {
    const cores = group(["a"]);
    const wanted = { voters: [...voters("a"), { id: "b", address: "", witness: true }], learners: [] };
    t.is(cores.get("a").core.changeMembers(wanted, cores.now), "witnesses");
  });

  scene("a stray leader stops no member, not even while the group has no leader", (t) => {
    const [cores, stray] = [group(), coresOf(["d"]).start("d")];
    stray.get("d").core.changeMembers({ voters: voters("d"), learners: voters(...abc) }, stray.now);
    const messages = stray.sent.concat(stray.drain("d") ?? stray.network).filter(({ to }) => to !== "d");
    for (const id of abc) cores.restart(id);
    for (const message of messages) cores.receive(message);
    const stops = abc.map((id) => cores.effects(id, "disagreement").map(({ stops }) => stops));
    t.deepEqual(stops, [[false], [false], [false]]);
    for (const answer of cores.network.splice(0)) stray.receive(answer);
    t.like(stray.get("d").is, { role: "leader" });
    t.is(stray.get("d").core.refusedAt("b"), stray.now);
  });
}
