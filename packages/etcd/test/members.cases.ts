import test from "ava";
import { addMaintenance } from "../src/service/maintenance.ts";
import { Members, memberIdOf } from "../src/service/members.ts";
import { Cluster } from "./cluster.ts";

const turns = async () => {
  for (let i = 0; i < 5; i++) await new Promise(setImmediate);
};

/** A log whose members change at once, except that learners become voters only if `isReady`. */
class Consensus {
  leader = "a";
  voters = ["a"];
  learners = [];
  addresses = [];
  isReady = true;

  status = () => ({ leader: this.leader, voters: this.voters, learners: this.learners, term: 3 });
  addLearner = async (id, address) => {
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
    this.leader = id;
  };
}

async function start() {
  const cluster = new Cluster();
  const consensus = new Consensus();
  cluster.consensus = consensus;
  const server = await cluster.server("a");
  const members = new Members(server.backend, ["a"], { a: "http://a:2379" });
  members.addCalls(server.calls);
  addMaintenance(server.calls, server.backend, members);
  /** Resolves with the response, or with the text of the error. */
  const call = async (path, request = {}) => {
    let outcome = null;
    server.call(path, request, {}).then(
      (response) => (outcome = response),
      (error) => (outcome = error.message.replace("etcdserver: ", "")),
    );
    for (await turns(); outcome === null; await turns()) cluster.pass(200);
    return outcome;
  };
  /** Lets the leader carry out what is still pending. */
  const settle = async () => {
    for (let i = 0; i < 10; i++) {
      cluster.pass(200);
      await turns();
    }
  };
  const list = async () => {
    const { members: all } = await call("Cluster/MemberList");
    return all.map(({ ID, isLearner, peerURLs }) => [ID, isLearner, ...peerURLs].join(" "));
  };
  return { cluster, consensus, members, server, call, settle, list };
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
  t.is(await moveTo("c"), "bad leader transferee");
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
