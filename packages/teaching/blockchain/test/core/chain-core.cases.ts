import { seededRandom } from "@coterie/node-kit";
import test from "ava";
import * as fc from "fast-check";
import { ChainCore } from "../../src/core/chain-core.ts";
import { hashBytes } from "../../src/core/headers/hash.ts";
import { serializeHeader } from "../../src/core/headers/header.ts";
import { parseBlock, serializeBlock } from "../../src/core/ledger/block.ts";
import type { Message } from "../../src/gen/blockchain.ts";
import { type ChainHeader, hashHeader } from "../../src/index.ts";
import { isSignedBy } from "../../src/node/keys.ts";
import { ann, ben, chainOf, grow, mine, now, signed } from "../support/chains.ts";

const timeoutMs = 1_000;

function coreOf(id = "a", peers: readonly string[] = ["a", "b", "c"], more = {}): ChainCore {
  return new ChainCore({
    id,
    peers: () => peers,
    random: seededRandom(id),
    wall: () => now,
    rules: chainOf().rules,
    verify: isSignedBy,
    poolBytesMax: 2 ** 20,
    records: [],
    syncIntervalMs: 1_000_000,
    requestTimeoutMs: timeoutMs,
    miner: undefined,
    ...more,
  });
}

const headersOf = (...entries: readonly ChainHeader[]): Message => ({
  kind: { $case: "headers", value: { parts: entries.map(({ header }) => serializeHeader(header)) } },
});
const block = (value: Uint8Array): Message => ({ kind: { $case: "block", value } });

/** The peers that the core requests blocks from, with the number of blocks. */
function wants(core: ChainCore): [string, number][] {
  return core
    .drain()
    .flatMap((effect) =>
      effect.type === "send" && effect.message.kind?.$case === "want"
        ? [[effect.to, effect.message.kind.value.parts.length]]
        : [],
    );
}

test("a new node fetches the whole chain from a peer, headers first [slow]", (t) => {
  const [old, late] = [coreOf("a", ["a", "b"]), coreOf("b", ["a", "b"])];
  const source = chainOf();
  for (let height = 1; height <= 530; height++) {
    const bytes = grow(source);
    old.mined(parseBlock(bytes), parseBlock(bytes).header, 0);
  }
  old.drain();
  late.advance(0);
  const cores = { a: old, b: late };
  for (let isBusy = true; isBusy;) {
    isBusy = false;
    for (const [from, core] of Object.entries(cores))
      for (const effect of core.drain()) {
        if (effect.type !== "send") continue;
        isBusy = true;
        cores[effect.to as "a" | "b"].receive(from, effect.message, 0);
      }
  }
  t.is(late.chain.best.hash, source.best.hash);
  t.is(late.metrics().blocks_received_total, 530);
});

test("rule 9, between nodes: after an invalid copy, a node requests the block from other peers", (t) => {
  const source = chainOf();
  grow(source);
  const [coin] = source.coins.ownedBy(ann.owner);
  const bytes = mine(source.draft(ann.owner, now));
  const core = coreOf();
  core.receive("b", headersOf(source.best), 0);
  t.deepEqual(wants(core), [["b", 1]]);
  core.receive("b", block(source.bytesOf(source.best.hash)!), 0);
  const { header, transactions } = parseBlock(bytes);
  source.add(bytes, now);
  core.receive("b", headersOf(source.best), 0);
  wants(core);
  const stolen = signed(source, ben, { inputs: [coin!], outputs: [{ owner: ben.owner, amount: 50 }] });
  core.receive("b", block(serializeBlock({ header, transactions: [...transactions, stolen] })), 0);
  t.is(core.chain.best.height, 1);
  core.advance(0);
  t.is(wants(core).length, 1);
  core.receive("c", block(bytes), 0);
  t.is(core.chain.best.height, 2);
});

test("headers whose blocks no peer sends are given up, and the existing chain is followed", (t) => {
  const [liar, honest] = [chainOf(), chainOf()];
  grow(liar, ben, 5);
  grow(honest, ann, 3);
  const core = coreOf();
  core.receive("b", headersOf(...[1, 2, 3, 4, 5].map((height) => liar.headers.at(height)!)), 0);
  t.deepEqual(wants(core), [["b", 5]]);
  let asked = 0;
  for (let at = timeoutMs; core.deadline < 1_000_000; at += timeoutMs) {
    core.advance(at);
    asked += wants(core).length;
  }
  t.true(asked > 0 && asked <= 4, "each peer twice at most");
  core.receive("c", headersOf(...[1, 2, 3].map((height) => honest.headers.at(height)!)), 0);
  wants(core);
  // In a different order.
  for (const height of [2, 3, 1])
    core.receive("c", block(honest.bytesOf(honest.headers.at(height)!.hash)!), 0);
  t.is(core.chain.best.hash, honest.best.hash);
});

test("a block that was not requested is ignored, and an invalid one is requested only once", (t) => {
  const source = chainOf();
  const draft = source.draft(ann.owner, now);
  const [reward] = draft.transactions;
  const greedy = mine({
    ...draft,
    transactions: [{ ...reward!, outputs: [{ owner: ann.owner, amount: 51 }] }],
  });
  const core = coreOf();
  core.receive("b", block(grow(source)), 0);
  t.is(core.chain.best.height, 0);
  const parts = [serializeHeader(parseBlock(greedy).header)];
  for (let times = 0; times < 3; times++) {
    core.receive("b", { kind: { $case: "headers", value: { parts } } }, 0);
    t.deepEqual(wants(core), times === 0 ? [["b", 1]] : []);
    core.receive("b", block(greedy), 0);
  }
  t.is(core.chain.best.height, 0);
  core.receive("c", headersOf(source.best), 0);
  t.deepEqual(wants(core), [["c", 1]]);
});

test("rule 13, between nodes: a block that is too large is never stored, on any branch", (t) => {
  const draft = chainOf().draft(ann.owner, now);
  const [reward] = draft.transactions;
  const outputs = Array.from({ length: 101 }, () => ({ owner: ann.owner, amount: 1 }));
  const core = coreOf();
  const large = mine({ header: draft.header, transactions: [{ ...reward!, outputs }] });
  t.true(large.length > core.chain.rules.blockBytesMax);
  const own = chainOf();
  const bytes = grow(own);
  core.mined(parseBlock(bytes), parseBlock(bytes).header, 0);
  core.drain();
  const { header } = parseBlock(large);
  const second = mine({
    header: { ...header, previous: hashHeader(header), time: header.time + 60 },
    transactions: [{ ...reward!, height: 2 }],
  });
  const parts = [header, parseBlock(second).header].map(serializeHeader);
  core.receive("b", { kind: { $case: "headers", value: { parts } } }, 0);
  t.deepEqual(wants(core), [["b", 2]]);
  core.receive("b", block(large), 0);
  t.false(core.drain().some(({ type }) => type === "persist"));
  t.is(core.metrics().blocks_asked, 0);
});

test("a payment is forwarded once, and not to its sender", (t) => {
  const source = chainOf();
  const first = grow(source);
  const core = coreOf();
  core.mined(parseBlock(first), parseBlock(first).header, 0);
  core.drain();
  const [coin] = source.coins.ownedBy(ann.owner);
  const { bytes } = source.pay(
    signed(source, ann, { inputs: [coin!], outputs: [{ owner: ben.owner, amount: 50 }] }),
  );
  const sent = (): string[] => core.drain().flatMap((effect) => (effect.type === "send" ? [effect.to] : []));
  core.receive("b", { kind: { $case: "payment", value: bytes } }, 0);
  t.deepEqual(sent(), ["c"]);
  core.receive("c", { kind: { $case: "payment", value: bytes } }, 0);
  t.deepEqual(sent(), []);
});

const bytes = fc.oneof(
  fc.uint8Array({ maxLength: 200 }),
  fc.constant(hashBytes(hashHeader(chainOf().rules.genesis))),
);
const value = fc.record({ parts: fc.array(bytes, { maxLength: 5 }) });
const message = fc.oneof(
  fc.record({ $case: fc.constantFrom("headers", "locate", "want"), value }),
  fc.record({ $case: fc.constantFrom("block", "payment"), value: bytes }),
  fc.constant(undefined),
);

test("invalid messages do not change a node", async (t) => {
  const core = coreOf();
  await fc.assert(
    fc.property(message, (kind) => {
      core.receive("x", { kind } as Message, 0);
      core.drain();
      t.is(core.chain.best.height, 0);
      t.is(core.metrics().blocks_asked, 0);
    }),
  );
});

/** A chain of three blocks, with their headers and bytes. */
function threeBlocks() {
  const source = chainOf();
  const blocks = [1, 2, 3].map(() => grow(source));
  return { source, blocks, entries: [1, 2, 3].map((height) => source.headers.at(height)!) };
}

test("blocks that waited for an invalid copy are fetched again, and only the end of the branch is announced", (t) => {
  const { blocks, entries } = threeBlocks();
  const core = coreOf();
  core.receive("b", headersOf(...entries), 0);
  for (const bytes of [blocks[2]!, blocks[1]!, blocks[0]!.subarray(0, -1)])
    core.receive("b", block(bytes), 0);
  core.drain();
  core.advance(0);
  for (const bytes of blocks) core.receive("b", block(bytes), 0);
  const announced = core
    .drain()
    .flatMap((effect) =>
      effect.type === "send" && effect.message.kind?.$case === "headers" ? [effect] : [],
    );
  t.deepEqual(announced, [{ type: "send", to: "c", message: headersOf(entries[2]!) }]);
  t.like(core.metrics(), { height: 3, blocks_asked: 0 });
});

test("the headers before an invalid one are followed, and a request ends when all peers have left", (t) => {
  const { entries } = threeBlocks();
  const peers = ["a", "b"];
  const core = coreOf("a", peers);
  const invalid = { ...entries[2]!, header: { ...entries[2]!.header, bits: 1 } };
  core.receive("b", headersOf(entries[0]!, entries[1]!, invalid, entries[2]!), 0);
  t.deepEqual(wants(core), [["b", 2]]);
  peers.pop();
  core.advance(timeoutMs);
  t.deepEqual([core.drain(), core.metrics().blocks_asked], [[], 0]);
});

test("a clock that was set back refuses a mined block, but no stored block and no header that follows one", (t) => {
  const { source, blocks, entries } = threeBlocks();
  const records = blocks.slice(0, 2).map((value) => ({ kind: { $case: "block", value } }));
  let wall = 0;
  const core = coreOf("a", undefined, { records, wall: () => wall });
  core.mined(parseBlock(blocks[2]!), source.best.header, 0);
  t.like(core.metrics(), { height: 2, refused_total: 1 });
  wall = now;
  core.receive("b", headersOf(entries[2]!), 0);
  t.deepEqual(wants(core), [["b", 1]]);
});

test("a node's records restore its side branches and its own payments, in any order of the two", (t) => {
  const core = coreOf();
  const { source, blocks } = threeBlocks();
  const side = grow(chainOf(), ben);
  for (const bytes of [...blocks, side]) core.mined(parseBlock(bytes), parseBlock(bytes).header, 0);
  const [own, foreign] = [...source.coins.ownedBy(ann.owner)].map((coin) =>
    signed(source, ann, { inputs: [coin], outputs: [{ owner: ben.owner, amount: 50 }] }),
  );
  const { id } = core.pay(own!);
  core.receive("b", { kind: { $case: "payment", value: source.pay(foreign!).bytes } }, 0);
  const stored = core.drain().flatMap((effect) => (effect.type === "persist" ? effect.records : []));
  for (const records of [stored, [...core.records()], [stored.at(-1), ...stored]]) {
    const { chain } = coreOf("a", undefined, { records });
    t.deepEqual([chain.best.height, chain.blocks.length, [...chain.pool].map((one) => one.id)], [3, 4, [id]]);
  }
});
