// What a node tells its peers, and what it does about what they tell it.
import { seededRandom } from "@coterie/node-kit";
import test from "ava";
import { ChainCore } from "../../src/core/chain-core.ts";
import { hashBytes } from "../../src/core/headers/hash.ts";
import { serializeHeader } from "../../src/core/headers/header.ts";
import { parseBlock } from "../../src/core/ledger/block.ts";
import { draftPayment } from "../../src/core/ledger/draft-payment.ts";
import { mine, now } from "../support/chains.ts";
import { owners, sign, testRules, verify } from "../support/miners.ts";

const [ann, ben] = owners;

/** Nodes on a network that loses nothing, unless a node is cut off. Nodes do not ask for blocks on their own. */
class Nodes {
  cores = {};
  disks = { a: [], b: [], c: [] };
  cut = "";
  #time = now - 10_000_000;

  constructor(poolBytesMax = 2_000) {
    this.poolBytesMax = poolBytesMax;
    for (const id of "abc") this.start(id);
  }

  start(id) {
    const times = { wall: () => now, syncIntervalMs: 1_000, requestTimeoutMs: 500 };
    const rules = { rules: testRules, verify, poolBytesMax: this.poolBytesMax };
    this.cores[id] = new ChainCore({
      id,
      peers: () => [..."abc"],
      random: seededRandom(id),
      records: this.disks[id],
      ...times,
      ...rules,
    });
    return this.cores[id];
  }

  /** Delivers all messages, and returns them as `from kind to`, with the other effects. */
  settle() {
    const log = [];
    for (let length = -1; length < log.length;) {
      length = log.length;
      for (const [id, core] of Object.entries(this.cores))
        for (const effect of core.drain().flatMap((one) => [one, ...(one.whenDurable ?? [])])) {
          if (effect.type === "persist") this.disks[id].push(...effect.records);
          else if (effect.type !== "send") log.push(`${id} ${effect.type}`);
          else if (![id, effect.to].includes(this.cut)) {
            log.push(`${id} ${effect.message.kind.$case} ${effect.to}`);
            this.cores[effect.to].receive(id, effect.message, 0);
          }
        }
    }
    return log;
  }

  mine(id, owner = ann) {
    this.#time += 60_000;
    const block = parseBlock(mine(this.cores[id].chain.draft(owner, this.#time)));
    this.cores[id].mined(block, block.header, 0);
    return this.settle();
  }

  pay(id, amount, fee = 1) {
    const core = this.cores[id];
    const draft = draftPayment(core.chain.pool, { from: ann, to: [{ owner: ben, amount }], fee });
    core.pay({ ...draft, signatures: draft.inputs.map(() => sign(ann)) });
    return this.settle();
  }

  all(name) {
    return Object.values(this.cores).map((core) => core.metrics()[name]);
  }
}

test("a new block and a new payment reach all nodes at once, and each block is fetched once", (t) => {
  const nodes = new Nodes();
  const log = nodes.mine("a");
  t.deepEqual(
    log.filter((line) => /^a /.test(line)),
    ["a changed", "a headers b", "a headers c", "a block b", "a block c"],
  );
  t.deepEqual(
    ["height", "blocks_received_total", "mined_total", "headers"].map((name) => nodes.all(name).join("")),
    ["111", "011", "100", "222"],
  );
  t.deepEqual(nodes.pay("b", 5).slice(0, 3), ["b stored", "b payment a", "b payment c"]);
  t.deepEqual(nodes.all("pending"), [1, 1, 1]);
  nodes.mine("c");
  t.deepEqual(
    [nodes.all("pending"), nodes.all("refused_total"), nodes.all("reorganisations_total")],
    Array(3).fill([0, 0, 0]),
  );
});

test("a header with an unknown parent starts a search, and an invalid one only counts as refused", (t) => {
  const nodes = new Nodes();
  nodes.cut = "c";
  for (let i = 0; i < 5; i++) nodes.mine("a");
  nodes.cut = "";
  t.true(nodes.mine("a").includes("c locate a"));
  t.deepEqual(
    [nodes.all("height"), nodes.all("refused_total")],
    [
      [6, 6, 6],
      [0, 0, 0],
    ],
  );
  const parts = [serializeHeader({ ...nodes.cores.a.chain.best.header, bits: 1 })];
  nodes.cores.c.receive("a", { kind: { $case: "headers", value: { parts } } }, 0);
  nodes.cores.c.receive("a", { kind: { $case: "payment", value: Uint8Array.of(1) } }, 0);
  const longer = Uint8Array.of(...hashBytes(nodes.cores.a.chain.best.hash), 0);
  nodes.cores.c.receive("a", { kind: { $case: "want", value: { parts: [longer] } } }, 0);
  t.deepEqual([nodes.settle(), nodes.all("refused_total")], [[], [0, 0, 2]]);
});

test("payments of several lost blocks are pending again in their order, and spread from there", (t) => {
  const nodes = new Nodes();
  nodes.mine("a");
  nodes.cut = "a";
  for (const amount of [5, 6]) {
    nodes.pay("a", amount);
    nodes.mine("a", ben);
  }
  const { a } = nodes.cores;
  a.advance(0);
  for (let i = 0; i < 3; i++) nodes.mine("b", ben);
  nodes.cut = "";
  nodes.mine("b", ben);
  t.deepEqual(
    [nodes.all("height"), nodes.all("pending"), nodes.all("reorganisations_total")],
    [
      [5, 5, 5],
      [2, 0, 0],
      [1, 0, 0],
    ],
  );
  a.advance(999);
  t.deepEqual([nodes.settle(), a.deadline], [[], 1_000]);
  a.advance(1_000);
  nodes.settle();
  t.deepEqual(nodes.all("pending"), [2, 2, 2]);
});

test("a restarted node has its blocks, and sends its own pending payments again", (t) => {
  const nodes = new Nodes();
  nodes.mine("a");
  nodes.pay("a", 5);
  nodes.mine("b");
  nodes.cut = "a";
  nodes.pay("a", 6);
  const before = nodes.cores.a.metrics();
  const { height, pending, coins, headers } = before;
  t.like(nodes.start("a").metrics(), { height, pending, coins, headers });
  nodes.cut = "";
  nodes.cores.a.advance(0);
  nodes.settle();
  t.deepEqual(nodes.all("pending"), [1, 1, 1]);
});

test("a node does not fetch the blocks of a branch without more work", (t) => {
  const nodes = new Nodes();
  nodes.cut = "a";
  nodes.mine("b", ben);
  nodes.cut = "";
  t.deepEqual(nodes.mine("a"), ["a changed", "a headers b", "a headers c"]);
});

test("a node repeats all pending payments of other nodes, a part at a time", (t) => {
  const nodes = new Nodes(100_000);
  for (let i = 0; i < 2; i++) nodes.mine("a");
  nodes.cut = "c";
  for (let i = 0; i < 70; i++) nodes.pay("a", 1, 0);
  nodes.cut = "a";
  for (let second = 0; second < 20; second++) {
    nodes.cores.b.advance(1_000 * second);
    t.true(nodes.settle().filter((line) => line === "b payment c").length <= 64);
  }
  t.deepEqual(nodes.all("pending"), [70, 70, 70]);
});

test("a payment survives a restart with the pending payments that it depends on, and each is stored once", (t) => {
  const nodes = new Nodes();
  nodes.mine("a");
  for (const id of "aabab") nodes.pay(id, 5);
  t.is([...nodes.cores.b.records()].length, 1 + 5);
  t.is(nodes.start("b").metrics().pending, 5);
  nodes.pay("b", 5);
  t.is(nodes.disks.b.length, 1 + 6);
});
