// Ids are not issued again, and a call with `once` runs once.
import { outcomeOf } from "@coterie/test-support";
import {
  createPusher,
  createRpc,
  createStreams,
  createTopics,
  createWorker,
  exportObject,
  jsonCodec,
} from "@coterie/transport";
import test from "ava";
import { HandNetwork } from "../support/hand-network.ts";

const method = { name: "test/Charge", request: jsonCodec(), response: jsonCodec() };

/** Opens and closes a part three times in one millisecond, and returns the ids that it has used. */
async function idsOfThree(use) {
  const network = new HandNetwork(0);
  const ids = [];
  for (let i = 0; i < 3; i++) ids.push(await use(network));
  return ids;
}

const lastSent = ({ sent }) => sent.at(-1).message;
const users = {
  rpc(network) {
    const rpc = createRpc(network.host("a"));
    outcomeOf(rpc.call("b", method, 1));
    return lastSent(network).incarnation;
  },
  "exported object": (network) =>
    exportObject(createRpc(network.host("a")), "a", { fullName: "Empty", methods: {} }, {}).reference.object,
  stream(network) {
    outcomeOf(createStreams(network.host("a")).fetch("b", "x").next());
    return lastSent(network).id;
  },
  pusher(network) {
    outcomeOf(createPusher(network.host("a"), jsonCodec()).push(1));
    createWorker(network.host("b"), jsonCodec(), ["a"], () => {});
    network.deliver({ count: Infinity });
    return lastSent(network).incarnation;
  },
  worker(network) {
    createWorker(network.host("b"), jsonCodec(), ["a"], () => {});
    return lastSent(network).incarnation;
  },
  publisher(network) {
    const topics = createTopics(network.host("a"), jsonCodec());
    createTopics(network.host("b"), jsonCodec()).subscribe("a", "", () => {});
    network.deliver({ count: Infinity });
    topics.publish("t", 1);
    return lastSent(network).incarnation;
  },
};
for (const [name, use] of Object.entries(users))
  test(`a later ${name} has new ids, which are the same in each run of a simulation`, async (t) => {
    const ids = await idsOfThree(use);
    t.is(new Set(ids).size, 3);
    t.deepEqual(await idsOfThree(use), ids);
  });

test("a repeat gets the outcome of a call whose method is no longer served", async (t) => {
  const network = new HandNetwork(0);
  const work = Promise.withResolvers();
  const served = createRpc(network.host("b")).serve(method, () => work.promise, { once: true });
  const call = outcomeOf(createRpc(network.host("a")).call("b", method, 1, { retryMs: 10 }));
  await network.calm();
  served[Symbol.dispose]();
  work.reject(Object.assign(new Error("declined"), { code: "ERR_DECLINED" }));
  await work.promise.catch(() => {});
  network.flying = [];
  network.clock.pass(10);
  await network.calm();
  t.is(call.error.remoteCode, "ERR_DECLINED");
});

test("a handler's mayCommit reaches the caller only if the method reports it, and is true after a repeat", async (t) => {
  async function reported(mayCommit, options, { isAsync = false, isRepeated = false } = {}) {
    const network = new HandNetwork(0);
    const fail = () => {
      throw Object.assign(new Error("late"), { mayCommit });
    };
    createRpc(network.host("b")).serve(method, isAsync ? async () => fail() : fail, options);
    const call = outcomeOf(createRpc(network.host("a")).call("b", method, 1, { retryMs: 10 }));
    if (isRepeated) network.clock.pass(10);
    await network.calm();
    t.is(call.error.code, "ERR_REMOTE");
    return call.error.mayCommit;
  }
  const reports = { reportsMayCommit: true };
  for (const mayCommit of [false, true, undefined]) {
    t.is(await reported(mayCommit), undefined);
    t.is(await reported(mayCommit, reports), mayCommit);
    t.is(await reported(mayCommit, { ...reports, once: true }, { isAsync: true }), mayCommit);
  }
  t.is(await reported(0, reports), undefined);
  t.is(await reported(false, reports, { isRepeated: true }), true);
});
