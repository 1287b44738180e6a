import { createHash } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import type { Host } from "@coterie/host";
import { type ByteCodec, json, type StateMachine } from "@coterie/state-machine";
import { until } from "@coterie/test-support";
import test from "ava";
import { createRaft, type Raft } from "../../src/index.ts";
import { hostOnLoopback } from "../support/loopback.ts";

const blockBytes = 65_536;
const blocks = 64;

/** Each short command adds a large block to the state, so the state is much larger than the log. */
class Blocks implements StateMachine<number, number, null, string> {
  readonly commands: ByteCodec<number> = json<number>();
  readonly results: ByteCodec<number> = json<number>();
  #blocks: Uint8Array[] = [];

  apply(seed: number): number {
    const block = new Uint32Array(blockBytes / 4);
    for (let i = 0, word = seed; i < block.length; i++) {
      word = (Math.imul(word, 1_664_525) + 1_013_904_223) >>> 0;
      block[i] = word;
    }
    return this.#blocks.push(new Uint8Array(block.buffer));
  }

  query(): string {
    const hash = createHash("sha256");
    for (const block of this.#blocks) hash.update(block);
    return `${this.#blocks.length} ${hash.digest("hex")}`;
  }

  snapshot(): Iterable<Uint8Array> {
    return [...this.#blocks];
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const bytes = await buffer(chunks);
    this.#blocks = Array.from({ length: bytes.length / blockBytes }, (_, i) =>
      bytes.subarray(i * blockBytes, (i + 1) * blockBytes),
    );
  }
}

type Member = Raft<number, number, null, string>;

test("a follower that was down receives a snapshot of 4 MiB and restarts from it [slow]", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "coterie-large-"));
  const voters = ["a", "b", "c"];
  const addresses = new Map<string, string>();
  const hosts = new Map<string, Host>();
  const members = new Map<string, Member>();
  const start = async (id: string): Promise<Member> => {
    const host = await hostOnLoopback(id, join(directory, id), addresses.get(id));
    addresses.set(id, host.transport.address);
    hosts.set(id, host);
    for (const [peer, address] of addresses) {
      if (peer === id) continue;
      host.transport.connect(peer, address);
      hosts.get(peer)?.transport.connect(id, host.transport.address);
    }
    const member = await createRaft<number, number, null, string>(host, {
      ...smallJournal,
      group: "blocks",
      voters,
      stateMachine: new Blocks(),
      snapshotEntries: 20,
      trailingEntries: 5,
      // The follower would not need the snapshot if the leader's log or its outbox kept all entries for it.
      catchUpBytesMax: 1,
      inFlightMessagesMax: 8,
      timeoutMs: 60_000,
    });
    members.set(id, member);
    return member;
  };
  const stop = async (id: string): Promise<void> => {
    await members.get(id)?.[Symbol.asyncDispose]();
    await hosts.get(id)?.[Symbol.asyncDispose]();
    members.delete(id);
    hosts.delete(id);
  };
  try {
    await Promise.all(voters.map(start));
    await members.get("a")!.propose(0);
    await stop("c");
    for (let seed = 1; seed < blocks; seed++) await members.get("a")!.propose(seed);
    await until(() => ["a", "b"].every((id) => members.get(id)!.status().snapshotIndex >= 40));
    const whole = await members.get("a")!.read(null);
    t.regex(whole, new RegExp(`^${blocks} `));
    const late = await start("c");
    t.is(await late.read(null), whole);
    t.is(late.metrics().restored_total, 1);
    await stop("c");
    // Alone, so that its answer can only come from its own disk.
    await stop("a");
    await stop("b");
    const again = await start("c");
    t.true(again.status().snapshotIndex >= 40);
    t.regex(await again.read(null, { consistency: "stale" }), /^\d\d /);
  } finally {
    for (const id of [...hosts.keys()]) await stop(id);
    await rm(directory, { recursive: true });
  }
});
