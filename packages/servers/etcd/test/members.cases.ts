import test from "ava";
import { addMaintenance } from "../src/service/maintenance/maintenance.ts";
import { Members, memberIdOf } from "../src/service/members.ts";
import { Cluster, interject } from "./support/cluster.ts";

/** A log whose members change at once, except that learners become voters only if `isReady`. */
class Consensus {
  leader = "a";
  voters = ["a"];
  learners = [];
  addresses = [];
  isBusy = false;
  isReady = true;
  membersIndex = 0;

  status = () => {
    const { leader, voters, learners, membersIndex } = this;
    return { leader, voters, learners, membersIndex, commitIndex: 0, term: 3 };
  };
  inspect = () => ({ members: {} });
  addLearner = async (id, address) => {
    if (this.isBusy) throw new Error("another change is in progress");
    this.learners = [...this.learners, id];
    this.addresses.push(address);
  };
  promote = async (id) => {
    if (!this.isReady) throw new Error("the learner is behind");
    this.learners = this.learners.filter((other) => other !== id);
    this.voters = [...this.voters, id];
  };
  remove = async (id) => {
    this.learners = this.learners.filter((other) => other !== id);
    this.voters = this.voters.filter((other) => other !== id);
  };
  transferLeadership = async (id) => {
    if (this.isBusy || id === this.leader) throw new Error("the transfer has failed");
    this.leader = id;
  };
}

/** Starts the servers with these ids. The functions of the result use the first one. */
async function start(ids = ["a"], consensus = Object.assign(new Consensus(), { voters: ids })) {
  const cluster = new Cluster();
  cluster.consensus = consensus;
  const open = async (id) => {
    const server = await cluster.server(id);
    const members = new Members(server.backend, ids, { a: "http://a:2379" });
    members.addCalls(server.calls);
    addMaintenance(server.calls, server.backend, members);
    const told = [];
    for (const name of ["suggest", "connect"])
      server.backend.host.transport[name] = (id, address) => told.push(`${name} ${id} ${address}`);
    const call = (path, request = {}) => cluster.outcomeOf(server.call(path, request, {}));
    const list = async () => {
      const { members: all } = await call("Cluster/MemberList");
      return all.map(({ ID, isLearner, peerURLs }) => [ID, isLearner, ...peerURLs].join(" "));
    };
    return { server, members, told, call, list };
  };
  const all = [];
  for (const id of ids) all.push(await open(id));
  /** Lets the leader carry out what is still pending. */
  const settle = () => cluster.run(10);
  return { cluster, consensus, settle, open, all, ...all[0] };
}

const url = "http://10.0.0.2:2380";
const added = "10.0.0.2-2380";
const own = `${memberIdOf("a")} false`;

test("a member that is added becomes a voter, and is gone when it is removed", async (t) => {
  const { consensus, server, call, settle, list } = await start();
  const { member } = await call("Cluster/MemberAdd", { peerURLs: [url], isLearner: false });
  t.like(member, { ID: memberIdOf(added), isLearner: false, peerURLs: [url] });
  await settle();
  t.deepEqual([consensus.voters, consensus.addresses], [["a", added], ["tcp://10.0.0.2:2380"]]);
  t.deepEqual((await list()).toSorted(), [own, `${member.ID} false ${url}`].toSorted());
  t.is(await call("Cluster/MemberAdd", { peerURLs: [url], isLearner: false }), "Peer URLs already exists");
  await call("Cluster/MemberRemove", { ID: member.ID });
  await settle();
  t.deepEqual([consensus.voters, server.backend.shared.members.size], [["a"], 0]);
  t.deepEqual(await list(), [own]);
});

test("a learner is promoted only when it is in sync", async (t) => {
  const { consensus, call, settle, list } = await start();
  const { member } = await call("Cluster/MemberAdd", { peerURLs: [url], isLearner: true });
  await settle();
  t.deepEqual([consensus.learners, member.isLearner], [[added], true]);
  t.true((await list()).includes(`${member.ID} true ${url}`));
  consensus.isReady = false;
  const promote = () => call("Cluster/MemberPromote", { ID: member.ID });
  t.is(await promote(), "can only promote a learner member which is in sync with leader");
  consensus.isReady = true;
  await settle();
  t.deepEqual(consensus.learners, [added], "a promotion that has failed does not happen later");
  t.is(typeof (await promote()), "object");
  t.deepEqual(consensus.voters, ["a", added]);
  t.is(await promote(), "can only promote a learner member");
});

test("requests for unknown members or with invalid addresses change nothing", async (t) => {
  const { server, call } = await start();
  const [unknown, self] = [{ ID: "1" }, { ID: memberIdOf("a") }];
  for (const [path, request, text] of [
    ["MemberAdd", { peerURLs: [] }, "given member URLs are invalid"],
    ["MemberAdd", { peerURLs: ["nowhere"] }, "given member URLs are invalid"],
    ["MemberAdd", { peerURLs: ["tcp://a:1"] }, "given member URLs are invalid"],
    ["MemberAdd", { peerURLs: ["http://a"] }, "given member URLs are invalid"],
    ["MemberRemove", unknown, "member not found"],
    ["MemberPromote", unknown, "member not found"],
    ["MemberUpdate", { ...unknown, peerURLs: [url] }, "member not found"],
    ["MemberRemove", self, "re-configuration failed due to not enough started members"],
    ["MemberPromote", self, "can only promote a learner member"],
  ])
    t.is(await call(`Cluster/${path}`, request), text, `${path} ${JSON.stringify(request)}`);
  t.is(server.backend.shared.members.size, 0);
});

test("only the leader hands over the leadership, to another voter", async (t) => {
  const { consensus, call } = await start();
  consensus.voters = ["a", "b"];
  const moveTo = (id) => call("Maintenance/MoveLeader", { ID: memberIdOf(id) });
  consensus.learners = ["c"];
  t.is(await moveTo("c"), "bad leader transferee");
  t.is(typeof (await moveTo("a")), "object");
  consensus.isBusy = true;
  t.is(await moveTo("b"), "request timed out");
  consensus.isBusy = false;
  t.is(typeof (await moveTo("b")), "object");
  t.is(consensus.leader, "b");
  t.is(await moveTo("a"), "not leader");
  const { leader, raftTerm, isLearner, errors } = await call("Maintenance/Status");
  t.deepEqual([leader, raftTerm, isLearner, errors], [memberIdOf("b"), 3, false, []]);
});

test("a closed server announces nothing more, and leaves no timer", async (t) => {
  const { cluster, server, members, settle } = await start();
  void members.announce(["http://a:1"], [url]);
  await settle();
  t.like(server.backend.shared.members.get("a"), { clientUrls: ["http://a:1"], peerUrls: [url] });
  members[Symbol.dispose]();
  await settle();
  t.is(cluster.timers.size, 0);
});

const ID = memberIdOf(added);
const moved = "http://10.0.0.9:2380";
const requests = {
  add: ["Cluster/MemberAdd", { peerURLs: [url], isLearner: false }],
  addLearner: ["Cluster/MemberAdd", { peerURLs: [url], isLearner: true }],
  promote: ["Cluster/MemberPromote", { ID }],
  remove: ["Cluster/MemberRemove", { ID }],
  move: ["Cluster/MemberUpdate", { ID, peerURLs: [moved] }],
};
const roleOf = ({ voters, learners }) =>
  voters.includes(added) ? "voter" : learners.includes(added) ? "learner" : "gone";

test("a request that arrives at any step of the previous one is carried out too [slow]", async (t) => {
  for (const [before, first, second, role, peerUrl] of [
    [[], "addLearner", "promote", "voter", url],
    [[], "addLearner", "remove", "gone"],
    [[], "add", "remove", "gone"],
    [[], "add", "move", "voter", moved],
    [["addLearner"], "promote", "remove", "gone"],
    [["add"], "remove", "addLearner", "learner", url],
  ]) {
    let accepted = 0;
    for (let place = 0, isOver = false; !isOver; place++) {
      const { cluster, consensus, all, server, settle } = await start(["a", "b"]);
      const [leader, other] = all;
      for (const name of before) await leader.call(...requests[name]);
      await settle();
      other.server.call(...requests[first], {}).catch(() => {});
      let later = null;
      const progress = interject(server, place, async () => {
        later = other.server.call(...requests[second], {});
        later.catch(() => {});
        await new Promise(setImmediate);
      });
      // Only here does a server apply the entries of others by itself.
      const follow = async () => {
        for (let i = 0; i < 8; i++) {
          await cluster.run(1);
          for (const one of all) void one.server.backend.catchUp();
        }
        await cluster.run(1);
      };
      await follow();
      isOver = place > 16 || progress.steps <= place;
      if (later === null) continue;
      await follow();
      if (typeof (await cluster.outcomeOf(later)) === "string") continue;
      await follow();
      accepted++;
      const { wanted, peerUrls = [] } = server.backend.shared.members.get(added) ?? {};
      const about = `${second} at step ${place} of ${first}`;
      t.deepEqual([roleOf(consensus), wanted, peerUrls[0]], [role, undefined, peerUrl], about);
    }
    t.true(accepted > 3, `${second} during ${first}`);
  }
});

test("a change waits for a leader, and the next leader completes it despite failed steps", async (t) => {
  for (const period of [3, 4, 5, 7]) {
    const { cluster, consensus, all, call, settle, list } = await start(["a", "b"]);
    consensus.leader = "elsewhere";
    t.is(await call(...requests.add), "request timed out");
    const { members } = await call("Cluster/MemberList");
    t.like(
      members.find((one) => one.ID === ID),
      { name: "", isLearner: false },
    );
    t.is(await call(...requests.add), "Peer URLs already exists");
    await all[1].server.backend.catchUp();
    await settle();
    t.deepEqual([roleOf(consensus), (await list()).length], ["gone", 3]);
    let steps = 0;
    cluster.onStep = () => {
      if (++steps % period === 0 && steps < 20) throw new Error("no majority");
    };
    Object.assign(consensus, { leader: "b", isBusy: true });
    await settle();
    consensus.isBusy = false;
    await cluster.run(20);
    t.deepEqual([roleOf(consensus), consensus.addresses.length], ["voter", 1]);
    t.is(all[1].server.backend.shared.members.get(added).wanted, undefined);
  }
});

test("a removal that is not committed in time fails, and continues", async (t) => {
  for (const id of ["a", "b"]) {
    const { consensus, call, settle } = await start(["a", "b", "c"]);
    const remove = () => call("Cluster/MemberRemove", { ID: memberIdOf(id) });
    consensus.leader = "elsewhere";
    t.is(await remove(), "request timed out", id);
    const { voters } = consensus;
    Object.assign(consensus, { voters: voters.filter((other) => other !== id), membersIndex: 1_000 });
    t.is(await remove(), "request timed out", `the removal of ${id} is only appended`);
    Object.assign(consensus, { voters, membersIndex: 0, leader: "a" });
    await settle();
    t.false(consensus.voters.includes(id));
  }
});

test("a call returns when its change is done, and a voter that is behind delays no other change", async (t) => {
  const { consensus, call, settle, list } = await start();
  consensus.isReady = false;
  await call(...requests.add);
  t.is(roleOf(consensus), "learner");
  t.true((await list()).includes(`${ID} false ${url}`), "it is listed as the voter that it will be");
  t.regex(await call(...requests.promote), /in sync with leader/);
  const { member } = await call("Cluster/MemberAdd", { peerURLs: [moved], isLearner: true });
  t.is(consensus.learners.length, 2);
  const promoting = call("Cluster/MemberPromote", member);
  t.true((await list()).includes(`${member.ID} true ${moved}`), "a learner is listed as one until it votes");
  await promoting;
  t.is((await call("Cluster/MemberRemove", member)).members.length, 2);
  t.deepEqual(consensus.learners, [added]);
  consensus.isReady = true;
  await settle();
  t.is(roleOf(consensus), "voter", "the failed promotion has not withdrawn the first request");
});

test("a member can be removed unless the other voters that are up would be no majority", async (t) => {
  for (const [voters, down, id, isRemoved] of [
    ["ab", "", "b", true],
    ["ab", "b", "b", true],
    ["ab", "b", "a", false],
    ["abc", "c", "c", true],
    ["abc", "c", "b", false],
    ["abc", "bc", "l", true],
    ["abcd", "d", "b", true],
    ["abcd", "cd", "b", false],
    ["abcde", "de", "b", false],
    ["a", "", "l", true],
  ]) {
    const { consensus, members, call } = await start();
    Object.assign(consensus, { voters: [...voters], learners: ["l"] });
    members.isDown = (one) => down.includes(one);
    const outcome = await call("Cluster/MemberRemove", { ID: memberIdOf(id) });
    t.deepEqual(
      [outcome === "unhealthy cluster", members.ids.includes(id)],
      [!isRemoved, !isRemoved],
      `${id} of ${voters}, without ${down}`,
    );
  }
});

test("a peer URL belongs to one member, and is free again when a recovery has dropped that member", async (t) => {
  const { consensus, call, settle, list } = await start();
  const third = "http://10.0.0.3:2380";
  await call("Cluster/MemberAdd", { peerURLs: [url, moved], isLearner: true });
  for (const [path, request] of [
    ["MemberAdd", { peerURLs: [third, moved.replace("http", "https")] }],
    ["MemberUpdate", { ID: memberIdOf("a"), peerURLs: [moved] }],
  ])
    t.is(await call(`Cluster/${path}`, request), "Peer URLs already exists");
  t.is(typeof (await call(...requests.move)), "object");
  t.is(await call(...requests.add), "Peer URLs already exists", "the id of the member is still taken");
  await settle();
  consensus.learners = [];
  t.deepEqual(await list(), [own]);
  await call("Cluster/MemberAdd", { peerURLs: [moved], isLearner: true });
  t.deepEqual(consensus.learners, ["10.0.0.9-2380"]);
});

test("a stored request to restore a vote promotes that learner, and adds no member that a recovery has dropped", async (t) => {
  for (const [learners, role] of [
    [[added], "voter"],
    [[], "gone"],
  ]) {
    const { cluster, consensus, server, settle } = await start();
    consensus.learners = learners;
    const members = new Map([[added, { clientUrls: [], peerUrls: [url], wanted: "restore" }]]);
    await cluster.outcomeOf(server.backend.updateShared((shared) => ({ ...shared, members })));
    await settle();
    t.deepEqual([roleOf(consensus), server.backend.shared.members.get(added).wanted], [role, undefined]);
  }
});

test("a member announces what has changed since its last start, and keeps an address that was updated", async (t) => {
  const { cluster, open, call } = await start(["a", "b"]);
  const restart = async (...values) => {
    const { members, server } = await open("b");
    let failures = 3;
    cluster.onStep = () => {
      if (failures-- > 0) throw new Error("no majority");
    };
    await cluster.outcomeOf(members.announce(...values));
    const { name, clientURLs, peerURLs } = (await call("Cluster/MemberList")).members[1];
    return `${name} ${clientURLs} ${peerURLs} ${server.backend.api.kept.changes}`;
  };
  t.like((await call("Cluster/MemberList")).members, [
    { name: "a", clientURLs: ["http://a:2379"] },
    { name: "" },
  ]);
  t.is(await restart(["c1"], [url]), `b c1 ${url} 1`);
  t.is(await restart(["c1"], [url]), `b c1 ${url} 1`);
  t.is(await restart(["c2"], [url]), `b c2 ${url} 2`);
  t.is(await restart(["c2"], [url], "two"), `two c2 ${url} 3`);
  t.is(await restart(["c2"], ["http://b:1"], "two"), "two c2 http://b:1 4");
  await call("Cluster/MemberUpdate", { ID: memberIdOf("b"), peerURLs: [moved] });
  t.is(await restart(["c2"], [url], "two"), `two c2 ${moved} 5`);
  t.is(await restart(["c3"], [url], "two"), `two c3 ${moved} 6`);
});

test("an update of an address holds, at whatever step of the member's announcement it arrives", async (t) => {
  for (let place = 0; place < 6; place++) {
    const { all, members, server } = await start(["a", "b"]);
    const request = { ID: memberIdOf("a"), peerURLs: [moved] };
    interject(server, place, () => all[1].call("Cluster/MemberUpdate", request));
    await members.announce(["http://a:1"], [url]);
    t.like(server.backend.shared.members.get("a"), { clientUrls: ["http://a:1"], peerUrls: [moved] });
  }
});

test("every member tells its transport each address of the others once, and connects to one that has moved", async (t) => {
  const { consensus, all, members, call, settle, told } = await start(["a", "b"]);
  const follower = all[1];
  const after = async (name) => {
    await call(...requests[name]);
    await follower.server.backend.catchUp();
    await settle();
    return follower.told.splice(0);
  };
  await members.announce([], ["http://a:1"]);
  const suggested = `suggest ${added} tcp://10.0.0.2:2380`;
  t.deepEqual(await after("add"), ["suggest a tcp://a:1", suggested]);
  t.deepEqual(told, [suggested]);
  t.deepEqual([await after("remove"), await after("add")], [[], [suggested]]);
  t.deepEqual(
    await after("move"),
    ["suggest", "connect"].map((name) => `${name} ${added} tcp://10.0.0.9:2380`),
  );
  await follower.members.announce([], ["no URL"]);
  await after("remove");
  t.is(roleOf(consensus), "gone", "an address that cannot be used stops nothing");
});

test("the list of members is up to date if there is a leader, and helps to repair a cluster without one", async (t) => {
  const { cluster, consensus, all, call, list } = await start(["a", "b"]);
  await all[1].members.announce([], [url]);
  t.true((await list()).includes(`${memberIdOf("b")} false ${url}`));
  consensus.leader = null;
  cluster.onStep = () => {
    throw new Error("no majority");
  };
  t.is((await list()).length, 2);
  t.is(await call("Cluster/MemberList", { linearizable: true }), "request timed out");
});

test("a log with fixed members refuses changes, and stores no request", async (t) => {
  const { server, call, list } = await start(["a", "b"], { status: () => ({ leader: "a" }) });
  const b = { ID: memberIdOf("b") };
  for (const request of [requests.add, ["Cluster/MemberRemove", b], ["Maintenance/MoveLeader", b]])
    t.regex(await call(...request), /cannot change its members/);
  t.deepEqual([server.backend.shared.members.size, (await list()).length], [0, 2]);
});

test("a server that is closed during a step, or while it has no majority, leaves no timer", async (t) => {
  const { cluster, consensus, server, members, call } = await start();
  consensus.leader = "b";
  await call(...requests.add);
  consensus.leader = "a";
  interject(server, 0, () => {
    members[Symbol.dispose]();
    throw new Error("stopped");
  });
  await cluster.run(5);
  t.deepEqual([roleOf(consensus), cluster.timers.size], ["voter", 0]);
  const other = await start();
  other.cluster.onStep = () => {
    throw new Error("no majority");
  };
  const announcing = other.members.announce([], []);
  await other.cluster.run(2);
  other.members[Symbol.dispose]();
  await other.cluster.outcomeOf(announcing);
  t.is(other.cluster.timers.size, 0);
});
