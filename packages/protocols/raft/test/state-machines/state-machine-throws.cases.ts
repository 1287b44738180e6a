import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { createHost, type Host } from "@coterie/host";
import { json, type StateMachine, stateMachine } from "@coterie/state-machine";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { createRaft, createRaftGroups, type Raft, StateMachineError, StoppedError } from "../../src/index.ts";
import { hostOnLoopback } from "../support/loopback.ts";

interface Say {
  readonly text: string;
}

const lengths = stateMachine({
  initial: { sum: 0 },
  apply: (state, { text }: Say) => (state.sum += text.length),
  query: (state) => state.sum,
});

/** A command that another version of the program may have written. */
const odd = { words: ["no", "text"] } as unknown as Say;

async function hostOf(t: ExecutionContext): Promise<Host> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-throws-"));
  const host = await hostOnLoopback("a", folder);
  t.teardown(async () => {
    await host[Symbol.asyncDispose]();
    await rm(folder, { recursive: true, force: true });
  });
  return host;
}

/** Returns what is printed during a call. */
async function printed(during: () => Promise<unknown>): Promise<string[]> {
  const lines: string[] = [];
  const before = console.error;
  console.error = (line: string) => void lines.push(line);
  try {
    await during();
  } finally {
    console.error = before;
  }
  return lines;
}

test.serial(
  "a state machine that throws stops only its group, and the error names the group and the entry",
  async (t) => {
    const host = await hostOf(t);
    await using groups = await createRaftGroups(host, smallJournal);
    const open = (name: string) => groups.open(name, { voters: ["a"], stateMachine: lengths });
    const [one, other, third] = await Promise.all(["one", "other", "third"].map(open));
    t.is(await one!.propose({ text: "four" }), 4);
    const told: Error[] = [];
    one!.on("failed", ({ error }) => told.push(error));
    const { cause } = (await t.throwsAsync(one!.propose(odd), { instanceOf: StoppedError }))!;
    t.true(cause instanceof StateMachineError);
    t.like(cause, { group: "one", index: 3, term: 1 });
    t.regex((cause as Error).message, /group one threw while it applied entry 3 of term 1: TypeError: /);
    t.true((cause as Error).cause instanceof TypeError);
    t.deepEqual(told, [cause as Error]);
    one!.on("failed", ({ error }) => told.push(error));
    t.is(told.at(-1), cause as Error, "who comes late is told too");
    await t.throwsAsync(one!.read(null), { instanceOf: StoppedError });
    t.false(host.failed.aborted, "there is a listener");
    t.is(await other!.propose({ text: "goes on" }), 7);

    const lines = await printed(() => t.throwsAsync(third!.propose(odd)));
    t.is(lines.length, 1);
    t.regex(lines[0]!, /group third threw/);
    t.is(host.failed.reason.group, "third", "there is no listener");
    t.is(await other!.propose({ text: "goes on" }), 14);
  },
);

test.serial("a command that stopped a group is applied once the state machine is fixed", async (t) => {
  const folder = temporaryFolder(t);
  async function life(
    machine: typeof lengths,
    live: (raft: Raft<Say, number, null, number>) => Promise<unknown>,
  ) {
    await using host = await hostOnLoopback("a", folder);
    await using raft = await createRaft(host, {
      ...smallJournal,
      group: "g",
      voters: ["a"],
      stateMachine: machine,
    });
    await live(raft);
  }
  const failure = (raft: Raft<Say, number, null, number>) =>
    new Promise((resolve) => raft.on("failed", resolve));
  await life(lengths, async (raft) => {
    const failed = failure(raft);
    await raft.propose({ text: "one" });
    await t.throwsAsync(raft.propose(odd));
    await failed;
  });
  await life(lengths, async (raft) => t.like(await failure(raft), { error: { index: 3 } }));
  const copes = stateMachine({
    initial: { sum: 0 },
    apply(state, { text }: Say, { index }) {
      if (index !== 3) state.sum += text.length;
      return state.sum;
    },
    query: (state) => state.sum,
  });
  await life(copes, async (raft) => t.is(await raft.propose({ text: "two" }), 6));
});

/** The simplest snapshot: one chunk with the whole value. */
class Store implements StateMachine<Say, null, null, number> {
  commands = json<Say>();
  results = json<null>();
  said: string[] = [];
  apply({ text }: Say): null {
    this.said.push(text);
    return null;
  }
  query(_: null): number {
    return this.said.length;
  }
  snapshot(): Uint8Array[] {
    return [new TextEncoder().encode(JSON.stringify(this.said))];
  }
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) this.said = JSON.parse(new TextDecoder().decode(chunk));
  }
}

test.serial("a state that was written as a single chunk is restored as one", async (t) => {
  const host = await hostOf(t);
  const start = () =>
    createRaft(host, { group: "g", voters: ["a"], stateMachine: new Store(), snapshotEntries: 20 });
  const first = await start();
  const taken = new Promise<void>((resolve) => first.on("snapshot", () => resolve()));
  for (let i = 0; i < 25; i++) await first.propose({ text: "x".repeat(40_000) });
  await taken;
  await first[Symbol.asyncDispose]();
  await using again = await start();
  t.is(await again.read(null), 25);
});

test.serial(
  "without a listener, a host's logger gets the stack of apply instead of the console",
  async (t) => {
    const [logged, printed, { error: print }] = [[], [], console];
    console.error = (text) => printed.push(text);
    t.teardown(() => Object.assign(console, { error: print }));
    const logger = { info() {}, warn() {}, error: (fields) => logged.push(fields) };
    await using host = await createHost({
      id: "a",
      listen: "tcp://127.0.0.1:*",
      directory: temporaryFolder(t),
      logger,
    });
    const apply = function brokenApply() {
      throw new Error("a bug");
    };
    await using raft = await createRaft(host, {
      group: "g",
      voters: ["a"],
      stateMachine: stateMachine({ initial: {}, apply }),
    });
    await t.throwsAsync(raft.propose(1));
    t.regex(logged[0].cause, /a bug.*brokenApply/s);
    t.deepEqual(printed, []);
  },
);

test.serial("a logger learns of each group that fails, also after the host's first failure", async (t) => {
  const logged = [];
  const line = (fields) => logged.push(fields);
  await using host = await createHost({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    directory: temporaryFolder(t),
    logger: { info() {}, warn: line, error: line },
  });
  await using groups = await createRaftGroups(host, smallJournal);
  const open = (name) => groups.open(name, { voters: ["a"], stateMachine: lengths });
  const [one, other, third] = await Promise.all(["one", "other", "third"].map(open));
  for (const member of [one, other]) await t.throwsAsync(member.propose(odd));
  t.is(await third.propose({ text: "goes on" }), 7);
  // An error outside the state machine stops all remaining groups.
  third.inspect().log.append = function brokenLog() {
    throw new RangeError("a bug");
  };
  await t.throwsAsync(third.propose({ text: "stops" }), { instanceOf: StoppedError });
  const failures = logged.filter(({ group }) => group !== undefined);
  t.deepEqual(
    failures.map(
      ({ group, stack, cause = stack }) => `${group} ${/TypeError.*apply|brokenLog/s.test(cause)}`,
    ),
    ["one true", "other true", "third true"],
  );
});
