import { createRaft } from "@coterie/raft";
import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { readSigner } from "../../src/core/signatures/keys.ts";
import { readNote, signatureLine } from "../../src/core/signatures/note.ts";
import { cosign } from "../../src/core/witnesses/cosignature.ts";
import { createKey, createSharedLedger, verifierOf, verifyReceipt } from "../../src/index.ts";
import { openLedger } from "../../src/node/open-ledger.ts";

const name = "example.com/audit";
const key = createKey(name);
const [signer, log] = [readSigner(key), verifierOf(key)];
const witness = readSigner(createKey("witness.example", "cosignature"));

/** A ledger on one machine, whose witness replies after 5 ms. */
const alone = {
  nodes: 1,
  start: async ({ disk, clock }) => {
    const sleep = (ms) => new Promise((resolve) => void clock.wake(clock.now() + ms, resolve));
    const ask = async (request) => {
      await sleep(5);
      const { text } = readNote(request.slice(request.indexOf("\n\n") + 2));
      return { status: 200, body: signatureLine(cosign(text, 1, witness)) };
    };
    const settings = { name, publishMs: 100, witnesses: [ask], witnessMs: 1_000, sync: true };
    const limits = { segmentBytes: 2 ** 16, pendingBytesMax: 200 };
    const ledger = await openLedger({ disk, clock, signer, settings: { ...settings, ...limits } });
    return { ledger, sleep, left: () => ledger.metrics().pendingBytes };
  },
};

/** Three members of a shared ledger. */
const shared = {
  nodes: 3,
  start: async (host, voters) => {
    const logs = [];
    const open = async (on, options) => {
      logs.push(await createRaft(on, options));
      return logs[0];
    };
    const ledger = await createSharedLedger(host, { log: open, voters, key, publishMs: 100 });
    const sleep = (ms) => new Promise((resolve) => void host.clock.wake(host.clock.now() + ms, resolve));
    const left = () => {
      const { pending_proposals, pending_reads, pending_bytes, sessions } = logs[0].metrics();
      const { pendingBytes } = ledger.metrics();
      return { pending_proposals, pending_reads, pending_bytes, sessions, pendingBytes };
    };
    return { ledger, sleep, left };
  },
};

const calls = {
  append: { call: ({ ledger }, wait) => ledger.append("x".repeat(100), wait) },
  appendAll: { call: ({ ledger }, wait) => ledger.appendAll(["x", "y".repeat(90)], wait) },
  receipt: {
    prepare: ({ ledger }) => ledger.append("entry"),
    call: async ({ ledger }, wait, index) =>
      verifyReceipt(await ledger.receipt(index, wait), "entry", { log }),
  },
  publish: {
    prepare: ({ ledger }) => ledger.append("entry"),
    call: async ({ ledger }, wait, index) => {
      await ledger.publish(wait);
      if (ledger.metrics().published <= index) throw new Error("the entry is not published");
    },
  },
  follow: {
    interruptions: ["abort"],
    call: async ({ ledger, sleep }, { signal }) => {
      const { size } = ledger;
      sleep(5).then(() => ledger.append("followed"));
      for await (const { index, bytes } of ledger.follow(size, { signal })) {
        if (index !== size || Buffer.from(bytes).toString() !== "followed")
          throw new Error(`got entry ${index}`);
        return;
      }
    },
  },
};

for (const [kind, { nodes, start }] of Object.entries({ alone, shared }))
  for (const [name, call] of Object.entries(calls)) {
    // A shared ledger without witnesses signs receipts at once.
    if (kind === "shared" && name === "receipt") continue;
    test(`${kind}: an interrupted call of ${name} leaves nothing behind`, async (t) => {
      const world = new World({ seed: name, nodes, start });
      await world.until(() => world.ids.every((id) => world.node(id)), 10_000);
      const interruptions = nodes === 1 ? ["abort", "timeout"] : undefined;
      const about = { at: "n1", left: (node) => node.left(), interruptions, ...call };
      const failed = await interruptCall(world, about);
      t.true(failed >= 2, `${failed}`);
    });
  }
