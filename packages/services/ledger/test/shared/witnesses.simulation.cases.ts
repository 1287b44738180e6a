import { type Host, sleep } from "@coterie/node-kit";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test, { type ExecutionContext } from "ava";
import { type Checkpoint, readCheckpoint } from "../../src/core/signatures/checkpoint.ts";
import { readSigner, readVerifier } from "../../src/core/signatures/keys.ts";
import { readNote, signatureLine } from "../../src/core/signatures/note.ts";
import { cosign } from "../../src/core/witnesses/cosignature.ts";
import { readSignedRequest, rejectionOf } from "../../src/core/witnesses/witness-request.ts";
import {
  type AskWitness,
  createKey,
  createSharedLedger,
  type Ledger,
  type OpenLedgerLog,
  verifierOf,
  verifyReceipt,
  type WitnessAnswer,
} from "../../src/index.ts";
import { PublicFiles } from "../../src/node/public-files.ts";
import { folderDisk } from "../../src/shared/folder-disk.ts";
import { key, log, name } from "../support/memory-ledger.ts";

const ids = ["a", "b", "c"];
const logs = new Map([[name, readVerifier(log)]]);

/** A witness without files, which can run in virtual time. */
class MemoryWitness {
  readonly key: string;
  last: Checkpoint | undefined;

  constructor(name: string) {
    this.key = createKey(name, "cosignature");
  }

  answer(request: string): WitnessAnswer {
    const parsed = readSignedRequest(request, logs);
    if ("status" in parsed) return parsed;
    const rejection = rejectionOf(parsed, this.last);
    if (rejection) return rejection;
    this.last = parsed.next;
    return { status: 200, body: signatureLine(cosign(parsed.note.text, 1, readSigner(this.key))) };
  }
}

const raft: OpenLedgerLog = (host, options) =>
  createRaft(host, { ...options, snapshotEntries: 10, trailingEntries: 2 });

/** Three members with one key and two witnesses. */
class Group {
  readonly witnesses: readonly MemoryWitness[] = ["one.example", "two.example"].map(
    (name) => new MemoryWitness(name),
  );
  readonly world: World<Ledger>;
  /** Runs before a request reaches a witness. */
  delay: (host: Host, witness: number) => Promise<void> = async () => {};

  constructor(publishMs: number = 3_600_000, seed: number = 1) {
    const start = (host: Host): Promise<Ledger> => {
      const witnesses = this.witnesses.map(
        (witness, i): AskWitness =>
          (request) =>
            this.delay(host, i).then(() => witness.answer(request)),
      );
      return createSharedLedger(host, { log: raft, voters: ids, key, witnesses, publishMs });
    };
    this.world = new World<Ledger>({ seed, nodes: ids, start });
  }

  /** Throws unless the member's receipt for an entry has the signatures of all witnesses. */
  async prove(ledger: Ledger, index: number): Promise<void> {
    const witnesses = this.witnesses.map(({ key }) => verifierOf(key));
    const receipt = await ledger.receipt(index);
    const verified = verifyReceipt(receipt, (await ledger.read(index))!, { log, witnesses });
    if (verified.witnesses.length < witnesses.length) throw new Error("A witness has not signed.");
  }

  /** Appends entries one by one, and proves the last. */
  record(id: string, count: number = 1, entry: string = "entry"): Promise<void> {
    return this.world.call(id, async (ledger) => {
      for (let i = 1; i < count; i++) await ledger.append(entry);
      await this.prove(ledger, await ledger.append(entry));
    });
  }

  /** The checkpoint in a member's public files. */
  async publicNote(id: string): Promise<string> {
    const files = new PublicFiles(folderDisk(this.world.host(id)!.disk, "ledger/ledger"));
    return (await this.world.call(id, () => files.readCheckpoint()))!;
  }

  /** Starts to prove an entry. The list gets "proven", or the code of the error. */
  startProof(id: string, index: number): string[] {
    const outcomes: string[] = [];
    this.world.on(id, (ledger) =>
      this.prove(ledger, index).then(
        () => outcomes.push("proven"),
        (error) => outcomes.push(error.code ?? error.message),
      ),
    );
    return outcomes;
  }

  /** Leaves `c` with 2 entries and without a connection, while the witnesses sign more. Returns a function that reconnects it. */
  async leaveBehind(count: number = 3): Promise<() => void> {
    await this.world.call("c", (ledger) => ledger.appendAll(["first", "second"]));
    const heal = this.world.partition(["a", "b"], ["c"]);
    await this.world.runFor(5_000);
    await this.record("a", count);
    return heal;
  }

  /** Restores all members from copies with 2 entries, after the witnesses have signed 5. */
  async restoreOldCopies(): Promise<void> {
    const { world } = this;
    await this.record("a", 2);
    await world.runFor(1_000);
    const copies = ids.map((id) => world.backUp(id));
    await this.record("a", 3);
    for (const [i, id] of ids.entries()) {
      world.crash(id);
      world.restore(id, copies[i]!);
      world.adopt(id);
    }
    for (const id of ids) world.start(id);
  }
}

function assertForked(t: ExecutionContext, { world }: Group, id: string, message: RegExp): void {
  const error = world.failures.find(({ node }) => node === id)?.error as Error;
  t.like(error, { code: "LEDGER_FORKED" });
  t.regex(error.message, message);
}

for (const late of [[0], [0, 1]])
  test(`a member gets its receipt if another member overtakes it at ${late.length} of 2 witnesses`, async (t) => {
    const group = new Group();
    await group.record("b");
    await group.world.call("b", (ledger) => ledger.append("slow"));
    group.delay = async ({ id, clock }, witness) => {
      if (id === "b" && late.includes(witness)) await sleep(clock, 2_000);
    };
    const outcomes = group.startProof("b", 1);
    await group.world.runFor(500);
    await group.record("a");
    await group.world.runFor(20_000);
    t.deepEqual([outcomes, group.world.failures], [["proven"], []]);
  });

test("a member gets its cosignatures if a witness signs an older checkpoint between two of its requests", async (t) => {
  const group = new Group();
  await group.record("a");
  await group.world.call("a", (ledger) => ledger.append("second"));
  group.delay = ({ id, clock }) => sleep(clock, id === "a" ? 3_000 : 2_000);
  const first = group.startProof("a", 1);
  await group.world.runFor(100);
  await group.world.call("b", async (ledger) => {
    await ledger.append("third");
    void ledger.publish();
  });
  await group.world.runFor(10_000);
  // The public checkpoint shows the result of one publication, whereas a receipt would repeat it.
  t.regex(await group.world.call("b", (ledger) => ledger.publish()), /one\.example.*two\.example/s);
  t.deepEqual([first, group.world.failures], [["proven"], []]);
});

test("all members get receipts for a checkpoint that one of them has published", async (t) => {
  const group = new Group();
  await group.record("a");
  await group.world.runFor(1_000);
  const outcomes = ids.map((id) => group.startProof(id, 0));
  await group.world.runFor(1_000);
  t.deepEqual(outcomes.flat(), ["proven", "proven", "proven"]);
});

test("a partitioned member does not stop, and gets its receipt once it has caught up", async (t) => {
  const group = new Group();
  const heal = await group.leaveBehind();
  await t.throwsAsync(
    group.world.call("c", (ledger) => ledger.receipt(0)),
    { code: "LEDGER_WITNESS", message: /signed 5 entries of this log, but this member has 2/ },
  );
  const outcomes = group.startProof("c", 0);
  await group.world.runFor(1_000);
  t.deepEqual(outcomes, []);
  heal();
  await group.world.runFor(10_000);
  t.deepEqual([outcomes, group.world.failures], [["proven"], []]);
});

test("a member that restarts behind receives a snapshot, and then publishes a cosigned checkpoint", async (t) => {
  const group = new Group(50);
  const { world } = group;
  const heal = await group.leaveBehind(30);
  world.crash("c");
  world.start("c");
  await world.runFor(1_000);
  const outcomes = group.startProof("c", 0);
  await world.runFor(1_000);
  heal();
  // The snapshot waits for a publication. If that waited for the group, only its timeout would end both.
  await world.runFor(3_000);
  t.deepEqual([outcomes, world.failures], [["proven"], []]);
  const note = await group.publicNote("c");
  t.is(readCheckpoint(readNote(note).text).size, 32);
  t.regex(note, /one\.example.*two\.example/s);
});

test("closing a member ends a receipt that waits for the group", async (t) => {
  const group = new Group();
  await group.leaveBehind();
  const outcomes = group.startProof("c", 0);
  await group.world.runFor(1_000);
  await group.world.call("c", (ledger) => ledger[Symbol.asyncDispose]());
  await group.world.runFor(1_000);
  t.deepEqual([outcomes, group.world.failures], [["LEDGER_WITNESS"], []]);
});

test("a witness that always reports the same conflict fails the receipt", async (t) => {
  const group = new Group();
  let requests = 0;
  group.witnesses[0]!.answer = () => ({ status: ++requests > 100 ? 500 : 409, body: "0\n" });
  await t.throwsAsync(group.record("a"), { code: "LEDGER_WITNESS", message: /replied with 409/ });
});

test("a group that was restored from old copies stops when it publishes", async (t) => {
  const group = new Group(50);
  await group.restoreOldCopies();
  await group.world.call("a", (ledger) => ledger.append("other"));
  await group.world.runFor(5_000);
  const { node } = group.world.failures[0]!;
  assertForked(t, group, node!, /signed 5 entries of this log, but its group has 3/);
});

test("a group that was restored from old copies publishes no fork", async (t) => {
  const group = new Group();
  await group.restoreOldCopies();
  const published = await group.world.call("a", async (ledger) => {
    await ledger.append("other");
    await t.throwsAsync(ledger.publish(), { code: "LEDGER_FORKED" });
    return ledger.metrics().published;
  });
  t.is(published, 2);
  assertForked(t, group, "a", /its group has 3/);
});

for (const [does, act] of [
  ["publishes", (ledger) => ledger.publish().catch(() => {})],
  ["closes", (ledger) => ledger.close()],
])
  test(`a restored member that ${does} without its group writes no fork`, async (t) => {
    const group = new Group();
    const { world } = group;
    await group.restoreOldCopies();
    await world.call("a", (ledger) => ledger.append("other"));
    world.partition(["a"], ["b", "c"]);
    await world.call("a", act);
    await world.runFor(30_000);
    t.deepEqual([readCheckpoint(readNote(await group.publicNote("a")).text).size, world.failures], [2, []]);
  });

test("a member that was cut off publishes by itself once it has caught up", async (t) => {
  const group = new Group(6_000);
  const heal = await group.leaveBehind();
  await group.world.runFor(60_000);
  t.is(await group.world.call("c", (ledger) => ledger.metrics().published), 0);
  heal();
  await group.world.runFor(30_000);
  t.regex(await group.publicNote("c"), /\n5\n.*one\.example.*two\.example/s);
});

test("a receipt that has timed out asks the witnesses no more", async (t) => {
  const group = new Group();
  await group.record("a");
  let requests = 0;
  // Another member overtakes `c` at each request.
  group.delay = async (host) => {
    if (host.id !== "c") return;
    requests++;
    group.world.on("a", async (ledger) => group.prove(ledger, await ledger.append("more")));
    await sleep(host.clock, 200);
  };
  const waiting = group.world.call("c", (ledger) => ledger.receipt(0, { timeoutMs: 2_000 }));
  await t.throwsAsync(waiting, { message: /timed out/ });
  await group.world.runFor(1_000);
  const before = requests;
  await group.world.runFor(5_000);
  t.is(requests, before);
});

test("an append that times out does not advise ids or sessions", async (t) => {
  const group = new Group();
  await group.record("a");
  group.world.partition(["a"], ["b"], ["c"]);
  const appending = group.world.call("a", (ledger) => ledger.append("late"));
  await t.throwsAsync(appending, { message: /look for them in the ledger\.$/ });
});

test("a restored group that appends nothing stops when it is asked for a receipt", async (t) => {
  const group = new Group();
  await group.restoreOldCopies();
  await group.world.runFor(5_000);
  const outcomes = group.startProof("b", 0);
  await group.world.runFor(5_000);
  t.false(outcomes.includes("proven"));
  assertForked(t, group, "b", /signed 5 entries of this log, but its group has 2/);
});

for (const count of [3, 4])
  test(`a fork with ${2 + count} entries stops the member, if the witnesses have signed 5 others`, async (t) => {
    const group = new Group();
    await group.restoreOldCopies();
    await t.throwsAsync(group.record("a", count, "other"));
    assertForked(t, group, "a", /they were changed/);
  });

test("members that all ask for receipts get them from witnesses with varying delays [slow]", async (t) => {
  for (let seed = 1; seed <= 3; seed++) {
    const group = new Group(20, seed);
    const { world } = group;
    group.delay = ({ clock, random }) => sleep(clock, random.between(0, 30));
    await group.record("a");
    const outcomes: unknown[] = [];
    const work = async (ledger: Ledger): Promise<string> => {
      for (let i = 0; i < 15; i++) await group.prove(ledger, await ledger.append("entry"));
      return "proven";
    };
    for (const id of ids)
      world.on(id, async (ledger) => outcomes.push(await work(ledger).catch((error) => error)));
    await world.until(() => outcomes.length === ids.length, 120_000);
    t.deepEqual([outcomes, world.failures], [["proven", "proven", "proven"], []], `seed ${seed}`);
  }
});
