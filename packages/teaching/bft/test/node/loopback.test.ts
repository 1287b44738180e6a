import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost, type Host } from "@coterie/host";
import { stateMachine } from "@coterie/state-machine";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { type Bft, chainOf, createBft, createKeys, type Keys, signOrder, stake } from "../../src/index.ts";

const ids = ["a", "b", "c", "d"];
const wait = { timeoutMs: 60_000 };

const notes = (apply: (lines: string[], line: string) => void) =>
  stateMachine({
    initial: { lines: [] as string[] },
    apply: (state, line: string) => apply(state.lines, line),
    query: (state) => state.lines,
    digest: (state) => state.lines.join(),
  });

/** Four members in this process, with real sockets and files. */
async function start(
  stack: AsyncDisposableStack,
  directory: string,
  keys: readonly (Keys & { readonly id: string })[],
  applied: (id: string) => (lines: string[], line: string) => void,
): Promise<Bft<string, void, null, readonly string[]>[]> {
  const hosts = await Promise.all(
    ids.map((id) => createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(directory, id) })),
  );
  for (const host of hosts) stack.use(host);
  for (const host of hosts)
    for (const peer of hosts) if (peer !== host) host.transport.connect(peer.id, peer.transport.address);
  const members = await Promise.all(
    hosts.map((host, i) =>
      createBft(host, {
        group: "notes",
        validators: keys.map(({ id, publicKey }) => ({ id, publicKey })),
        privateKey: keys[i]!.privateKey,
        stateMachine: notes(applied(host.id)),
        digestEntries: 1,
      }),
    ),
  );
  for (const member of members) stack.use(member);
  return members;
}

test("four members on real sockets and files agree, and continue after a restart [slow]", async (t) => {
  const directory = temporaryFolder(t);
  const keys = ids.map((id) => ({ id, ...createKeys() }));
  const run = async (text: string): Promise<readonly string[]> => {
    await using stack = new AsyncDisposableStack();
    const members = await start(stack, directory, keys, () => (lines, line) => void lines.push(line));
    await Promise.all(members.map((member, i) => member.propose(`${text}${i}`, wait)));
    const seen = await Promise.all(members.map((member) => member.read(null, wait)));
    for (const lines of seen) t.deepEqual(lines, seen[0]);
    return seen[0]!;
  };
  const first = await run("first");
  t.is(first.length, 4);
  const then = await run("then");
  t.is(then.length, 8);
  t.deepEqual(then.slice(0, 4), first);
  // One member has lost its disk.
  await rm(join(directory, "d"), { recursive: true });
  const last = await run("last");
  t.is(last.length, 12);
  t.deepEqual(last.slice(0, 8), then);
  const others = keys.map((one) => ({ ...one, ...createKeys() }));
  await using stack = new AsyncDisposableStack();
  await t.throwsAsync(
    start(stack, directory, others, () => () => {}),
    {
      name: "OptionError",
      message: /began with other validators/,
    },
  );
});

test("23: a member whose state machine diverges stops and reports it, and the others continue [slow]", async (t) => {
  const directory = temporaryFolder(t);
  await using stack = new AsyncDisposableStack();
  const keys = ids.map((id) => ({ id, ...createKeys() }));
  const members = await start(
    stack,
    directory,
    keys,
    (id) => (lines, line) => void lines.push(id === "d" ? line.toUpperCase() : line),
  );
  const failed = new Promise<Error>((resolve) => members[3]!.on("failed", ({ error }) => resolve(error)));
  await members[0]!.propose("x", wait);
  t.is((await failed).name, "DivergedError");
  await members[0]!.propose("y", wait);
  t.deepEqual(await members[1]!.read(null, wait), ["x", "y"]);
});

test("the state machine selects the validators: a stake takes effect two blocks later", async (t) => {
  const directory = temporaryFolder(t);
  const { publicKey, privateKey } = createKeys();
  const validators = [{ id: "a", publicKey, power: 5 }];
  const chain = chainOf("coins", validators);
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  await using log = await createBft(host, {
    group: "coins",
    validators,
    privateKey,
    stateMachine: stake({ chain, validators, balances: { [publicKey]: 10 } }),
    elect: "validators",
  });
  const bond = (number: number) => signOrder(chain, privateKey, number, { do: "bond", id: "a", amount: 1 });
  t.is(log.status().validators[0]!.power, 5);
  t.deepEqual(await log.propose(bond(1), wait), { done: true });
  await log.propose(bond(2), wait);
  // The validators from the first block decide the block after the next one.
  t.true(log.status().validators[0]!.power >= 6);
});

test("a command of the maximum size is accepted, also after a restart, and a larger one is rejected [slow]", async (t) => {
  const directory = temporaryFolder(t);
  const { publicKey, privateKey } = createKeys();
  const open = (host: Host) =>
    createBft(host, {
      group: "large",
      validators: [{ id: "a", publicKey }],
      privateKey,
      stateMachine: notes((lines, line) => void lines.push(String(line.length))),
    });
  const length = 1_048_576 - 16;
  for (const lines of [[length], [length, length]]) {
    await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
    await using log = await open(host);
    await log.propose("x".repeat(length), wait);
    t.deepEqual(await log.read(null, wait), lines.map(String));
    await t.throwsAsync(log.propose("x".repeat(1_048_577), wait), { code: "BFT_COMMAND_TOO_LARGE" });
  }
});

test("invalid options are rejected with a description", async (t) => {
  const [mine, other] = [createKeys(), createKeys()];
  await using host = await createHost({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    directory: await mkdtemp(join(tmpdir(), "bft-")),
  });
  const machine = stateMachine({ initial: {}, apply: () => null, query: () => null });
  const good = {
    group: "g",
    validators: [{ id: "a", publicKey: mine.publicKey }],
    privateKey: mine.privateKey,
    stateMachine: machine,
  };
  const bad: readonly [object, RegExp][] = [
    [{ privateKey: "" }, /createKeys/],
    [{ privateKey: other.privateKey }, /does not belong/],
    [{ validators: [] }, /1 to 200/],
    [{ validators: [...good.validators, ...good.validators] }, /unique/],
    [{ validators: [{ id: "a", publicKey: mine.publicKey, power: 0 }] }, /powers/],
    [{ validators: [{ id: "a", publicKey: mine.publicKey, power: 2 ** 50 }] }, /2\^50/],
    [{ blockBytesMax: 1_000 }, /4,096 more/],
    [{ voteTimeoutMs: -1 }, /voteTimeoutMs/],
    [{ group: "../g" }, /group/],
  ];
  for (const [over, message] of bad)
    await t.throwsAsync(createBft(host, { ...good, ...over }), { code: "BFT_OPTION", message });
});
