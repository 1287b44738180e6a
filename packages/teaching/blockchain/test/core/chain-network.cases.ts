import { seededRandom } from "@coterie/node-kit";
import test from "ava";
import { ChainCore } from "../../src/core/chain-core.ts";
import { hashBytes } from "../../src/core/headers/hash.ts";
import { hashHeader } from "../../src/core/headers/header.ts";
import { parseBlock } from "../../src/core/ledger/block.ts";
import { draftPayment } from "../../src/core/ledger/draft-payment.ts";
import { attempt } from "../../src/errors.ts";
import { mine } from "../support/chains.ts";
import { faultsOf, owners, sign, testRules, verify } from "../support/miners.ts";

const start = Date.UTC(2024, 0);
const [ids, poolBytesMax] = [["a", "b", "c"], 100_000];

/** Nodes that exchange messages in virtual time, and restart with their records. */
class Nodes {
  now = 0;
  isLost = () => false;
  nodes = new Map();
  messages = [];

  constructor(about = {}) {
    this.about = about;
    for (const id of ids) this.start(id);
  }

  start(id, records = []) {
    const core = new ChainCore({
      id,
      peers: () => ids,
      random: seededRandom(`${id} ${records.length}`),
      wall: () => start + 10 * 365 * 86_400_000,
      rules: testRules,
      verify,
      poolBytesMax,
      records,
      syncIntervalMs: 1_000,
      requestTimeoutMs: 100,
      miner: undefined,
      ...this.about,
    });
    const branch = Array.from({ length: core.chain.best.height + 1 }, (_, height) =>
      core.chain.headers.at(height),
    );
    this.nodes.set(id, { core, records: [...records], stored: [], drafts: [], branch });
    return core;
  }

  drain(id) {
    const node = this.nodes.get(id);
    const perform = (effect) => {
      if (effect.type === "send") this.messages.push({ from: id, to: effect.to, message: effect.message });
      else if (effect.type === "persist") {
        node.records.push(...effect.records);
        for (const later of effect.whenDurable) perform(later);
      } else if (effect.type === "stored") node.stored.push(effect.payment);
      else if (effect.type === "mine") node.drafts.push(effect.draft);
      else {
        for (const entry of effect.change.undone)
          if (node.branch.pop() !== entry) throw new Error("wrong change");
        node.branch.push(...effect.change.done);
      }
    };
    for (const effect of node.core.drain()) perform(effect);
  }

  mine(id) {
    const { core } = this.nodes.get(id);
    const { best } = core.chain;
    const block = parseBlock(mine(core.chain.draft(owners[ids.indexOf(id)], start + 60_000 * best.height)));
    core.mined(block, block.header, this.now);
    this.drain(id);
  }

  pay(id, amount) {
    const { core } = this.nodes.get(id);
    const from = owners[ids.indexOf(id)];
    const draft = draftPayment(core.chain.pool, { from, to: [{ owner: owners[0], amount }], fee: 0 });
    const pending = core.pay({ ...draft, signatures: draft.inputs.map(() => sign(from)) });
    this.drain(id);
    return pending.id;
  }

  run(ms) {
    for (const end = this.now + ms; this.now < end; this.now += 50) {
      for (let next = this.messages.shift(); next; next = this.messages.shift())
        if (!this.isLost(next)) {
          this.nodes.get(next.to).core.receive(next.from, next.message, this.now);
          this.drain(next.to);
        }
      for (const [id, { core }] of this.nodes)
        if (core.deadline <= this.now) {
          core.advance(this.now);
          this.drain(id);
        }
    }
  }
}

test("nodes agree on one chain in spite of lost messages, and a restarted node is the same as before", (t) => {
  for (let seed = 1; seed <= 2; seed++) {
    const random = seededRandom(seed);
    const network = new Nodes();
    network.isLost = () => random.float() < 0.3;
    const paid = [];
    for (let step = 0; step < 50; step++) {
      const id = ids[random.between(0, 2)];
      const kind = random.float();
      const { core, records, branch } = network.nodes.get(id);
      if (kind < 0.4) network.mine(id);
      else if (kind < 0.6) {
        // The balance may be too low.
        const amount = random.between(1, 20);
        if (attempt(() => network.pay(id, amount))) paid.push([...core.chain.pool].at(-1).id);
      } else if (kind < 0.7) {
        t.is(branch.at(-1), core.chain.best);
        const again = network.start(id, records);
        t.is(again.chain.best.hash, core.chain.best.hash);
        t.deepEqual(faultsOf(again.chain, poolBytesMax), []);
        for (const payment of paid.filter((one) => core.chain.blockOf(one)))
          t.is(again.chain.blockOf(payment).hash, core.chain.blockOf(payment).hash);
      } else network.run(random.between(1, 10) * 50);
    }
    network.isLost = () => false;
    network.run(5_000);
    network.mine("a");
    network.run(5_000);
    const cores = ids.map((id) => network.nodes.get(id).core);
    t.is(new Set(cores.map(({ chain }) => chain.best.hash)).size, 1, `seed ${seed}`);
    for (const { chain } of cores) t.deepEqual(faultsOf(chain, poolBytesMax), []);
    const height = cores[0].chain.best.height;
    for (let i = 0; i < 10; i++) network.mine("a");
    network.run(5_000);
    for (const core of cores) {
      t.is(core.chain.best.height, height + 10);
      t.like(core.metrics(), { height: height + 10, blocks_asked: 0, pending: 0 });
    }
  }
});

test("a node sends its own pending payments again until they are in a block, at most 64 at a time", (t) => {
  const network = new Nodes();
  for (let i = 0; i < 70; i++) network.mine("b");
  network.run(200);
  network.isLost = ({ message }) => message.kind?.$case === "payment";
  const paid = Array.from({ length: 70 }, () => network.pay("b", 50));
  t.deepEqual(network.nodes.get("b").stored, paid);
  network.run(2_000);
  t.is(network.nodes.get("a").core.metrics().pending, 0);
  let sent = [];
  network.isLost = ({ from, message }) => {
    if (from === "b" && message.kind?.$case === "payment") sent.push(message);
    return false;
  };
  network.run(1_000);
  t.is(sent.length, 64);
  network.run(2_000);
  for (let i = 0; i < 20; i++) network.mine("b");
  network.run(3_000);
  sent = [];
  network.run(5_000);
  t.is(sent.length, 0);
  t.is(network.nodes.get("a").core.metrics().pending, 0);
  t.true(paid.every((id) => network.nodes.get("a").core.chain.blockOf(id)));
});

test("a request for more than 64 blocks gets the first 64", (t) => {
  const network = new Nodes();
  for (let i = 0; i < 70; i++) network.mine("a");
  const { core } = network.nodes.get("a");
  const parts = Array.from({ length: 70 }, (_, i) => hashBytes(core.chain.headers.at(i + 1).hash));
  core.receive("b", { kind: { $case: "want", value: { parts } } }, 0);
  const blocks = core.drain().map(({ to, message }) => [to, parseBlock(message.kind.value).header]);
  t.deepEqual(
    blocks.map(([to, header]) => [to, hashHeader(header)]),
    parts.slice(0, 64).map((_, i) => ["b", core.chain.headers.at(i + 1).hash]),
  );
});

test("a miner gets a new draft each second, and for each new block", (t) => {
  const network = new Nodes({ miner: owners[2] });
  const { drafts } = network.nodes.get("a");
  network.run(50);
  t.is(drafts.length, 1);
  network.run(950);
  t.is(drafts.length, 1);
  network.run(50);
  t.is(drafts.length, 2);
  network.mine("b");
  network.run(100);
  t.is(drafts.length, 3);
  t.is(drafts[2].header.previous, network.nodes.get("b").core.chain.best.hash);
  t.is(drafts[2].transactions[0].outputs[0].owner, owners[2]);
  network.run(900);
  t.is(drafts.length, 3);
});
